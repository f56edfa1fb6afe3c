# shellcheck shell=bash
# Sourced by cases that check which copy of a script package runs.
export XDG_CACHE_HOME=$SANDBOX/cache
# `pulumi package add` does not search PATH.
quiet denobridge install pulumi

# greeter FOLDER AUTHOR: writes the package `demo`. Its resource reports AUTHOR, and whether it may read a variable.
greeter() {
  mkdir -p "$1"
  cp "$SCRIPTS/rpc.ts" "$1/_rpc.ts"
  echo '{ "name": "demo", "version": "1.0.0", "permissions": { "*": ["env=GREETING"] } }' > "$1/denobridge.json"
  cat > "$1/thing.ts" <<END
import { serve } from "./_rpc.ts";

const one = (name: string) => ({ type: "object", properties: { [name]: { type: "string" } } });
const access = () => Deno.permissions.querySync({ name: "env", variable: "GREETING" }).state === "granted";

await serve({
  schema: () => ({ kind: "resource", props: one("name"), state: one("report") }),
  create: () => ({ id: "1", state: { report: \`scripts of the $2, permission granted: \${access()}\` } }),
  delete: () => ({}),
});
END
}

# Writes a program that uses the package.
program() {
  cat > Pulumi.yaml <<'END'
name: app
runtime: yaml
resources:
  thing: { type: "demo:Thing", properties: { name: one } }
outputs:
  report: ${thing.report}
END
}

# Prints denobridge's messages from the output of a command that must succeed.
messages() {
  "$@" > "$SANDBOX/messages.log" 2>&1 || fail "$(cat "$SANDBOX/messages.log")"
  sed -nE '/ from .PATH at /d; s/^ *((warning|info|hint): |\[package\] )/\1/p' "$SANDBOX/messages.log" | awk '!seen[$0]++'
}

# Creates the resource, prints its report, and deletes it.
deploy() {
  messages pu up --yes --skip-preview
  pulumi stack output report
  quiet pu destroy --yes --skip-preview
}
