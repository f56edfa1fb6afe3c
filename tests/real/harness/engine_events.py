"""Reads the event stream of the Pulumi engine."""

from typing import Any

from harness.outcome import Operation, Outcome, actions

UNKNOWN = "04da6b54-80e4-46f7-96ec-b56ff0331ba9"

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
    diagnostics = [event["diagnosticEvent"] for event in events if "diagnosticEvent" in event]
    messages = [
        f"{diagnostic['severity']}: {_name(diagnostic)}: {diagnostic['message'].strip()}\n"
        for diagnostic in diagnostics
        if diagnostic["severity"] in ("error", "warning", "info#err") and "from $PATH" not in diagnostic["message"]
    ]
    return Outcome(
        ok,
        "".join(dict.fromkeys(messages)) + stderr,
        planned=actions(_operations(previewed)),
        completed=_operations(completed),
        previewed_steps=_changes(previewed),
        previewed_outputs={
            _name(step): step["new"]["outputs"] for step in _steps(events[:split], "resOutputsEvent") if step["new"]
        },
        completed_steps=_changes(completed),
    )


def _name(event: Any) -> str:
    return str(event.get("urn", "")).rpartition("::")[2]


def _steps(events: list[Any], kind: str) -> list[Any]:
    steps = (event[kind]["metadata"] for event in events if kind in event)
    return [step for step in steps if not step["type"].startswith("pulumi:")]


def _operations(steps: list[Any]) -> list[Operation]:
    return [(_name(step), _OPERATIONS[step["op"]]) for step in steps if step["op"] in _OPERATIONS]


def _changes(steps: list[Any]) -> dict[str, Any]:
    return {_name(step): step for step in steps if step["op"] in ("update", "create-replacement")}
