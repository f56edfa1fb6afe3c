# shellcheck shell=bash
# Every command that needs Deno downloads it from DENOBRIDGE_DENO_MIRROR.
# needs: deno, pulumi
cp "$SCRIPTS/rpc.ts" package
archive=site/v2.99.0/deno-$(deno eval --quiet 'console.log(Deno.build.target)').zip
mkdir -p site/v2.99.0 "$SANDBOX/bin"
printf '#!/bin/sh\nexec "%s" "$@"\n' "$(readlink -f "$PROGRAMS/deno")" > deno
python3 -m zipfile --create "$archive" deno
sha256sum "$archive" > "$archive.sha256sum"
echo v2.99.0 > site/release-latest.txt
python3 "$SUPPORT/site.py" "$SANDBOX/address" &
trap 'kill %1' EXIT
await "$SANDBOX/address"
site=$(cat "$SANDBOX/address")
# The site rejects proxy requests, so a command that ignores the mirror fails without contacting GitHub.
export DENOBRIDGE_DENO_MIRROR=$site HTTPS_PROXY=$site
unset DENOBRIDGE_DENO NO_PROXY no_proxy
# The only Deno on PATH has an unsupported version.
printf '#!/bin/sh\necho deno 1.0.0\n' > "$SANDBOX/bin/deno"
chmod +x "$SANDBOX/bin/deno"
for name in denobridge pulumi pulumi-language-yaml; do ln -s "$(readlink -f "$PROGRAMS/$name")" "$SANDBOX/bin"; done

# downloads LABEL COMMAND...
downloads() {
  env PATH="$SANDBOX/bin" XDG_DATA_HOME="$SANDBOX/data" DENOBRIDGE_CACHE="$SANDBOX/cache/$1" "${@:2}" > output 2>&1 ||
    fail "$1 failed: $(cat output)"
  [ -x "$SANDBOX/cache/$1/deno/v2.99.0/deno" ] || fail "$1 did not download Deno"
  echo "$1: downloaded from the mirror"
}

downloads try denobridge try package/thing.ts schema
downloads check denobridge check package --yes
downloads build denobridge build package --address acme/demo
downloads integrations denobridge integrations check integrations.toml
downloads schema pulumi package get-schema "$PROGRAMS/pulumi-resource-denobridge" -- ./package
