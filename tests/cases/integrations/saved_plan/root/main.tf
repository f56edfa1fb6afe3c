variable "pin" {
  default   = "q7z"
  sensitive = true
}

variable "phrase" {
  default   = "correct-horse-battery"
  sensitive = true
}

module "site" {
  source   = "./site"
  for_each = toset(["eu"])
  labels   = { code = var.pin, motto = "say ${var.phrase}" }
}

# Its provider is not wrapped.
resource "terraform_data" "marker" {}
