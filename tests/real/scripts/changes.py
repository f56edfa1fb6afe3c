"""Lists the possible edits and drifts of a value, each with the action that it must cause."""

from collections.abc import Iterator
from dataclasses import dataclass
from random import Random
from typing import Any

from scripts.host import TypedNull
from scripts.schemas import Array, Field, Key, Record, Scalar, Schema, Union

Path = tuple[Key, ...]


@dataclass(frozen=True)
class Change:
    path: Path
    value: Any
    # "update", "replace", or None if the value is equivalent to the old one.
    action: str | None
    # Terraform does not let a provider plan null for a configured attribute, so an equivalent value may need an update.
    may_update: bool = False

    def allows(self, action: str | None) -> bool:
        return action == self.action or (self.may_update and action == "update")

    def apply(self, document: Any) -> None:
        for key in self.path[:-1]:
            document = document[key]
        document[self.path[-1]] = self.value


@dataclass(frozen=True)
class _Site:
    field: Field
    value: Any
    path: Path
    stored_path: Path
    action: str


def _sites(schema: Schema, value: Any, path: Path = (), stored: Path = (), action: str = "update") -> Iterator[_Site]:
    schema = schema.resolve(value)
    for key, field in schema.children(value):
        child = value.get(key) if isinstance(value, dict) else value[key]
        if isinstance(child, TypedNull) or (field.presence == "empty" and not child):
            child = None
        site = _Site(
            field, child, (*path, key), (*stored, schema.stored_key(key)), "replace" if field.replaces else action
        )
        yield site
        if child is not None:
            yield from _sites(field.schema, child, site.path, site.stored_path, site.action)


def edits(schema: Schema, value: Any, random: Random) -> Iterator[Change]:
    """Changes to the configuration."""
    for site in _sites(schema, value):
        may_update = site.value is None and site.field.presence == "empty"
        yield from (Change(site.path, same, None, may_update) for same in _equivalent(site.field, site.value))
        # Adding or removing a container that has marked attributes inside has no single correct action.
        if site.action == "replace" or "x-replaces" not in site.field.zod:
            yield from (Change(site.path, other, site.action) for other in _different(site.field, site.value, random))


def drifts(schema: Schema, value: Any) -> Iterator[Change]:
    """Changes on the server to configured values."""
    for site in _sites(schema, value):
        leaf = None if site.value is None else site.field.schema.resolve(site.value)
        if not isinstance(leaf, Scalar) or leaf.drifted is None:
            continue
        # A missing value, or one that the attribute cannot hold, is not enough evidence for a replacement.
        if site.action == "update" or not isinstance(leaf.drifted, list):
            yield Change(site.stored_path, leaf.drifted, site.action)
        if site.action == "update" and leaf is site.field.schema and site.field.presence in ("required", "optional"):
            # A refresh keeps a required prop that the server omits.
            if site.field.presence == "optional":
                yield Change(site.stored_path, None, "update")
            yield Change(site.stored_path, {"wrong": "type"}, "update")


def substitute(schema: Schema, value: Any, leaf: Scalar, replacement: Any) -> None:
    """Replace every configured value of the type `leaf`."""
    for site in _sites(schema, value):
        if site.field.schema is leaf and site.value is not None:
            Change(site.path, replacement, site.action).apply(value)


def _equivalent(field: Field, value: Any) -> Iterator[Any]:
    match None if value is None else field.schema.resolve(value):
        case None if field.fallback is not None:
            yield field.fallback
        case Scalar(respelling=(old, new)):
            yield value.replace(old, new)
        case Array(unordered=True):
            yield value[1:] + value[:1]


def _different(field: Field, value: Any, random: Random) -> Iterator[Any]:
    if field.fallback and not isinstance(field.schema, Scalar):
        # Another sample could be equivalent to the fallback. The children of a configured value have their own edits.
        return
    if value not in (None, field.fallback) and field.presence in ("optional", "nullable", "default", "empty"):
        yield TypedNull(value)
    match field.schema:
        case Scalar(values=values):
            yield from [other for other in values if other != (field.fallback if value is None else value)][:1]
        case schema if value is None:
            yield schema.sample(random)
        case Array(item=item):
            yield [item.schema.sample(random), *value]
        case Record(item=item):
            yield value | {"added": item.schema.sample(random)}
        case Union(first=first, second=second):
            yield (second if field.schema.resolve(value) is first else first).sample(random)
