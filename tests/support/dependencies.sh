# shellcheck shell=bash
# Sourced by cases that release the package ./demo, whose dependencies come from loopback registries.
mkdir site
python3 "$SUPPORT/site.py" "$SANDBOX/site-url" > /dev/null 2>&1 &
await "$SANDBOX/site-url"
site=$(cat "$SANDBOX/site-url")
python3 "$SUPPORT/dependencies.py" "$site" "$(deno eval 'console.log(Deno.version.deno)')"
export NPM_CONFIG_REGISTRY=$site/npm/ JSR_URL=$site/ DENOBRIDGE_DENO_MIRROR=$site/deno
export TF_CLI_CONFIG_FILE=$SANDBOX/mirror.tfrc
printf 'provider_installation {\n  filesystem_mirror { path = "%s" }\n}\n' "$PWD/mirror" > "$TF_CLI_CONFIG_FILE"

# Releasing a launcher avoids compressing a debug build.
printf '#!/bin/bash\nexec -a "%s" %q "%s"\n' "\$0" "$PROGRAMS/denobridge" "\$@" > launcher
platform=$(terraform version -json | pick 'it["platform"]' | tr -d '"')

# build PATH [OPTION...]
build() {
  rm -rf dist mirror
  denobridge build "$@" --address acme/demo --version 1.0.0 --mirror mirror --binary "$platform=launcher"
}

# put FILE TEXT
put() {
  mkdir -p "$(dirname "$1")"
  printf '%s\n' "$2" > "$1"
}

# data_source FILE IMPORTS EXPRESSION: writes a script whose `text` attribute is the expression.
data_source() {
  put "$1" "import { DatasourceProvider } from '@denobridge/script-sdk';
$2
const result = { type: 'object', properties: { text: { type: 'string' } } };
new DatasourceProvider({ read: () => ({ text: $3 }) }, { schema: { props: { type: 'object' }, result } });"
}
