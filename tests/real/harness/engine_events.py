"""Reads the event stream of the Pulumi engine."""

import re
from typing import Any

from harness.outcome import Operation, Outcome, actions

UNKNOWN = "04da6b54-80e4-46f7-96ec-b56ff0331ba9"
# Precedes a number at the end of the name of a renamed resource. Outcomes use the original name.
RENAMED = "-renamed"

_OPERATIONS = {
    "create": "create",
    "create-replacement": "create",
    "update": "update",
    "delete": "delete",
    "delete-replaced": "delete",
}


def outcome(ok: bool, events: list[Any], stderr: str, *, previews: bool) -> Outcome:
    """Summarise a command. If it `previews`, the first summary event ends the preview."""
    split = next((i for i, event in enumerate(events) if "summaryEvent" in event), len(events)) if previews else 0
    previewed = _steps(events[:split], "resourcePreEvent")
    completed = _steps(events[split:], "resOutputsEvent")
    messages = [
        f"{diagnostic['severity']}: {_name(diagnostic)}: {_message(diagnostic)}\n"
        for diagnostic in _diagnostics(events, "error", "warning", "info#err")
    ]
    return Outcome(
        ok,
        "".join(dict.fromkeys(messages)) + re.sub(r"(?m)^warning: using \S+ from \$PATH.*\n", "", stderr),
        planned=actions(_operations(previewed)),
        completed=_operations(completed),
        events=events,
        previewed_steps=_changes(previewed),
        previewed_outputs={
            _name(step): step["new"]["outputs"] for step in _steps(events[:split], "resOutputsEvent") if step["new"]
        },
        completed_steps=_changes(completed),
        previewed_messages=[_message(item) for item in _diagnostics(events[:split], "warning", "info")],
        failed=_operations(_steps(events[split:], "resOpFailedEvent")),
        previewed=_operations(previewed),
    )


def _name(event: Any) -> str:
    return str(event.get("urn", "")).rpartition("::")[2].partition(RENAMED)[0]


def _message(diagnostic: Any) -> str:
    return re.sub(rf"{RENAMED}\d+", "", diagnostic["message"].strip())


def _diagnostics(events: list[Any], *severities: str) -> list[Any]:
    diagnostics = (event["diagnosticEvent"] for event in events if "diagnosticEvent" in event)
    return [item for item in diagnostics if item["severity"] in severities and "from $PATH" not in item["message"]]


def _steps(events: list[Any], kind: str) -> list[Any]:
    steps = (event[kind]["metadata"] for event in events if kind in event)
    return [step for step in steps if not step["type"].startswith("pulumi:")]


def _operations(steps: list[Any]) -> list[Operation]:
    return [(_name(step), _OPERATIONS[step["op"]]) for step in steps if step["op"] in _OPERATIONS]


def _changes(steps: list[Any]) -> dict[str, Any]:
    return {_name(step): step for step in steps if step["op"] in ("update", "create-replacement")}
