"""Prints a log of gate.py: stages in order, then resource events sorted, because those are concurrent."""

import json
import sys

resources: list[str] = []
for request in map(json.loads, sys.stdin):
    method, params = request["method"], request["params"]
    if "stage" in method:
        changes = sorted(change["address"] for change in params.get("changes", []))
        print(" ".join([method, params.get("summary", ""), *changes]).strip())
    elif method in ("post_plan_resource", "post_apply_resource"):
        state = params.get("planned_state") or params.get("new_state") or {}
        fields = [params["resource"]["address"], params["action"], params.get("action_reason"), state.get("triggers")]
        resources.append(" ".join(str(field) for field in [method, *fields] if field))
print("\n".join(sorted(resources)))
