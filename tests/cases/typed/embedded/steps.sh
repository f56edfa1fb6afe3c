# shellcheck shell=bash
# The SDK of a component or a library carries its scripts. The consuming project still grants the permissions.
# shellcheck source=tests/support/greeter.sh
. "$SUPPORT/greeter.sh"
generate() { pulumi package gen-sdk "$PROGRAMS/pulumi-resource-denobridge" --language yaml --out sdks -- "$@"; }
format() { parameter_of sdks | pick '"format %s" % it["denobridge"]["form"]'; }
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
stored=$(base64 -w0 "$PROJECT/serve/src/script_package/testdata/parameter-format-2.json")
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
