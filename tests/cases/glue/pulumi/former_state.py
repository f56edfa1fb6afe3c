"""Adds the state of a dynamic resource and of a command to the exported stack on stdin."""

import json
import sys
from typing import Any

STACK = "urn:pulumi:dev::app::pulumi:pulumi:Stack::app-dev"
SECRET = {"4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270", "plaintext": '"generated-key"'}


def resources(kind: str, name: str, inputs: dict[str, Any], outputs: dict[str, Any]) -> list[dict[str, Any]]:
    provider_type = f"pulumi:providers:{kind.partition(':')[0]}"
    provider = f"urn:pulumi:dev::app::{provider_type}::default"
    return [
        {"urn": provider, "type": provider_type, "custom": True, "id": "1"},
        {
            "urn": f"urn:pulumi:dev::app::{kind}::{name}",
            "type": kind,
            "custom": True,
            "id": f"{name}-8f3a",
            "inputs": inputs,
            "outputs": inputs | outputs,
            "replacementTrigger": "first",
            "parent": STACK,
            "provider": f"{provider}::1",
        },
    ]


job_outputs = {"api_key": SECRET, "info": {"created_by": "ann", "region": "eu"}}
command_inputs = {"create": "createdb orders", "triggers": ["orders", "old hash"]}

state = json.load(sys.stdin)
state["deployment"]["resources"] = [
    {"urn": STACK, "type": "pulumi:pulumi:Stack", "custom": False},
    *resources("pulumi-python:dynamic:Resource", "job", {"name": "first", "__provider": "code"}, job_outputs),
    *resources("command:local:Command", "database", command_inputs, {"stdout": "done", "stderr": ""}),
]
json.dump(state, sys.stdout)
