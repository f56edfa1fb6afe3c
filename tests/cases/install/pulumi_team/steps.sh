# shellcheck shell=bash
# A colleague with a later denobridge uses a clone, and changes neither its SDKs nor its stack.
# needs: deno, pulumi, terraform, tofu
# shellcheck source=tests/support/installed.sh
. "$SUPPORT/installed.sh"
# shellcheck source=tests/support/note.sh
. "$SUPPORT/note.sh"
note "$title" '"title"'
state() { exported --stack dev | pick '{one["urn"]: [one.get("inputs"), one.get("outputs")] for one in it["resources"]}'; }

step "the author has version 0.0.1"
quiet denobridge install pulumi --as-version 0.0.1
find "$PULUMI_HOME/plugins" -maxdepth 1 -name 'resource-denobridge-v*' ! -name '*-v0.0.1' -exec rm -r {} +
stack
quiet pu package add denobridge
quiet pulumi package add denobridge --non-interactive -- ./notes
quiet pu up --yes --skip-preview
sed -n '/^packages:/,/^[a-z]/p' Pulumi.yaml
nowhere "$SANDBOX" Pulumi.yaml sdks
parameter_of sdks | grep -F "$SANDBOX" && fail "the SDK contains an absolute path"
before=$(state)

step "the colleague's clone, whose Pulumi.yaml was written on Windows"
mkdir "$SANDBOX/clone"
cp -R Pulumi*.yaml notes "$SANDBOX/clone"
cd "$SANDBOX/clone" || exit
sed -i 's|\./notes|.\\notes|' Pulumi.yaml
export PULUMI_HOME=$SANDBOX/colleague
doctor_about Pulumi project
denobridge install pulumi | sed -n '/^warning/,$p'
sed -i 's/^  denobridge:/  denobridge-generic:/' Pulumi.yaml
doctor_about Pulumi project
quiet pu install
diff -r sdks ../work/sdks || fail "the SDKs differ"
quiet pu up --yes --skip-preview --refresh --expect-no-changes --stack dev
same "$(state)" "$before"

step "an absolute path"
pulumi package add denobridge --non-interactive -- "$PWD/notes" 2>&1 | grep -A1 'specific to this machine'
