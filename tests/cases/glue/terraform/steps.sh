# shellcheck shell=bash
# Scripts take over from `terraform_data`, omit methods, follow outside changes and explain a failed command.
# needs: deno, terraform
. "$SUPPORT/glue.sh"
export TF_CLI_CONFIG_FILE=$PWD/mirror.rc
printf 'provider_installation {\n  filesystem_mirror { path = "%s" }\n}\n' "$HOME/.terraform.d/plugins" > mirror.rc
problems() { tf "$@" | sed -n '/^\(Error\|Warning\)/,$p'; }
id_of() { terraform show -json | pick "[r['values']['id'] for r in it['values']['root_module']['resources'] if r['name'] == '$1']"; }
quiet denobridge dev ./glue
quiet terraform init

printf 'resource "terraform_data" "%s" { triggers_replace = "%s" }\n' job 'old hash' database orders failed failed > old.tf
quiet terraform apply -auto-approve
former_id=$(id_of database)

step "a takeover is refused if ignore_changes hides a required prop"
sed -i '/"failed"/d' old.tf
sed 's/^  name = .*/&\n  lifecycle { ignore_changes = all }/' tainted.txt > resources.tf
refused problems apply -auto-approve | tr '\n' ' ' | grep -o 'Failed to take over resource\|hides .name.'

step "a replacement does not delete the old object without its ID and props"
quiet terraform taint terraform_data.failed
touch failed
sed 's/^  name = .*/&\n  lifecycle { create_before_destroy = true }/' tainted.txt > resources.tf
problems apply -auto-approve | grep '^Warning\|^Apply'
journal | cut -d ' ' -f 1,2
quiet terraform plan -detailed-exitcode
quiet terraform state rm glue_database.failed
rm old.tf
cp resources.txt resources.tf

step "a takeover is refused if the object is missing"
refused problems apply -auto-approve | tr '\n' ' ' | grep -o 'Failed to take over resource\|import the object'
same "$(journal)" ""

step "a takeover keeps the ID and calls no method that writes"
echo rows > orders
tf_apply | grep '^Apply\|^Warning\|^No configured'
same "$(id_of database)" "$former_id"
same "$(journal)" ""
terraform output size
quiet terraform plan -detailed-exitcode

step "a new file is an update"
touch site/index.html
tf_apply | grep 'files\|^Apply'
journal

step "an edited prop replaces the object, and a failed command explains itself"
sed -i 's/"first"/"second"/' resources.tf
touch broken
refused problems apply -auto-approve
rm broken
quiet terraform apply -auto-approve
journal

step "a failed check fails the plan, but not a destroy without a refresh"
rm -r site
refused problems plan | grep -o '^Error.*\|-refresh=false'
tf destroy -auto-approve -refresh=false | grep '^Destroy'
journal | cut -d ' ' -f 1,2
