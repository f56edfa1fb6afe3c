# shellcheck shell=bash
# A script imports a module from a server whose authority is only in SSL_CERT_FILE or SSL_CERT_DIR.
# needs: deno
unset DENO_CERT DENO_TLS_CA_STORE SSL_CERT_FILE SSL_CERT_DIR
cat > server.ts <<'TS'
const [tls, address] = Deno.args;

Deno.serve({
  hostname: "127.0.0.1",
  port: 0,
  cert: Deno.readTextFileSync(`${tls}/host.crt`),
  key: Deno.readTextFileSync(`${tls}/host.key`),
  onListen({ port }) {
    Deno.writeTextFileSync(`${address}.new`, `127.0.0.1:${port}`);
    Deno.renameSync(`${address}.new`, address);
  },
}, () => new Response(Deno.readTextFileSync(`${tls}/../rpc.ts`), { headers: { "content-type": "application/typescript" } }));
TS
deno run --quiet --allow-all server.ts "$SCRIPTS/tls" "$SANDBOX/address" &
trap 'kill %1' EXIT
await "$SANDBOX/address"
host=$(cat "$SANDBOX/address")

# imports LABEL [VARIABLE=VALUE...]. Each label is part of the URL, so Deno cannot use its cache.
imports() {
  echo "import { serve } from 'https://$host/$1.ts'; await serve({ read: () => ({ result: {} }) });" > script.ts
  if env "${@:2}" denobridge try script.ts --no-schema --kind datasource --allow "import=$host" > output 2>&1; then
    echo "$1: imported"
  else
    echo "$1: $(grep -om1 UnknownIssuer output || cat output)"
  fi
}

authority=$SCRIPTS/tls/authority.crt
imports default
imports file SSL_CERT_FILE="$authority"
imports directory SSL_CERT_DIR="$SCRIPTS/tls"
imports own-store SSL_CERT_FILE="$authority" DENO_TLS_CA_STORE=mozilla
imports own-certificate SSL_CERT_FILE=missing.pem DENO_CERT="$authority"
