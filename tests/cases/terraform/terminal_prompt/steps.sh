# shellcheck shell=bash
# needs: deno, terraform
step "a prompt fails instead of hanging when Terraform runs in a terminal"
quiet python3 -c 'import pty, sys; sys.exit(pty.spawn(sys.argv[1:]) != 0)' terraform apply -auto-approve < /dev/null
terraform output -no-color
