terraform {
  required_providers {
    denobridge = { source = "brad-jones/denobridge" }
  }
}

# The second create fails because the script may not write.
resource "denobridge_resource" "record" {
  count       = 2
  path        = "../scripts/record.ts"
  props       = { file = "record.json", value = "private-value" }
  permissions = { allow = concat(["read", "env=RECORD_TRACE"], count.index == 0 ? ["write"] : []) }
}
