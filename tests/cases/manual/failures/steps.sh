# shellcheck shell=bash
# needs: deno, pulumi, terraform, tofu
# shellcheck source=tests/support/manual.sh
. "$SUPPORT/manual.sh"

# Prints the first script of the tutorial.
# shellcheck disable=SC2016
tutorial_script() { sed -n '/^```ts$/,/^```$/{/^```$/q;/^```/!p;}' "$PROJECT/docs/guides/write-a-package.md"; }

write_fixtures() {
  mkdir infra
  tutorial_script > infra/note.ts
  echo '{ "process": "shared", "permissions": { "*": ["read", "write"] } }' > infra/denobridge.json

  cat > main.tf <<'END'
terraform {
  required_providers { infra = { source = "denobridge.invalid/local/infra" } }
}
provider "infra" { permissions = { all = true } }
resource "infra_note" "jobs" {
  path = "jobs"
  text = "one"
}
END
  printf one > "jobs"
}

manual_examples operations/failures.md
