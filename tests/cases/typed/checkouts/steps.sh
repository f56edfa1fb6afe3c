# shellcheck shell=bash
# In development mode, a committed lock file works in every checkout, and each checkout runs its own scripts.
. "$SUPPORT/note.sh"
export TF_CLI_CONFIG_FILE=$SANDBOX/mirror.rc TF_PLUGIN_CACHE_DIR=$SANDBOX/plugin-cache
printf 'provider_installation {\n  filesystem_mirror { path = "terraform.d/plugins" }\n}\n' > "$TF_CLI_CONFIG_FILE"
mkdir "$TF_PLUGIN_CACHE_DIR"
note "$title" '"title"'
quiet denobridge dev ./notes
quiet terraform init

step "the same executable needs no change to the lock file"
mkdir second
cp -R notes main.tf .terraform.lock.hcl second
cd second || exit
note "$title, $size" '"title"'
sed -i 's/title = "First"/&\n  size  = 1/' main.tf
quiet denobridge dev ./notes
cmp {.,..}/.terraform.lock.hcl || fail "the lock file changed"
quiet terraform init -lockfile=readonly
tf plan | grep 'size\|^Plan'

step "the plugin cache does not lead to the scripts of another checkout"
rm -r terraform.d
refused tf plan | tr '\n' ' ' | grep -o 'Cannot find the package'

step "another executable adds its checksum"
unset TF_PLUGIN_CACHE_DIR
rm -r .terraform
cp -L "$PROGRAMS/denobridge" other-build
echo >> other-build
./other-build dev ./notes | grep lock
quiet terraform init -lockfile=readonly
cp .terraform.lock.hcl ..
cd .. || exit
tf plan | grep '^Plan'

step "a copy of the project does not run the original's scripts"
mkdir ../copy
cp -a notes main.tf terraform.d .terraform .terraform.lock.hcl ../copy
refused tf -chdir=../copy plan | tr '\n' ' ' | grep -o 'Cannot find the package'

step "checkouts that share a mirror run their own scripts"
sed -i "s|terraform.d/plugins|$SANDBOX/mirror|" "$TF_CLI_CONFIG_FILE"
rm -r second/{.terraform,terraform.d}
(cd second && quiet denobridge dev ./notes --mirror "$SANDBOX/mirror" && quiet terraform init)
quiet denobridge dev ./notes --mirror "$SANDBOX/mirror"
tf -chdir=second plan | grep 'size\|^Plan'
