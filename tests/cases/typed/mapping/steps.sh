# shellcheck shell=bash
# GetMapping gives converters the Terraform names of a script package.
# needs: deno, pulumi, terraform
# shellcheck source=tests/support/note.sh
. "$SUPPORT/note.sh"
mapping() { pulumi package get-mapping "$1" "$PROGRAMS/pulumi-resource-denobridge" "$2" -- ./notes; }
note "$title, baseURL: { type: \"string\" }, rule: { type: \"array\", items: { type: \"string\" } }" '"title"'
printf 'name: app\nruntime: yaml\n' > Pulumi.yaml

step "the mapping"
mapping terraform notes | pick '{key: it[key] for key in ["name", "resources"]}'
same "$(mapping terraform "")" "$(mapping terraform notes)"

step "another key or provider"
refused mapping other notes
refused mapping terraform other
