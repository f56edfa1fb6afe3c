# Import by resource identity instead of by ID.
# needs: deno, terraform
cp "$PROJECT/tests/cases/terraform/import/main.tf" .
identity() { pick 'it["resources"][0]["instances"][0]["identity"]' < terraform.tfstate; }

step "a missing object cannot be imported"
refused tf plan

step "an existing object is imported without changes"
echo '{"file":"record.json","value":"by hand"}' > record.json
run tf_apply
quiet tf plan -detailed-exitcode
imported=$(identity)
echo "$imported"

step "an update keeps the identity, even when the permissions change"
sed -i 's/by hand/updated/; s/env=RECORD_TRACE/env/' main.tf
quiet tf_apply
same "$(identity)" "$imported"
cat record.json

step "a replacement gets a new identity"
rm import.tf
sed -i 's/record.json/other.json/' main.tf
quiet tf_apply
identity
on_disk record.json
