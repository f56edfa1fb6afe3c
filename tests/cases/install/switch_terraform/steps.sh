# shellcheck shell=bash
# Switches from the Go provider and back. The `time` provider stands in for the Go provider.
# needs: deno, go_providers, pulumi, terraform, tofu
# shellcheck source=tests/support/installed.sh
. "$SUPPORT/installed.sh"
for host in registry.terraform.io registry.opentofu.org; do
  package=$SANDBOX/go/$host/brad-jones/denobridge/0.4.1/$platform
  mkdir -p "$package"
  cp "$(time_provider)" "$package/terraform-provider-denobridge_v0.4.1"
done
printf 'provider_installation {\n  filesystem_mirror { path = "%s" }\n}\n' "$SANDBOX/go" > "$SANDBOX/go.tfrc"

# new_project TOOL NAME: creates a project that runs the Go provider.
new_project() {
  mkdir "$SANDBOX/$2" && cp "$SANDBOX/work/main.tf" "$SANDBOX/$2" && cd "$SANDBOX/$2" || exit
  TF_CLI_CONFIG_FILE=$SANDBOX/go.tfrc quiet "$1" init
  cp .terraform.lock.hcl original.lock
}
# Asks the tool itself which provider it runs.
running() {
  local schema
  schema=$("$1" providers schema -json 2> /dev/null)
  case $schema in
    *'"denobridge_resource"'*) echo denobridge ;;
    *'"time_static"'*) echo Go ;;
    *) echo none ;;
  esac
}
restored() {
  same "$(running "$1")" Go
  cmp .terraform.lock.hcl original.lock || fail "the lock file was not restored"
  [ ! -e terraform.d ] || fail "terraform.d remains"
}

step "Terraform, as in the guide"
new_project terraform plain
doctor_about Terraform project
guide ../scripts/generic-provider "Switch from the Go provider"
same "$(running terraform)" denobridge
run denobridge switch terraform | normalized
guide ../scripts/generic-provider "Switch back"
restored terraform

step "OpenTofu keeps denobridge after init -upgrade and a fresh init"
new_project tofu fresh
quiet denobridge switch opentofu
cp .terraform.lock.hcl switched.lock
quiet tofu init -upgrade
rm -r .terraform
quiet tofu init
same "$(running tofu)" denobridge
cmp .terraform.lock.hcl switched.lock || fail "init changed the lock file"
run denobridge switch opentofu --undo | normalized
TF_CLI_CONFIG_FILE=$SANDBOX/go.tfrc quiet tofu init
restored tofu

step "existing state moves to the local address"
new_project terraform moved
quiet denobridge switch terraform
quiet terraform apply -auto-approve
sed -i 's|"brad-jones/denobridge", version = "0.4.1"|"denobridge.invalid/local/denobridge"|' main.tf
TF_CLI_ARGS_state_replace_provider=-auto-approve guide ../scripts/generic-provider "Move to the local address"
grep -o '^provider.*"' .terraform.lock.hcl
quiet terraform plan -detailed-exitcode

step "a plugin cache, provider_installation and TF_DATA_DIR"
export TF_CLI_CONFIG_FILE=$SANDBOX/go.tfrc TF_PLUGIN_CACHE_DIR=$SANDBOX/cache-of-plugins TF_DATA_DIR=data
mkdir "$TF_PLUGIN_CACHE_DIR"
new_project terraform neighbor
new_project terraform cached
run denobridge switch terraform | normalized
quiet terraform init -upgrade
same "$(running terraform)" denobridge
same "$(cd ../neighbor && running terraform)" Go
TF_DATA_DIR=other terraform init > /dev/null 2>&1 && fail "init accepted the Go provider"
run denobridge switch terraform --undo | normalized
restored terraform

step "dev_overrides"
printf 'provider_installation {\n  dev_overrides { "brad-jones/denobridge" = "%s" }\n}\n' "$package" > "$TF_CLI_CONFIG_FILE"
refused denobridge switch terraform | normalized
restored terraform
