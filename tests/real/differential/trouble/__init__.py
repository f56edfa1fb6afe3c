"""Edits a program while controllers, other resources, the server and Ctrl-C cause ordinary trouble."""
