# shellcheck shell=bash
# Files in the encodings that Windows editors and PowerShell write, with comments and trailing commas in JSON.
# needs: deno
save() { python3 -c 'import sys; open(sys.argv[1], "wb").write(sys.stdin.read().encode(sys.argv[2]))' "$@"; }
try() { denobridge try "$SCRIPTS/answers.ts" --kind datasource --props-file props.json; }

for encoding in utf-8-sig utf-16; do
  step "$encoding"
  printf '// A comment.\r\n{"name": "Zoë",}\r\n' | save props.json "$encoding"
  try 2>&1 | grep -m1 -o 'Zoë'
  printf '{ /* A comment. */ "report": "reports", }' | save rules.json "$encoding"
  printf 'report = "reports"\r\n' | save rules.toml "$encoding"
  printf 'report = "reports"\r\n' | save rules.hcl "$encoding"
  for file in rules.json rules.toml rules.hcl; do
    quiet denobridge integrations check --no-start "$file"
  done
done

step "other encodings are rejected"
printf '{\n"name": "Zoë"}' | save props.json cp1252
refused try
printf 'report = "Zoë"' | save rules.toml cp1252
refused denobridge integrations check --no-start rules.toml
