# shellcheck shell=bash
# The environment of a new user: an empty home folder and no caches. Only npm packages may be downloaded.
export HOME=$SANDBOX/empty-home
mkdir "$HOME"
unset DENO_DIR DENOBRIDGE_CACHE PULUMI_BACKEND_URL XDG_CACHE_HOME XDG_CONFIG_HOME XDG_DATA_HOME
# Pulumi takes the home folder from the user database instead of HOME.
export PULUMI_HOME=$HOME/.pulumi
export DENO_TLS_CA_STORE=${DENO_TLS_CA_STORE:-system,mozilla}

# Deno does not support this scheme, so any JSR import fails without a request.
export JSR_URL=disabled://jsr/

# Terraform searches this folder by default. Naming it turns off the fallback to the public registry.
export TF_CLI_CONFIG_FILE=$SANDBOX/new-user.tfrc
printf 'provider_installation {\n  filesystem_mirror { path = "terraform.d/plugins" }\n}\n' > "$TF_CLI_CONFIG_FILE"
