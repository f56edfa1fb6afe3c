"""Renders a configuration as HCL."""

import json
from collections.abc import Iterator
from typing import Any

from harness.config import REFERENCE, Config, Resource, Unknown, provider_of


def render(config: Config, providers: dict[str, dict[str, Any]]) -> str:
    lines: list[str] = []
    for name, settings in providers.items():
        lines += [f'provider "{name}" {{', *_body(settings), "}"]
    for name, resource in config.items():
        if resource.is_provider:
            settings = providers.get(resource.type, {}) | resource.attributes | {"alias": name}
            lines += [f'provider "{resource.type}" {{', *_body(settings), "}"]
        else:
            lines += [f'resource "{resource.type}" "{name}" {{', *_body(resource.attributes), *_meta(resource), "}"]
    return REFERENCE.sub(lambda m: f"${{{config[m[1]].type}.{m[1]}.{m[2]}}}", "\n".join(lines) + "\n")


def _meta(resource: Resource) -> Iterator[str]:
    if resource.provider:
        yield f"provider = {provider_of(resource.type)}.{resource.provider}"
    if lifecycle := list(_lifecycle(resource)):
        yield from ("lifecycle {", *lifecycle, "}")


def _body(attributes: dict[str, Any]) -> Iterator[str]:
    for name, value in attributes.items():
        match value:
            case [dict(), *_]:
                for block in value:
                    yield from (f"{name} {{", *_body(block), "}")
            case Unknown([dict(), *_], source):
                for block in value.value:
                    yield from (f'dynamic "{name}" {{', f"for_each = {_expression(Unknown([0], source))}")
                    yield from ("content {", *_body(block), "}", "}")
            case _:
                yield f"{name} = {_expression(value)}"


def _expression(value: Any) -> str:
    match value:
        case Unknown():
            return f"tolist([{_expression(value.value)}])[random_integer.{value.source}.result]"
        case dict():
            return "{" + ", ".join(f'"{key}" = {_expression(item)}' for key, item in value.items()) + "}"
        case list():
            return "[" + ", ".join(map(_expression, value)) + "]"
        case _:
            return json.dumps(value)


def _lifecycle(resource: Resource) -> Iterator[str]:
    if resource.protected:
        yield "prevent_destroy = true"
    if ignored := resource.ignore_changes or resource.pulumi_options.get("ignoreChanges"):
        yield f"ignore_changes = [{', '.join(ignored)}]"
