"""Generates a schema together with a server that normalises exactly what the schema declares."""

import json
from random import Random
from typing import Any

from scripts.schemas import Array, Field, Object, Record, Scalar, Schema, Tuple, Union


def _equality(rule: str) -> str:
    return f'.meta({{"x-equality": {rule}}})'


_WORDS = ["Alpha", "Beta", "Gamma"]
STRING = Scalar("z.string().max(60)", "s.keep", _WORDS, "long" * 20)
_PLAIN = [
    STRING,
    Scalar("z.int().min(0).max(9)", "s.keep", [0, 3, 9], 99),
    Scalar("z.number().refine((n) => n < 5)", "s.keep", [0.1, -2.5, 4], 7.5),
    Scalar("z.boolean()", "s.keep", [True, False]),
    Scalar('z.enum(["low", "mid", "high"])', "s.keep", ["low", "mid", "high"], "retired"),
]
_NORMALISED = [
    Scalar("z.string().regex(/^\\w+$/)" + _equality('"case-insensitive"'), "s.lowerCase", _WORDS, "?", ("a", "A")),
    Scalar(
        "z.iso.datetime({offset: true})" + _equality('"timestamp"'),
        "s.utc",
        [f"2030-01-0{day}T12:00:00+02:00" for day in (1, 2, 3)],
        "never",
        ("12:00:00+02:00", "10:00:00Z"),
    ),
    Scalar(
        "z.string()" + _equality('"json"'),
        "s.reformat",
        [f'{{"b": [{number}], "a": 1.0}}' for number in range(3)],
        "{truncated",
        (": ", " : "),
    ),
    Scalar(
        "z.string()" + _equality("(a, b) => s.qualify(a) === s.qualify(b)"),
        "s.qualify",
        ["a.test", "b.test", "c.test"],
        "other.test.",
        (".test", ".test."),
    ),
]
_TRANSFORMED = [
    Scalar("z.string().trim()", "s.keep", [" one", "two ", "three"], "other"),
    Scalar("z.int().max(9).transform((n) => n * 1000)", "s.keep", [1, 2, 3], 77000),
    Scalar('z.string().transform((text) => text.split(","))', "s.keep", ["a,b", "c", "d,e"], ["other"]),
]
SCALARS = _PLAIN + _NORMALISED + _TRANSFORMED
_NAMES = ["alpha", "betaValue", "gamma", "deltaValue", "epsilon", "zetaValue"]


def props(random: Random) -> Object:
    return _object(random, depth=3, size=len(_NAMES))


def _schema(random: Random, depth: int) -> Schema:
    if depth == 0 or random.random() < 0.35:
        return random.choice([STRING, STRING, *SCALARS])
    first: Schema
    second: Schema
    match random.randrange(7):
        case 0:
            first, second = random.choice(_PLAIN + _NORMALISED), _container(random, depth - 1)
            constructor, behaviour = "z.union(", "s.byType"
        case 1:
            first, second = (_object(random, depth - 1, 2, kind) for kind in ("first", "second"))
            constructor, behaviour = 'z.discriminatedUnion("kind", ', "s.byKind"
        case _:
            return _container(random, depth - 1)
    return Union(
        f"{constructor}[{first.zod}, {second.zod}])", f"{behaviour}({first.server}, {second.server})", first, second
    )


def _container(random: Random, depth: int) -> Schema:
    if random.random() < 0.3:
        return _object(random, depth, 3)
    item = _element(random, _object(random, max(depth - 1, 0), 3) if random.random() < 0.4 else _schema(random, depth))
    match random.randrange(4):
        case 0:
            return Array(f"z.array({item.zod}).max(4)", f"s.array({item.server})", item, unordered=False)
        case 1:
            zod = f"z.array({item.zod})" + _equality('"unordered"')
            return Array(zod, f"s.reversed({item.server})", item, unordered=True)
        case 2:
            return Record(f"z.record(z.string(), {item.zod})", f"s.record({item.server})", item)
        case _:
            last = _element(random, _schema(random, 0))
            return Tuple(f"z.tuple([{item.zod}, {last.zod}])", f"s.tuple({item.server}, {last.server})", [item, last])


def _object(random: Random, depth: int, size: int, kind: str | None = None) -> Object:
    fields = {name: _property(random, _schema(random, depth)) for name in random.sample(_NAMES, size)}
    if kind:
        literal = Scalar(f'z.literal("{kind}")', "s.keep", [kind])
        fields["kind"] = Field(literal, literal.zod, literal.server)
    shape = ", ".join(f"{name}: {field.zod}" for name, field in fields.items())
    server = "s.object({" + ", ".join(f"{name}: {field.server}" for name, field in fields.items()) + "})"
    constructor = random.choice(["z.object", "z.strictObject"])
    return Object(f"{constructor}({{{shape}}})", random.choice([server, f"s.extraField({server})"]), fields)


def _element(random: Random, schema: Schema) -> Field:
    return _mark(random, Field(schema, schema.zod, schema.server))


def _property(random: Random, schema: Schema) -> Field:
    presences = ["required", "required", "optional", "nullable"]
    # A fallback serves as both input and output, which differ under a transform.
    if not any(scalar.zod in schema.zod for scalar in _TRANSFORMED):
        presences += ["default", "computed", "computed"]
    if schema is STRING:
        presences += ["generated"] * 4
    if schema is STRING or isinstance(schema, Array | Record):
        presences += ["empty", "empty"]
    presence = random.choice(presences)
    zod, server = schema.zod, f"s.optional({schema.server})"
    fallback: Any = None
    match presence:
        case "optional" | "nullable":
            zod += f".{presence}()"
        case "default":
            fallback = schema.sample(random, complete=True)
            zod += f".default({json.dumps(fallback)})"
        case "generated":
            zod += ".default(() => `generated-${crypto.randomUUID()}`)"
        case "computed":
            fallback = schema.sample(random, complete=True)
            stable = random.choice(["", ', "x-stable": true'])
            zod += f'.optional().meta({{"x-computed": true{stable}}})'
            server = f"s.fill({json.dumps(fallback)}, {schema.server})"
        case "empty":
            fallback = type(schema.sample(random))()
            rules = ["unordered"] if isinstance(schema, Array) and schema.unordered else []
            zod += ".optional()" + _equality(json.dumps([*rules, "empty-is-absent"]))
            server = random.choice(
                [f"s.dropEmpty({schema.server})", f"s.fill({json.dumps(fallback)}, {schema.server})"]
            )
    if random.random() < 0.05:
        zod += '.meta({"x-sensitive": true})'
    return _mark(random, Field(schema, zod, server, presence=presence, fallback=fallback))


def _mark(random: Random, field: Field) -> Field:
    if random.random() < (0.3 if isinstance(field.schema, Scalar) else 0.1):
        field.replaces = True
        field.zod += '.meta({"x-replaces": true})'
    return field
