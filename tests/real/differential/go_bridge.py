"""Compares denobridge with the Go bridge, one episode at a time.

The Go bridge starts each episode from a new stack, so that a change that it cannot make does not affect later episodes.
"""

from collections.abc import Iterator
from dataclasses import replace

from differential.cache import oracle_records
from differential.compare import Difference, Kind, content_differences, destroyed
from differential.execute import Record, Snapshot
from differential.sequence import TAKEN_NAME, Sequence, Step, Suite
from harness.config import provider_of
from harness.pulumi import GoBridge
from harness.sandbox import SetupError
from harness.session import Session


def is_needed(sequence: Sequence, episode: range, records: list[Record]) -> bool:
    """Whether the Go bridge can add anything to the comparison of `records` with Terraform."""
    # The Go bridge needs more than a minute of CPU time for the AWS schema.
    if episode.start == 0 or "aws" in map(provider_of, sequence.names_by_type):
        return False
    pairs = list(zip(sequence.steps, records, strict=False))[episode.start : episode.stop]
    if any(not record.outcome.ok and not record.fault_triggered and not step.conflict for step, record in pairs):
        return True
    # An injected fault stops each bridge at a different operation.
    if any(record.fault_triggered for _, record in pairs):
        return False
    # The suite `edits` already compares the order of replacements.
    if sequence.suite is Suite.MAINTENANCE:
        return False
    return any("replace" in (*r.outcome.planned.values(), *r.outcome.applied.values()) for _, r in pairs)


def run(session: Session, sequence: Sequence, episode: range, *, reuse: bool) -> list[Record]:
    """Return the record of the new stack, followed by those of the episode's steps."""
    before = sequence.steps[episode.start - 1]
    steps = [Step(("create",), before.config, before.environment), *(sequence.steps[index] for index in episode)]
    # Only a preview that can refuse the update affects the servers.
    isolated = replace(sequence, steps=tuple(replace(step, preview=step.protected) for step in steps))
    return run_sequence(session, isolated, reuse=reuse)


def run_sequence(session: Session, sequence: Sequence, *, reuse: bool) -> list[Record]:
    records = oracle_records(session, sequence, GoBridge, reuse=reuse)
    if not records[0].outcome.ok:
        raise SetupError(f"the Go bridge cannot create the stack:\n{records[0].outcome.diagnostics}")
    return records


def is_reference(go_bridge: list[Record], terraform: list[Record]) -> bool:
    """Whether the Go bridge left the same objects as Terraform, and failed only in steps that Terraform refused."""

    def managed(objects: Snapshot) -> Snapshot:
        return {key: item for key, item in objects.items() if item.name != TAKEN_NAME}

    records = go_bridge[1:]
    if len(records) < len(terraform) or not records[-1].outcome.ok:
        return False
    for record, expected in zip(records, terraform, strict=True):
        if not record.outcome.ok and (expected.outcome.ok or record.fault_triggered):
            return False
    return not any(content_differences(managed(terraform[-1].objects), managed(records[-1].objects)))


def differences(go_bridge: list[Record], pulumi: list[Record]) -> Iterator[tuple[int, Difference]]:
    """Both lists start with the record before the episode. Yield each difference with its offset in the episode."""
    deleted_eventually = {name for record in go_bridge[1:] for name in record.outcome.deleted}
    deleted_so_far: set[str] = set()
    for offset, (reference, record) in enumerate(zip(go_bridge[1:], pulumi[1:], strict=False)):
        if reference.outcome.ok and not record.outcome.ok and not record.fault_triggered:
            yield offset, Difference(Kind.GO_BRIDGE_STATUS, "stack", "the Go bridge succeeded")
        deleted_so_far.update(reference.outcome.deleted)
        for name in record.outcome.deleted:
            if name not in deleted_eventually:
                yield offset, Difference(Kind.DELETED_MORE, name, "reported by the tool")
            elif name not in deleted_so_far:
                yield offset, Difference(Kind.DELETED_EARLIER, name, "in an earlier update")
            elif record.outcome.deleted_first(name) and not any(r.outcome.deleted_first(name) for r in go_bridge[1:]):
                yield offset, Difference(Kind.DELETED_EARLIER, name, "before its replacement existed")
        for name, key in sorted(destroyed(pulumi[0], record) - destroyed(go_bridge[0], go_bridge[-1])):
            yield offset, Difference(Kind.DELETED_MORE, name, f"server object {key}")
