terraform {
  required_providers {
    demo = { source = "acme/demo" }
  }
}

variable "allow" {
  type    = list(string)
  default = ["read={package}"]
}

variable "deny" {
  type    = list(string)
  default = []
}

provider "demo" {
  permissions = { allow = var.allow, deny = var.deny }
}

data "demo_thing" "one" {}

output "text" {
  value = data.demo_thing.one.text
}
