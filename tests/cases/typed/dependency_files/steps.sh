# shellcheck shell=bash
# An npm package can read its own files without a grant. Otherwise, the error says why it cannot.
# needs: deno, terraform
# shellcheck source=tests/support/dependencies.sh
. "$SUPPORT/dependencies.sh"
printf 'provider_installation {\n  filesystem_mirror { path = "%s" }\n}\n' "$PWD/terraform.d/plugins" > "$TF_CLI_CONFIG_FILE"

cat > main.tf <<'HCL'
terraform {
  required_providers {
    demo = { source = "local/demo" }
  }
}

data "demo_thing" "a" {}
output "text" { value = data.demo_thing.a.text }
HCL

# Prints the explanation in the error of a command.
explanation() {
  "$@" > output 2>&1 && fail "$* succeeded"
  tr -s '\n ' ' ' < output | grep -o 'This npm package .* leaves its folder\.' || echo "no explanation"
}

put demo/package.json '{ "type": "module", "dependencies": { "client": "1" } }'
put demo/node_modules/client/package.json '{ "dependencies": { "tool": "1" } }'
put demo/node_modules/client/index.js 'module.exports = require("fs").readFileSync(__dirname + "/api.proto", "utf8");'
put demo/node_modules/client/api.proto 'service Store {}'
put demo/node_modules/tool/package.json '{}'
put demo/node_modules/tool/index.js ''

step "Yarn's link to the command of a dependency"
mkdir -p demo/node_modules/client/node_modules/.bin
ln -s ../../../tool/index.js demo/node_modules/client/node_modules/.bin/tool
data_source demo/thing.ts "import client from 'client';" "client.trim()"
quiet denobridge dev ./demo
quiet terraform init
quiet terraform apply -auto-approve
terraform output text

step "a link to another file, while schemas load"
ln -s ../../../../package.json demo/node_modules/client/node_modules/.bin/other
quiet denobridge cache clean
explanation denobridge dev ./demo

step "the same link, in a method"
data_source demo/thing.ts "import { createRequire } from 'node:module'; () => import('client');" \
  "createRequire(import.meta.url)('client')"
explanation terraform plan -no-color

step "an unrelated denial"
data_source demo/thing.ts "() => import('client');" "Deno.readTextFileSync('main.tf')"
explanation terraform plan -no-color
tr -s '\n ' ' ' < output | grep -o 'Requires read access to "main.tf"'

step "a frozen lock file that lacks the imports of types"
rm -r demo/node_modules demo/package.json
put demo/deno.json '{}'
data_source demo/thing.ts "import type {} from 'npm:unused@1'; import text from 'npm:reader@1';" text
quiet terraform plan
put demo/deno.json '{ "lock": { "frozen": true } }'
quiet terraform apply -auto-approve
terraform output text
nowhere unused demo/deno.lock

step "cache clean removes the grants"
find "$(denobridge cache dir)/dependencies" -type f | grep -q . || fail "no grants are cached"
quiet denobridge cache clean
find "$(denobridge cache dir)/dependencies" -type f
