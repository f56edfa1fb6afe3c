# shellcheck shell=bash
# Under Pulumi, broken files do not block other resources, and deleting a script leaves the state intact.
# needs: deno, pulumi
. "$SUPPORT/infra.sh"
. "$SUPPORT/note.sh"
summary() { "$@" | grep -o 'skipping [^ ]*\|[~-] [0-9] [a-z]*\|[0-9] unchanged' | sort -u; }
messages() { "$@" | grep -o '\(error\|warning\|hint\|[a-z]*\.ts\): .*' | sort -u; }
note "$title, $size" '"title"'
echo '{"scripts": ["note.ts", "**/*.ts"], "permissions": {"note.ts": []}}' > notes/denobridge.json
quiet sdk ./notes
stack
quiet pu_up

step "the only script is deleted"
before=$(exported)
mv notes/note.ts note.ts
refused messages pu_destroy
same "$(exported)" "$before"

step "the script is broken, and a copy does not take its place"
sed 's/kind: "resource",/& name: "Note",/' note.ts > notes/copy.ts
echo 'throw new Error("unfinished");' > notes/note.ts
refused messages pu_preview
mv note.ts notes

step "unrelated files are broken"
echo 'const = ;' > notes/syntax.ts
echo 'throw new Error("unfinished");' > notes/throws.ts
echo 'import "./absent.ts";' > notes/imports.ts
sed 's/title:/"9":/' notes/note.ts > notes/invalid.ts
cp notes/note.ts notes/note_args.ts
sed -i 's/size: 1/size: 2/' Pulumi.yaml
summary pu_up

step "a subfolder has an invalid Deno configuration"
rm notes/{copy,syntax,throws,imports,invalid,note_args}.ts
mkdir notes/draft
echo '{' > notes/draft/deno.json
touch notes/draft/idea.ts
summary pu_refresh
rm -r notes/draft

step "a file never finishes loading"
echo 'while (true);' > notes/hangs.ts
DENOBRIDGE_DESCRIBE_TIMEOUT=30 summary pu_destroy
