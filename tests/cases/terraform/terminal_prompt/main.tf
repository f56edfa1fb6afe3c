terraform {
  required_providers {
    denobridge = { source = "brad-jones/denobridge" }
  }
}

provider "denobridge" {
  limits = { call_timeout = 30 }
}

data "denobridge_datasource" "prompt" {
  path        = "../scripts/prompt.ts"
  permissions = { all = true }
}

output "prompt_succeeded" {
  value = data.denobridge_datasource.prompt.result.success
}
