terraform {
  required_providers {
    pools = { source = "denobridge.invalid/local/pools" }
  }
}

resource "pools_pool" "main" {
  nodes = [{ max_size = 50, extra_key = true }]
}

output "received" { value = pools_pool.main.received }
output "active" { value = pools_pool.main.active }
