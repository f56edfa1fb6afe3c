# shellcheck shell=bash
# A problem with a package's files or with the cache is reported with its real cause.
# needs: deno, pulumi
mkdir demo
cat > demo/thing.ts <<'END'
import { DatasourceProvider } from "@denobridge/script-sdk";
import fixes from "./thing.fixes.json" with { type: "json" };

const schema = { props: { type: "object" }, result: { type: "object", properties: { ok: { type: "boolean" } } } };
new DatasourceProvider({ read: () => ({ ok: !fixes.verified }) }, { schema });
END

step "near misses, a script in Windows-1252 and a broken fixes file"
touch demo/Bucket.TS demo/denobridge.jsonc
printf '// caf\xe9\n' >> demo/thing.ts
echo '<<<<<<< HEAD' > demo/thing.fixes.json
# Deno's own message depends on its version.
refused denobridge build ./demo | sed '/^The script failed with/,$d'

step "an unwritable cache"
echo '{}' > demo/thing.fixes.json
cat > Pulumi.yaml <<'END'
name: app
runtime: yaml
outputs:
  ok: { "fn::invoke": { function: "demo:getThing", return: ok } }
END
stack
quiet pulumi package gen-sdk "$PROGRAMS/pulumi-resource-denobridge" --language yaml --out sdks -- ./demo

# No user can create a folder inside a file.
DENOBRIDGE_CACHE=$PWD/Pulumi.yaml/cache refused pu preview | grep -o 'hint: .*' | sort -u
