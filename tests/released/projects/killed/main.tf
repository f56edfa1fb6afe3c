terraform {
  required_providers {
    site = { source = "denobridge.invalid/local/site" }
  }
}

provider "site" {
  tenant      = "north"
  permissions = { all = true }
}

resource "site_ticket" "each" {
  for_each = toset(["written", "reported", "returned"])
  progress = each.key
}
