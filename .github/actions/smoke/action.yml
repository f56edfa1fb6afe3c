name: Smoke test
description: Installs the files in dist/ as users do, and runs the smoke suite on this runner

runs:
  using: composite
  steps:
    - uses: actions/setup-python@ece7cb06caefa5fff74198d8649806c4678c61a1 # v6.3.0
      with:
        python-version: "3.15"
    - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
      with:
        node-version: 26
        package-manager-cache: false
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
    - uses: denoland/setup-deno@667a34cdef165d8d2b2e98dde39547c9daac7282 # v2.0.4
      with:
        deno-version: 2.9.9
    - uses: opentofu/setup-opentofu@9d84900f3238fab8cd84ce47d658d25dd008be2f # v1.0.8
      with:
        tofu_version: 1.11.5
        tofu_wrapper: false
    - uses: pulumi/actions@8582a9e8cc630786854029b4e09281acd6794b58 # v6.6.1
      with:
        pulumi-version: 3.281.0
    - id: denobridge
      uses: ./
      with:
        release: dist/cli
    - name: Run the smoke suite
      shell: bash
      env:
        EXECUTABLE: ${{ steps.denobridge.outputs.path }}
      run: python tests/smoke --denobridge "$EXECUTABLE"
