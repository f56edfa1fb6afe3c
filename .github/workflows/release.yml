# Builds a draft release from a version tag. See docs/contributing/releasing.md.
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+*"]

permissions:
  contents: read

env:
  CARGO_INCREMENTAL: 0
  # The tags of the macOS wheels promise this version.
  MACOSX_DEPLOYMENT_TARGET: "11.0"

defaults:
  run:
    shell: bash

jobs:
  test:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: stable
          cache: false
      - uses: actions/setup-node@v5
        with:
          node-version: 22
      - name: Install the other prerequisites
        run: |
          rustup toolchain install
          sudo apt-get update
          sudo apt-get install --yes build-essential procps python3-venv
      - name: Free disk space for the test tools and the build
        run: sudo rm -rf /usr/local/lib/android
      - name: Allow the user namespaces that some tests create
        run: sudo sysctl --write kernel.apparmor_restrict_unprivileged_userns=0
      - name: Check that the tag matches the version
        run: test "v$(cargo pkgid --package denobridge | sed 's/.*[#@]//')" = "$GITHUB_REF_NAME"
      - run: cargo xtask test --all
      - run: cargo xtask cross

  build:
    needs: test
    strategy:
      matrix:
        include:
          - { platform: linux_amd64, runner: ubuntu-24.04 }
          - { platform: linux_arm64, runner: ubuntu-24.04-arm }
          - { platform: darwin_amd64, runner: macos-15-intel }
          - { platform: darwin_arm64, runner: macos-15 }
          - { platform: windows_amd64, runner: windows-2025 }
    runs-on: ${{ matrix.runner }}
    steps:
      - name: Keep the line endings of embedded files
        run: git config --global core.autocrlf false
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Build the executable
        run: |
          rustup toolchain install
          cargo xtask dist --download-url "github://api.github.com/$GITHUB_REPOSITORY"
          mkdir unpacked
          tar -xzf dist/cli/*.tar.gz -C unpacked
      - uses: ./.github/actions/smoke
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.platform }}
          path: unpacked/denobridge*
          if-no-files-found: error

  publish:
    needs: build
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v5
        with:
          pattern: "{darwin,linux,windows}_*"
          path: binaries
      - name: Import the signing key
        env:
          GPG_PRIVATE_KEY: ${{ secrets.GPG_PRIVATE_KEY }}
        run: gpg --batch --import <<< "$GPG_PRIVATE_KEY"
      - name: Package and sign
        run: |
          rustup toolchain install
          chmod +x binaries/*/denobridge*
          arguments=()
          for folder in binaries/*; do
            arguments+=(--binary "${folder#binaries/}=$(echo "$folder"/denobridge*)")
          done
          cargo xtask dist "${arguments[@]}" --npm-umbrella --sign 'gpg --batch --detach-sign'
          cat dist/cli/SHA256SUMS dist/pulumi/SHA256SUMS > dist/SHA256SUMS
          (cd dist/pypi && sha256sum -- *.whl) >> dist/SHA256SUMS
          (cd dist/npm && sha256sum -- *.tgz) >> dist/SHA256SUMS
      - name: Create a draft release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          awk '/^## / { section++; next } section == 1' CHANGELOG.md > notes.md
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file notes.md \
            dist/terraform/* dist/pulumi/*.tar.gz dist/cli/*.tar.gz dist/pypi/*.whl dist/npm/*.tgz dist/SHA256SUMS
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: |
            dist/pypi
            dist/npm
          if-no-files-found: error

  pypi:
    if: vars.PUBLISH_PYPI == 'true'
    needs: publish
    runs-on: ubuntu-24.04
    environment: pypi
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: packages
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          packages-dir: pypi
          skip-existing: true

  npm:
    if: vars.PUBLISH_NPM == 'true'
    needs: publish
    runs-on: ubuntu-24.04
    environment: npm
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: packages
      - uses: actions/setup-node@v5
        with:
          node-version: 22
          registry-url: https://registry.npmjs.org
      - name: Publish the platform packages, then the umbrella package that depends on them
        env:
          NODE_AUTH_TOKEN: ${{ secrets.NPM_TOKEN }}
          TAG: ${{ contains(github.ref_name, '-') && 'next' || 'latest' }}
        run: |
          for package in ./npm/*.tgz ./npm/umbrella/*.tgz; do
            npm publish "$package" --access public --tag "$TAG"
          done
