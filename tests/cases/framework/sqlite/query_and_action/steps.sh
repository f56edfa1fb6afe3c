# A list resource, import by identity and an action of a provider written with the framework.
# needs: terraform
# guard
sql() {
  python3 -c '
import sqlite3, sys
for row in sqlite3.connect(sys.argv[1], isolation_level=None).execute(sys.argv[2]):
    print(row)' "$@"
}
sql library.db "CREATE TABLE books (id INTEGER PRIMARY KEY, title TEXT, pin TEXT)"
sql library.db "INSERT INTO books VALUES (1, 'One', 'canary'), (2, 'Two', 'canary')"

step "the query reads only the requested columns"
run tf query -generate-config-out=generated.tf
cat generated.tf

step "the rows are imported by identity, which names no columns, so the first apply sets the values"
tf_apply | tail -n 1
quiet tf plan -detailed-exitcode
nowhere canary generated.tf terraform.tfstate

step "the action copies the database"
run tf_apply -invoke=action.sqlite_backup.copy
sql backup.db "SELECT * FROM books"
