terraform {
  required_providers {
    denobridge = { source = "brad-jones/denobridge", version = "0.4.1" }
  }
}

resource "denobridge_resource" "echo" {
  path  = "../scripts/echo.ts"
  props = { a = 1 }
}

output "state" { value = denobridge_resource.echo.state }
