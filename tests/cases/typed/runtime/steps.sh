# shellcheck shell=bash
# Failed creates and provider settings in a typed package, under Terraform and Pulumi.
# needs: deno, pulumi, terraform
# guard
export XDG_CACHE_HOME=$SANDBOX/cache TF_CLI_CONFIG_FILE=$PWD/tfrc
cp -R "$PROJECT/libraries" "$SANDBOX"
sed -i "s|\"[./]*/libraries/typescript|\"$(realpath --relative-to=pkg "$SANDBOX")/libraries/typescript|" pkg/*.ts
calls() {
  sort calls
  : > calls
}
printf 'provider_installation {\n  filesystem_mirror { path = "%s" }\n}\n' "$PWD/mirror" > tfrc
quiet build_with_launcher ./pkg --address acme/demo --mirror mirror
quiet terraform init

step "Ctrl-C during concurrent creates stores each ID"
echo hang > failure
terraform apply -auto-approve > interrupted.log 2>&1 &
await reported-0
await reported-1
kill -INT $!
wait $!
pick '[(i["attributes"]["id"], i["status"]) for i in it["resources"][0]["instances"]]' < terraform.tfstate

step "the next apply replaces both objects"
echo none > failure
quiet terraform apply -auto-approve
calls

step "a new token is only a change where detection is on"
tf plan | grep '^No changes'
tf plan -var detect=true | grep '_version\|^Plan:'

step "setting the switch on a resource does not call the script"
quiet terraform apply -auto-approve -var detect=false
same "$(calls | grep -v ^read)" ""

step "unknown settings skip the refresh"
tf plan -var detect=false -var url=second | grep '^Warning: Refresh\|^Error\|^Plan:'
same "$(calls)" ""

step "Pulumi stores failed creates"
stack
quiet pulumi package gen-sdk "$PROGRAMS/pulumi-resource-denobridge" --language yaml --out sdks -- ./pkg
quiet pulumi config set demo:permissions '{"all": true}'
echo throw > failure
refused pu up --yes --skip-preview --continue-on-error > failed.log
exported | pick 'sorted(r["id"] for r in it["resources"] if r.get("initErrors"))'

step "the next up finishes them with an update"
quiet pu up --yes --skip-preview
calls
quiet pu preview --expect-no-changes

step "settings as the Python SDK sends them"
quiet pulumi config set demo:deno '{"limits": {"call_timeout": 600, "stopTimeout": 9}}'
quiet pulumi config set --plaintext demo:regions \
  '{"api_hosts": {"api_hosts": [{"base_url": "u", "from_": "f", "api_key": "canary"}]}}'
quiet pulumi config set demo:extraData '{"base_url": 1}'
echo none > failure
quiet pu up --yes --skip-preview --replace '**::typed'
pick it < config.json
exported > state.json
nowhere canary state.json
