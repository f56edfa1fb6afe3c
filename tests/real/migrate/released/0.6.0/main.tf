variable "site" {}

locals {
  region = "west"
}

resource "random_pet" "grant" {
  for_each = { for role in var.site.roles : role.name => role }
  prefix   = var.site.database
  length   = each.value.words

  keepers = {
    note  = each.value.note
    owner = "${var.site.database}-${local.region}"
    upper = upper(var.site.database)
    words = each.value.words
  }
}
