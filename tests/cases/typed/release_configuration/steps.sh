# shellcheck shell=bash
# A release resolves imports as its project did, on any supported Deno and with the consumer's own registry.
# needs: deno, oldest_deno, terraform
# shellcheck source=tests/support/dependencies.sh
. "$SUPPORT/dependencies.sh"
source="my [project]"
release_and_apply() {
  quiet build "./$source/demo"
  rm -rf "$source" .terraform .terraform.lock.hcl
  quiet terraform init
  quiet terraform apply -auto-approve
  terraform output text
}

step "a workspace with a member's import map and a locked version"
put "$source/deno.jsonc" '{ "workspace": ["demo", "shared"], "imports": { "tiny": "npm:tiny@1" }, }'
put "$source/demo/deno.json" '{ "imports": { "own/": "./_own/" } }'
put "$source/demo/_own/name.ts" 'export default "own";'
put "$source/shared/deno.json" '{ "name": "@acme/shared", "exports": "./mod.ts", "imports": { "own/": "./lib/" } }'
put "$source/shared/mod.ts" 'export { default } from "own/name.ts";'
put "$source/shared/lib/name.ts" 'export default "shared";'
data_source "$source/demo/thing.ts" \
  'import own from "own/name.ts"; import shared from "@acme/shared"; import tiny from "tiny";' '[own, shared, tiny].join()'
(cd "$source" && quiet deno cache npm:tiny@1.0.0 && sed -i 's/npm:tiny@1.0.0/npm:tiny@1/' deno.lock)
release_and_apply

step "the consumer has the oldest Deno, another registry and a workspace"
ln -s npm site/other
put deno.json '{ "workspace": [], "nodeModulesDir": "auto" }'
for deno in deno-oldest deno; do
  DENOBRIDGE_DENO=$(command -v "$deno") NPM_CONFIG_REGISTRY=$site/other/ \
    quiet terraform plan -detailed-exitcode
done
rm deno.json

step "the lock file rejects a changed dependency"
cp site/npm/tiny/-/tiny-1.0.0.tgz "$SANDBOX"
cp site/npm/tiny/-/tiny-1.{1,0}.0.tgz
DENO_DIR=$SANDBOX/empty terraform plan -no-color > log 2>&1 && fail "the plan succeeded"
grep -io 'checksum did not match' log
cp "$SANDBOX/tiny-1.0.0.tgz" site/npm/tiny/-

step "a subfolder has its own configuration, and the package has no lock file"
put "$source/demo/deno.json" '{ "lock": false, "imports": { "tiny": "npm:tiny@1.0.0" } }'
put "$source/demo/sub/deno.json" '{ "lock": false, "imports": { "tiny": "npm:tiny@1.1.0" } }'
data_source "$source/demo/other.ts" 'import tiny from "tiny";' tiny
data_source "$source/demo/sub/thing.ts" 'import tiny from "tiny";' tiny
release_and_apply
find .terraform -name deno.lock -exec cat {} + | pick 'list(it["npm"])'

step "an npm workspace with installed packages"
put "$source/package.json" '{ "workspaces": ["demo", "shared"], "dependencies": { "tiny": "1.0.0" } }'
put "$source/demo/package.json" '{ "name": "demo", "type": "module", "imports": { "#own": "./_own.js" } }'
put "$source/demo/_own.js" 'export default "own";'
put "$source/shared/package.json" '{ "name": "shared", "version": "1.0.0", "type": "module", "exports": "./mod.js" }'
put "$source/shared/mod.js" 'export default "shared";'
(cd "$source" && quiet deno install)
data_source "$source/demo/thing.ts" \
  'import own from "#own"; import shared from "shared"; import tiny from "tiny";' '[own, shared, tiny].join()'
release_and_apply

step "Deno rejects a byte order mark in its configuration"
put demo/deno.json $'\xef\xbb\xbf{}'
data_source demo/thing.ts "" '""'
refused build ./demo | grep -o 'starts with a byte order mark'
