# shellcheck shell=bash
# A Pulumi preview warns if a script has gone since the last update, because the update cannot delete its resources.
# needs: deno, pulumi
# guard
. "$SUPPORT/infra.sh"
. "$SUPPORT/note.sh"

warnings() {
  pu preview > log 2>&1 || fail "$(cat log)"
  grep -A1 '^ *warning: the package' log || echo "no warning"
}

note "$title" '"title"'
cp notes/note.ts notes/memo.ts
quiet sdk ./notes
stack
quiet pu_up

step "a resource is removed, and its script stays"
sed -i /notes:Memo/d Pulumi.yaml
warnings

step "its script is removed too"
mv notes/memo.ts .
quiet sdk ./notes
warnings

step "the hint's order works, and the warning ends with the update"
mv memo.ts notes
quiet sdk ./notes
quiet pu_up

rm notes/memo.ts
quiet sdk ./notes
quiet pu_up
warnings

step "a pull moves the package, and leaves ignored files behind"
mv notes moved
mkdir -p notes/denobridge-sdk
touch notes/denobridge-sdk/mod.ts
refused pu preview | grep -o -e 'the package was moved or deleted' -e 'hint: if it moved.*' | sort -u
