terraform {
  required_providers {
    demo = { source = "acme/demo" }
  }
}

data "demo_thing" "bundled" {}

output "text" {
  value = data.demo_thing.bundled.text
}
