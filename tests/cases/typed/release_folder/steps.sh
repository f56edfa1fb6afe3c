# shellcheck shell=bash
# A release is locked and verified, and never changes its own folder.
# needs: deno, terraform
# shellcheck source=tests/support/dependencies.sh
. "$SUPPORT/dependencies.sh"
folder=.terraform/providers/registry.terraform.io/acme/demo/1.0.0/$platform/demo.denobridge
checksums() { find "$folder" -type f -exec sha256sum {} + -o -print | sort; }
apply_without_writes() {
  local before
  before=$(checksums)
  quiet terraform apply -auto-approve
  same "$(checksums)" "$before"
  terraform output text
}

step "a package that uses node_modules and a vendor folder"
put demo/deno.jsonc '{ "nodeModulesDir": "auto", "vendor": true, "importMap": "map.json", /* Comment. */ }'
put demo/map.json '{ "imports": { "lib": "jsr:@acme/lib@1" } }'
put demo/package.json '{ "dependencies": { "tiny": "1.0.0" }, "devDependencies": { "unused": "1" } }'
put demo/denobridge.json '{ "scripts": ["thing.ts"], /* Comment. */ }'
data_source demo/thing.ts 'import tiny from "tiny"; import lib from "lib";' '[tiny, lib].join()'
put "my tools/sign" 'printf "%s\n" "$''1" > signer && touch "$''2.sig"'
if build ./demo --sign missing-signer > failure 2>&1; then fail "the build succeeded without a signer"; fi
grep -o 'failed to run missing-signer' failure
same "$(find dist -type f)" ""
quiet build ./demo --sign 'sh "my tools/sign" "Release Team"'
cat signer
quiet terraform init
pick '[it["version"], *it["jsr"], *it["npm"]]' < "$folder/deno.lock"
apply_without_writes

step "a release of denobridge 0.1.0 has the package's own configuration"
rm "$folder/denobridge-release.json" .terraform.lock.hcl
put "$folder/deno.json" '{ "nodeModulesDir": "auto", "vendor": true, "imports": { "lib": "jsr:@acme/lib@1", "tiny": "npm:tiny@1" } }'
put dev.tfrc "provider_installation {
  dev_overrides { \"acme/demo\" = \"$PWD/${folder%/*}\" }
}"
TF_CLI_CONFIG_FILE=dev.tfrc apply_without_writes
rm "$folder/deno.lock"
TF_CLI_CONFIG_FILE=dev.tfrc apply_without_writes

step "a script that does not load from the release fails the build"
rm -r demo
put demo/node_modules/private/index.js 'export default "private";'
put demo/node_modules/private/package.json '{ "name": "private", "version": "1.0.0", "type": "module" }'
put demo/package.json '{ "imports": { "#private": "private" } }'
data_source demo/thing.ts 'import text from "./node_modules/private/index.js";' text
build ./demo > log 2>&1 && fail "the build succeeded"
grep -c 'private/index.js' log
[ ! -e dist ] || fail "the build wrote archives"
