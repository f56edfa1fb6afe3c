"""Runs several rows of a table in one stack, because a command costs little more for many resources than for one.

A shared row is a generator. It adds its resources to the stack, yields a command, and receives that command's outcome.
The rows of a group yield the same commands in the same order, and every command must succeed. A row may end early.
"""

from collections.abc import Callable, Generator, Iterable
from contextlib import suppress
from functools import cache

from harness import printed_warnings
from harness.outcome import Outcome
from scripts.keyed_stack import Stack

type Command = Callable[[Stack], Outcome]
type Row = Callable[[Stack], Generator[Command, Outcome]]


def run(row: Row, group: tuple[Row, ...], stack: Stack, warnings: tuple[str, ...] = ()) -> None:
    """Run the group once for each stack. If that fails, only the rows that also fail alone report a failure.

    `warnings` are the patterns of the warnings that the group may print.
    """
    together = _find_error(group, stack, warnings)
    if together is None:
        return

    if alone := _find_error((row,), stack, warnings):
        raise alone

    if not any(_find_error((other,), stack, warnings) for other in group):
        together.add_note("Each row of this group passes alone.")
        raise together


@cache
def _find_error(rows: tuple[Row, ...], stack: Stack, warnings: tuple[str, ...]) -> Exception | None:
    stack.reset()

    try:
        _run_together(rows, stack)
    except Exception as error:
        return error
    finally:
        unexpected = printed_warnings.take_unexpected(warnings)

    return AssertionError(f"unexpected warnings: {unexpected}") if unexpected else None


def _run_together(rows: Iterable[Row], stack: Stack) -> None:
    started = [row(stack) for row in rows]
    waiting = {row: next(row) for row in started}

    while waiting:
        command, *others = set(waiting.values())
        assert not others, "the rows of a group must yield the same commands"
        outcome = command(stack).check()

        for row in list(waiting):
            del waiting[row]
            with suppress(StopIteration):
                waiting[row] = row.send(outcome)
