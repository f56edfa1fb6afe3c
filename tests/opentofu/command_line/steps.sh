# shellcheck shell=bash
# The parts of `denobridge run` that depend on OpenTofu's flags and log.
# needs: deno, go_providers, tofu
# guard
export TF_CLI_CONFIG_FILE=$SANDBOX/cli.tfrc
printf 'provider_installation {\n  dev_overrides { "hashicorp/time" = "%s" }\n}\n' \
  "$(dirname "$(readlink -f "$PROGRAMS/terraform-provider-time")")" > "$TF_CLI_CONFIG_FILE"

cat > short.ts <<'END'
import { fail, integration } from "@denobridge/script-sdk/integration";

export default integration({
  name: "short",
  filter: { types: ["time_offset"] },
  hooks: { postPlan: (event) => event.planned_state?.offset_days !== 1 ? fail("Use one day.") : undefined },
});
END
printf '[[integration]]\nname = "short"\nscript = "short.ts"\n' > integrations.toml

mkdir infra
cat > infra/main.tf <<'END'
variable "days" { default = 1 }
resource "terraform_data" "days" { input = var.days }
resource "time_offset" "expiry" { offset_days = terraform_data.days.output }
END

deploy() {
  local code=0
  rm -f infra/terraform.tfstate
  denobridge run --integrations integrations.toml -- "$1" -chdir infra apply -auto-approve -no-color "${@:2}" > output.txt 2>&1 || code=$?
  echo "exit code $code"
  grep -oE '^(error|warning): .*|Use one day.|Apply complete!.*' output.txt
}

step "an unknown value is checked during the apply"
deploy tofu
deploy tofu -var days=2

step "a shim passes a flag only to the apply"
mkdir shim
printf '#!/bin/sh\nTF_CLI_ARGS_apply=-exclude=time_offset.expiry exec "%s" "$@"\n' "$(command -v tofu)" > shim/tofu
chmod +x shim/tofu
deploy shim/tofu
