"""Registers the resources in resources.json with the classes of the generated SDK."""

import importlib
import json
import re
from pathlib import Path
from typing import Any

import pulumi

_REFERENCE = re.compile(r"\$\{(\w+\.\w+)\}")
_resources: dict[str, Any] = {}


def _snake_case(name: str) -> str:
    return re.sub(r"(?<=[a-z\d])(?=[A-Z])", "_", name).lower()


def _output(reference: str) -> Any:
    resource, _, name = reference.partition(".")
    return getattr(_resources[resource], _snake_case(name))


def _resolve(value: Any) -> Any:
    """Replace each `${resource.property}` with that output."""
    match value:
        case list():
            return [_resolve(item) for item in value]
        case dict():
            return {key: _resolve(item) for key, item in value.items()}
        case str() if _REFERENCE.search(value):
            parts = _REFERENCE.split(value)
            parts[1::2] = map(_output, parts[1::2])
            return pulumi.Output.concat(*parts)
        case _:
            return value


for name, entry in json.loads(Path("resources.json").read_text()).items():
    package, module, class_name = re.split(r"/\w+:|:", entry["type"])
    sdk = importlib.import_module(f"pulumi_{package}")
    if module != "index":
        sdk = getattr(sdk, "lambda_" if module == "lambda" else module)
    properties = {_snake_case(key): _resolve(value) for key, value in entry["properties"].items()}
    _resources[name] = getattr(sdk, class_name)(name, **properties)
