# shellcheck shell=bash
# A damaged, stale, disabled or unwritable schema cache does not change a preview of a provider from a mirror.
# needs: go_providers, pulumi, terraform
. "$SUPPORT/schema_cache.sh"
stack
folder=$SANDBOX/mirror/example.com/acme/time/1.0.0/$(terraform version -json | pick 'it["platform"]' | tr -d '"')
mkdir -p "$folder"
cp "$PROGRAMS/terraform-provider-time" "$folder"
export TF_CLI_CONFIG_FILE=$SANDBOX/mirror.tfrc
printf 'provider_installation {\n  filesystem_mirror { path = "%s" }\n}\n' "$SANDBOX/mirror" >"$TF_CLI_CONFIG_FILE"
add example.com/acme/time 1.0.0
entry=$(echo "$DENOBRIDGE_CACHE"/schemas/*)

truncate -s -100 "$entry"
preview "truncated entry"
LC_ALL=C sed -i 's/year/yeah/g' "$entry"
preview "renamed attribute in the entry"
touch "$folder"/*
preview "repaired entry, same checksum"

FEATURE_FLAG=1 preview "new variable"
find "$DENOBRIDGE_CACHE/schemas" -type f ! -samefile "$entry" -exec mv {} "$entry" \;
preview "entry of another key"

DENOBRIDGE_SCHEMA_CACHE_MAX_BYTES=0 preview "disabled"
DENOBRIDGE_CACHE=$PWD/Pulumi.yaml preview "unwritable"
chmod -R a-w "$DENOBRIDGE_CACHE"
preview "read-only"
chmod -R u+w "$DENOBRIDGE_CACHE"

rm -r sdks "$DENOBRIDGE_CACHE"
quiet denobridge wrap "$PROGRAMS/terraform-provider-time" --as example.com/wrapped/time --version 1.0.0 --dir "$SANDBOX/mirror"
add example.com/wrapped/time 1.0.0
[ ! -e "$DENOBRIDGE_CACHE/schemas" ] || fail "the schema of a wrapper was cached"
