# Attribute names that are not identifiers are renamed in the SDK and reach the provider unchanged.
# needs: pulumi, terraform
. "$SUPPORT/report.sh"
provider
both_tools
step "Names"
schema | pick '{name: sorted(ty["properties"]) for name, ty in it["types"].items()}'
