# shellcheck shell=bash
# Function results are secret unless a package option or a variable asks for plain values. Recordings never have them.
# needs: deno, pulumi
# shellcheck source=tests/support/recorded.sh
. "$SUPPORT/recorded.sh"
cp "$SCRIPTS/rpc.ts" vault/_rpc.ts
quiet denobridge install pulumi
deploy() {
  quiet pu up --yes --skip-preview
  pulumi stack output --json | pick 'it["token"]'
}
quiet pu package add denobridge ./vault
stack

step "by default"
deploy

step "with the variable"
record
DENOBRIDGE_PLAIN_RESULTS=true deploy
record_no_more
without_secrets canary-token
quiet replay "$SANDBOX/run.jsonl"

step "with an invalid value"
DENOBRIDGE_PLAIN_RESULTS=yes refused pu preview | grep -om1 'invalid DENOBRIDGE_PLAIN_RESULTS.*"yes"'

step "with the package option"
quiet pulumi package add denobridge --non-interactive -- ./vault --plain-results
deploy
