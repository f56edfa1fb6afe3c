"""Translates Terraform names and shapes to those of a bridged Pulumi package."""

import base64
import json
import re
from dataclasses import dataclass, replace
from typing import Any
from urllib.parse import unquote

from harness.config import REFERENCE, Resource, Unknown
from harness.sandbox import SetupError


@dataclass(frozen=True)
class Package:
    schema: dict[str, Any]
    # Whether omitted fields that the schema requires are set to null. The Go bridge requires some optional fields.
    fill_required: bool = False

    def declaration(self) -> dict[str, Any]:
        """The file that serves as the package's SDK in a YAML project."""
        given = self.schema["parameterization"]
        parameters = {"name": self.schema["name"], "version": self.schema["version"], "value": given["parameter"]}
        return {**given["baseProvider"], "packageDeclarationVersion": 1, "parameterization": parameters}

    def released_as(self, address: str, version: str) -> Package:
        """The same package for a provider that is installed by address. This avoids generating the schema again."""
        given = self.schema["parameterization"]
        includes = json.loads(base64.b64decode(given["parameter"]))["includes"]
        parameter = json.dumps({"remote": {"url": address, "version": version}, "includes": includes})
        parameterization = given | {"parameter": base64.b64encode(parameter.encode()).decode()}
        return replace(self, schema=self.schema | {"version": version, "parameterization": parameterization})

    def import_entry(self, name: str, resource_type: str, import_id: str) -> dict[str, Any]:
        """An entry of the file that `pulumi import --file` reads."""
        given = self.schema["parameterization"]
        base = given["baseProvider"]
        return {
            "name": name,
            "type": self.token(resource_type),
            "id": import_id,
            "version": self.schema["version"],
            "parameterization": {
                "pluginName": base["name"],
                "pluginVersion": base["version"],
                "value": given["parameter"],
            },
        }

    def settings(self, values: dict[str, Any]) -> dict[str, Any]:
        properties = self._properties(values, self.schema["provider"].get("inputProperties", {}))
        return {f"{self.schema['name']}:{name}": value for name, value in properties.items()}

    def resource(self, resource: Resource) -> dict[str, Any]:
        token = self.token(resource.type)
        definition = self.schema["provider"] if resource.is_provider else self.schema["resources"][token]
        properties = self._properties(resource.attributes, definition["inputProperties"])
        provider = {"provider": f"${{{resource.provider}}}"} if resource.provider else {}
        return {"type": token, "properties": properties, "options": resource.pulumi_options | provider}

    def token(self, resource_type: str) -> str:
        if resource_type == self.schema["name"]:
            return f"pulumi:providers:{resource_type}"
        tokens: dict[str, str] = {}
        for token, definition in self.schema["resources"].items():
            # With `--modules`, only the alias has the whole Terraform name.
            flat = definition["aliases"][0]["type"] if "aliases" in definition else token
            tokens[flat.rpartition(":")[2].lower()] = token
        return tokens["".join(resource_type.split("_")[1:])]

    def _properties(self, values: dict[str, Any], specs: dict[str, Any]) -> dict[str, Any]:
        properties = {}
        for attribute, value in values.items():
            singular = _camel_case(attribute)
            candidates = (singular, f"{singular}s", f"{singular}es", f"{singular[:-1]}ies", f"{singular[:-2]}ices")
            name = next((candidate for candidate in candidates if candidate in specs), None)
            if name is None:
                raise SetupError(f"none of the properties {list(specs)} matches the attribute {attribute}")
            properties[name] = self._value(value, specs[name])
        return properties

    def _value(self, value: Any, spec: dict[str, Any]) -> Any:
        object_type = unquote(spec.get("$ref", "").partition("#/types/")[2])
        match value:
            case Unknown():
                return {"fn::select": [f"${{{value.source}.result}}", [self._value(value.value, spec)]]}
            case [single_block] if object_type:
                return self._value(single_block, spec)
            case list():
                return [self._value(item, spec.get("items", {})) for item in value]
            case dict() if object_type:
                definition = self.schema["types"][object_type]
                nulls = dict.fromkeys(definition.get("required", []) if self.fill_required else [])
                return nulls | self._properties(value, definition["properties"])
            case dict():
                return {key: self._value(item, {}) for key, item in value.items()}
            case str():
                return REFERENCE.sub(lambda m: f"${{{m[1]}.{property_path(m[2])}}}", value)
            case _:
                return value


def property_path(attribute_path: str) -> str:
    """Translate a path such as `metadata.0.generate_name`, whose blocks occur at most once."""
    return _camel_case(attribute_path).replace(".0.", ".")


def _camel_case(name: str) -> str:
    return re.sub(r"_(.)", lambda m: m[1].upper(), name)
