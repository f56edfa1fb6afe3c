# shellcheck shell=bash
# A package without deno.json works inside a Node.js project, and so does its release.
# needs: deno, terraform
# shellcheck source=tests/support/new_user.sh
. "$SUPPORT/new_user.sh"
mkdir -p app/infra app/node_modules/private consumer
cd app || exit
echo '{ "dependencies": { "private": "file:private", "zod": "^4", "@pulumi/infra": "file:sdks/infra" } }' > package.json
echo '{ "compilerOptions": { "module": "commonjs", "moduleResolution": "node" } }' > tsconfig.json
echo '{ "name": "private", "version": "1.0.0" }' > node_modules/private/package.json
echo 'exports.z = {};' > node_modules/private/index.js

# data_source NAME SPECIFIER
data_source() {
  cat > "infra/$1.ts" <<END
import { DatasourceProvider } from "jsr:@denobridge/script-sdk";
import { z } from "$2";
const result = { type: "object", properties: { isZod: { type: "boolean" } } };
new DatasourceProvider({ read: () => ({ isZod: "string" in z }) }, { schema: { props: { type: "object" }, result } });
END
}

# read_both: prints the results of the two data sources.
read_both() {
  cat > main.tf <<'END'
terraform {
  required_providers { infra = { source = "local/infra" } }
}
data "infra_cached" "it" {}
data "infra_installed" "it" {}
output "is_zod" { value = { cached = data.infra_cached.it.is_zod, installed = data.infra_installed.it.is_zod } }
END
  quiet terraform init
  quiet terraform apply -auto-approve
  quiet terraform plan -detailed-exitcode
  terraform output -json is_zod
}

step "one script uses Deno's cache and another uses node_modules"
data_source cached npm:zod@4
data_source installed private
quiet denobridge dev ./infra
read_both
ls -A node_modules

step "a release built through .. runs without the project"
cp -R "$(deno info --json | pick 'it["npmCache"]' | tr -d '"')"/*/zod/4.* node_modules/zod
data_source installed zod/v4
cd ../consumer || exit
quiet denobridge build ../app/infra --mirror terraform.d/plugins
rm -r ../app "$HOME/.cache/denobridge"
read_both

step "a release built through .. keeps its import map"
mkdir ../infra
(cd .. && data_source cached mapped && data_source installed mapped)
echo '{ /* A comment. */ "importMap": "map.json" }' > ../infra/deno.jsonc
echo '{ "imports": { "mapped": "npm:zod@4" } }' > ../infra/map.json
rm -r dist terraform.d .terraform .terraform.lock.hcl terraform.tfstate
quiet denobridge build ../infra --mirror terraform.d/plugins
rm -r ../infra
read_both
