# shellcheck shell=bash
# A plugin keeps working, with the package's Deno, after a package manager has removed both executables.
# needs: deno, pulumi
mkdir "$SANDBOX"/{bin,package}
cp -L "$PROGRAMS"/{denobridge,deno} "$SANDBOX/package"
ln -s "$SANDBOX/package/denobridge" "$SANDBOX/bin"
for name in pulumi pulumi-language-yaml; do ln -s "$(readlink -f "$PROGRAMS/$name")" "$SANDBOX/bin"; done

# An outdated Deno on PATH must not hide the package's.
printf '#!/bin/sh\necho deno 1.46.3\n' > "$SANDBOX/bin/deno"
chmod +x "$SANDBOX/bin/deno"
isolated() {
  env -u DENOBRIDGE_DENO PATH="$SANDBOX/bin" XDG_DATA_HOME="$SANDBOX/data" DENOBRIDGE_CACHE="$SANDBOX/cache" \
    DENOBRIDGE_DENO_MIRROR=file:///missing "$@"
}
stack

step "install"
isolated denobridge install pulumi | sed -n 1,2p

step "the package is removed"
rm -r "$SANDBOX/package"
quiet isolated pulumi up --yes --skip-preview --non-interactive
pulumi stack output --json
