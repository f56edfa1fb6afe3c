terraform {
  required_providers {
    denobridge = { source = "brad-jones/denobridge" }
  }
}

variable "pages" { default = 2 }
variable "jam" {
  type    = number
  default = null
}

action "denobridge_action" "print" {
  config {
    path        = "../scripts/press.ts"
    props       = { pages = var.pages, jam = var.jam }
    permissions = { allow = ["write"] }
  }
}

resource "denobridge_resource" "record" {
  path        = "../scripts/record.ts"
  props       = { file = "record.json", value = var.pages }
  permissions = { allow = ["read", "write", "env=RECORD_TRACE"] }

  lifecycle {
    action_trigger {
      events  = [after_create, before_update]
      actions = [action.denobridge_action.print]
    }
  }
}
