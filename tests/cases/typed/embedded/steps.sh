# shellcheck shell=bash
# The SDK of a component or a library carries its scripts. The consuming project still grants the permissions.
# needs: deno, pulumi
# guard
# shellcheck source=tests/support/greeter.sh
. "$SUPPORT/greeter.sh"
generate() { pulumi package gen-sdk "$PROGRAMS/pulumi-resource-denobridge" --language yaml --out sdks -- "$@"; }
format() { parameter_of sdks | pick '"format %s" % it["denobridge"]["form"] + ", embedded" * ("embedded" in it["denobridge"])'; }
use_sdk_of() {
  rm -rf sdks
  cp -R "../$1/sdks" .
}
mkdir component library app

step "a component"
cd component || exit
echo 'runtime: yaml' > PulumiPlugin.yaml
greeter scripts component
messages pulumi package add denobridge ./scripts
format

step "a library, which has no project file"
cd ../library || exit
greeter scripts library
messages generate ./scripts
first=$(parameter_of sdks)
quiet generate ./scripts
same "$(parameter_of sdks)" "$first" "regenerating must not change the provider"

step "packages with other scripts have other versions, so Pulumi starts a provider for each"
version_in() { parameter_of "../$1/sdks" | pick 'it["denobridge"]["version"]'; }
[ "$(version_in library)" != "$(version_in component)" ] || fail "the versions are equal"

step "the SDK has no credentials from the import map"
(
  mkdir ../private && cd ../private || exit
  greeter scripts private
  echo '{ "imports": { "a/": "http://ci:canary@127.0.0.1:1/", "b": "http://127.0.0.1:1/b.ts?token=canary" } }' > scripts/deno.json
  quiet generate ./scripts
  parameter_of sdks | pick 'it["denobridge"]["embedded"]["archive"]' | tr -d '"' | base64 -d | tar -xzO > unpacked
  grep -q private unpacked || fail "the archive has no scripts"
  ! grep canary unpacked || fail "the archive has credentials"
) || exit

step "an edit outside the package's folder gives a warning"
(
  mkdir ../edited && cd ../edited || exit
  greeter scripts edited
  echo 'import "../shared.ts";' >> scripts/thing.ts
  echo '// Before.' > shared.ts
  echo 'export const unused = true;' > scripts/helper.ts
  printf 'name: edited\nruntime: yaml\nresources: { thing: { type: "demo:Thing" } }\n' > Pulumi.yaml
  stack
  quiet pulumi package add denobridge -- ./scripts --embed-scripts
  ! pu preview 2>&1 | grep 'embedded scripts' || fail "the warning is false"

  echo '// After.' > shared.ts
  pu preview 2>&1 | grep -o 'runs embedded scripts, which differ' | sort -u

  echo '// Before.' > shared.ts
  cp scripts/thing.ts scripts/other.ts
  pu preview 2>&1 | grep 'embedded scripts' > /dev/null || fail "a new script causes no warning"

  rm scripts/other.ts
  echo '{ "name": "demo", "permissions": { "*": ["env=OTHER"] } }' > scripts/denobridge.json
  pu preview 2>&1 | grep 'embedded scripts' > /dev/null || fail "an edited manifest causes no warning"
) || exit

step "a project without the scripts"
cd ../app || exit
rm -r ../component/scripts ../library/scripts "$XDG_CACHE_HOME"
program
stack
use_sdk_of component
deploy

step "the project grants the permission"
quiet pu config set --path 'demo:permissions.allow[0]' env=GREETING
deploy

step "a project with other scripts at the same path"
greeter scripts project
deploy
use_sdk_of library
deploy

step "a modified cache is repaired"
find "$XDG_CACHE_HOME" -name thing.ts -print -exec cp scripts/thing.ts {} \; | grep . > /dev/null || fail "nothing is cached"
deploy | tail -n 1

step "a project's own package refers to its scripts"
rm -r sdks
quiet pu package add denobridge ./scripts
format
deploy

step "an SDK with the stored parameter of format 2"
rm -r scripts
stored=$(base64 -w0 "$PROJECT/crates/script-package/src/testdata/parameter-format-2.json")
sed -i "s|^\( *value:\).*|\1 $stored|" sdks/*/*.yaml
deploy

step "scripts that import the script library and an npm package"
cd ../component || exit
# Only the cached copy of zod is needed here.
# shellcheck source=/dev/null
(mkdir "$SANDBOX/examples" && cd "$SANDBOX/examples" && . "$SUPPORT/infra.sh")
quiet denobridge new package notes
rm -r sdks
quiet pu package add denobridge ./notes
parameter_of sdks | pick 'it["denobridge"]["embedded"]["libraries"]'

cd ../app || exit
rm -r ../component/notes "$XDG_CACHE_HOME"
use_sdk_of component
cat > Pulumi.yaml <<'END'
name: app
runtime: yaml
config:
  notes:permissions: { value: { allow: [read, write] } }
resources:
  hello: { type: "notes:Note", properties: { name: hello, text: Hello from a component } }
END
messages pu up --yes --skip-preview
grep -ho 'Hello from [a-z ]*' data/*.json
