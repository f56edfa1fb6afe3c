"""Rows that share a stack run each command once, and fail under their own names."""

import pytest

from harness import printed_warnings
from harness.outcome import Outcome
from scripts import shared_rows


class FakeStack:
    def __init__(self):
        self.commands = 0

    def reset(self):
        self.items = set()

    def apply(self):
        self.commands += 1
        printed_warnings.collect("warning: a false alarm" if "noisy" in self.items else "")
        is_ok = "broken" not in self.items and not {"left", "right"} <= self.items

        return Outcome(is_ok, "the apply failed", planned={}, completed=[])


def adding(name, applies=1):
    def row(stack):
        stack.items.add(name)
        for _ in range(applies):
            yield FakeStack.apply

        assert name != "wrong"

    return row


def failing_rows(group, stack):
    failed = []
    for index, row in enumerate(group):
        try:
            shared_rows.run(row, group, stack)
        except AssertionError:
            failed.append(index)

    return failed


def test_rows_share_their_commands():
    stack = FakeStack()

    assert failing_rows((adding("a"), adding("b", applies=2), adding("c")), stack) == []
    assert stack.commands == 2


@pytest.mark.parametrize("name", ["broken", "wrong", "noisy"])
def test_only_the_faulty_row_fails(name):
    assert failing_rows((adding("a"), adding(name), adding("c", applies=2)), FakeStack()) == [1]


def test_rows_fail_if_only_their_combination_does():
    assert failing_rows((adding("left"), adding("right")), FakeStack()) == [0, 1]
