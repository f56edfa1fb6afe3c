# Programs run a provider from `dev_overrides`, whichever version their SDK names.
# needs: go_providers, pulumi
stack
export TF_CLI_CONFIG_FILE=$SANDBOX/cli.tfrc
add() { pulumi package gen-sdk "$PROGRAMS/pulumi-resource-denobridge" --language yaml --out sdks --non-interactive -- "$@"; }
printf 'provider_installation {\n  dev_overrides {\n    "acme/time" = "%s"\n  }\n}\n' "$PROGRAMS" > "$TF_CLI_CONFIG_FILE"

step "an SDK that was generated from the override"
quiet add acme/time
parameter_of sdks
pu_preview | grep -o '+ 2 to create'

step "an SDK of a released version"
released=$(printf '{"remote":{"url":"acme/time","version":"1.2.3","hashes":["zh:%064d"]}}' 0 | base64 | tr -d '\n')
sed -i -E "s/version: 0\.0\.0/version: 1.2.3/; s|value: .*|value: $released|" sdks/yaml/*.yaml
pu_preview | grep -o '+ 2 to create'

step "a folder that is mistaken for a provider address"
mkdir pkg
refused add pkg | grep '^hint'
refused add other | grep '^hint'
