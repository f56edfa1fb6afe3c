terraform {
  required_providers {
    site       = { source = "denobridge.invalid/local/site" }
    everything = { source = "localhost/acme/everything" }
  }
}

provider "site" {
  tenant      = "north"
  permissions = { all = true }
}

resource "site_key" "created" {
  name = "created"
}

# The second deployment adds these.

import {
  to = site_key.imported
  id = "imported"
}

resource "site_key" "imported" {
  name   = "imported"
  secret = "first secret"
}

moved {
  from = everything_life.old
  to   = site_key.moved
}

resource "site_key" "moved" {
  name = "moved"
}
