# shellcheck shell=bash
# Scripts take over from a dynamic provider and a command, omit methods and follow outside changes.
# needs: deno, pulumi
# guard
. "$SUPPORT/glue.sh"
stored() { exported "$@" | pick '{r["id"]: {k: v for k, v in r["outputs"].items() if k[0] != "_"} for r in it["resources"] if r["type"].startswith("glue:")}'; }
quiet pulumi package gen-sdk "$PROGRAMS/pulumi-resource-denobridge" --language yaml --out sdks -- ./glue
stack

# The engine starts the former providers. A test provider stands in for them, and cannot delete their resources.
mkdir former
ln -s "$PROGRAMS/pulumi-resource-kinds" former/pulumi-resource-pulumi-python
ln -s "$PROGRAMS/pulumi-resource-kinds" former/pulumi-resource-command
export PATH=$PWD/former:$PATH
pulumi stack export | python3 former_state.py > state.json
quiet pulumi stack import --file state.json

step "a takeover is refused if the object is missing"
refused pu_preview | grep -o 'Failed to take over resource\|import the object' | sort -u

step "a takeover is refused if the engine would replace the object"
echo rows > orders
cp Pulumi.yaml original.yaml
sed -i 's/options: { /&replacementTrigger: second, /' Pulumi.yaml
refused pu_preview | grep -o 'Pulumi would replace the object' | sort -u
mv original.yaml Pulumi.yaml

step "a takeover keeps the ID and the matching outputs"
pu_up | grep -v '^  glue:index:[A-Za-z]* [a-z]'
same "$(journal)" ""
stored --show-secrets
pulumi stack export > state.json
nowhere generated-key state.json

step "a new file is the only change"
touch site/index.html
pu_up
journal

step "a failed create is replaced, also after a refresh"
sed -i 's/name: first/name: second/' Pulumi.yaml
touch broken
# The engine stops at the failure, so the number of resources that it has checked depends on timing.
refused pu_up | grep -v ' unchanged$'
rm broken
quiet pu_refresh
quiet pu_up
journal

step "a refresh accepts stored inputs that the schema no longer has"
pulumi stack export | sed '/"inputs": {$/{n;s/"name": "second"/&, "removed": "value"/}' > state.json
grep -c '"removed"' state.json
quiet pulumi stack import --file state.json
quiet pu_refresh
quiet pu_up
same "$(journal)" ""

step "destroy"
rm -r site
quiet pu_destroy
journal
