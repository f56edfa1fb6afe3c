terraform {
  required_providers {
    denobridge = { source = "brad-jones/denobridge" }
  }
}

variable "ms" {}

provider "denobridge" {
  limits = { stop_timeout = var.ms < 60000 ? 60 : 2 }
}

resource "denobridge_resource" "thing" {
  path        = "../scripts/slow.ts"
  props       = { ms = var.ms, starts = true }
  permissions = { all = true }
}
