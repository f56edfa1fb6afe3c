# shellcheck shell=bash
# Sensitive marks in OpenTofu's state, which can be encrypted.
# needs: go_providers, tofu
# guard
shared=$PROJECT/tests/cases/integrations/stored_state
cp "$shared"/{main.tf,backend.py,integrations.toml} .
export host=tofu
# shellcheck source=/dev/null
. "$shared/steps.sh"

step "encrypted state, with the passphrase in a variable"
rm -r backend.tf data
cat > encryption.tf <<'TF'
variable "passphrase" { type = string }
terraform {
  encryption {
    key_provider "pbkdf2" "key" { passphrase = var.passphrase }
    method "aes_gcm" "method" { keys = key_provider.pbkdf2.key }
    state { method = method.aes_gcm.method }
  }
}
TF
passphrase=(-var passphrase=sixteen-characters)
quiet tofu init "${passphrase[@]}"
quiet tofu apply -auto-approve "${passphrase[@]}"
nowhere canary-licence terraform.tfstate
redacts "${passphrase[@]}"
