# shellcheck shell=bash
# needs: deno, pulumi, terraform, tofu
# shellcheck source=tests/support/manual.sh
. "$SUPPORT/manual.sh"

# Prints the first script of the tutorial.
# shellcheck disable=SC2016
tutorial_script() { sed -n '/^```ts$/,/^```$/{/^```$/q;/^```/!p;}' "$PROJECT/docs/guides/write-a-package.md"; }

manual_examples scripts/generic-provider.md

# A new path replaces the file.
sed -i 's/hello.txt/moved.txt/' main.tf
quiet terraform apply -auto-approve
same "$(ls ./*.txt)" ./moved.txt

# A destroy accepts a file that is already gone.
rm moved.txt
quiet terraform destroy -auto-approve -refresh=false

# A create leaves an existing file alone.
echo theirs > moved.txt
if terraform apply -auto-approve > "$SANDBOX/apply.log" 2>&1; then
  fail "the create accepted an existing file"
fi
same "$(cat moved.txt)" theirs
