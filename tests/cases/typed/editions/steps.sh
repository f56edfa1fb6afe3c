# shellcheck shell=bash
# Edition 2 has exact types. Edition 1 warns if the SDK of the project's language cannot hold an output.
# needs: deno, pulumi
cp "$SCRIPTS/rpc.ts" disks/_rpc.ts
quiet denobridge install pulumi

# denobridge reads the language from the project file, so the YAML host can stand in for the others.
mkdir hosts
for language in go java nodejs; do
  ln -s "$PROGRAMS/pulumi-language-yaml" "hosts/pulumi-language-$language"
done
export PATH=$PWD/hosts:$PATH

use_language() { sed -i "s/^runtime: .*/runtime: $1/" Pulumi.yaml; }
use_edition() {
  echo "{ \"edition\": $1 }" > disks/denobridge.json
  use_language yaml
  quiet pu package add denobridge ./disks
}
outputs() {
  use_language "$1"
  echo "outputs in $1:"
  pulumi package get-schema "$PROGRAMS/pulumi-resource-denobridge" ./disks | pick '[
    "%s: %s%s" % (name, output.get("items", output)["type"], "" if name in volume["required"] else ", optional")
    for volume in [it["resources"]["disks:index:Volume"]] for name, output in sorted(volume["properties"].items())]'
}
warnings() {
  "$@" > pulumi.log 2>&1 || fail "$(cat pulumi.log)"
  sed -nE '/ from .PATH at /d; s/^ *((warning|hint): )/  \1/p' pulumi.log | LC_ALL=C sort -ru
}
deploy() {
  use_language "$1"
  echo "warnings in $1:"
  warnings pu up --yes --skip-preview
  same "$(pulumi stack output sizeBytes)" 10737418240
  quiet pu destroy --yes --skip-preview
}
stack

step "edition 1"
use_edition 1
outputs java
deploy java
deploy go
deploy nodejs

step "a preview, in which the outputs are unknown"
use_language java
warnings pu preview

step "an import of values that fit, which leaves the write-only version unset"
warnings pu import disks:index:Volume small small --yes --skip-preview --protect=false --generate-code=false
quiet pu destroy --yes --skip-preview

step "edition 2"
use_edition 2
outputs java
outputs nodejs
deploy java

step "an unknown edition"
echo '{ "edition": 4 }' > disks/denobridge.json
refused pulumi package get-schema "$PROGRAMS/pulumi-resource-denobridge" ./disks | sed '1d; s/.* desc = //'
