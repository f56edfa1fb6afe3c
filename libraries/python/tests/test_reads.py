"""Reads of hidden values."""

import contextlib
import copy
import json
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from denobridge_integration import Integration, inspect

HOOK = "post_plan_resource"

EVENT = {
    "resource": {"type": "bucket", "name": "web", "address": "bucket.web"},
    "planned_state": {
        "name": "web",
        "input": {},
        "ports": [80, None],
        "cidrs": [],
        "disk": {"size": 1},
        "env": {"MODE": "test", "TOKEN": "(sensitive)"},
    },
    "unknown": {"planned_state": ["id", "input.acl", "ports[1]", "cidrs[]", "disk.id"]},
    "redacted": {"planned_state": ["login", "env.TOKEN"]},
    "unknown_arguments": ["planned_state.input.acl", "planned_state.ports[1]"],
}


def ask(read, event=EVENT):
    integration = Integration("test")

    @integration.hook(HOOK)
    def hook(event, context):
        read(event)

    return integration.ask(HOOK, event)


class Reads(unittest.TestCase):
    def test_reports_hidden_values(self):
        arguments = {"input.acl", "ports[1]"}
        table = [
            ({"id"}, lambda state: state.get("id")),
            ({"id"}, lambda state: "id" in state),
            ({"login"}, lambda state: state.get("login", {}).get("user")),
            ({"input.acl"}, lambda state: (state["input"] or {}).get("acl")),
            ({"input.acl"}, lambda state: json.dumps(state["input"])),
            ({"input.acl"}, lambda state: {"acl": "private", **state["input"]}),
            ({"ports[1]"}, lambda state: 22 in state["ports"]),
            ({"ports[1]"}, lambda state: state["ports"][-1]),
            ({"ports[1]"}, lambda state: (state.get("other") or []) + state["ports"]),
            ({"ports[1]"}, lambda state: state["ports"].count(22)),
            ({"ports[1]"}, lambda state: list(reversed(state["ports"]))),
            ({"disk.id"}, lambda state: len(state["disk"])),
            (set(), lambda state: state in (None, {})),
            ({"cidrs[]"}, lambda state: bool(state["cidrs"])),
            ({"cidrs[]"}, lambda state: state["cidrs"] == []),
            ({"env.TOKEN"}, lambda state: list(state["env"].values())),
            ({"disk.id"}, lambda state: list(state["disk"])),
            (arguments, json.dumps),
            (arguments, copy.deepcopy),
            (arguments, str),
            (set(), lambda state: (state["name"], state.get("other"), state["ports"][0], state["disk"]["size"])),
            (set(), lambda state: (list(state["env"]), json.dumps(state["disk"]))),
        ]

        for index, (paths, read) in enumerate(table):
            result = ask(lambda event, read=read: read(event["planned_state"]))
            self.assertEqual(set(result.get("blind_spots", [])), {f"planned_state.{path}" for path in paths}, index)

    def test_read_by_name_ends_a_hook_that_can_wait(self):
        def read_and_catch(event):
            with contextlib.suppress(Exception):
                event["planned_state"]["input"].get("acl")

        event = EVENT | {"can_wait": True}
        with self.assertRaisesRegex(Exception, "planned_state.input.acl"):
            ask(read_and_catch, event)

        self.assertEqual(set(ask(json.dumps, event)["blind_spots"]), set(EVENT["unknown_arguments"]))

    def test_only_an_unset_value_lets_the_hook_continue(self):
        def read_id(event):
            event["planned_state"].get("id")

        with self.assertRaisesRegex(Exception, "planned_state.id"):
            ask(read_id, EVENT | {"can_wait": True})

        result = ask(read_id, EVENT | {"can_wait": True, "unknown_causes": {"planned_state.id": "unset"}})
        self.assertEqual((result["blind_spots"], result["used_unknown"]), (["planned_state.id"], True))

    def test_copy_does_not_read_a_derived_value(self):
        causes = dict.fromkeys(EVENT["unknown_arguments"], "derived")
        self.assertNotIn("blind_spots", ask(json.dumps, EVENT | {"can_wait": True, "unknown_causes": causes}))

    def test_reports_whether_a_hook_met_an_unknown_value(self):
        table = [
            (False, lambda event: event["planned_state"]["name"]),
            (False, lambda event: inspect(event, "planned_state.name")),
            (True, lambda event: inspect(event, "planned_state.id")),
            (True, lambda event: json.dumps(event["planned_state"]["disk"])),
            (True, lambda event: event["unknown"]),
        ]

        for index, (expected, read) in enumerate(table):
            self.assertIs(ask(read, EVENT | {"can_wait": True})["used_unknown"], expected, index)

    def test_event_that_can_wait_may_have_no_unknown_argument(self):
        self.assertEqual(ask(lambda _: None, {"can_wait": True}), {"status": "pass", "used_unknown": False})

    def test_inspect_is_no_read(self):
        self.assertEqual(ask(lambda event: inspect(event, "planned_state.input.acl")), {"status": "pass"})

    def test_reports_reads_of_stored_events(self):
        stored = []
        ask(lambda event: stored.append(event["planned_state"]))

        self.assertEqual(ask(lambda _: stored[0].get("id"), {})["blind_spots"], ["bucket.web: planned_state.id"])

    def test_reports_use_of_an_ambiguous_address(self):
        event = {"resource": {"type": "bucket", "name": None}, "ambiguous_address": True}

        self.assertEqual(ask(lambda event: event["resource"]["name"], event), {"status": "pass", "used_address": True})
        self.assertIs(ask(lambda event: event["resource"]["type"], event)["used_address"], False)
        self.assertIs(ask(json.dumps, event)["used_address"], True)
