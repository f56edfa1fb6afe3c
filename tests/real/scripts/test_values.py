"""For a package generated from OpenAPI: the server receives and holds the configured values after every edit.

`VALUE_SEED=7` selects other values. The test's model of an object has the API's field names.
"""

import json
import os
import re
import shutil
from random import Random

import pytest

from harness.sandbox import denobridge_binary
from scripts import echo_api
from scripts.host import Instance
from scripts.pulumi_host import PulumiHost

SEED = int(os.environ.get("VALUE_SEED", "1"))
OBJECTS_PER_COLLECTION = 3


def object_of(required=(), **properties):
    return {"type": "object", "properties": properties} | ({"required": list(required)} if required else {})


def list_of(items):
    return {"type": "array", "items": items}


def map_of(values):
    return {"type": "object", "additionalProperties": values}


def nullable(schema):
    return schema | {"nullable": True}


STRING = {"type": "string"}
INTEGER = {"type": "integer"}
BOOLEAN = {"type": "boolean"}
FREE_FORM = {"type": "object"}

LIMITS = object_of(max_bytes=INTEGER, softLimit=nullable(BOOLEAN))
POOL = object_of(["size"], size=STRING, auto_scale=BOOLEAN, maxNodes=nullable(INTEGER), labels=FREE_FORM, limits=LIMITS)
DISK = object_of(["kind", "size_gb"], kind=STRING | {"enum": ["disk"]}, size_gb=INTEGER, read_only=BOOLEAN)
SHARE = object_of(["kind", "host_name"], kind=STRING | {"enum": ["share"]}, host_name=STRING, options=FREE_FORM)
SCHEMA = object_of(
    ["name"],
    name=STRING,
    is_public=BOOLEAN,
    owner_note=nullable(STRING),
    settings=FREE_FORM,
    tags=map_of(STRING),
    network=nullable(object_of(dns_names=list_of(STRING), limits=nullable(LIMITS), extra_data=FREE_FORM)),
    rules=list_of(LIMITS),
    node_pools=list_of(POOL),
    pools_by_zone=map_of(POOL),
    limit_grid=list_of(list_of(LIMITS)),
    storage={"oneOf": [DISK, SHARE]},
    retries=INTEGER,
)

# The fixes files give `retries` this `x-reset` value. No sample has it.
RESET_RETRIES = 5

# Most keys look like declared fields in one of their spellings, and none may be renamed.
# Pulumi YAML fails to type-check a map of objects if a key is the Pulumi name of one of their fields.
KEYS = ["auto_scale", "max_nodes", "host_name", "hostName", "Plain", "dotted.key"]
SCALARS = {"string": ["", "a", "Two Words"], "integer": [0, 1, -7], "boolean": [False, True]}
ANY_VALUE = {"oneOf": [STRING, INTEGER, BOOLEAN, list_of(STRING), map_of(INTEGER)]}


def branch_of(schema, value):
    """Resolve a union. The fields of the other branches stay declared, since an update may clear them with null."""
    if "oneOf" not in schema:
        return schema
    if schema is ANY_VALUE:
        return {}

    branches = schema["oneOf"]
    chosen = next(branch for branch in branches if value["kind"] in branch["properties"]["kind"]["enum"])
    return chosen | {"properties": {key: field for branch in branches for key, field in branch["properties"].items()}}


def child_of(schema, key):
    if "properties" in schema:
        # An undeclared field has no schema. It stays in the value, so that it fails the comparison.
        return schema["properties"].get(key, {})
    return schema.get("items") or schema.get("additionalProperties") or ANY_VALUE


def sample(schema, random):
    if schema.get("nullable") and random.random() < 0.3:
        return None
    if "oneOf" in schema:
        return sample(random.choice(schema["oneOf"]), random)
    if schema["type"] in SCALARS:
        return random.choice(schema.get("enum") or SCALARS[schema["type"]])
    if schema["type"] == "array":
        return [sample(schema["items"], random) for _ in range(random.randint(0, 2))]

    if "properties" in schema:
        keys = [key for key in schema["properties"] if key in schema.get("required", []) or random.random() < 0.8]
    else:
        keys = random.sample(KEYS, random.randint(0, 3))
    return {key: sample(child_of(schema, key), random) for key in keys}


def change(schema, value, random):
    """Replace some values at any depth, and add some fields."""
    if not isinstance(value, dict) or "oneOf" in schema:
        return sample(schema, random) if random.random() < 0.5 else value

    changed = {key: change(child_of(schema, key), field, random) for key, field in value.items()}
    return (sample(schema, random) or {}) | changed


