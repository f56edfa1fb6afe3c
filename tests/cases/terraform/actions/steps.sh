# A script as a Terraform action, triggered by a resource and invoked from the command line.
# needs: deno, terraform
record_traffic

step "a plan shows the action and does not invoke it"
run tf plan
on_disk printed

step "creating the resource invokes the action and shows its progress"
tf_apply | sed -n '/^Plan:/,$p'
cat printed
rm printed

step "an apply without changes does not invoke the action"
quiet tf_apply
on_disk printed

step "-invoke runs only the action"
tf_apply -invoke=action.denobridge_action.print -var pages=1 | sed -n '/^Plan:/,$p'
cat printed record.json
rm printed

step "a failed before_update action prevents the update"
run tf_apply -var pages=3 -var jam=2 | sed -n '/^Plan:/,$p'
cat printed record.json
