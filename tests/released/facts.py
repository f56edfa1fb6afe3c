"""Compares interfaces that are described as sets of one-line facts.

Most facts are guarantees, which must not disappear. `OWNER requires NAME` is an
obligation on the user's program: an existing owner must not gain one.
"""

REQUIRES = " requires "


def breaking_changes(released: set[str], current: set[str]) -> list[str]:
    removed = [fact for fact in released - current if REQUIRES not in fact]
    required = [fact for fact in current - released if fact.partition(REQUIRES)[0] in released]
    return sorted([f"removed or changed: {fact}" for fact in removed] + [f"new: {fact}" for fact in required])
