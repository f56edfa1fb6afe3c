# `terraform query` lists a script's objects and generates the configuration that imports them.
# needs: deno, terraform
record_traffic
mkdir shelf
touch shelf/{atlas,novel-1,novel-2,novel-3}

step "the results span two pages"
run tf query

step "a limit"
run tf query -var limit=1

step "no results"
run tf query -var prefix=poem

step "the generated configuration imports the object without changes"
quiet tf query -var prefix=atlas -generate-config-out=generated.tf
cat generated.tf
run tf_apply
quiet tf plan -detailed-exitcode

step "destroy deletes only the imported object"
quiet tf destroy -auto-approve
ls shelf

step "a script error fails the query"
rm -r shelf
run tf query | grep -E '^Error|No such file|exit code'
