# shellcheck shell=bash
# A script reads its data files however the package is shipped, and needs only a grant that works on every machine.
# needs: deno, pulumi, terraform
# guard
# shellcheck source=tests/support/dependencies.sh
. "$SUPPORT/dependencies.sh"
export XDG_CACHE_HOME=$SANDBOX/cache

put demo/denobridge.json '{ "version": "1.0.0", "data": ["sql", "!sql/.env"] }'
put demo/sql/1.sql 'first'
put demo/sql/.env 'PASSWORD=canary'
put demo/notes.txt 'canary'
put demo/site/index.html 'canary'
data_source demo/db/thing.ts '
const sql = new URL("../sql/", import.meta.url);
const names = () => [...Deno.readDirSync(sql)].map(({ name }) => name).filter((name) => name.endsWith(".sql")).sort();
const access = () => Deno.permissions.querySync({ name: "read", path: new URL("../notes.txt", import.meta.url) }).state;
' '[...names().map((name) => Deno.readTextFileSync(new URL(name, sql)).trim()), "other files: " + access()].join(", ")'

apply() {
  rm -rf .terraform .terraform.lock.hcl
  quiet terraform init
  quiet terraform apply -auto-approve
  terraform output text
}

step "a release"
build ./demo 2>&1 | grep -v '^dist/\|^mirror/'
nowhere canary dist
apply

step "the hint for a missing grant has no machine path"
refused tf plan -var 'allow=[]' | grep -o 'allow = .*' | sort -u

step "a denial wins"
refused tf plan -var 'deny=["read={package}/sql/1.sql"]' | grep -o 'is blocked by'

step "a standalone release, which Terraform links from its plugin cache"
put deno "#!/bin/sh
exec '$(command -v deno)' \"\$@\""
quiet build ./demo --standalone --deno-binary "$platform=deno"
mkdir plugin-cache
TF_PLUGIN_CACHE_DIR=$PWD/plugin-cache apply

step "development mode"
rm -r mirror
quiet denobridge dev ./demo --address acme/demo --mirror mirror
apply
rm -r mirror .terraform

step "an executable data file causes a warning"
chmod +x demo/sql/1.sql
build ./demo 2>&1 | grep -o 'sql/1.sql loses its executable bit'
chmod -x demo/sql/1.sql
rm -r mirror

step "a secret in a data folder stops the build"
put demo/sql/terraform.tfstate 'canary'
refused build ./demo
rm demo/sql/terraform.tfstate

quiet denobridge install pulumi
cat > Pulumi.yaml <<'END'
name: app
runtime: yaml
config:
  demo:permissions: { value: { allow: ["read={package}"] } }
outputs:
  text: { "fn::invoke": { function: "demo:getThing", return: text } }
END
stack

add() {
  rm -rf sdks
  quiet pulumi package add denobridge -- "$@"
}
version() { parameter_of sdks | pick 'it["denobridge"]["version"]'; }
deploy() {
  pu up --yes --skip-preview > pulumi.log 2>&1 || fail "$(cat pulumi.log)"
  grep -o 'runs embedded scripts, which differ' pulumi.log | sort -u
  pulumi stack output text
}

step "an SDK that refers to the folder through a link"
mkdir links
ln -s ../demo links/demo
add ./links/demo
deploy

step "an SDK with embedded scripts, before a new data file"
add ./demo --embed-scripts
parameter_of sdks | pick 'it["denobridge"]["embedded"]["archive"]' | tr -d '"' | base64 -d > embedded.tar.gz
nowhere canary embedded.tar.gz
put demo/sql/2.sql 'second'
deploy

step "an edited data file changes the version"
rm demo/sql/2.sql
before=$(version)
put demo/sql/1.sql 'edited'
add ./demo --embed-scripts
[ "$(version)" != "$before" ] || fail "the versions are equal"

step "an SDK from Git"
mkdir repository
mv demo repository
quiet git -C repository init
quiet git -C repository add .
quiet git -C repository -c user.name=Test -c user.email=test@example.com commit --message Add
add "git::file://$PWD/repository//demo"
rm -rf repository
deploy
