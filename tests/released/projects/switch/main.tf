terraform {
  required_providers {
    denobridge = { source = "brad-jones/denobridge", version = "0.4.1" }
  }
}
