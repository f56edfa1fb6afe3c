# shellcheck shell=bash
# Prints the output and the exit code of an assertion, without failing the case.
outcome() {
  printf '$ %s\n' "$*"
  (FAILED_ASSERTIONS=/dev/null "$@") 2>&1
  echo "exit code $?"
}
