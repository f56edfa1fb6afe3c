# shellcheck shell=bash
# A provider starts although a socket path in the temporary folder would be too long.
# needs: go_providers, pulumi
long=$SANDBOX/$(printf '%0110d' 0)
mkdir "$long"
TMPDIR=$long pulumi package get-schema "$PROGRAMS/pulumi-resource-denobridge" "$PROGRAMS/terraform-provider-time" |
  pick 'sorted(it["resources"])'
