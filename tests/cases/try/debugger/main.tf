terraform {
  required_providers {
    denobridge = { source = "brad-jones/denobridge" }
  }
}

provider "denobridge" {
  limits = { start_timeout = 1, call_timeout = 1 }
}

resource "denobridge_resource" "paused" {
  path  = "paused.ts"
  props = {}
}

output "id" {
  value = denobridge_resource.paused.id
}
