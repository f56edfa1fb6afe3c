# shellcheck shell=bash
# needs: deno, pulumi, terraform, tofu
# shellcheck source=tests/support/manual.sh
. "$SUPPORT/manual.sh"
manual_examples ../crates/script-provider/spec/protocol.md
