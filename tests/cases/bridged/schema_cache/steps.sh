# shellcheck shell=bash
# A preview skips GetProviderSchema until the cache is cleaned. Adding the package always requests the schema.
# needs: go_providers, pulumi
. "$SUPPORT/schema_cache.sh"
stack
ln -s "$PROGRAMS/terraform-provider-time" .

add ./terraform-provider-time
preview "after adding the package"

ln "$DENOBRIDGE_CACHE"/schemas/* "$SANDBOX/old-entry"
add ./terraform-provider-time
same "$(find "$DENOBRIDGE_CACHE" -samefile "$SANDBOX/old-entry")" "" "adding the package replaces the entry"

run denobridge cache dir
run denobridge cache clean | sed -E 's/[0-9]+ KiB/[SIZE]/'
preview "after cleaning"
