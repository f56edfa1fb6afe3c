# shellcheck shell=bash
# A script sees another script's global values only if the package asks for a shared process.
# needs: deno, terraform, pulumi
mkdir demo
export TF_CLI_CONFIG_FILE=$SANDBOX/mirror.tfrc
printf 'provider_installation {\n  filesystem_mirror { path = "%s" }\n}\n' "$PWD/mirror" > "$TF_CLI_CONFIG_FILE"

cat > demo/_shared.ts <<'TS'
export const scripts: string[] = [];
export const describe = () => ({ seen: scripts.join() });

export const props = { type: "object", properties: { after: { type: "string" } } };
export const outputs = { type: "object", properties: { seen: { type: "string" } } };
TS

# script NAME CLASS ARGUMENTS
script() {
  cat > "demo/$1.ts" <<TS
import { $2 } from "@denobridge/script-sdk";
import { describe, outputs, props, scripts } from "./_shared.ts";

scripts.push("$1");
new $2($3);
TS
}
create='{ create: () => ({ id: "1", state: describe() }) }'
script first DatasourceProvider '{ read: describe }, { schema: { props, result: outputs } }'
script second DatasourceProvider '{ read: describe }, { schema: { props, result: outputs } }'
script third ResourceProvider "$create, { schema: { props, state: outputs } }"
script alone ResourceProvider "$create, { schema: { props, state: outputs }, isolated: true }"
for name in left right; do
  script "$name" FunctionProvider "{ $name: (_: string) => describe().seen },
    { schema: { $name: { parameters: [{ name: 'after', schema: { type: 'string' } }], returns: { type: 'string' } } } }"
done

cat > main.tf <<'TF'
terraform {
  required_providers { demo = { source = "acme/demo" } }
}
data "demo_first" "a" {}
data "demo_second" "b" { after = data.demo_first.a.seen }
resource "demo_alone" "c" { after = data.demo_second.b.seen }
output "read" { value = data.demo_second.b.seen }
output "isolated" { value = demo_alone.c.seen }
output "function" { value = provider::demo::right(provider::demo::left("")) }
TF

apply_release() {
  rm -rf dist mirror .terraform .terraform.lock.hcl terraform.tfstate
  quiet build_with_launcher ./demo --address acme/demo --mirror mirror
  quiet terraform init
  quiet terraform apply -auto-approve
  terraform output
}

step "a release with the default mode"
echo '{ "version": "1.0.0", "edition": 3 }' > demo/denobridge.json
apply_release

step "a shared release"
echo '{ "version": "1.0.0", "edition": 3, "process": "shared" }' > demo/denobridge.json
apply_release

step "a write under Pulumi"
cat > Pulumi.yaml <<'YAML'
name: app
runtime: yaml
variables:
  first: { fn::invoke: { function: "demo:getFirst", return: seen } }
resources:
  third: { type: "demo:Third", properties: { after: "${first}" } }
outputs:
  seen: ${third.seen}
YAML
quiet denobridge install pulumi
stack
quiet pu package add denobridge ./demo
quiet pu up --yes --skip-preview
pulumi stack output seen
