# Lines that Terraform prints only on a slow machine never reach a case's output.
# needs: terraform

step "the harness filters unprocessed output"
cat slow-apply.log

step "tf filters before a case selects lines"
terraform() { cat slow-apply.log; }
tf_apply | tail -n 1
