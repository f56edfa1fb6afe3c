import {
  to = denobridge_resource.record
  identity = {
    path  = "../scripts/record.ts"
    id    = "record.json"
    allow = ["read", "write", "env=RECORD_TRACE"]
  }
}
