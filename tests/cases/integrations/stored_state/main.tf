variable "licence" {
  type      = string
  sensitive = true
  default   = "canary-licence"
}

resource "time_static" "web" {
  triggers = { licence = var.licence, subnet = "neighbour" }
}