def remove(schema, value, random):
    """Remove some optional fields, map entries and list elements, at any depth."""
    schema = branch_of(schema, value)
    if isinstance(value, list):
        return [remove(child_of(schema, None), item, random) for item in value if random.random() < 0.8]
    if isinstance(value, dict):
        keys = [key for key in value if key in schema.get("required", []) or random.random() < 0.6]
        return {key: remove(child_of(schema, key), value[key], random) for key in keys}
    return value


def convert(schema, value, rename, *, keep_nulls):
    """Rename the declared fields. A declared field that is null means the same as an omitted one."""
    if isinstance(value, list):
        return [convert(child_of(schema, None), item, rename, keep_nulls=keep_nulls) for item in value]
    if not isinstance(value, dict):
        return value

    schema = branch_of(schema, value)
    converted = {}
    for key, field in value.items():
        is_declared = key in schema.get("properties", {})
        if field is not None or keep_nulls or not is_declared:
            name = rename(key) if is_declared else key
            converted[name] = convert(child_of(schema, key), field, rename, keep_nulls=keep_nulls)
    return converted


def canonical(value):
    """Return each field as JSON text, which tells `0` from `false`, unlike Python's equality."""
    fields = convert(SCHEMA, value, str, keep_nulls=False)
    return {name: json.dumps(field, sort_keys=True) for name, field in fields.items()}


def snake_case(name):
    return re.sub("[A-Z]", lambda match: f"_{match[0].lower()}", name)


def camel_case(name):
    return re.sub("_(.)", lambda match: match[1].upper(), name)


def install_generated_package(host, url):
    (host.workspace.directory / "openapi.json").write_text(json.dumps(echo_api.document(SCHEMA)))
    shutil.rmtree(host.package)
    host.run(denobridge_binary(), "new", "package", "echo", "--openapi", "openapi.json")
    (host.workspace.directory / "echo").rename(host.package)

    for collection in echo_api.UPDATES:
        fixes = {"keywords": {"retries": {"x-reset": RESET_RETRIES}}}

        # The document does not say what a plain PATCH does with omitted fields.
        if collection == "gateway":
            fixes["options"] = {"update": {"method": "PATCH", "partial": True}}
        (host.package / f"{collection}.fixes.json").write_text(json.dumps(fixes))

    host.settings["url"] = url
    host.install()


def to_program(host, objects):
    is_pulumi = isinstance(host, PulumiHost)
    rename = camel_case if is_pulumi else snake_case

    # Pulumi's SDKs omit null properties.
    return {
        name: Instance(name.rstrip("0123456789").title(), convert(SCHEMA, value, rename, keep_nulls=not is_pulumi))
        for name, value in objects.items()
    }


def assert_server_matches(api, before, objects, step):
    """The server only stores what it receives, so a wrong request leaves a wrong object."""
    held = {value["name"]: value for value in api.objects.values()}
    assert held.keys() == objects.keys()

    failures = []
    for name, value in objects.items():
        previous = canonical(before.get(name, {}))
        resets = {"retries": RESET_RETRIES} if "retries" in previous else {}
        expected = canonical(resets | value)
        actual = canonical(held[name])
        received = api.received.get(name, {})

        failures += [
            f"{step} {name}.{field}\n  before:     {previous.get(field)}\n  configured: {expected.get(field)}\n"
            f"  received:   {json.dumps(received.get(field))}\n  held:       {actual.get(field)}"
            for field in sorted(expected.keys() | actual.keys())
            if expected.get(field) != actual.get(field)
        ]
    assert not failures, "\n".join(failures)


@pytest.mark.guard
@pytest.mark.parametrize("host", ["terraform", "pulumi"], indirect=True)
@pytest.mark.warns("set `verifyPath` in _api.ts", "Missing option `verifyPath`")
def test_server_holds_configuration(host):
    random = Random(SEED)
    names = [f"{collection}{index}" for collection in echo_api.UPDATES for index in range(OBJECTS_PER_COLLECTION)]
    steps = {
        "set": lambda _: sample(SCHEMA, random),
        "change": lambda value: change(SCHEMA, value, random),
        "remove": lambda value: remove(SCHEMA, value, random),
    }

    with echo_api.serve() as api:
        install_generated_package(host, api.url)

        objects = {}
        for step, edit in steps.items():
            before = objects
            objects = {name: edit(before.get(name)) | {"name": name} for name in names}
            program = to_program(host, objects)

            api.received.clear()
            host.apply(program).check()
            assert_server_matches(api, before, objects, step)

        assert host.plan(program).check().planned == {}
