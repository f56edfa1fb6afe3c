terraform {
  required_providers {
    demo = { source = "acme/demo" }
  }
}

variable "url" { default = "first" }
variable "detect" { default = null }

resource "terraform_data" "server" {
  input = var.url
}

provider "demo" {
  url         = terraform_data.server.output
  permissions = { all = true }
  deno        = { detect_write_only_changes = false, limits = { stop_timeout = 0.2 } }
}

ephemeral "demo_token" "token" {}

resource "demo_thing" "thing" {
  count                     = 2
  serial                    = count.index
  token                     = ephemeral.demo_token.token.value
  detect_write_only_changes = var.detect
}
