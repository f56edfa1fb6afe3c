# Sourced by cases about examples/infra. Copies the examples and their library, with zod as the tests of the library have it
# already, so that nothing is downloaded. The package is ./infra, beside the case's own files.
cp -R "$PROJECT/script-sdk" "$SANDBOX"
cp -R "$PROJECT/examples/infra" "$PROJECT/examples/deno.json" .
. "$SUPPORT/zod.sh"
# Where descriptions are remembered.
export XDG_CACHE_HOME=$SANDBOX/cache
# The SDK of a package of scripts, as `pulumi package add` makes it.
sdk() {
  rm -rf sdks
  pulumi package gen-sdk "$PROGRAMS/pulumi-resource-denobridge" --language yaml --out sdks --non-interactive -- "$@" 2>&1
}
