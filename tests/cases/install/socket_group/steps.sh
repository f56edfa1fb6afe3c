# shellcheck shell=bash
# The plugin gives its socket to a group that is not in /etc/group, as on macOS or with LDAP.
export TF_PLUGIN_MAGIC_COOKIE=d602bf8f470bc67ca7faa0386276bbdd4330efaf76d1a219cb4d6991ca9872b2
export PLUGIN_PROTOCOL_VERSIONS=6 PLUGIN_UNIX_SOCKET_GROUP=directory-group

step "an unknown group"
refused terraform-provider-denobridge | grep -o 'failed to assign the socket .*: chgrp'

step "a group that only chgrp knows"
mkdir bin
cat > bin/chgrp <<'SH'
#!/bin/sh
echo "chgrp $2 $(stat -c %F "$3")" >> calls
SH
chmod +x bin/chgrp
mkfifo handshake

PATH=$PWD/bin:$PATH terraform-provider-denobridge > handshake &
trap 'kill -KILL %1' EXIT
IFS='|' read -r _ _ network socket _ < handshake

cat calls
echo "$network $(stat -c %a "$socket")"
rm -r "$(dirname "$socket")"
