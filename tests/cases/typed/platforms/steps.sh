# shellcheck shell=bash
# `denobridge build` packages a provider for other platforms, and gives the same result from any path.
# needs: deno
. "$SUPPORT/note.sh"
note "$title" '"title"'
echo '{ "imports": { "rpc": "./_rpc.ts" } }' > notes/deno.json
sed -i 's|"./_rpc.ts"|"rpc"|' notes/note.ts

version=$(denobridge --version | sed 's/.* //')
marker="denobridge-version:$version;"
grep -qF "$marker" "$PROGRAMS/denobridge" || fail "the executable has no version marker"

mkdir site
for platform in darwin_amd64 darwin_arm64 linux_amd64 linux_arm64 windows_amd64; do
  program=denobridge
  [ "$platform" != windows_amd64 ] || program=denobridge.exe
  mkdir "$platform"
  { python3 "$SUPPORT/fake_executable.py" "$platform" && echo "$marker"; } > "$platform/$program"
  tar -czf "site/denobridge-v$version-${platform/_/-}.tar.gz" -C "$platform" .
done
(cd site && sha256sum ./*.tar.gz > SHA256SUMS)
python3 "$SUPPORT/site.py" "$SANDBOX/site-url" > /dev/null 2>&1 &
await "$SANDBOX/site-url"

step "all platforms from a URL"
quiet denobridge build ./notes --platform all --release "$(cat "$SANDBOX/site-url")" --pulumi
ls dist/terraform/*.zip dist/pulumi/*.tar.gz
python3 -m zipfile -e dist/terraform/*windows_amd64.zip unpacked
cmp unpacked/*.exe windows_amd64/denobridge.exe || fail "the archive has another executable"

step "a release folder, a symbolic link, and a temporary folder whose path is not a URL"
ln -s . link
mkdir 'temp #1%20é'
TMPDIR="$PWD/temp #1%20é" quiet denobridge build link/notes --platform darwin_arm64,linux_arm64 --release site --out linked
cmp {dist,linked}/terraform/*darwin_arm64.zip || fail "the archive depends on the path"

step "imports resolve from the path of a linked package, as in development mode"
mkdir project
ln -s ../notes project/notes
echo 'import "../shared.ts";' >> notes/note.ts
echo '// beside the link' > project/shared.ts
echo '// beside the target' > shared.ts
quiet denobridge build project/notes --platform linux_arm64 --release site --out project/dist
python3 -m zipfile -e project/dist/terraform/*.zip project/unpacked
cat project/unpacked/notes.denobridge/src/shared.ts

step "invalid executables"
build() { denobridge build ./notes --out refused "$@"; }
refused build --platform darwin_arm64
refused build --platform all --release notes
refused build --binary darwin_arm64=linux_amd64/denobridge
refused build --binary linux_arm64=linux_arm64/denobridge --binary linux_arm64=linux_arm64/denobridge
refused build --standalone --deno-binary linux_amd64=linux_arm64/denobridge
[ ! -e refused ] || fail "a refused build left files"

step "a file in an unknown format"
denobridge build ./notes --out unknown --binary linux_arm64=notes/deno.json 2>&1 | grep -A1 'warning:.*format'
