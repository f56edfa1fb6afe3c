# shellcheck shell=bash
# `denobridge check` against a service that normalises values. naive.ts lacks the keywords that fixed.ts declares.
# needs: deno
# guard
echo 'import { serveResource } from "../../scripts/normalising.ts"; await serveResource(false);' > pkg/naive.ts
sed s/false/true/ pkg/naive.ts > pkg/fixed.ts
check=(denobridge check --yes --allow-requested)

step "nothing is created without permissions, confirmation and valid examples"
refused denobridge check pkg --yes
refused denobridge check pkg --allow-requested < /dev/null
refused "${check[@]}" pkg --resource absent
refused "${check[@]}" pkg --props '{}'
refused "${check[@]}" pkg/fixed.ts --props '{}' --then '{"size": "large"}'
echo 'import { serve } from "../scripts/rpc.ts"; await serve({ schema: () => ({ kind: "resource" }) });' > bare.ts
refused "${check[@]}" bare.ts
refused denobridge check pkg/fixed.ts --yes --allow read | grep hint:
on_disk object.json

step "each finding names its fix, and the fixes work"
refused "${check[@]}" pkg --resource naive
run "${check[@]}" pkg/fixed.ts
on_disk object.json

step "verbose output has no secrets"
refused "${check[@]}" pkg/naive.ts --verbose > verbose.log
grep -m 1 -c '→ create' verbose.log
nowhere anary verbose.log

step "cleanup after failures"
for mode in create update; do
  refused "${check[@]}" pkg/fixed.ts --config "{\"failureMode\": \"$mode\"}"
  on_disk object.json
done

step "objects that cannot be deleted are listed"
for mode in delete ignore-delete; do
  refused "${check[@]}" pkg/naive.ts --config "{\"failureMode\": \"$mode\"}" | sed -n '/destroy/,$p'
  rm object.json
done

step "Ctrl-C during create"
"${check[@]}" pkg --config '{"failureMode": "slow"}' > interrupted.log 2>&1 &
await object.json
kill -INT $!
until grep -q interrupted interrupted.log; do
  kill -0 $! || fail "check exited without cleaning up"
  sleep 0.05
done
touch resume
wait $!
same $? 1
grep -E '^(✓ create|✓ destroy|✗ the|──)' interrupted.log
on_disk object.json
