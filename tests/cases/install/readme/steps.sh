# shellcheck shell=bash
# The examples of the README and of the manual's first page run as written, outside the checkout.
# needs: deno, pulumi, terraform
# shellcheck source=tests/support/new_user.sh
. "$SUPPORT/new_user.sh"
unset PULUMI_CONFIG_PASSPHRASE PULUMI_OPTION_SECRETS_PROVIDER
python3 extract.py "$PROJECT/README.md" > "$SANDBOX/readme.sh"
python3 extract.py "$PROJECT/docs/README.md" > "$SANDBOX/manual.sh"

# run_example NAME: runs the extracted script in a new folder.
run_example() {
  mkdir "$HOME/$1"
  cd "$HOME/$1" || exit

  quiet bash -eux "$SANDBOX/$1.sh"
  grep '' terraform.txt pulumi.txt
  (cd infra && quiet deno check note.ts)
}

edit_and_destroy() (
  export PULUMI_BACKEND_URL=file://. PULUMI_CONFIG_PASSPHRASE=example
  quiet terraform plan -detailed-exitcode
  quiet pu preview --expect-no-changes

  sed -i 's/Hello from/Goodbye from/' main.tf Pulumi.yaml
  quiet terraform apply -auto-approve
  quiet pu up --yes
  grep '' terraform.txt pulumi.txt

  quiet terraform destroy -auto-approve
  quiet pu destroy --yes --skip-preview
  on_disk hello.txt terraform.txt pulumi.txt
)

for page in readme manual; do
  step "the example of the $page"
  run_example "$page"
  edit_and_destroy
done

step "the examples have the settings of a new package"
settings='[it["edition"], it["process"]]'
for page in readme manual; do
  same "$(pick "$settings" < "$HOME/$page/infra/denobridge.json")" "$(pick "$settings" < demo/denobridge.json)"
done

step "CI runs the README's test command"
grep -o '^cargo xtask test' "$PROJECT/README.md"
grep -o 'cargo xtask test$' "$PROJECT/.ci/run"
