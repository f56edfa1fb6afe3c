# shellcheck shell=bash
# The examples of the README and of the tutorial run as written, outside the checkout.
# needs: deno, pulumi, terraform
# guard
# shellcheck source=tests/support/new_user.sh
. "$SUPPORT/new_user.sh"
unset PULUMI_CONFIG_PASSPHRASE PULUMI_OPTION_SECRETS_PROVIDER
python3 extract.py "$PROJECT/README.md" --checkout > "$SANDBOX/readme.sh"
python3 extract.py "$PROJECT/docs/guides/write-a-package.md" > "$SANDBOX/tutorial.sh"

# The README starts in a checkout. This one holds the programs that its cargo commands provide, and only logs those commands.
run_readme() {
  mkdir -p "$HOME"/checkout/{target/debug,.tools/bin}
  cd "$HOME/checkout" || exit

  ln -s "$(readlink -f "$PROGRAMS/denobridge")" target/debug/denobridge
  for name in deno terraform pulumi pulumi-language-yaml; do
    ln -s "$(readlink -f "$PROGRAMS/$name")" ".tools/bin/$name"
  done

  cat - "$SANDBOX/readme.sh" > run.sh << 'END'
cargo() { echo "cargo $*" >> "$HOME/cargo.log"; }
mktemp() { mkdir "$HOME/readme" && echo "$HOME/readme"; }
END
  PATH=${PATH#"$PROGRAMS":} quiet bash -eux run.sh
  cd "$HOME/readme" || exit
}

use_local_stack() { export PULUMI_BACKEND_URL=file://. PULUMI_CONFIG_PASSPHRASE=example; }

edit_and_destroy() (
  use_local_stack
  grep '' terraform.txt pulumi.txt
  (cd infra && quiet deno check ./*.ts)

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

step "the example of the tutorial"
mkdir "$HOME/tutorial"
cd "$HOME/tutorial" || exit
quiet bash -eux "$SANDBOX/tutorial.sh"
edit_and_destroy
cp infra/denobridge.json "$SANDBOX/tutorial.json"

step "the tutorial's provider setting reaches a script, and both projects grant its variable"
python3 "$SUPPORT/manual_example.py" script "$PROJECT/docs/guides/write-a-package.md" > "$SANDBOX/setting.sh"
(
  use_local_stack
  # shellcheck source=/dev/null
  . "$SANDBOX/setting.sh"

  sed -i 's/"write"]/"write", "env=INFRA_KEY"]/' main.tf
  sed -i 's/write]/write, env=INFRA_KEY]/' Pulumi.yaml
  echo 'data "infra_signature" "it" { text = "one" }' > signature.tf
  quiet terraform apply -auto-approve
  quiet pu up --yes
  grep -o '"hmac": .*"' terraform.tfstate
  nowhere "$INFRA_KEY" terraform.tfstate .pulumi
) || exit

step "the example of the readme"
# Neither the tutorial's plugins nor a mirror may help. Terraform uses its default folders, and no host offers a registry.
rm -rf "$HOME/.terraform.d" "$PULUMI_HOME"
printf 'host "%s" {\n  services = {}\n}\n' registry.terraform.io denobridge.invalid > "$TF_CLI_CONFIG_FILE"
export PULUMI_PLUGIN_DOWNLOAD_URL_OVERRIDES='.*=disabled://plugins'
run_readme
edit_and_destroy

step "the examples have the settings of a new package"
quiet denobridge new package demo
settings='it["process"]'
same "$(pick "$settings" < infra/denobridge.json)" "$(pick "$settings" < demo/denobridge.json)"
cmp infra/denobridge.json "$SANDBOX/tutorial.json" || fail "the README and the tutorial have different manifests"

step "the README and the manual's start page show the tutorial's script"
cmp "$HOME"/{readme,tutorial}/infra/note.ts || fail "the README has another script"
# shellcheck disable=SC2016
sed -n '/^```ts$/,/^```$/{/^```/!p}' "$PROJECT/docs/README.md" | while IFS= read -r line; do
  grep -qxF -- "$line" infra/note.ts || fail "the tutorial's script lacks «$line»"
done

step "the start page's picture shows a new package's check"
denobridge check demo --probe --allow-requested --yes > check.txt 2>&1 || fail "$(cat check.txt)"
sed -n 's/^<text[^>]*>\([^$].*\)<.text>$/\1/p' "$PROJECT/docs/check.svg" | grep -vx '…' | while IFS= read -r line; do
  grep -qxF -- "$line" check.txt || fail "check does not print «$line»; run \`cargo xtask docs --record\`"
done

step "CI runs the README's test command"
cat "$HOME/cargo.log"
grep -o 'cargo xtask test$' "$PROJECT/.ci/run"
