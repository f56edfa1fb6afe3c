terraform {
  required_providers {
    denobridge = { source = "brad-jones/denobridge" }
    infra      = { source = "acme/infra" }
    classic    = { source = "acme/classic" }
  }
}

provider "infra" {
  root        = "data"
  permissions = { allow = ["read", "write"] }
}

resource "denobridge_resource" "record" {
  path             = "../tests/scripts/record.ts"
  props            = { file = "record.json", value = [1.5, "two", { three = true }], secret = "alice" }
  write_only_props = { password = "first password" }
  permissions      = { allow = ["read", "write", "env=RECORD_TRACE"] }
}

resource "infra_bucket" "assets" {
  name  = provider::infra::label("Our Assets")
  rules = [{ prefix = "tmp/", days = 7 }]
}

resource "infra_database" "people" {
  name     = "people"
  password = "first password"
}

ephemeral "infra_lock" "deployment" {
  name = "deployment"
}

resource "classic_server" "wrapped" {
  name = "wrapped"
}
