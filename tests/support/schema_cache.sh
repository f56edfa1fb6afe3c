# shellcheck shell=bash
# Observes the schema cache through the log of the time provider. Sourced by cases.

export DENOBRIDGE_CACHE=$SANDBOX/cache

# Generates the SDK of the provider that the arguments select.
add() { quiet pulumi package gen-sdk "$PROGRAMS/pulumi-resource-denobridge" --language yaml --out sdks --non-interactive -- "$@"; }

# preview LABEL: checks the result of a preview, and prints whether the provider received GetProviderSchema.
preview() {
  local log source=cached
  log=$(TF_LOG=trace pu preview --debug 2>&1) || fail "$1: $log"
  [[ $log == *"year: 2026"* ]] || fail "$1: unexpected preview: $log"
  [[ $log == *tf_rpc=Configure* ]] || fail "$1: the provider's log is missing"
  [[ $log != *tf_rpc=GetProviderSchema* ]] || source=requested
  echo "$1: $source"
}
