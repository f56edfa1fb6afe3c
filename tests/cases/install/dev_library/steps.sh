# shellcheck shell=bash
# `denobridge dev` makes the script library available to editors, and preserves the user's files and settings.
# needs: deno

# package FOLDER
package() {
  mkdir -p "$1"
  cat > "$1/answer.ts" <<'END'
import { DatasourceProvider } from "@denobridge/script-sdk";
const object = { type: "object" } as const;
new DatasourceProvider({ read: () => ({}) }, { schema: { props: object, result: object } });
END
}

# Prints the messages about the library.
dev() {
  denobridge dev "$@" --mirror "$SANDBOX/mirror" > "$SANDBOX/log" 2>&1 || fail "$(cat "$SANDBOX/log")"
  sed '/^Installed/,$d' "$SANDBOX/log"
}

# An empty PATH skips the checks of the other tools.
doctor() { env PATH= "$PROGRAMS/denobridge" doctor | grep 'Script library'; }

step "a new package"
package infra
dev ./infra --no-library
ls infra
dev ./infra
dev ./infra

step "the copy follows the manifest, and is restored if it is missing"
echo '{ "config": { "properties": { "region": { "type": "string" } } } }' > infra/denobridge.json
dev ./infra
grep region infra/denobridge-sdk/src/config.ts
rm -r infra/denobridge-sdk
dev ./infra

step "a current copy that is part of the project is not reported"
mv infra/denobridge-sdk/.gitignore ignored
dev ./infra
doctor && fail "doctor reported a current copy"
mv ignored infra/denobridge-sdk/.gitignore

step "an edited copy is neither replaced nor mapped"
echo '// Mine.' >> infra/denobridge-sdk/mod.ts
dev ./infra
doctor
rm infra/deno.json
dev ./infra
denobridge new sdk --dir infra | grep -c '^warning: the edits'
tail -n 1 infra/denobridge-sdk/mod.ts

step "a shared import map gets a scope"
package shared/infra
printf '{\n  // Mine.\n  "imports": { "own": "./own.ts" }\n}\n' > shared/deno.jsonc
dev ./shared/infra
head -n 6 shared/deno.jsonc
(cd shared && quiet deno check infra/answer.ts)

step "the user's mapping stays"
package mapped
echo '{ "imports": { "@denobridge/script-sdk": "jsr:@denobridge/script-sdk@0.2" } }' > mapped/deno.json
dev ./mapped
ls mapped

step "a Node.js project gets a link instead of deno.json"
package node
echo '{}' > node/package.json
dev ./node
dev ./node
(cd node && quiet deno check answer.ts)
ls node
