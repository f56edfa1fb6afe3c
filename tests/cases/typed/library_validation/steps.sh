# shellcheck shell=bash
# Zod decides which values are valid, although its JSON Schema rejects every name in this case.
# needs: deno, terraform, pulumi
. "$SUPPORT/infra.sh"
export TF_CLI_CONFIG_FILE=$PWD/mirror.rc
printf 'provider_installation {\n  filesystem_mirror { path = "%s" }\n}\n' "$HOME/.terraform.d/plugins" > mirror.rc

# edited FILE EDIT COMMAND...: prints the problems that the command reports after an edit, and undoes the edit.
edited() {
  local file=$1 edit=$2
  shift 2

  echo "-- $edit"
  sed -i.original "$edit" "$file"
  { "$@" 2>&1 || true; } | sed -E 's/.* error: /error: /' |
    { grep -E '^Warning|^Plan|^ +[0-9]+: |`: |letter|deleted' || true; } | LC_ALL=C sort -u
  mv "$file.original" "$file"
}

quiet denobridge dev ./sites
quiet terraform init

step "invalid values fail the plan, also beside unknown ones"
edited main.tf 's/"My/"1/; s/Free/Gold/' tf plan
for value in MyHost MyLogin MyPurge; do
  edited main.tf "s/$value/admin/" tf plan
done
edited main.tfquery.hcl 's/"My/"1/' tf query

step "valid values pass"
tf_apply | grep -E '^(Apply|Warning|Error)'
quiet tf query

step "a missing output warns once"
edited main.tf 's/Free/Paid/' tf apply -auto-approve

step "Pulumi"
quiet sdk ./sites
stack
edited Pulumi.yaml 's/MyHost/1st/' pu_preview
edited Pulumi.yaml 's/MyHost/admin/' pu_preview
quiet pu_up

step "an invalid replacement deletes nothing"
edited Pulumi.yaml 's/MySite/Other/; s/MyLogin/admin/' pu_up
quiet pu_preview --expect-no-changes
