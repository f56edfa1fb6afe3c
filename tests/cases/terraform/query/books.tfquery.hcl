variable "limit" { default = 100 }
variable "prefix" { default = "novel" }

list "denobridge_resource" "books" {
  provider = denobridge
  limit    = var.limit
  config {
    path        = "../scripts/shelf.ts"
    props       = { prefix = var.prefix }
    permissions = { allow = ["read", "write"] }
  }
}
