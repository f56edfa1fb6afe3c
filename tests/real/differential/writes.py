"""Checks that an update writes only to the resources that its preview names.

The evidence is the relays' log, so the check also sees writes that the engine does not report or that change nothing.
"""

import re
from collections.abc import Iterator

from differential.execute import Record, Snapshot
from differential.sequence import Sequence
from harness.config import PREFIX, REFERENCE, Resource
from harness.outcome import Outcome

_LOSS_WARNING = re.compile(r'((?:(?:the resources of provider )?"[^"]+"(?:, | and )?)+) may be lost')

# The provider joins an owner's role while it works on that owner's objects.
_TEMPORARY_MEMBERSHIP = r'(GRANT|REVOKE) "[^"]+" (TO|FROM) "postgres"'

# The log entries that each resource type causes. If a scenario has several resources of one type, a named group
# captures the attribute that tells them apart.
_PATTERNS = {
    "aws_cloudwatch_log_group": r"^(\w+LogGroup|\w+RetentionPolicy|(Tag|Untag)Resource)$",
    "aws_iam_role": r"^(\w+Role|UpdateAssumeRolePolicy)$",
    "aws_iam_role_policy": r"^(Put|Delete)RolePolicy$",
    "aws_security_group": r"^(\w+SecurityGroup\w*|(Create|Delete)Tags)$",
    "kubernetes_config_map_v1": r"/default/configmaps\b",
    "kubernetes_role_binding_v1": r"/default/rolebindings\b",
    "kubernetes_role_v1": r"/default/roles\b",
    "kubernetes_secret_v1": r"/default/secrets\b",
    "local_file": r"^(WRITE|DELETE) (?P<filename>files/.+)",
    "postgresql_database": rf": (\w+ DATABASE |{_TEMPORARY_MEMBERSHIP})",
    "postgresql_grant": r": (GRANT|REVOKE) .* ON (ALL )?TABLE",
    "postgresql_grant_role": r': (GRANT|REVOKE) "(?P<grant_role>\w+)" (TO|FROM) "member-@"',
    "postgresql_role": r': (\w+ (ROLE|OWNED) |(GRANT|REVOKE) "\w+" (TO|FROM) "@)',
    "postgresql_schema": r"^(?P<database>\S+): \w+ SCHEMA ",
    "vault_approle_auth_backend_role": r" /v1/auth/@-apps/role/",
    "vault_auth_backend": r" /v1/sys/(mounts/)?auth/",
    "vault_aws_secret_backend": r" /v1/(sys/mounts/@-cloud|@-cloud/config/)",
    "vault_identity_group": r" /v1/identity/group",
    "vault_mount": r" /v1/sys/mounts/@",
    "vault_pki_secret_backend_role": r" /v1/@-pki/roles/",
    "vault_policy": r" /v1/sys/policies/acl/(?P<name>.+)",
}


def may_be_lost(outcome: Outcome) -> set[str]:
    """The dependents that the preview names because the server may remove them."""
    lists = (names for message in outcome.previewed_messages for names in _LOSS_WARNING.findall(message))
    return {name for names in lists for name in re.findall(r'"([^"]+)"', names)}


def unannounced(sequence: Sequence, records: list[Record]) -> Iterator[tuple[str, str]]:
    """Check the last of `records`, which start at the first step. Yield a resource and a description for each error."""
    index = len(records) - 1
    record = records[index]
    if not sequence.steps[index].preview:
        return

    before = record.drifted
    if before is None:
        before = records[index - 1].objects if index else {}

    for write in dict.fromkeys([*record.writes, *_file_writes(sequence, before, record.objects)]):
        owners = _owners(write, sequence, index)
        if owners & record.outcome.planned.keys():
            continue

        dependents = owners & may_be_lost(record.outcome)
        if not dependents:
            yield " or ".join(sorted(owners)) or "unknown resource", write
        elif not any(_was_missing(name, sequence, index, before, record) for name in dependents):
            yield " or ".join(sorted(dependents)), f"{write}, although the dependent was not lost"


def _file_writes(sequence: Sequence, before: Snapshot, after: Snapshot) -> Iterator[str]:
    """Files have no server, but their snapshots include the modification time."""
    for key in sorted(before | after):
        resource, name = key
        if resource in sequence.names_by_type.get("local_file", ()) and before.get(key) != after.get(key):
            yield f"{'WRITE' if key in after else 'DELETE'} files/{name}"


def _owners(write: str, sequence: Sequence, index: int) -> set[str]:
    """The resources that manage the written object in this episode, or managed it just before."""
    episode = next(episode for episode in sequence.episodes() if index in episode)
    steps = sequence.steps[max(episode.start - 1, 0) : index + 1]

    owners = set()
    for step in steps:
        for name, item in (step.config or {}).items():
            match = re.search(_PATTERNS[item.type], write) if item.type in _PATTERNS else None
            if match and (sequence.names_by_type[item.type] == [name] or _has_attributes(item, match.groupdict())):
                owners.add(name)
    return owners


def _has_attributes(item: Resource, attributes: dict[str, str]) -> bool:
    for attribute, value in attributes.items():
        configured = item.attributes[attribute]
        # A reference stands for the name of a managed object, and only those names have the prefix.
        matches = PREFIX in value if REFERENCE.fullmatch(configured) else configured == value
        if not matches:
            return False
    return True


def _was_missing(name: str, sequence: Sequence, index: int, before: Snapshot, record: Record) -> bool:
    if sequence.contained.get(name) in record.outcome.deleted:
        return True

    # The provider reports a modified file as missing.
    if sequence.steps[index].drift == ("local_file", "modified") and name in sequence.names_by_type["local_file"]:
        return True

    # The provider reports a revoked grant as an empty one.
    if name in sequence.names_by_type.get("postgresql_grant", ()):
        return False

    return all(resource != name for resource, _ in before)
