# shellcheck shell=bash
# `try` and `check` with resources that lack methods.
# needs: deno
mkdir pkg objects
echo '{ "name": "demo", "permissions": { "*": ["read=objects", "write=objects"] } }' > pkg/denobridge.json

create='create({ name, text }) { Deno.writeTextFileSync("objects/" + name, text, { createNew: name.includes("-") }); return { id: name }; },'
read='read(id) { try { return { props: { name: id, text: Deno.readTextFileSync("objects/" + id) } }; } catch { return { exists: false }; } },'
delete='delete(id) { try { Deno.removeSync("objects/" + id); } catch { /* already deleted */ } },'

# resource NAME METHODS [OPTIONS]
resource() {
  cat > "pkg/$1.ts" <<TS
import { ResourceProvider } from "@denobridge/script-sdk";

const props = {
  type: "object",
  properties: { name: { type: "string" }, text: { type: "string" } },
  required: ["name", "text"],
  examples: [{ name: "$1-a", text: "one" }, { name: "$1-b", text: "two" }],
};
export default new ResourceProvider({ $2 }, { ${3:-} schema: { props } });
TS
}
resource bare "$create"
resource blind "$create $delete"
resource fixed "$create $read $delete"
resource gate "$create $read $delete modifyPlan: () => ({ requiresReplacement: true })," "alwaysPlan: true,"
resource kept "$create $read"

step "check"
run denobridge check pkg --yes --allow-requested --probe
ls objects

step "an object from an earlier check"
refused denobridge check pkg/kept.ts --yes --allow-requested | tail -n 5

for options in "bare.ts" "bare.ts --no-schema" "gate.ts"; do
  step "try $options"
  # shellcheck disable=SC2086
  run denobridge try pkg/$options --allow read,write --props '{"name": "a", "text": "one"}' --then '{"name": "b", "text": "one"}' |
    grep -E 'the script has|^✓|^✗|exit code'
done

step "a second Ctrl-C ends a create that does not finish"
resource stuck 'create() { Deno.writeTextFileSync("objects/begun", ""); return new Promise(() => setInterval(() => {}, 1000)); },'
denobridge try pkg/stuck.ts --allow write --props '{"name": "a", "text": "one"}' > output 2>&1 &
await objects/begun
until grep -q 'interrupted again' output; do
  kill -INT $!
  sleep 0.6
done
wait $!
same $? 1
