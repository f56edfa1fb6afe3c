# Sourced by cases that use the package `infra`. Copies it to ./infra, beside the files of the case, with the
# script library and a cached Zod, so that nothing is downloaded.
cp -R "$PROJECT/libraries" "$SANDBOX"
cp -R "$PROJECT/tests/fixtures/packages/infra" "$PROJECT/examples/deno.json" .
. "$SUPPORT/zod.sh"
# Where descriptions are remembered.
export XDG_CACHE_HOME=$SANDBOX/cache
# The SDK of a package of scripts, as `pulumi package add` makes it.
sdk() {
  rm -rf sdks
  pulumi package gen-sdk "$PROGRAMS/pulumi-resource-denobridge" --language yaml --out sdks --non-interactive -- "$@" 2>&1
}
