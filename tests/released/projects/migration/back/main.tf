terraform {
  required_providers {
    everything = { source = "localhost/acme/everything", version = "1.0.0" }
  }
}
