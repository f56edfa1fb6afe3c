# shellcheck shell=bash
# Errors and logs name a URL without its password and query.
# needs: deno, pulumi, terraform
# guard
mkdir site
cat > site/throws.ts <<'TS'
throw new Error("failed to load");
TS
python3 "$SUPPORT/site.py" "$SANDBOX/address" &
trap 'kill %1' EXIT
await "$SANDBOX/address"
site=$(cat "$SANDBOX/address")
private=${site/:\/\//://reader:canary-password@}

# fails_cleanly LABEL COMMAND...
fails_cleanly() {
  "${@:2}" > output 2>&1 && fail "$1 succeeded"
  grep -qF "$site" output || fail "$1 does not name the URL: $(cat output)"
  nowhere canary output
  echo "$1: redacted"
}

# A resource that fails to load receives no request, so only a data source leaves a recording.
for file in missing.ts throws.ts; do
  url="$private/$file?token=canary.token"
  fails_cleanly "try $file" denobridge try "$url"
  fails_cleanly "record $file" denobridge try "$url" --kind datasource --record traffic
  nowhere canary traffic
done
fails_cleanly "try schema" denobridge try "$private/missing.ts?token=canary" schema

# The long query makes the plan truncate the script's location.
url="$private/throws.ts?token=canary$(printf 'x%.0s' {1..200})"
fails_cleanly "try without a schema" denobridge try "$url" --no-schema
fails_cleanly "try from Git" denobridge try "git::$url"
for command in dev build check replay install; do
  fails_cleanly "$command" denobridge "$command" "$url"
done
fails_cleanly "wrap" denobridge wrap "$url" --as a/b --version 1.0.0
fails_cleanly "integrations check" denobridge integrations check "$url"
fails_cleanly "migrate" denobridge migrate to-pulumi --package "$private/throws.ts"

for path in /denobridge.json /throws.ts x/invalid-port.ts; do
  fails_cleanly "package $path" \
    pulumi package get-schema "$PROGRAMS/pulumi-resource-denobridge" -- "$private$path?token=canary"
done

cat > main.tf <<'TF'
terraform {
  required_providers {
    denobridge = { source = "brad-jones/denobridge" }
  }
}
variable "script" {}
variable "deno_version" { default = null }
provider "denobridge" { deno_version = var.deno_version }
data "denobridge_datasource" "remote" { path = var.script }
TF
export TF_VAR_script="$private/throws.ts?token=canary" TF_LOG_PROVIDER=trace DENOBRIDGE_DENO_MIRROR=$private/deno
fails_cleanly "Terraform log" terraform plan -no-color
fails_cleanly "Deno mirror" env -u DENOBRIDGE_DENO terraform plan -no-color -var deno_version=2.0.1
grep -qF "$site/deno/v2.0.1" output || fail "the mirror was not used"
