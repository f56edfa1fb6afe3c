# shellcheck shell=bash
# `pulumi install` skips the SDKs of a plugin if `packages` has an entry with the plugin's name. denobridge warns about it.
# needs: deno, pulumi
# shellcheck source=tests/support/greeter.sh
. "$SUPPORT/greeter.sh"
warnings() { messages pulumi --non-interactive "$@" | sed -n '/^warning: /,+1p'; }
new_project() {
  rm -rf sdks
  printf 'name: app\nruntime: yaml\n' > Pulumi.yaml
}
greeter scripts project
rm scripts/denobridge.json

step "only script packages"
new_project
warnings package add denobridge -- ./scripts --provider-name demo
warnings package add denobridge -- ./scripts --provider-name other
warnings install

step "the generic package after a script package"
warnings package add denobridge

step "only the generic package"
new_project
warnings package add denobridge
warnings package add denobridge
warnings install

step "a script package after the generic package"
warnings package add denobridge -- ./scripts --provider-name demo

step "a deployment"
echo 'resources: { thing: { type: "demo:Thing" } }' >> Pulumi.yaml
stack
warnings preview

step "with the entry renamed"
sed -i -E 's/^( +denobridge):/\1-generic:/' Pulumi.yaml
rm -r sdks
warnings install
ls sdks
warnings package add denobridge -- ./scripts --provider-name other
