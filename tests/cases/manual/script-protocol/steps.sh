# shellcheck shell=bash
# needs: deno, pulumi, terraform, tofu
# shellcheck source=tests/support/manual.sh
. "$SUPPORT/manual.sh"
manual_examples ../scripts/spec/protocol.md
