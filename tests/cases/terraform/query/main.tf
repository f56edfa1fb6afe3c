terraform {
  required_providers {
    denobridge = { source = "brad-jones/denobridge" }
  }
}

provider "denobridge" {
  config = { shelf = "shelf" }
}
