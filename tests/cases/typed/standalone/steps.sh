# shellcheck shell=bash
# A standalone release runs with loopback only, an empty home folder and no Deno on PATH.
# needs: deno, oldest_deno, pulumi, terraform, tofu, user_namespaces
# guard
# shellcheck source=tests/support/dependencies.sh
. "$SUPPORT/dependencies.sh"
put demo/LICENSE "The license of demo"
put demo/.npmrc "//${site#http://}/npm/:_authToken=canary-token"
put demo/deno.json '{ "imports": { "api": "npm:@acme/api@1", "unused": "npm:unused@1" } }'
put demo/_local.ts 'export default "local";'
data_source demo/thing.ts \
  "import api from 'api'; import lib from 'jsr:@acme/lib@1'; import remote from '$site/remote.ts';" \
  '[api, lib, remote, local].join()'
echo 'import local from "./_local.ts";' >> demo/thing.ts
put demo/functions.ts "import { FunctionProvider } from '@denobridge/script-sdk';
const schema = { version: { parameters: [], returns: { type: 'string' } } };
new FunctionProvider({ version: async () => (await import('api')).default }, { schema });"
(cd demo && quiet deno install)

step "build"
put never "#!/bin/sh
touch '$PWD/executed'"
chmod +x never
python3 "$SUPPORT/fake_executable.py" windows_amd64 > never.exe
quiet build ./demo --standalone --pulumi --binary windows_amd64=never.exe --binary darwin_arm64=never --deno-binary darwin_arm64=never
[ ! -e executed ] || fail "the build ran a file for another platform"
nowhere canary-token dist
for target in "$platform" windows_amd64 darwin_arm64; do python3 -m zipfile -e dist/terraform/*"$target.zip" "unpacked/$target"; done
(cd "unpacked/$platform/demo.denobridge" && find licenses -type f | sort && cat licenses/jsr/@acme/*/LICENSE)
sed -E '/^Deno/s/[0-9]+\.[0-9]+\.[0-9]+/VERSION/g; s|http://[0-9.:]*|SITE|' "unpacked/$platform/demo.denobridge/licenses/THIRD-PARTY.txt"

step "other platforms have their own Deno and native packages"
(cd unpacked/windows_amd64/demo.denobridge/runtime && cat deno.exe && echo && ls cache/npm/*)
cmp never unpacked/darwin_arm64/demo.denobridge/runtime/deno || fail "the given Deno was not packaged"

step "builds are reproducible"
mv dist first
quiet build ./demo --standalone
cmp {first,dist}/terraform/*"$platform.zip" || fail "the archives differ"
mv mirror "$SANDBOX"

step "the oldest Deno builds a release that passes verification"
rm demo/deno.lock
oldest=$(command -v deno-oldest)
(cd demo && quiet "$oldest" install)
DENOBRIDGE_DENO=$oldest quiet build ./demo --standalone
rm -r demo site unpacked mirror
mv "$SANDBOX/mirror" .

mkdir "$SANDBOX/bin"
for name in terraform tofu pulumi pulumi-language-yaml; do ln -s "$(readlink -f "$PROGRAMS/$name")" "$SANDBOX/bin"; done
# offline [NAME=VALUE...] COMMAND...: runs with a new home folder. The folder $READ_ONLY is mounted read-only.
cat > isolate.sh <<'END'
set -e
# SIOCSIFFLAGS with IFF_UP enables the loopback interface.
python3 -c 'import fcntl, socket, struct; fcntl.ioctl(socket.socket(), 0x8914, struct.pack("16sH22x", b"lo", 1))'
[ -z "$READ_ONLY" ] || mount --bind -o ro "$READ_ONLY" "$READ_ONLY"
exec env -i "$@"
END
offline() {
  local kept
  mapfile -t kept < <(env | grep -E '^(PULUMI_|TF_|CHECKPOINT_|TMPDIR=|SANDBOX=)')
  quiet unshare -rnm sh isolate.sh "${kept[@]}" PATH="$SANDBOX/bin" HOME="$(mktemp -d -p "$SANDBOX")" "$@"
}

for tool in terraform tofu; do
  step "$tool"
  rm -rf .terraform .terraform.lock.hcl terraform.tfstate
  offline "$tool" init
  offline "$tool" apply -auto-approve
  "$tool" output
done

step "a read-only provider folder, and a read-only home folder"
READ_ONLY=$PWD/.terraform offline tofu plan -detailed-exitcode
mkdir temporary .terraform/home
READ_ONLY=$PWD/.terraform offline HOME="$PWD/.terraform/home" TMPDIR="$PWD/temporary" PLUGIN_UNIX_SOCKET_DIR="$SANDBOX" \
  tofu plan -detailed-exitcode
find temporary -name deno.lock

step "the machine has other registries, and a partly deleted cache"
put home/.npmrc $'registry=http://127.0.0.1:1/\n@acme:registry=http://127.0.0.1:1/'
offline HOME="$PWD/home" tofu plan -detailed-exitcode
rm -r home/.cache/denobridge/releases/*/npm/*/tiny
offline HOME="$PWD/home" NPM_CONFIG_REGISTRY=http://127.0.0.1:1/ JSR_URL=http://127.0.0.1:1/ tofu plan -detailed-exitcode

step "an explicitly specified Deno takes precedence"
DENOBRIDGE_DENO=/missing/deno tofu plan -no-color 2>&1 | grep -om1 'DENOBRIDGE_DENO is set'

step "the included Deno cannot run"
cp -RL .terraform/providers/*/acme/demo/*/"$platform" broken
put broken.tfrc "provider_installation {
  dev_overrides { \"acme/demo\" = \"$PWD/broken\" }
}"
mkdir old current
ln -s "$(readlink -f "$oldest")" old/deno
ln -s "$(readlink -f "$PROGRAMS/deno")" current/deno
for program in $'#!/bin/sh\necho "version GLIBC_2.27 not found" >&2; exit 1' '#!/missing/loader'; do
  put broken/demo.denobridge/runtime/deno "$program"
  env -u DENOBRIDGE_DENO TF_CLI_CONFIG_FILE=broken.tfrc PATH="$SANDBOX/bin:$PWD/old" tofu plan -json |
    grep -o 'the Deno that the release includes.*apk add deno' | sed -n 1p
done
offline TF_CLI_CONFIG_FILE=broken.tfrc PATH="$SANDBOX/bin:$PWD/old:$PWD/current" tofu plan -detailed-exitcode

step "pulumi"
# The key service is unreachable without a network.
unset PULUMI_OPTION_SECRETS_PROVIDER
offline pulumi plugin install resource demo 1.0.0 --file first/pulumi/*"${platform/_/-}.tar.gz"
offline pulumi stack init dev --non-interactive
READ_ONLY=$PULUMI_HOME/plugins/resource-demo-v1.0.0 offline pulumi up --yes --skip-preview --non-interactive
pulumi stack output text
