# shellcheck shell=bash
# `pulumi package gen-sdk` accepts the executable's path, and each name of the installed plugin.
# needs: deno, go_providers, pulumi, terraform, tofu
# shellcheck source=tests/support/installed.sh
. "$SUPPORT/installed.sh"
ln -s "$(time_provider)" .
generate() {
  rm -rf sdks
  quiet pulumi package gen-sdk --language yaml --out sdks "$@" ./terraform-provider-time
  grep '^name:' sdks/yaml/*.yaml
}

step "by path"
generate "$SANDBOX/bin/denobridge"
generate --logflow --logtostderr -v=1 "$SANDBOX/bin/denobridge"

step "by name"
quiet denobridge install pulumi
generate denobridge
generate terraform-bridge

step "the alias is not a switched Go bridge"
run denobridge switch pulumi --undo

step "its SDK deploys"
printf 'name: app\nruntime: yaml\nresources:\n  now: { type: "time:Static" }\n' > Pulumi.yaml
stack
quiet pu up --yes --skip-preview

step "a misnamed provider"
ln -s "$(time_provider)" clock
refused pulumi package gen-sdk --language yaml denobridge ./clock

step "the executable is no policy pack"
pulumi preview --policy-pack "$SANDBOX/bin/denobridge" > output 2>&1 && fail "the preview ran without a policy"
grep -o 'denobridge cannot be a policy pack' output | uniq
