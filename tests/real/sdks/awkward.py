"""Generates script packages with names, values and nesting that SDK generators handle badly."""

# A list literal would take one line for each word.
# ruff: noqa: SIM905

import json
import re
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import Any

SCHEMAS_PER_PACKAGE = 5

_ECHO_MODULE = Path(__file__).parent / "sources/echo.ts"
_PACKAGE_NAMES = "shop my-api class import package int null go java net lambda type a1 system default".split()
_COMPONENT_NAMES = (
    "Thing Object String List Map Class Output Input Resource Builder Error Type Optional Any Doc Promise".split()
)
# Keywords, members of generated classes, and the suffixes of generated types.
_PROPERTY_NAMES = """
    alpha betaValue type func range map class default import package self cls async lambda from none true object string
    list optional property value name key length prototype void new event params namespace base elementType isSecret
    applyT apply defaults elem index mapIndex outputState provider urn id builder build empty getClass hashCode equals
    toString wait notify clone finalize args ctx err opts options result rv ref internal pulumi resourceName items state
    output input array ptr ptrOutput argsDict with-dash a.b a/b _private URL x_y
""".split()
_FUNCTION_NAMES = "label count new delete default init main wait print".split()
_STRING_MEMBERS = [
    *"a-b a_b A a * 1x output ptr array input é 日本 None true class name value values toString < >= $x it's".split(),
    *["", " ", 'say "hi"', "back\\slash", "two\nlines", "two words"],
]
_NUMBER_MEMBERS: list[list[float]] = [[1, -1, 2], [0.5, -0.5, 5], [80, 3_000_000_000]]
_TEXTS = ["plain", "", "quote \" and \\ and '", "two\nlines", '{"json": [1]}', "é日本🙂", "${x} %s"]
_DESCRIPTIONS = [
    "Ends */ here.",
    'Has """ quotes"',
    r"C:\users\new",
    "<b>a & b</b> @param",
    "{{% ref x %}}",
    "a\n\n`b`",
]

Schema = dict[str, Any]


@dataclass
class Typed:
    """A JSON Schema and one valid value."""

    schema: Schema
    value: Any


@dataclass
class Package:
    name: str
    path: Path
    # The inputs that each data source returns and expects back, by its function's name.
    samples: dict[str, Any]


def write_package(seed: int, parent: Path) -> Package:
    """Writes a package in which each schema is a resource and a data source."""
    generator = _Generator(Random(seed))
    name = _PACKAGE_NAMES[seed] if seed < len(_PACKAGE_NAMES) else f"seed{seed}"
    package = Package(name, parent / name, {})
    package.path.mkdir()

    settings = generator.object(depth=1, size=3)
    manifest = {"name": name, "version": f"{1 + seed // 2 % 3}.0.0", "edition": 3}
    manifest["config"] = settings.schema | {"required": []}
    (package.path / "denobridge.json").write_text(json.dumps(manifest))

    for component in generator.random.sample(_COMPONENT_NAMES, SCHEMAS_PER_PACKAGE):
        props = generator.object(depth=3, size=6)
        package.samples[f"get{component}"] = props.value
        _write_components(package.path, component, props, generator)

    functions = {name: generator.function() for name in generator.random.sample(_FUNCTION_NAMES, 4)}
    _write_script(package.path / "functions.ts", {"kind": "function", "functions": functions})
    return package


def _write_components(folder: Path, name: str, props: Typed, generator: _Generator) -> None:
    state = generator.object(depth=2, size=3, taken=list(props.value))
    resource = {"kind": "resource", "name": name, "props": props.schema, "state": state.schema}
    if generator.random.random() < 0.3:
        resource["list"] = generator.object(depth=0, size=2).schema
    _write_script(folder / f"{name.lower()}.ts", resource | generator.annotations())

    optional: Schema = props.schema | {"required": []}
    echoed = optional | {"properties": props.schema["properties"] | {"received": {"type": "string"}}}
    data_source = {"kind": "datasource", "name": name, "props": optional, "state": echoed}
    _write_script(folder / f"get_{name.lower()}.ts", data_source, props.value)


