# shellcheck shell=bash
# Saved plans under `denobridge run`. The OpenTofu case sources this file with its own $host.
# needs: go_providers, terraform
# guard
host=${host:-terraform}
export TF_CLI_CONFIG_FILE=$SANDBOX/cli.tfrc
denobridge wrap "$PROGRAMS/terraform-provider-time" --as hashicorp/time --version 0.13.1 --dir "$SANDBOX/mirror" --dev > wrap.txt
wrapped=$(sed -nE 's/.*"registry.terraform.io\/hashicorp\/time" = "(.*)"/\1/p' wrap.txt)
printf 'provider_installation {\n  dev_overrides { "hashicorp/time" = "%s" }\n}\n' "$wrapped" > "$TF_CLI_CONFIG_FILE"
quiet "$host" -chdir=root get

# Runs a command under `denobridge run` with fresh logs, and checks its exit code.
guarded() {
  local expected=$1 code=0
  shift
  rm -rf ./*.jsonl report
  denobridge run --integrations integrations.toml -- "$@" > output.txt 2>&1 || code=$?
  same "$code" "$expected" "$(cat output.txt)"
  grep -E '^(error|warning): ' output.txt || true
}
no_secrets() {
  nowhere q7z gate.jsonl scoped.jsonl report
  nowhere correct-horse gate.jsonl scoped.jsonl report
}

step "each resource is reported once, with its address and without sensitive variables"
DENY=plan_stage_complete TF_CLI_ARGS_plan="--out 'my plan'" guarded 1 "$host" -chdir=root plan -json
python3 events.py < gate.jsonl
no_secrets

step "scope and values limit what an integration receives"
python3 events.py < scoped.jsonl

step "a copy of the refused plan is refused before anything is applied"
cp "root/my plan" root/copy
DENY=plan_stage_complete TF_CLI_ARGS=-lock=false guarded 1 "$host" -chdir=root apply -parallelism 1 copy
on_disk root/terraform.tfstate

step "an unreadable plan is refused"
head -c 100 root/copy > root/truncated
guarded 1 "$host" -chdir=root apply truncated
guarded 1 "$host" -chdir=root apply missing

step "a plan that is replaced during its check is refused"
OVERWRITE=root/shared guarded 1 "$host" -chdir=root plan -no-color -out=shared

step "an accepted plan is applied even if its file is replaced, is counted once, and its marks cover the apply"
OVERWRITE=root/copy guarded 0 "$host" -chdir=root apply copy
python3 events.py < gate.jsonl
no_secrets
same "$(grep -c 'q7z.*correct-horse' trusted.jsonl)" 2 'events with values = "full"'

step "the marks in the local state cover a later plan and its recording"
DENOBRIDGE_RECORD=$SANDBOX/recording.jsonl guarded 0 "$host" -chdir=root plan
no_secrets
nowhere correct-horse "$SANDBOX/recording.jsonl"

step "a policy can refuse -replace"
replace='-replace=module.site["eu"].time_offset.day[1]'
DENY=replace_by_request guarded 1 "$host" -chdir=root plan -no-color "$replace" -out=replace
python3 events.py < gate.jsonl
on_disk root/replace

step "a script cannot apply that plan either"
DENY="pre_plan day[1]" guarded 1 env "$host" -chdir=root apply replace.refused
nowhere pre_apply gate.jsonl

step "a script that plans and applies counts nothing twice"
guarded 0 sh -c "cd root && $host plan -destroy -out=destroy && TF_CLI_ARGS_apply=destroy $host apply"
same "$(grep -c 'post_plan.*"action":"delete"' gate.jsonl)" 3 "planned deletions"
python3 events.py < gate.jsonl | grep -E '^(plan|apply)_stage_complete . '
