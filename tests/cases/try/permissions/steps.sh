# shellcheck shell=bash
# Every command that accepts permissions rejects a path that Deno would split at its comma.
# needs: deno
mkdir "Acme, Inc" package
entry="read=Acme, Inc/private"
cp "$SCRIPTS/rpc.ts" package
echo '{ "name": "demo", "permissions": { "*": ["read"] } }' > package/denobridge.json
cat > package/note.ts <<'TS'
import { serve } from "./rpc.ts";

const empty = { type: "object", properties: {} };
await serve({
  health: () => ({ ok: true }),
  schema: () => ({ kind: "resource", props: { ...empty, examples: [{}] }, state: empty }),
  create: () => ({ id: "note", state: {} }),
  read: () => ({ props: {}, state: {} }),
  delete: () => ({}),
});
TS
cat > integrations.toml <<TOML
[[integration]]
name = "policy"
script = "package/note.ts"
permissions = { all = true, deny = ["$entry"] }
TOML

# rejects LABEL ARGUMENT...
rejects() {
  denobridge "${@:2}" > output 2>&1 && fail "$1 succeeded"
  grep -qF 'would split the path "Acme, Inc"' output || fail "$1: $(cat output)"
  echo "$1: rejected"
}

rejects "generic resource" try package/note.ts --no-schema --allow read --deny "$entry"
rejects import try package/note.ts --no-schema --state state.json --import note --deny "$entry"
rejects "package request" try package/note.ts --allow "$entry"
rejects "package grant" check package --yes --allow "$entry"
rejects "package denial" check package --yes --allow-requested --deny "$entry"
rejects integration integrations check integrations.toml

step "a resource that already has such an entry can be destroyed"
quiet denobridge try package/note.ts --no-schema --state state.json --allow read=a,b
mkdir a,b
quiet denobridge try package/note.ts --state state.json --destroy
