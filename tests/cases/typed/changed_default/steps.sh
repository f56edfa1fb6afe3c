# shellcheck shell=bash
# A Pulumi preview shows the new value of a constant default, unless it is a secret.
# needs: deno, pulumi
# guard
. "$SUPPORT/infra.sh"
. "$SUPPORT/note.sh"

# defaults NUMBER
defaults() {
  local days="days: { type: \"integer\", default: $1 }"
  local pin="pin: { type: \"string\", default: \"pin-$1\", \"x-sensitive\": true }"

  note "$title, $size, $days, $pin, backup: { type: \"object\", default: {}, properties: { $days } }" '"title"'
  quiet sdk ./notes
}

defaults 365
stack
quiet pu_up

step "unchanged defaults"
run pu_preview

step "changed defaults"
defaults 30
run pu_preview
