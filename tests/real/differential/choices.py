"""Placeholders for the editable parts of a scenario. A value of `None` leaves the attribute unset."""

from collections.abc import Iterator
from random import Random
from typing import Any

Path = tuple[str | int, ...]


class OneOf:
    def __init__(self, *options: Any) -> None:
        self.options = options

    def __repr__(self) -> str:
        return f"{type(self).__name__}{self.options}"

    def initial(self, rng: Random) -> Any:
        return rng.choice(self.options)

    def edit(self, rng: Random, current: Any) -> Any:
        return rng.choice([option for option in self.options if option != current])


class Maybe(OneOf):
    def __init__(self, *options: Any) -> None:
        super().__init__(None, *options)


class Key(OneOf):
    """A choice that renames or replaces the resource. These are edited more often than others."""


class Name(Key):
    """The name of the object on the server."""

    def __init__(self, stem: str) -> None:
        super().__init__(f"@-{stem}-a", f"@-{stem}-b")
        self.stem = stem


class Items(OneOf):
    """A list or set of distinct options. An edit inserts, removes, exchanges or reorders elements."""

    def __init__(self, *options: Any, required: bool = False) -> None:
        super().__init__(*options)
        self._required = required

    def initial(self, rng: Random) -> Any:
        return rng.sample(self.options, rng.randint(self._required, len(self.options) - 1)) or None

    def edit(self, rng: Random, current: Any) -> Any:
        items = current or []
        at = rng.randrange(len(items) + 1)
        unused = [option for option in self.options if option not in items]
        new = [rng.choice(unused)] if unused else []
        edits = [items[:at] + new + items[at:], items[:at] + new + items[at + 1 :], items[::-1], []]
        edits += [items[:index] + items[index + 1 :] for index in range(len(items))]
        return rng.choice([edit for edit in edits if edit != items and (edit or not self._required)]) or None


class KeyItems(Items, Key):
    """A list or set whose changes replace resources."""


def find(template: Any, path: Path) -> Iterator[tuple[Path, OneOf]]:
    if isinstance(template, OneOf):
        yield path, template
    elif isinstance(template, dict | list):
        for key, item in template.items() if isinstance(template, dict) else enumerate(template):
            yield from find(item, (*path, key))


def substitute(template: Any, path: Path, choice: OneOf) -> Any:
    """Return a copy of `template` with `choice` at `path`."""
    if not path:
        return choice
    copy = template.copy()
    copy[path[0]] = substitute(template[path[0]], path[1:], choice)
    return copy


def fill(template: Any, path: Path, values: dict[Path, Any]) -> Any:
    match template:
        case OneOf():
            return values[path]
        case dict():
            filled = {key: fill(item, (*path, key), values) for key, item in template.items()}
            return {key: item for key, item in filled.items() if item not in (None, {})}
        case list():
            return [fill(item, (*path, index), values) for index, item in enumerate(template)]
        case _:
            return template
