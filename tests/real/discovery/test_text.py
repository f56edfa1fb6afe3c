"""Imports random text and JSON into an argument that the provider compares byte for byte.

MIGRATE_SEEDS selects other inputs, for example `MIGRATE_SEEDS="$(seq 2 20)"`.
"""

import json
import os
from random import Random

import pytest

from discovery.importer import Importer
from harness.servers.vault import Vault
from migrate import awkward

SEEDS = [int(seed) for seed in os.environ.get("MIGRATE_SEEDS", "1").split()]
TARGETS = ["terraform", "yaml", "tofu", "python", "typescript"]

# Vault's limits for the metadata of an entity.
MAX_ENTRIES = 64
MAX_BYTES = 512

# The import refuses a replacement character.
FRAGMENTS = [*(it for it in awkward.FRAGMENTS if it != "\ufffd"), "EOT", "EOT_", "%", "~", "<&>", ", ", "\n\u0301"]
VISIBLE = [it for it in FRAGMENTS if it.isprintable()]

# In every language, `first` and `second` must be on different lines.
EXAMPLES = [
    "first\n\tsecond\n",
    "first\nsecond",
    "first line, with a trailing space \r\nsecond line, also with CRLF\r\n",
    "\n  first line, after a blank line\n  second line, also indented\n\n",
    json.dumps({"second": 1, "first": None}, indent=2),
]


def random_text(random: Random, reference: str) -> str:
    words = [*random.choice([VISIBLE, VISIBLE, FRAGMENTS]), f"({reference})", f"(${reference}$)", f"%{reference}%"]
    lines = ["".join(random.choices(words, k=random.randint(0, 4))) for _ in range(random.randint(2, 4))]
    lines.insert(random.randint(0, 2), random.choice(["line", "\tline", "  line", "  EOT", reference]))
    return "\n".join(lines) + random.choice(["", "\n", "\n", "\n\n"])


def random_json(random: Random, reference: str) -> str:
    values = [None, True, 1, 1.0, 2**64 + 1, [], {}, reference, "".join(random.choices(VISIBLE, k=4))]
    document = {"b": [random_text(random, reference), random.choice(values)], "a": {"c": random.choice(values)}}
    return json.dumps(
        document,
        sort_keys=random.choice([True, False]),
        ensure_ascii=random.choice([True, False]),
        indent=random.choice([None, None, None, 2, "\t"]),
        separators=random.choice([(",", ":"), (",", ":"), (", ", ": "), (" ,  ", " :")]),
    )


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("target", TARGETS)
def test_text_is_exact_and_readable(own_session, tools_for, target, seed):
    vault = own_session.shared(Vault)

    def create_entity(texts):
        metadata = {f"text{index}": text for index, text in enumerate(texts) if len(text.encode()) <= MAX_BYTES}
        return vault.call("POST", "/v1/identity/entity", {"metadata": metadata})["data"]["id"]

    random = Random(seed)
    owner = create_entity(EXAMPLES)
    ids = [owner]
    for generate in [random_text, random_text, random_json] * 3:
        ids.append(create_entity(generate(random, owner) for _ in range(MAX_ENTRIES)))

    tools = tools_for("vault_mount")
    tools.write("ids.txt", "".join(f"vault_identity_entity.item{index} {it}\n" for index, it in enumerate(ids)))
    importer = Importer(tools, "vault", target)
    assert f"{len(ids)} to import" in importer.write(
        "--setting=skip_child_token=true", "--ids=ids.txt", "--readable-text"
    )
    assert importer.changes() == {}

    code = importer.code()
    assert ["second" in line for line in code.split("\n") if "first" in line] == [False] * len(EXAMPLES)
    assert f"({owner})" not in code
    if not importer.is_pulumi:
        assert "<<-EOT\n" in code
        tools.terraform("project", "fmt", "-check")
