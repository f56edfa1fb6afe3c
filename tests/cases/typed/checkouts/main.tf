terraform {
  required_providers {
    notes = { source = "local/notes" }
  }
}

resource "notes_note" "first" {
  title = "First"
}
