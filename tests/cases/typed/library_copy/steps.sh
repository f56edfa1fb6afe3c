# shellcheck shell=bash
# A package in a folder runs with the built-in library, and reports the edits of its copy. A stored package runs its copy.
# needs: deno, pulumi, terraform
# shellcheck source=tests/support/installed.sh
. "$SUPPORT/installed.sh"
quiet denobridge install pulumi

# The resources report whether their library has the edit, and which process runs them.
mkdir demo
echo '{ "name": "demo", "version": "1.0.0", "process": "shared" }' > demo/denobridge.json
tee demo/thing.ts > demo/other.ts <<'END'
import * as library from "@denobridge/script-sdk";

const one = (name: string) => ({ type: "object", properties: { [name]: { type: "string" } } } as const);
const report = "isMine" in library ? "copy" : "built-in";
let isDeleted = false;

new library.ResourceProvider({
  create: () => ({ id: String(Deno.pid), state: { report } }),
  read: (_id, props) => isDeleted ? { exists: false } : { props, state: { report } },
  delete: () => void (isDeleted = true),
}, { schema: { props: { ...one("name"), examples: [{ name: "one" }] }, state: one("report") } });
END
quiet denobridge new sdk --dir demo

cat > main.tf <<'END'
terraform {
  required_providers { demo = { source = "denobridge.invalid/local/demo" } }
}
resource "demo_thing" "one" { name = "one" }
resource "demo_other" "two" { name = "two" }
output "report" { value = demo_thing.one.report }
output "is_shared" { value = demo_thing.one.id == demo_other.two.id }
END
cat > Pulumi.yaml <<'END'
name: app
runtime: yaml
resources:
  thing: { type: "demo:Thing", properties: { name: one } }
outputs:
  report: ${thing.report}
END
stack

# Runs a command that must succeed, and prints how often it reports ignored edits.
warnings() {
  "$@" > "$SANDBOX/log" 2>&1 || fail "$(cat "$SANDBOX/log")"
  tr -s '\n ' ' ' < "$SANDBOX/log" | grep -o 'the edits in [^ ]* are ignored' | wc -l
}

# Pulumi also prints each message in its progress lines.
diagnostics() { pu "$@" 2>&1 | sed -n '/^Diagnostics:/,$p'; }

# deploy LIBRARY WARNINGS: deploys with Pulumi, and checks the library that ran.
deploy() {
  same "$(warnings diagnostics up --yes --skip-preview)" "$2" "pulumi up"
  same "$(pulumi stack output report)" "$1"
  quiet pu destroy --yes --skip-preview
}

# use_folder WARNINGS: every command runs the built-in library, and leaves the copy as it is.
use_folder() {
  cp -R demo/denobridge-sdk "$SANDBOX/before"

  same "$(warnings denobridge try demo/thing.ts --props '{"name": "one"}')" "$1" try
  grep -q '"built-in"' "$SANDBOX/log" || fail "$(cat "$SANDBOX/log")"
  same "$(warnings denobridge check demo --yes --skip-import)" "$1" check
  same "$(warnings denobridge dev ./demo)" "$1" dev
  deploy built-in "$1"

  quiet terraform init
  same "$(warnings terraform plan -no-color -out=plan)" "$1" "terraform plan"
  quiet terraform apply plan
  same "$(terraform output -raw report) $(terraform output -raw is_shared)" "built-in true"
  quiet terraform destroy -auto-approve

  rm -rf dist
  same "$(warnings build_with_launcher demo --out dist)" "$1" build
  python3 -m zipfile -e "$(find dist -name '*.zip' | head -n 1)" dist/unpacked
  nowhere 'export const isMine' dist/unpacked

  diff -r demo/denobridge-sdk "$SANDBOX/before" || fail "the copy has changed"
  rm -r "$SANDBOX/before" sdks
}

step "an unedited, committed copy"
mv demo/denobridge-sdk/.gitignore "$SANDBOX/gitignore"
use_folder 0

step "an edited, committed copy"
echo 'export const isMine = true;' >> demo/denobridge-sdk/mod.ts
use_folder 1

step "an edited copy that Git ignores"
cp "$SANDBOX/gitignore" demo/denobridge-sdk/.gitignore
same "$(warnings denobridge try demo/thing.ts --props '{"name": "one"}')" 1
grep -q '"built-in"' "$SANDBOX/log" || fail "$(cat "$SANDBOX/log")"
grep -A1 '^warning: the edits' "$SANDBOX/log"
rm demo/denobridge-sdk/.gitignore

step "scripts that are embedded from the folder"
same "$(warnings pulumi --non-interactive package add denobridge -- ./demo --embed-scripts)" 1
deploy built-in 0

step "pulumi install embeds the same library"
rm -r sdks
same "$(warnings pu install)" 1
deploy built-in 0

step "scripts that an earlier version has embedded keep their copy"
sed -i "s/version: $version\$/version: 0.9.0/" Pulumi.yaml
rm -r sdks
same "$(warnings pu install)" 0
deploy copy 0
rm -r sdks

step "a policy beside the copy"
cat > demo/_policy.ts <<'END'
import { integration } from "@denobridge/script-sdk/integration";

export default integration({ name: "rules", hooks: { postPlan() {} } });
END
printf '[[integration]]\nname = "rules"\nscript = "demo/_policy.ts"\n' > rules.toml
same "$(warnings denobridge integrations check rules.toml)" 1
rm demo/_policy.ts

step "the same package from Git, also when it is added again"
quiet git init demo
git -C demo add .
git -C demo -c user.name=Test -c user.email=test@example.com commit --quiet --message first
same "$(warnings pu package add denobridge "git::file://$PWD/demo?ref=$(git -C demo rev-parse HEAD)")" 0
deploy copy 0

rm -r sdks
same "$(warnings pu install)" 0
rm -rf demo
deploy copy 0

step "a module that the built-in library lacks is not taken from the copy"
mkdir -p old/denobridge-sdk/src
echo 'console.error("the copy ran");' > old/denobridge-sdk/src/moved.ts
echo 'import "./denobridge-sdk/src/moved.ts";' > old/thing.ts
refused denobridge try old/thing.ts > "$SANDBOX/log"
grep -o 'Module not found\|the copy ran' "$SANDBOX/log" | sort -u
