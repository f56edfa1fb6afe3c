# shellcheck shell=bash
# `denobridge dev` sets up a Pulumi project, keeps the user's options, and also serves Terraform in the same folder.
# needs: deno, pulumi, terraform
# shellcheck source=tests/support/installed.sh
. "$SUPPORT/installed.sh"
# shellcheck source=tests/support/note.sh
. "$SUPPORT/note.sh"
note "$title" '"title"'
echo '{ "permissions": { "*": ["read=data"] } }' > notes/denobridge.json

entry() { sed -n '/^packages:/,/^[a-z]/{/^ /p}' Pulumi.yaml | normalized; }
distinct_files() { find "$1" -type f -name "$2" -printf '%i\n' | sort -u | wc -l; }

step "a project without a stack"
run denobridge dev notes | normalized
entry
test -e .denobridge && fail "a Terraform provider was installed"
same "$(distinct_files "$PULUMI_HOME/plugins" 'pulumi-resource-*')" 1
stack
quiet pu up --yes --skip-preview

step "the SDK is generated again only if it is outdated or missing"
sdk_step() { denobridge dev notes | grep '^Running\|up to date' | normalized; }
echo '// An edit that changes no schema.' >> notes/note.ts
sdk_step
note "$title, $size" '"title"'
sdk_step
rm -r sdks
sdk_step

step "another run keeps the project file, and regenerates the SDK with its options"
sed -i '/^packages:/,/- \.\/notes/d' Pulumi.yaml
cat >> Pulumi.yaml <<'END'
packages:
    # A comment.
    notes: { source: denobridge, version: 0.2.0, parameters: [--allow, env=A, ./notes/, --plain-results] }
END
cp Pulumi.yaml before.yaml
(cd notes && denobridge dev . | grep ^Running)
cmp Pulumi.yaml before.yaml || fail "the project file changed"
parameter_of sdks | pick '[it["denobridge"][key] for key in ("allow", "plainResults")]'

step "the package moves, and requests another permission"
mkdir lib
mv notes lib
quiet denobridge dev ./lib/notes --request env=A --request env=B
entry

step "an SDK without an entry also keeps its options"
sed -i '/^packages:/,$d' Pulumi.yaml
denobridge dev ./lib/notes | grep -m1 ^Running
grep -q '^packages:' Pulumi.yaml || fail "the closed pipe interrupted the set-up"

step "another package has the name"
cp -R lib/notes .
refused denobridge dev ./notes
rm -r notes

step "a later plugin version"
cp Pulumi.yaml before.yaml
sed -i 's/version: 0.2.0/version: 99.0.0/' Pulumi.yaml
refused denobridge dev ./lib/notes
mv before.yaml Pulumi.yaml

step "both kinds of project"
touch main.tf
run denobridge dev ./lib/notes --mirror terraform.d/plugins | normalized
same "$(distinct_files . 'terraform-provider-*')" 1

step "Terraform does not depend on Pulumi"
rm -r terraform.d "$SANDBOX/bin/pulumi"
without_pulumi() { PATH=$SANDBOX/bin denobridge "$@"; }
without_pulumi dev ./lib/notes > log 2>&1 || fail "$(cat log)"
grep '^Installed\|^warning\|^hint' log
refused without_pulumi dev ./lib/notes --only pulumi
