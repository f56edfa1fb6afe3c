# shellcheck shell=bash
# The columns are get, has, process.env, delete and set.
# needs: deno
# guard
cp "$SCRIPTS/rpc.ts" _rpc.ts

# Cargo sets these variables, with which Deno refuses a grant for a single program.
unset LD_LIBRARY_PATH DYLD_FALLBACK_LIBRARY_PATH

# probe NAMES ARGUMENT...
probe() {
  env GRANTED=yes SECRET=canary EMPTY= 'A,B=canary' 'STAR*=canary' BINARY=$'\xff' $'NAME\xff=canary' \
    denobridge try probe.ts --no-schema --kind datasource --props "{\"names\": [$1]}" \
    --allow write=results,run=true "${@:2}" > output 2>&1 || fail "$(cat output)"
  nowhere canary output results
  cat results
  sed -n 's/: [^:]* and others$/: [NAMES] and others/; /listed its environment/p' output
}

step "only unset variables need no grant"
probe '"UNSET", "GRANTED", "SECRET", "EMPTY", "A,B", "A", "STAR*", "STARS", "BINARY", "secret"' --allow env=GRANTED

step "a denial also applies to an unset variable"
probe '"UNSET", "DENIED", "PREFIX_A"' --deny 'env=DENIED,PREFIX_*'
probe '"UNSET"' --deny env

step "a list that omits a denied variable causes a warning"
probe '"SECRET"' --allow env --deny env=SECRET

step "an environment with more names than one argument can hold"
(
  for index in $(seq 1500); do
    printf -v name 'LARGE_%0100d' "$index"
    export "$name=canary"
  done
  probe "\"UNSET\", \"$name\"" | sed 's/_0*/_/'
)

step "without a writable cache"
DENOBRIDGE_CACHE=/dev/null/cache probe '"UNSET", "SECRET"'
