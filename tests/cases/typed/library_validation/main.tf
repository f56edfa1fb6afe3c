terraform {
  required_providers {
    sites = { source = "denobridge.invalid/local/sites" }
  }
}

resource "terraform_data" "later" {
  lifecycle {
    action_trigger {
      events  = [after_create]
      actions = [action.sites_purge.all]
    }
  }
}

resource "sites_site" "main" {
  name  = "MySite"
  tier  = "Free"
  login = "MyLogin"
  route = { host_name = "MyHost", target = terraform_data.later.id }
}

data "sites_lookup" "deferred" {
  name   = "MyLookup"
  target = terraform_data.later.id
}

ephemeral "sites_lease" "main" {
  name = "MyLease"
}

action "sites_purge" "all" {
  config {
    name = "MyPurge"
  }
}

output "echo" {
  value = provider::sites::echo("MyArgument")
}
