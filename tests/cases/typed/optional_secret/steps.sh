# shellcheck shell=bash
# A script receives `config.sensitive` whenever the manifest declares a secret setting, even if the user omits it.
# needs: deno
# guard
mkdir pkg
cat > pkg/login.ts <<'END'
import { DatasourceProvider } from "@denobridge/script-sdk";

const props = { type: "object", properties: {} };
const result = { type: "object", properties: { received: { type: "string" } } };

new DatasourceProvider({
  read: (_, { config }) => ({ received: `sensitive is ${JSON.stringify(config.sensitive)}` }),
}, { schema: { props, result } });
END

for is_secret in true false; do
  step "x-sensitive: $is_secret"
  echo '{"config": {"properties": {"password": {"type": "string", "x-sensitive": '"$is_secret"'}}}}' > pkg/denobridge.json
  denobridge try pkg/login.ts 2>&1 | grep -oE 'sensitive is (\{\}|undefined)' | sort -u
done
