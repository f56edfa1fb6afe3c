# shellcheck shell=bash
# Following the hints of one failed `pulumi destroy` is enough, although that command uses the stored settings.
# needs: deno, pulumi
quiet denobridge install pulumi
mkdir demo
cp "$SCRIPTS/rpc.ts" demo/_rpc.ts
echo '{ "name": "demo", "version": "1.0.0", "permissions": { "*": ["sys=hostname"] } }' > demo/denobridge.json
cat > demo/thing.ts <<'TS'
import { serve } from "./_rpc.ts";

await serve({
  schema: () => ({ kind: "resource", props: { type: "object", properties: { name: { type: "string" } } } }),
  create: () => ({ id: "1" }),
  delete() {
    Deno.writeTextFileSync("deleted", "yes");
    return {};
  },
});
TS
cat > Pulumi.yaml <<'YAML'
name: app
runtime: yaml
resources:
  thing: { type: "demo:Thing", properties: { name: one } }
YAML
stack
quiet pu package add denobridge ./demo
quiet pulumi config set demo:permissions '{"allow":["sys=hostname"],"deny":["net"]}'
quiet pu_up

step "the hints"
pu destroy --yes --skip-preview > output 2>&1 && fail "destroy succeeded"
sed -n '/does not request/,/--run-program/p' output | awk '!seen[$0]++'

step "after following them"
sed -i 's/"sys=hostname"/&, "write=deleted"/' demo/denobridge.json
quiet pu package add denobridge ./demo
quiet eval "$(grep -m1 -o 'pulumi config set .*' output)"
quiet pu destroy --yes --skip-preview --run-program
cat deleted
