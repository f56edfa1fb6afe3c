# shellcheck shell=bash
# An SDK's types hold every value of an output: wide integers in Java, and null.
# needs: deno, pulumi
cp "$SCRIPTS/rpc.ts" disks/_rpc.ts
quiet denobridge install pulumi

# denobridge reads the language from the project file, so the YAML host can stand in for the others.
mkdir hosts
for language in java nodejs; do
  ln -s "$PROGRAMS/pulumi-language-yaml" "hosts/pulumi-language-$language"
done
export PATH=$PWD/hosts:$PATH

use_language() { sed -i "s/^runtime: .*/runtime: $1/" Pulumi.yaml; }
outputs() {
  use_language "$1"
  echo "outputs in $1:"
  pulumi package get-schema "$PROGRAMS/pulumi-resource-denobridge" ./disks | pick '[
    "%s: %s%s" % (name, output.get("items", output)["type"], "" if name in volume["required"] else ", optional")
    for volume in [it["resources"]["disks:index:Volume"]] for name, output in sorted(volume["properties"].items())]'
}

outputs java
outputs nodejs
