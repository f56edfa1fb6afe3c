name: Smoke test
description: Installs the files in dist/ as users do, and runs the smoke suite on this runner

runs:
  using: composite
  steps:
    - uses: actions/setup-python@v6
      with:
        python-version: "3.12"
    - uses: actions/setup-node@v5
      with:
        node-version: 22
    - name: Run a script with the wheel and the npm package, before Deno is on PATH
      shell: bash
      env:
        # Nothing listens here, so a package that does not find its own Deno fails.
        DENOBRIDGE_DENO_MIRROR: http://127.0.0.1:1
      run: |
        dist=$PWD/dist
        mkdir "$RUNNER_TEMP/packages"
        cd "$RUNNER_TEMP/packages"

        python -m venv venv
        if [[ $RUNNER_OS == Windows ]]; then scripts=venv/Scripts; else scripts=venv/bin; fi
        "$scripts/python" -m pip install "$dist"/pypi/*.whl
        "$scripts/denobridge" new package demo
        DENOBRIDGE_CACHE=$PWD/pip-cache "$scripts/denobridge" check demo --allow-requested --yes

        npm install --ignore-scripts --prefix npm "$dist"/npm/*.tgz
        DENOBRIDGE_CACHE=$PWD/npm-cache npm/node_modules/.bin/denobridge check demo --allow-requested --yes
    # These are the versions that `cargo xtask tools` installs.
    - uses: denoland/setup-deno@v2
      with:
        deno-version: 2.9.8
    - uses: opentofu/setup-opentofu@v1
      with:
        tofu_version: 1.11.5
        tofu_wrapper: false
    - uses: pulumi/actions@v6
      with:
        pulumi-version: 3.274.1
    - id: denobridge
      uses: ./
      with:
        release: dist/cli
    - name: Run the smoke suite
      shell: bash
      env:
        EXECUTABLE: ${{ steps.denobridge.outputs.path }}
      run: python tests/smoke --denobridge "$EXECUTABLE"
