# Objects of several shapes in one dynamic list stay as the user wrote them.
# needs: pulumi, terraform
. "$SUPPORT/report.sh"
provider
both_tools
