"""A model of Zod schemas: their source, the server's behaviour (see server.ts) and their values."""

from abc import ABC, abstractmethod
from collections.abc import Iterator
from dataclasses import dataclass
from random import Random
from typing import Any

from scripts.host import TypedNull

Key = str | int


@dataclass
class Schema(ABC):
    zod: str
    server: str

    @abstractmethod
    def sample(self, random: Random, complete: bool = False) -> Any:
        """A valid input. A `complete` one omits no field."""

    def children(self, value: Any) -> Iterator[tuple[Key, Field]]:
        return iter(())

    def resolve(self, value: Any) -> Schema:
        """The alternative that describes `value`, if this is a union."""
        return self

    def stored_key(self, key: Key) -> Key:
        """Where the server stores the child `key`."""
        return key


@dataclass
class Field:
    """A schema in its position: a property or an element."""

    schema: Schema
    zod: str
    server: str
    replaces: bool = False
    presence: str = "required"
    # The value that omitting the field is equivalent to.
    fallback: Any = None


@dataclass
class Scalar(Schema):
    # No two of these are equivalent.
    values: list[Any]
    # A value that the server may drift to. It violates the schema's constraints, if there are any.
    drifted: Any = None
    # Replacing the first string with the second gives an equivalent value.
    respelling: tuple[str, str] | None = None

    def sample(self, random: Random, complete: bool = False) -> Any:
        return random.choice(self.values)


@dataclass
class Object(Schema):
    fields: dict[str, Field]

    def sample(self, random: Random, complete: bool = False) -> Any:
        value = {}
        for name, field in self.fields.items():
            if complete or field.presence == "required" or random.random() < 0.5:
                value[name] = field.schema.sample(random, complete)
            elif field.presence == "empty" and random.random() < 0.5:
                value[name] = type(field.fallback)()
            elif random.random() < 0.5:
                value[name] = TypedNull(field.schema.sample(random))
        return value

    def children(self, value: Any) -> Iterator[tuple[Key, Field]]:
        yield from self.fields.items()


@dataclass
class Array(Schema):
    item: Field
    unordered: bool

    def sample(self, random: Random, complete: bool = False) -> Any:
        return [self.item.schema.sample(random, complete) for _ in range(random.randint(1, 3))]

    def children(self, value: Any) -> Iterator[tuple[Key, Field]]:
        return ((index, self.item) for index in range(len(value)))

    def stored_key(self, key: Key) -> Key:
        return -1 - int(key) if self.unordered else key


@dataclass
class Record(Schema):
    item: Field

    def sample(self, random: Random, complete: bool = False) -> Any:
        keys = random.sample(["camelKey", "snake_key", "a.b/c"], random.randint(1, 2))
        return {key: self.item.schema.sample(random, complete) for key in keys}

    def children(self, value: Any) -> Iterator[tuple[Key, Field]]:
        return ((key, self.item) for key in value)


@dataclass
class Tuple(Schema):
    items: list[Field]

    def sample(self, random: Random, complete: bool = False) -> Any:
        return [item.schema.sample(random, complete) for item in self.items]

    def children(self, value: Any) -> Iterator[tuple[Key, Field]]:
        yield from enumerate(self.items)


@dataclass
class Union(Schema):
    """A scalar or a container, or one of two objects that differ in `kind`."""

    first: Schema
    second: Schema

    def sample(self, random: Random, complete: bool = False) -> Any:
        return random.choice([self.first, self.second]).sample(random, complete)

    def resolve(self, value: Any) -> Schema:
        if isinstance(self.first, Scalar):
            return self.second if isinstance(value, dict | list) else self.first
        return self.first if value["kind"] == "first" else self.second
