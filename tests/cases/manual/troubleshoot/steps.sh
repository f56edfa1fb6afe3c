# shellcheck shell=bash
# needs: deno, terraform
# shellcheck source=tests/support/manual.sh
. "$SUPPORT/manual.sh"

# The page's setup calls this function.
write_project() {
  cat > server.ts <<'END'
let label = {};
const onListen = ({ port }) => console.log(`http://127.0.0.1:${port}`);

Deno.serve({ hostname: "127.0.0.1", port: 0, onListen }, async (request) => {
  if (request.method === "POST") label = { id: 1, ...await request.json() };
  return Response.json(label);
});
END
  deno run -q --allow-net=127.0.0.1 server.ts > url &
  for _ in $(seq 100); do [ -s url ] || sleep 0.1; done

  mkdir infra
  echo '{ "permissions": { "*": ["net=127.0.0.1"] } }' > infra/denobridge.json
  cat > infra/label.ts <<END
import { defineApi, RestResource } from "@denobridge/script-sdk/rest";
import { z } from "npm:zod@4";

const api = defineApi(() => ({ baseUrl: "$(cat url)?version=2", auth: { token: "example-token" }, verifyPath: false }));
export default new RestResource(api, { path: "/labels/{id}", props: z.object({ name: z.string() }), update: { partial: true } });
END
  cat > main.tf <<'END'
terraform {
  required_providers { infra = { source = "denobridge.invalid/local/infra" } }
}
provider "infra" { permissions = { all = true } }
resource "infra_label" "bug" { name = "bug" }
END
}

manual_examples guides/troubleshoot.md
