"""Checks the properties that a preview shows against those that the update changed.

Paths end at the first list, because the indices of a set differ between inputs and outputs.
"""

import re
from collections.abc import Iterator
from typing import Any

from harness.engine_events import UNKNOWN

Path = tuple[str, ...]


def errors(previewed: Any, completed: Any) -> Iterator[str]:
    """Both arguments are the engine's metadata for an update or a replacement."""
    shown = {_parse(path) for path in previewed.get("detailedDiff") or previewed.get("diffs") or ()}
    old, new = previewed["old"], completed["new"]
    inputs = set(_changed(old["inputs"], new["inputs"]))
    outputs = set(_changed(old["outputs"], new["outputs"]))
    # Without any paths, the CLI shows its own comparison of the inputs.
    for path in sorted(inputs) if shown else ():
        if _overlaps(path, outputs) and not _overlaps(path, shown):
            yield f"{'.'.join(path)} changed, but the preview does not show it"
    unknown = set(_unknown(previewed["new"]["inputs"]))
    for path in sorted(shown):
        if not _overlaps(path, inputs | outputs | unknown):
            yield f"the preview shows {'.'.join(path)}, which did not change"


def _parse(path: str) -> Path:
    before_index = re.split(r"\[\d+\]", path)[0]
    return tuple(quoted or plain for quoted, plain in re.findall(r'\["(.*?)"\]|([^.\[]+)', before_index))


def _changed(old: Any, new: Any, path: Path = ()) -> Iterator[Path]:
    old, new = (None if value in ({}, []) else value for value in (old, new))
    if isinstance(old, dict) and isinstance(new, dict):
        for key in old | new:
            if not key.startswith("__"):
                yield from _changed(old.get(key), new.get(key), (*path, key))
    elif old != new:
        yield path


def _unknown(value: Any, path: Path = ()) -> Iterator[Path]:
    if isinstance(value, dict):
        for key, item in value.items():
            yield from _unknown(item, (*path, key))
    elif UNKNOWN in repr(value):
        yield path


def _overlaps(path: Path, others: set[Path]) -> bool:
    return any(path[: len(other)] == other[: len(path)] for other in others)
