# shellcheck shell=bash
# Sourced by the manual's pages about policies. Sets up a policy, and a resource that it denies.
cat > private.ts <<'END'
import { fail, integration } from "@denobridge/script-sdk/integration";

export default integration({
  name: "private",
  hooks: {
    postPlan(event) {
      if (event.planned_state?.input === "public") return fail("Nothing may be public.");
    },
  },
});
END

cat > integrations.toml <<'END'
[[integration]]
name = "private"
script = "private.ts"
END
export DENOBRIDGE_INTEGRATIONS=$PWD/integrations.toml

echo 'resource "terraform_data" "bucket" { input = "public" }' > main.tf
terraform init
