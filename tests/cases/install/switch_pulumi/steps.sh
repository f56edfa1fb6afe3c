# shellcheck shell=bash
# Switches from the Go bridge and back. The stand-in for the Go bridge records that it ran, then starts denobridge.
# needs: deno, go_providers, pulumi, terraform, tofu
# shellcheck source=tests/support/installed.sh
. "$SUPPORT/installed.sh"
stand_in() {
  mkdir -p "$1"
  # shellcheck disable=SC2016
  printf '#!/bin/bash\ntouch "%s"\nexec -a "$0" denobridge "$@"\n' "$SANDBOX/go-ran" > "$1/pulumi-resource-terraform-provider"
  chmod +x "$1/pulumi-resource-terraform-provider"
}
running() {
  rm -f "$SANDBOX/go-ran"
  quiet pu preview --expect-no-changes
  if [ -e "$SANDBOX/go-ran" ]; then echo Go; else echo denobridge; fi
}
stand_in "$PULUMI_HOME/plugins/resource-terraform-provider-v0.80.0"
stand_in "$PULUMI_HOME/plugins/resource-terraform-provider-v0.90.0"
ln -s "$(time_provider)" .
stack
quiet pu package add terraform-provider ./terraform-provider-time
quiet pu up --yes --skip-preview
doctor_about Pulumi project

step "the Go bridge on PATH"
stand_in "$SANDBOX/ambient"
PATH=$SANDBOX/ambient:$PATH refused denobridge switch pulumi

step "as in the guide"
guide switch-from-the-go-bridge "Switch"
same "$(running)" denobridge
run denobridge switch pulumi
pulumi plugin ls --json | pick '[one["version"] for one in it]'
guide switch-from-the-go-bridge "Switch back"
same "$(running)" Go

step "a machine without the Go bridge, where only the stack names an earlier version"
sed -i 's/0\.90\.0/0.90.1/' Pulumi.yaml sdks/*/*.yaml
export PULUMI_HOME=$SANDBOX/runner
run denobridge switch pulumi
quiet pu install
quiet pu destroy --yes --skip-preview --stack dev
run denobridge switch pulumi --undo

step "a Go project"
printf 'name: app\nruntime: go\n' > Pulumi.yaml
denobridge switch pulumi | sed -n '/^denobridge keeps/,/^$/p'
doctor_about Pulumi project | grep 'Go program'
same "$(DENOBRIDGE_PLAIN_RESULTS=true denobridge doctor | grep -c PLAIN_RESULTS)" 0
