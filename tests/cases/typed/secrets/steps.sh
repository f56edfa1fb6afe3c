# shellcheck shell=bash
# Under Pulumi, outputs that repeat a secret input or setting are encrypted, and hints do not lead to plaintext settings.
# needs: deno, pulumi
# guard
. "$SUPPORT/infra.sh"
. "$SUPPORT/note.sh"
note "$title, $owner, size: { type: 'integer', 'x-deprecated': 'Use logs/**/*.gz.' }" '"title"' \
  'state: { properties: { author: { type: "string" }, url: { type: "string" }, slug: { type: "string" } } },'
sed -i 's|state: {} })|state: { author: "ann", url: "https://canary-token@notes.test", slug: "annual" } })|' notes/note.ts
echo '{"config": {"properties": {"token": {"type": "string", "x-sensitive": true}}, "required": ["token"]}}' > notes/denobridge.json
quiet sdk ./notes
stack
encrypted() { exported | pick '[name for name, value in it["resources"][-1]["outputs"].items() if isinstance(value, dict)]'; }

step "the hint for a sensitive setting"
refused pu preview > refusal 2>&1
grep -o 'pulumi config set.*VALUE' refusal | sort -u

step "encrypted outputs"
quiet pulumi config set --secret notes:token canary-token
quiet pu_up
encrypted
before=$(encrypted)
quiet pu_refresh
same "$(encrypted)" "$before"
nowhere canary-token "$SANDBOX/backend"

step "a deprecation message cannot end a comment"
pulumi package get-schema "$PROGRAMS/pulumi-resource-denobridge" -- ./notes | grep -o 'Use logs.*gz' | sort -u
