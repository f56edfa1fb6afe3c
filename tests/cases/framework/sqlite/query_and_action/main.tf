terraform {
  required_providers {
    sqlite = { source = "example.com/demo/sqlite" }
  }
}

provider "sqlite" {
  file = "library.db"
}

action "sqlite_backup" "copy" {
  config {
    to = "backup.db"
  }
}
