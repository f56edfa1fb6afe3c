terraform {
  required_providers {
    site = { source = "denobridge.invalid/local/site" }
  }
}

provider "site" {
  permissions = { all = true }
}

resource "site_queue" "first" {
  name = "first"
}

resource "site_queue" "second" {
  name   = "second"
  source = try(site_queue.first.shards[0].hostName, "localhost")
}
