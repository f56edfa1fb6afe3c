# shellcheck shell=bash
# needs: deno
# guard
mkdir jobs site "$SANDBOX/scratch"
cp "$SCRIPTS/rpc.ts" pkg/_rpc.ts

# Cargo sets these variables, with which Deno refuses a grant for a single program.
unset LD_LIBRARY_PATH DYLD_FALLBACK_LIBRARY_PATH

python3 "$SUPPORT/site.py" "$SANDBOX/site-url" > /dev/null 2>&1 &
await "$SANDBOX/site-url"
config="{\"url\": \"$(cat "$SANDBOX/site-url")\"}"
export TOKEN=canary TMPDIR=$SANDBOX/scratch

# manifest PERMISSIONS_FIELD
manifest() {
  echo "{ \"name\": \"demo\", \"config\": { \"properties\": { \"url\": { \"type\": \"string\" } } }, $1 }" > pkg/denobridge.json
}

# Prints the list from the output of a command.
listed() {
  "$@" > output 2>&1 || echo "(exit code $?)"
  nowhere canary output
  sed -n '/permissions that this run used/,$p' output
}

try() { denobridge try pkg/job.ts --config "$config" "$@"; }
check() { denobridge check pkg --yes --config "$config" "$@"; }
manifest '"permissions": {}'

step "the author must allow the run"
try --list-permissions > /dev/null 2>&1 && fail "try ran"
check --list-permissions --allow-requested > /dev/null 2>&1 && fail "check ran"
check --list-permissions --allow-all --deny net > /dev/null 2>&1 && fail "check ignored --deny"
check --allow-all > /dev/null 2>&1 && fail "check accepted --allow-all without --list-permissions"
same "$(ls jobs)" ""

step "check lists enough for the manifest"
listed check --allow-all --list-permissions
manifest "$(sed -n '/^"permissions"/,/^}/p' output)"
quiet check --allow-requested
check --allow-all --list-permissions --json 2> /dev/null | pick 'list(it["permissions"])'

step "try, with a subprocess of node:child_process"
listed try --props '{"name": "node"}' --allow-all --list-permissions

step "without a schema, and with an operation that needs all of run"
listed try --no-schema --props '{"name": "kill"}' --allow-all --list-permissions
listed try --no-schema --props '{"name": "kill"}' --allow-all --list-permissions --allow run
