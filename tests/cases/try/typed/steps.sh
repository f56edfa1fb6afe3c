# shellcheck shell=bash
# `try` applies a script's schema and the config schema of its package.
# needs: deno
. "$SUPPORT/infra.sh"
# Prints results, plans and errors without the script traffic.
try() { run denobridge try "$@" | grep -E '^([^ ─]|  [+~-] |  hint:)'; }
config=(--config '{"root": "disk"}')
granted=("${config[@]}" --allow "read,write")

step "defaults settle, and x-replaces replaces"
try infra/bucket.ts "${granted[@]}" --props '{"name": "one", "maxSize": 1, "rules": [{"days": 1}]}' --then '{"name": "two"}'

step "props, settings and permissions are enforced"
try infra/bucket.ts "${granted[@]}" --props '{"name": "one", "maxSize": 0}'
try infra/bucket.ts --props '{"name": "one"}'
try infra/bucket.ts "${config[@]}" --props '{"name": "one"}'
try infra/bucket.ts "${granted[@]}" --deny 'read=~/keys' --props '{"name": "one"}'

step "the kind is detected"
try infra/get_zone.ts --kind action
try infra/names.ts
try infra/names.ts --function label --argument '"My Shop"'
mkdir disk/zones
echo '{"serial": 1, "records": []}' > disk/zones/a.json
try infra/get_zone.ts "${granted[@]}" --props '{"name": "a"}'
try infra/lock.ts "${granted[@]}" --props '{"name": "a"}'
try infra/notify.ts "${granted[@]}" --props '{"message": "hello"}'

step "a state file remembers the permissions"
quiet denobridge try infra/bucket.ts "${config[@]}" --allow-all --props '{"name": "one"}' --state state.json
try infra/bucket.ts "${granted[@]}" --import one
try infra/bucket.ts "${config[@]}" --state state.json --destroy
on_disk disk/buckets/one.json state.json

step "a state file written by release 0.1.0"
echo '{"name": "old", "access": "public"}' > disk/buckets/old.json
try infra/bucket.ts "${granted[@]}" --props '{"name": "old", "access": "public"}' --state released.json --plan
try infra/bucket.ts "${config[@]}" --state released.json --destroy
on_disk disk/buckets/old.json released.json

step "--no-schema uses the generic resource"
try infra/bucket.ts --no-schema --props '{"name": "one"}' --plan

step "outside a package, settings reach the script unchanged"
rm infra/denobridge.json
quiet denobridge try infra/bucket.ts "${granted[@]}" --props '{"name": "one"}' --state state.json
ls disk/buckets
