# shellcheck shell=bash
# Sourced by cases in which the tools find only installed plugins, and no registry.
mkdir "$SANDBOX/bin"
for name in denobridge deno terraform tofu pulumi pulumi-language-yaml; do
  ln -s "$(readlink -f "$PROGRAMS/$name")" "$SANDBOX/bin/$name"
done
export PATH=$SANDBOX/bin:${PATH#"$PROGRAMS":}

# A provider_installation block would disable the implied mirrors, so these hosts are given no registry instead.
export TF_CLI_CONFIG_FILE=$SANDBOX/offline.tfrc
printf 'host "%s" {\n  services = {}\n}\n' registry.terraform.io registry.opentofu.org denobridge.invalid > "$TF_CLI_CONFIG_FILE"
# `pulumi install` downloads missing plugins even if automatic acquisition is disabled. Pulumi rejects this scheme.
export PULUMI_PLUGIN_DOWNLOAD_URL_OVERRIDES='.*=disabled://plugins'

program=$(readlink -f "$PROGRAMS/denobridge")
version=$(denobridge --version | sed 's/.* //')
platform=$(terraform version -json | pick 'it["platform"]' | tr -d '"')
normalized() { sed "s|$program|[PROGRAM]|g; s|$version|[VERSION]|g; s|$platform|[PLATFORM]|g"; }

# doctor_about TOOL SUBJECT: the findings with this subject under a tool's heading.
doctor_about() { denobridge doctor | sed -n "/^.\{6\}$1 /,/^.\{6\}[A-Z]/p" | grep "^.\{8\}$2" | normalized; }

# guide NAME HEADING: runs the shell blocks in one section of a guide.
guide() {
  local commands
  # shellcheck disable=SC2016
  commands=$(sed -n "/^## $2\$/,/^## /p" "$PROJECT/docs/guides/$1.md" | sed -n '/^```sh$/,/^```$/{/^```/!p}')
  [ -n "$commands" ] || fail "no commands under $2 in $1"
  quiet bash -eu -c "$commands"
}

# The path of a Go provider that the cases use as a stand-in or as a bridged provider.
time_provider() { readlink -f "$PROGRAMS/terraform-provider-time"; }
