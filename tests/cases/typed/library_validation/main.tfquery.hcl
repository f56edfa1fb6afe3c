list "sites_site" "all" {
  provider = sites

  config {
    name = "MyQuery"
  }
}
