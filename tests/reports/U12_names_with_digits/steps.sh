# Names with digits come back as they were.
# needs: pulumi, terraform
. "$SUPPORT/report.sh"
provider
both_tools
