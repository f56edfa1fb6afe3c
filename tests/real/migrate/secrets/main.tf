variable "token" {
  default   = "hidden-variable $${x} $$"
  sensitive = true
}

provider "tls" {
  alias = "proxied"
  proxy {
    url      = "http://127.0.0.1:1"
    username = "user"
    password = "hidden-proxy"
  }
}

resource "random_pet" "name" {
  keepers = { text = "a \"b\" $${c} $$d %%{e}\né", "dotted.key" = "007", token = var.token, unset = null }
  lifecycle {
    ignore_changes = [keepers["dotted.key"], prefix]
  }
}

resource "random_password" "each" {
  for_each = toset(["a", "b::\"c\"$${d}"])
  length   = 20
  special  = false
  keepers  = { name = random_pet.name.id }
}

resource "random_integer" "big" {
  min = 9007199254740993
  max = 9007199254740993
  lifecycle {
    prevent_destroy = true
  }
}

resource "random_id" "first" {
  count       = 2
  byte_length = 4
  keepers     = count.index == 0 ? sensitive({ hidden-key = "7" }) : { "fn::join" = "$$" }
  lifecycle {
    create_before_destroy = true
  }
}

# Terraform does not know that `hex` contains the secret.
resource "random_id" "prefixed" {
  byte_length = 2
  prefix      = var.token
}

resource "random_pet" "copy" {
  keepers = { hex = random_id.prefixed.hex, text = "x${random_id.prefixed.hex}" }
}

module "keys" {
  source    = "./keys"
  count     = 2
  providers = { tls = tls.proxied }
  name      = random_pet.name.id
}
