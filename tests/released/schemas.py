"""Converts protocol and provider schemas to facts. Descriptions are ignored."""

import json
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any
from urllib.parse import unquote

from facts import REQUIRES

IGNORED_LEAVES = {
    "description",
    "description_kind",
    "packageDescription",
    "readme",
    "summary",
    "deprecation_message",
    "required",
    "version",
}


@dataclass
class JsonSchema:
    """Reads the schemas in a document for one direction: from or to the user's program."""

    document: Any
    is_input: bool

    def facts(self, schema: Any, path: str, references: tuple[str, ...] = ()) -> Iterator[str]:
        yield path
        if not isinstance(schema, dict):
            return
        reference = schema.get("$ref", "")
        if reference and not reference.startswith(("#/$defs/", "#/components/")):
            yield f"{path}: {reference}"  # SDKs expose the names of Pulumi types.
        if reference.startswith("#/") and reference not in references:
            yield from self.facts(self._resolve(reference), path, (*references, reference))
        types = schema.get("type", [])
        for name in [types] if isinstance(types, str) else types:
            yield f"{path}: {name}"
        for value in [schema["const"]] if "const" in schema else schema.get("enum", []):
            yield f"{path} = {json.dumps(value['value'] if isinstance(value, dict) else value)}"
        for name in schema.get("required", []):
            yield (f"{path}{REQUIRES}{name}" if self.is_input else f"{path} always has {name}")
        for name, member in schema.get("properties", {}).items():
            yield from self.facts(member, f"{path}.{name}", references)
        for keyword in ("items", "additionalProperties"):
            if schema.get(keyword):
                yield from self.facts(schema[keyword], f"{path}[]", references)
        for keyword in ("anyOf", "oneOf", "allOf"):
            for variant in schema.get(keyword, []):
                yield from self.facts(variant, path + _discriminator(variant), references)

    def _resolve(self, reference: str) -> Any:
        if reference.startswith("#/types/"):
            return self.document["types"][unquote(reference.removeprefix("#/types/"))]
        node = self.document
        for key in reference.split("/")[1:]:
            node = node[key]
        return node


def _discriminator(variant: Any) -> str:
    match variant:
        case {"properties": {"method": {"const": name}} | {"kind": {"const": name}}}:
            return f"({name})"
    return ""


def directions(document: Any) -> tuple[JsonSchema, JsonSchema]:
    return JsonSchema(document, is_input=True), JsonSchema(document, is_input=False)


def openrpc(document: Any, kind: str) -> Iterator[str]:
    inputs, outputs = directions(document)
    yield kind
    for method in document["methods"]:
        path = f"{kind}.{method['name']}"
        # A script need not send a request, such as `lock`, but must answer those that it receives.
        is_served = "result" in method and method.get("x-direction") != "script to bridge"
        if "result" in method:
            yield from (inputs if is_served else outputs).facts(method["result"]["schema"], f"{path}.result")
            if is_served and all(error["code"] != -32601 for error in method.get("errors", [])):
                yield f"{kind}{REQUIRES}{method['name']}"
        parameters = {
            "properties": {one["name"]: one["schema"] for one in method["params"]},
            "required": [one["name"] for one in method["params"] if one.get("required")],
        }
        yield from (outputs if is_served else inputs).facts(parameters, f"{path}.params")


def openapi(document: Any) -> Iterator[str]:
    inputs, outputs = directions(document)
    for route, operations in document["paths"].items():
        for verb, operation in operations.items():
            for part, body in {"request": operation.get("requestBody", {}), **operation["responses"]}.items():
                path = f"{verb} {route} {part}"
                yield path
                for media_type, content in body.get("content", {}).items():
                    direction = outputs if part == "request" else inputs
                    yield from direction.facts(content.get("schema"), f"{path} {media_type}")


def pulumi_package(document: Any) -> Iterator[str]:
    inputs, outputs = directions(document)
    name = document["name"]
    yield from inputs.facts({"properties": document["config"]["variables"]}, f"{name} config")
    for token, resource in {name: document["provider"], **document["resources"]}.items():
        arguments = {"properties": resource.get("inputProperties", {}), "required": resource.get("requiredInputs", [])}
        yield from inputs.facts(arguments, f"{token} inputs")
        yield from outputs.facts(resource, f"{token} outputs")
    for token, function in document["functions"].items():
        yield from inputs.facts(function.get("inputs"), f"{token} inputs")
        yield from outputs.facts(function.get("outputs"), f"{token} outputs")
        for position, argument in enumerate(function.get("multiArgumentInputs", [])):
            yield f"{token} argument {position}: {argument}"
    yield from tree(document.get("language", {}), f"{name} language")


def tree(node: Any, path: str) -> Iterator[str]:
    """Lists every leaf of a Terraform provider schema or of Pulumi's language options."""
    yield path
    if isinstance(node, list):
        node = dict(enumerate(node))
    if not isinstance(node, dict):
        yield f"{path} = {json.dumps(node)}"
        return
    for name, attribute in node.get("attributes", {}).items():
        if attribute.get("required"):
            yield f"{path}{REQUIRES}{name}"
    for key, value in node.items():
        if key not in IGNORED_LEAVES or isinstance(value, dict):
            yield from tree(value, f"{path}.{key}")
