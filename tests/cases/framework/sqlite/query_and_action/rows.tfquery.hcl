list "sqlite_row" "books" {
  provider = sqlite
  config {
    table   = "books"
    columns = ["title"]
  }
}