def _write_script(file: Path, description: Schema, sample: Any = None) -> None:
    call = f"await echo({json.dumps(description)}, {json.dumps(sample)});"
    file.write_text(f'import {{ echo }} from "{_ECHO_MODULE.as_uri()}";\n{call}\n')


@dataclass
class _Generator:
    random: Random

    def object(self, depth: int, size: int, taken: list[str] | None = None) -> Typed:
        fields = {name: self._property(depth) for name in self._names(size, taken or [])}
        schema = {
            "type": "object",
            "properties": {name: field.schema for name, field in fields.items()},
            "required": [name for name in fields if self.random.random() < 0.5],
        }
        return Typed(schema, {name: field.value for name, field in fields.items()})

    def function(self) -> Schema:
        names = self._names(self.random.randrange(4), [])
        parameters = [{"name": name, "schema": self._plain(3)} for name in names]
        return {"parameters": parameters, "returns": self._plain(4)} | self.annotations()

    def annotations(self) -> Schema:
        keywords = [keyword for keyword in ("description", "deprecated") if self.random.random() < 0.2]
        return {keyword: self.random.choice(_DESCRIPTIONS) for keyword in keywords}

    def _names(self, count: int, taken: list[str]) -> list[str]:
        """Names that differ in more than case and punctuation, as denobridge requires."""

        def key(name: str) -> str:
            return re.sub("[^a-z0-9]", "", name.lower())

        by_key = {key(name): name for name in self.random.sample(_PROPERTY_NAMES, len(_PROPERTY_NAMES))}
        return [name for name in by_key.values() if key(name) not in map(key, taken)][:count]

    def _property(self, depth: int) -> Typed:
        typed = self._value(depth)
        schema = typed.schema | {
            f"x-{key}" if key == "deprecated" else key: text for key, text in self.annotations().items()
        }

        if not isinstance(typed.value, dict | list) and self.random.random() < 0.2:
            schema["default"] = typed.value
        if self.random.random() < 0.2:
            schema["x-exact-types"] = True
        return Typed(schema, typed.value)

    def _value(self, depth: int) -> Typed:
        match self.random.randrange(10) if depth > 0 else None:
            case 0 | 1:
                return self.object(depth - 1, size=3)
            case 2 | 3:
                item = self._value(depth - 1)
                return Typed({"type": "array", "items": item.schema}, [item.value, item.value])
            case 4 | 5:
                item = self._value(depth - 1)
                return Typed({"type": "object", "additionalProperties": item.schema}, {"some_Key.1": item.value})
            case 6:
                return Typed({"type": ["string", "number"]}, self.random.choice(["text", 2.5]))
            case _:
                return self._scalar()

    def _scalar(self) -> Typed:
        integer = self.random.choice([0, -7, 10 * 2**30, 2**53 - 1])

        match self.random.randrange(8):
            case 0:
                return Typed({"type": "boolean"}, self.random.choice([True, False]))
            case 1:
                return Typed({"type": "number"}, self.random.choice([0.1, -2.5, 1e21]))
            case 2:
                return Typed({"type": "integer"}, integer)
            case 3:
                members = self.random.choice(_NUMBER_MEMBERS)
                return Typed({"enum": members}, self.random.choice(members))
            case 4 | 5:
                names = self.random.sample(_STRING_MEMBERS, 5)
                return Typed({"enum": names}, self.random.choice(names))
            case _:
                return Typed({"type": "string"}, self.random.choice(_TEXTS))

    def _plain(self, depth: int) -> Schema:
        """A schema that a function keeps as a typed value: every field is required."""
        match self.random.randrange(6) if depth > 0 else None:
            case 0:
                fields = {name: self._plain(depth - 1) for name in self._names(2, [])}
                return {"type": "object", "properties": fields, "required": list(fields)}
            case 1 | 2:
                return {"type": "array", "items": self._plain(depth - 1)}
            case 3:
                return {"type": "object", "additionalProperties": self._plain(depth - 1)}
            case _:
                return self.random.choice([{"type": "string"}, {"type": "number"}, {"type": "boolean"}, {}])
