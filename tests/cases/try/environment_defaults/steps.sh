# shellcheck shell=bash
# needs: deno
export QUEUE_ID=jobs ZONES=a,b

create() {
  denobridge try queue.ts --allow env --props "$1" > output 2>&1 || fail "$(cat output)"
  grep -E '^warning|^    id = ' output | uniq
}

step "top-level code and default functions read variables quietly"
STAGE=dev create '{}'

step "a constant default that the environment changes is refused"
STAGE=prod refused denobridge try queue.ts --allow env --props '{}' | grep '^error'

step "unless the prop is set"
STAGE=prod create '{"replicas": 5}'

step "a denied variable is not reported as a missing grant"
refused denobridge try queue.ts --allow-all --deny env=QUEUE_ID --props '{}' | grep 'hint:'
