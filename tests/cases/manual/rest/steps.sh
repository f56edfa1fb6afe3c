# shellcheck shell=bash
# needs: deno, pulumi, terraform, tofu
# shellcheck source=tests/support/manual.sh
. "$SUPPORT/manual.sh"

# The page's setup calls this function.
write_fixtures() {
  cat > infra/denobridge.json <<'END'
{
  "edition": 3,
  "process": "shared",
  "config": {
    "properties": {
      "url": { "type": "string", "x-env": "INFRA_URL" },
      "token": { "type": "string", "x-sensitive": true, "x-env": "INFRA_TOKEN" }
    }
  },
  "permissions": { "*": ["net={url}"] }
}
END
  cat > provider.tf <<'END'
terraform {
  required_providers { infra = { source = "denobridge.invalid/local/infra" } }
}
provider "infra" { permissions = { all = true } }
END
}

# Looks up a label in a collection that has more pages than the client finds.
write_lookup() {
  cat > infra/get_label.ts <<'END'
import { RestDataSource } from "@denobridge/script-sdk/rest";
import { z } from "npm:zod@4";
import { api } from "./_api.ts";

export default new RestDataSource(api, {
  path: "/projects/{project}/labels/{id}",
  lookup: "name",
  props: z.object({ project: z.string(), id: z.string().optional(), name: z.string().optional() }),
  result: z.object({ id: z.string(), name: z.string(), textColor: z.string() }),
});
END
  printf 'data "infra_label" "it" {\nproject = "big"\nname = "bug"\n}\n' > lookup.tf
}

# Creates and destroys one object of each recipe, and a team whose reads lag. The plan between them must be empty.
check_recipes() {
  cat > infra/team.ts <<'END'
import { RestResource } from "@denobridge/script-sdk/rest";
import { z } from "npm:zod@4";
import { api } from "./_api.ts";

export default new RestResource(api, { path: "/teams/{id}", props: z.object({ name: z.string() }), update: { partial: true }, lag: 120_000 });
END
  cat > main.tf <<'END'
resource "infra_team" "it" { name = "web" }
resource "infra_volume" "it" { labels = { team = "web" } }
resource "infra_topic" "it" { name = "news" }
resource "infra_document" "it" {
  name    = "notes.txt"
  content = "hello"
}
END
  terraform apply -auto-approve > apply.log &&
    ! grep Warning apply.log &&
    terraform plan -detailed-exitcode &&
    terraform destroy -auto-approve
}

# Makes the team unreadable during its create, and then failed during a refresh.
check_warnings() {
  echo 'resource "infra_team" "it" { name = "web" }' > main.tf

  sed -i.bak 's/lag: 120_000/lag: 1, read: () => null/' infra/team.ts
  ! terraform apply -auto-approve > apply.log 2>&1 || return
  grep "The new object cannot be read" apply.log || return

  sed -i.bak 's/() => null/() => ({ name: "web" }), ready() { throw new Error("The rollout failed"); }/' infra/team.ts
  terraform plan > plan.log && grep "The rollout failed" plan.log
}

start_api() {
  python3 "$SANDBOX/work/api.py" > url 2> /dev/null &
  for _ in $(seq 100); do [ -s url ] || sleep 0.1; done

  INFRA_URL=$(cat url)
  export INFRA_URL INFRA_TOKEN=example-token
}

manual_examples scripts/rest.md
