# shellcheck shell=bash
# Sensitive marks apply wherever the backend stores the state. The OpenTofu case sources this file with its own $host.
# needs: go_providers, terraform
# guard
host=${host:-terraform}
cp "$PROJECT/tests/cases/integrations/saved_plan/gate.py" .
export TF_CLI_CONFIG_FILE=$SANDBOX/cli.tfrc DENOBRIDGE_INTEGRATIONS=
printf 'provider_installation {\n  filesystem_mirror { path = "%s" }\n}\n' "$SANDBOX/mirror" > "$TF_CLI_CONFIG_FILE"
flags=()
[ "$host" = terraform ] || flags=(--tofu)
quiet denobridge wrap "$PROGRAMS/terraform-provider-time" --as hashicorp/time --version 0.13.1 --dir "$SANDBOX/mirror" "${flags[@]}"
write_launcher "$(find "$SANDBOX/mirror" -name 'terraform-provider-time*')"
quiet "$host" init
quiet "$host" apply -auto-approve
mv terraform.tfstate original.json

backend() {
  printf 'terraform {\n  %s\n}\n' "$1" > backend.tf
  quiet "$host" init -reconfigure
}
guarded_plan() {
  rm -rf gate.jsonl report
  denobridge run --integrations integrations.toml -- "$host" plan -no-color "$@"
}
redacts() {
  quiet guarded_plan "$@"
  grep -q 'pre_refresh.*neighbour' gate.jsonl || fail "the stored resource was not refreshed"
  nowhere canary-licence gate.jsonl report
}

step "-state"
cp original.json "flag state"
redacts -state "flag state"
TF_CLI_ARGS_plan="--state='flag state'" redacts

step "path, with TF_DATA_DIR"
export TF_DATA_DIR=data
backend 'backend "local" { path = "prod.tfstate" }'
cp original.json prod.tfstate
redacts

step "workspace_dir"
backend 'backend "local" { workspace_dir = "spaces" }'
mkdir -p spaces/stage
cp original.json spaces/stage/terraform.tfstate
TF_WORKSPACE=stage redacts

step "a remote backend"
cp original.json remote.tfstate
python3 backend.py > backend.log 2>&1 &
server=$!
trap 'kill "$server"' EXIT
await port.txt
backend "backend \"http\" { address = \"http://127.0.0.1:$(cat port.txt)/\" }"
redacts

step "no event is sent if the state cannot be read"
# The backend serves the requests of the plan itself, and refuses those of `state pull`.
rm requests.txt
quiet "$host" plan
wc -l < requests.txt > limit.txt
rm requests.txt
DENOBRIDGE_RECORD=$PWD/recording.jsonl guarded_plan -input=false > output.txt 2>&1 && fail "the plan succeeded"
tr '\n' ' ' < output.txt | grep -q 'state pull` failed' || fail "$(cat output.txt)"
nowhere canary-licence gate.jsonl report
nowhere ConfigureProvider recording.jsonl
grep -q 'stopped recording' output.txt || fail "$(cat output.txt)"
