# shellcheck shell=bash
# A denied command is reported, although the script catches the error.
# needs: deno

# Cargo sets these variables, with which Deno refuses a grant for a single program.
unset LD_LIBRARY_PATH DYLD_FALLBACK_LIBRARY_PATH

# attempt OUTCOME ARGUMENT...
attempt() {
  denobridge try login.ts --no-schema --kind resource --props "{\"outcome\": \"$1\"}" "${@:2}" > output 2>&1
  echo "exit code: $?"
  echo "reports: $(grep -c 'A command was denied' output)"
  echo "explanations: $(grep -c 'could not run' output)"
  echo "grant hints: $(grep -c 'add "run=true" to .permissions.allow.' output)"
}

step "the create and the delete fail"
attempt ignore || true

step "a granted command causes no warning"
attempt ignore --allow run=true || true

step "a command in the deny list causes no warning"
attempt ignore --deny run=true || true

step "another error names the command"
attempt replace || true

step "the denial is not repeated if it is the error"
attempt rethrow || true

step "a loader variable is explained"
LD_LIBRARY_PATH=/nowhere attempt ignore --allow run=true || true
