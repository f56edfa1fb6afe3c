name: Test prerequisites
description: Prepares an Ubuntu runner for the extended tests. See tests/README.md.

runs:
  using: composite
  steps:
    - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
      with:
        go-version: stable
        cache: false
    - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
      with:
        node-version: 26
        package-manager-cache: false
    - name: Install the other prerequisites
      shell: bash
      run: |
        rustup toolchain install
        sudo apt-get update
        sudo apt-get install --yes build-essential procps python3-venv
    - name: Free disk space for the test tools and the build
      shell: bash
      run: sudo rm -rf /usr/local/lib/android
    - name: Allow the user namespaces that some tests create
      shell: bash
      run: sudo sysctl --write kernel.apparmor_restrict_unprivileged_userns=0
