terraform {
  required_providers {
    glue = { source = "denobridge.invalid/local/glue" }
  }
}

provider "glue" {
  permissions = { all = true }
}
