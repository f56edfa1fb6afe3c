"""Compares interfaces that are described as sets of one-line facts.

Most facts are guarantees, which must not disappear. `OWNER requires NAME` is an
obligation on the user's program: an existing owner must not gain one.
`OLD is an alias of NEW` lets signatures use the new name of a renamed type.
"""

import re
from collections import defaultdict

ALIAS = " is an alias of "
REQUIRES = " requires "


def breaking_changes(released: set[str], current: set[str]) -> list[str]:
    aliases = defaultdict(set)
    for old, separator, new in (fact.partition(ALIAS) for fact in current):
        if separator:
            aliases[old].add(new)
    guarantees = (fact for fact in released - current if REQUIRES not in fact and ALIAS not in fact)
    removed = [fact for fact in guarantees if current.isdisjoint(_spellings(fact, aliases))]
    required = [fact for fact in current - released if fact.partition(REQUIRES)[0] in released]
    return sorted([f"removed or changed: {fact}" for fact in removed] + [f"new: {fact}" for fact in required])


def _spellings(fact: str, aliases: dict[str, set[str]]) -> set[str]:
    """The fact with any of its type names replaced. Paths stay unchanged, because programs import them."""
    spellings = {fact}
    for old in aliases.keys() & re.findall(r"\w+", fact):
        spellings |= {re.sub(rf"(?<!::)\b{old}\b", new, one) for one in spellings for new in aliases[old]}
    return spellings
