# shellcheck shell=bash
# needs: deno, go_providers, pulumi, terraform, tofu
# shellcheck source=tests/support/manual.sh
. "$SUPPORT/manual.sh"
manual_examples guides/migrate.md
