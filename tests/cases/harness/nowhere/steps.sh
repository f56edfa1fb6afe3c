# shellcheck shell=bash
# The leak check passes only if it has searched everything and found nothing.
# shellcheck source=tests/support/outcome.sh
. "$SUPPORT/outcome.sh"
mkdir empty linked
echo harmless > clean
printf '\0 hunter2 %.0s' {1..50} > leak
ln -s ../leak linked/file
python3 -m zipfile --create clean.zip clean

step "absent"
outcome nowhere hunter2 clean clean.zip empty
outcome nowhere 'hunter.' leak

step "present"
outcome nowhere hunter2 clean leak linked
printf '%s' '"a\"b\n\u003c"' > escaped.json
outcome nowhere $'a"b\n<' escaped.json

step "missing files"
outcome nowhere hunter2 missing leak
outcome nowhere hunter2 clean missing

step "archives"
python3 -m zipfile --create saved-plan leak
tar -czf nested.tgz saved-plan
outcome nowhere hunter2 saved-plan nested.tgz
head -c 40 saved-plan > truncated
printf '\xfd7zXZ' > unsupported
outcome nowhere hunter2 truncated unsupported

step "nothing to search"
outcome nowhere hunter2
outcome nowhere hunter2 empty /dev/null
outcome nowhere '' clean
