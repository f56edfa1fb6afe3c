terraform {
  required_providers {
    site = { source = "denobridge.invalid/local/site" }
  }
}

provider "site" {
  permissions = { allow = ["read", "write"] }
}

resource "site_upload" "home" {
  folder = "terraform"
  source = "public"

  timeouts {
    delete = "2s"
  }
}
