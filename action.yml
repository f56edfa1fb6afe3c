name: Set up denobridge
description: Installs a checksum-verified denobridge release and its Terraform, OpenTofu and Pulumi plugins

inputs:
  version:
    description: The exact version to install. Defaults to the version of the action.
  plugins:
    description: The tools to install the plugin for, separated by spaces or commas. An empty string installs no plugin.
    default: terraform opentofu pulumi
  release:
    description: >-
      The HTTPS URL or the folder of the archives and SHA256SUMS, as in dist/cli. Defaults to the release in the action's repository.
      The action sends no credentials, so for a private repository, run `gh release download` first and set this to its folder.
  sha256:
    description: The SHA-256 checksum of the runner's archive. Set it to detect a replaced release. Defaults to its entry in SHA256SUMS.

outputs:
  version:
    description: The installed version
    value: ${{ steps.install.outputs.version }}
  path:
    description: The path of the executable
    value: ${{ steps.install.outputs.path }}

runs:
  using: composite
  steps:
    - id: install
      shell: bash
      env:
        ACTION_REPOSITORY: ${{ github.action_repository }}
        INPUT_VERSION: ${{ inputs.version }}
        INPUT_PLUGINS: ${{ inputs.plugins }}
        INPUT_RELEASE: ${{ inputs.release }}
        INPUT_SHA256: ${{ inputs.sha256 }}
      run: '"$BASH" "$GITHUB_ACTION_PATH/packaging/action/install.sh"'
