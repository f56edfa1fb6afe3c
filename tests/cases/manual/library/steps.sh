# shellcheck shell=bash
# needs: deno, pulumi, terraform, tofu
# guard
# shellcheck source=tests/support/manual.sh
. "$SUPPORT/manual.sh"

# Stand-ins for the programs that the examples run. They record their calls.
calls=$SANDBOX/calls
cat > "$SANDBOX/bin/vault" <<END
#!/bin/sh
echo "vault \$*\${VAULT_TOKEN:+ as \$VAULT_TOKEN}" >> "$calls"
if [ "\$2" = create ]; then echo canary-token; fi
END
cat > "$SANDBOX/bin/kubectl" <<END
#!/bin/sh
echo "kubectl \$*" >> "$calls"
END
chmod +x "$SANDBOX/bin/vault" "$SANDBOX/bin/kubectl"

# Runs a command, and prints the calls that it caused. They are sorted, because components run concurrently.
show_calls() {
  step "$*"
  : > "$calls"
  quiet "$@"
  sort "$calls"
}

git init -q "$SANDBOX"
git -C "$SANDBOX" -c user.name=Ada -c user.email=ada@example.com commit -q --allow-empty -m first
manual_examples scripts/library.md
printf 12345 > app.zip

cat > assertions.tf <<'END'
output "commit" { value = infra_build.app.commit }

resource "terraform_data" "token" {
  provisioner "local-exec" { command = "test ${local.token} = canary-token" }
}
END
quiet denobridge dev ./infra --only terraform
quiet terraform init
show_calls terraform plan -out=plan
show_calls terraform apply plan
same "$(terraform output -raw commit)" "$(git rev-parse HEAD)"
same "$(terraform output -raw size)" 5
same "$(terraform output -raw slug)" my-app
nowhere canary-token terraform.tfstate

cat >> Pulumi.yaml <<'END'
  commit: ${app.commit}
  login: ${token}
END
quiet denobridge dev ./infra
stack
show_calls pulumi preview
show_calls pulumi up --yes --skip-preview
same "$(pulumi stack output commit)" "$(git rev-parse HEAD)"
same "$(pulumi stack output size)" 5
same "$(pulumi stack output slug)" my-app
same "$(pulumi stack output login)" "[secret]"
same "$(pulumi stack output login --show-secrets)" canary-token

# OpenTofu has no actions.
sed -i '/^  lifecycle {/,/^  }/d; /^action /,/^}/d' main.tf
rm terraform.tfstate
quiet tofu init
show_calls tofu apply -auto-approve
same "$(tofu output -raw size)" 5
same "$(tofu output -raw slug)" my-app

cd infra || exit
quiet deno check ./*.ts
