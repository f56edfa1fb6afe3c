# shellcheck shell=bash
# Terraform and OpenTofu run a package's current scripts, also when some files are broken or deleted.
# needs: deno, terraform, tofu
. "$SUPPORT/note.sh"
export XDG_CACHE_HOME=$SANDBOX/cache TF_CLI_CONFIG_FILE=$PWD/mirror.rc
printf 'provider_installation {\n  filesystem_mirror { path = "%s" }\n}\n' "$PWD/terraform.d/plugins" > mirror.rc
problems() { tf "$@" | sed -n '/^Error/,$p'; }
note "$title" '"title"'
cp notes/note.ts notes/memo.ts
echo 'resource "notes_memo" "second" { title = "Second" }' > memo.tf

step "a misspelled keyword is refused"
note 'title: { type: "string", "x-replace": true }' '"title"'
refused denobridge dev ./notes

step "install, with an invalid keyword"
note 'title: { type: "string", "x-replaces": "yes" }' '"title"'
run denobridge dev ./notes
quiet terraform init
quiet terraform apply -auto-approve

step "a schema change needs no command"
note "$title, $size" '"title"'
sed -i 's/title = "First"/&\n  size  = 1/' main.tf
tf_apply | grep 'size\|^Apply'

step "OpenTofu uses the same installation"
mkdir opentofu
cp main.tf opentofu
quiet tofu -chdir=opentofu init
tofu -chdir=opentofu plan -no-color | grep 'size\|^Plan'

step "a release cannot share the version"
refused denobridge build ./notes --mirror terraform.d/plugins

step "a broken script blocks only its own resources"
mv notes/memo.ts memo.ts
echo 'throw new Error("unfinished");' > notes/memo.ts
refused problems plan
tf destroy -auto-approve -target notes_note.first | grep '^Warning: Skipping\|^Destroy'

step "all scripts are deleted"
rm notes/memo.ts notes/note.ts memo.tf
sed -i '/^resource/,$d' main.tf
refused problems apply -auto-approve
refused problems destroy -auto-approve -refresh=false > /dev/null
terraform state list

step "the folder is missing"
mv notes moved
refused tf plan | tr '\n' ' ' | grep -o 'Cannot load the package'
mv moved notes

step "the script is restored"
mv memo.ts notes
tf destroy -auto-approve | grep '^Destroy'
