"""Hidden values and blind spots."""

import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from denobridge_integration import inspect, passed

EVENT = {
    "prior_state": None,
    "planned_state": {
        "name": "web",
        "note": None,
        "url": "(sensitive)",
        "ports": [80, None],
        "cidrs": ["10.0.0.0/8"],
        "tags": {"team": "a"},
    },
    "unknown": {"planned_state": ["acl", "ports[1]", "cidrs[]"]},
    "redacted": {"planned_state": ["url", "login", "tags"], "prior_state": [""]},
}


class Inspect(unittest.TestCase):
    def test_returns_only_proven_causes(self):
        event = {**EVENT, "unknown_causes": {"planned_state.acl": "unset", "planned_state.cidrs": "configured"}}

        for path, cause in {"acl.owner": "unset", "cidrs": "configured", "cidrs[1]": None, "ports": None}.items():
            inspection = inspect(event, f"planned_state.{path}")
            self.assertEqual((inspection, inspection.cause), (("unknown", None), cause))

    def test_classifies_paths(self):
        paths = {
            "known": ["name", "ports[0]", "cidrs[0]", "tags.team", 'tags["team"]'],
            "unknown": ["acl", "acl.owner", "ports", "ports[1]", "cidrs", "cidrs[1]"],
            "redacted": ["url", "login.user", "tags", "tags.owner"],
            "unset": ["note", "note.text", "other", "ports[2]"],
        }
        for status, names in paths.items():
            for name in names:
                self.assertEqual(inspect(EVENT, f"planned_state.{name}").status, status, name)

        self.assertEqual(inspect(EVENT, "planned_state.ports[0]").value, 80)
        self.assertEqual(inspect(EVENT, "prior_state.name").status, "redacted")

    def test_rejects_path_without_state(self):
        with self.assertRaisesRegex(ValueError, "start it with one of"):
            inspect(EVENT, "name")

    def test_returns_blind_spots(self):
        result = passed(blind_spots=["planned_state.acl"])
        self.assertEqual(result, {"status": "pass", "blind_spots": ["planned_state.acl"]})
