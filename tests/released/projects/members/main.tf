terraform {
  required_providers {
    site = { source = "denobridge.invalid/local/site" }
  }
}

provider "site" {
  permissions = { all = true }
}

resource "site_member" "member" {
  group = "ops/on call"
  user  = "terraform"
}
