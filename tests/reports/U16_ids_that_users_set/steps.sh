# An `id` that must be set, one that is a number, and none at all.
# needs: pulumi, terraform
. "$SUPPORT/report.sh"
provider
both_tools
step "Names"
schema | pick '{token: sorted(one["properties"]) for token, one in it["resources"].items()}'
