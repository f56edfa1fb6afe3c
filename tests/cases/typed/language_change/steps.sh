# shellcheck shell=bash
# A stack keeps the value of a property that only its former language renames.
# needs: deno, pulumi
quiet denobridge install pulumi
mkdir farm
cp "$SCRIPTS/rpc.ts" farm/_rpc.ts
cat > farm/field.ts <<'END'
import { type Params, serve } from "./_rpc.ts";

await serve({
  schema: () => ({
    kind: "resource",
    props: { type: "object", properties: { yield: { type: "string", "x-replaces": true } } },
  }),
  create: () => ({ id: "1" }),
  read: ({ props }: Params) => ({ props }),
  update: () => ({}),
  delete: () => ({}),
});
END

# denobridge reads the language from the project file, so the YAML host can stand in for Java.
mkdir hosts
ln -s "$PROGRAMS/pulumi-language-yaml" hosts/pulumi-language-java
export PATH=$PWD/hosts:$PATH

# deploy LANGUAGE PROPERTY
deploy() {
  printf 'name: app\nruntime: %s\nresources: { field: { type: "farm:Field", properties: { %s: high } } }\n' "$1" "$2" > Pulumi.yaml
  [ -d sdks ] || stack
  rm -rf sdks
  quiet pulumi package gen-sdk "$PROGRAMS/pulumi-resource-denobridge" --language "$1" --out generated -- ./farm
  mkdir -p sdks/farm
  mv generated/"$1"/*.yaml sdks/farm

  pu up --yes --skip-preview > pulumi.log 2>&1 || fail "$(cat pulumi.log)"
  ! grep -E 'replace|delete' pulumi.log || fail "the resource was replaced"
  pulumi stack export | pick '[one["inputs"].get("'"$2"'") for one in it["deployment"]["resources"] if one["type"] == "farm:index:Field"]'
}

deploy java yieldValue
deploy yaml yield
deploy java yieldValue
