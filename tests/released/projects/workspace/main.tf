terraform {
  required_providers {
    site = { source = "denobridge.invalid/local/site" }
  }
}

provider "site" {
  permissions = { all = true }
}

resource "site_queue" "jobs" {
  name = "terraform.queue"
}

resource "site_label" "bug" {
  color    = "00aabb"
  password = "first password"
}
