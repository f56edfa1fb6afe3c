# shellcheck shell=bash
# Pulumi stores a map with one secret entry as one secret. The other entries must stay visible to policies.
# needs: go_providers, pulumi
# guard
cp "$PROJECT/tests/cases/integrations/saved_plan/gate.py" .
quiet pulumi package gen-sdk "$PROGRAMS/pulumi-resource-denobridge" --language yaml --out sdks --non-interactive \
  -- "$PROGRAMS/terraform-provider-time"
stack
guarded() { denobridge run --integrations integrations.toml -- pulumi "$@" --yes --non-interactive; }
denied() {
  guarded "$@" > output.txt 2>&1 && fail "the policy did not deny \`$*\`"
  grep -q "not allowed" output.txt || fail "$(cat output.txt)"
}
quiet guarded up

step "a policy sees a neighbour's text in another resource"
sed -i 's/acl: private/acl: public-read/' Pulumi.yaml
DENY=public-read denied up

step "a policy sees the neighbour in the stored state"
DENY='pre_apply "subnet":"public"' denied destroy

step "the secret stays hidden and encrypted"
quiet guarded refresh
exported > exported.json
nowhere canary-licence gate.jsonl report exported.json
