terraform {
  required_providers {
    everything = { source = "localhost/acme/everything", version = "1.0.0" }
  }
}

resource "everything_life" "a" {
  name = "a"
  size = 1
}

resource "everything_life" "b" {
  name = "b"
}
