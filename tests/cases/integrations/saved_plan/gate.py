"""Logs every event to NAME.jsonl, and denies events that contain all words of $DENY.

Like a parallel job, it replaces the file $OVERWRITE during the check.
"""

import json
import os
import sys

name = sys.argv[1]
words = os.environ.get("DENY", "").split() if name == "gate" else []
for line in sys.stdin:
    request = json.loads(line)
    result: dict[str, object] | None = None
    if request["method"] == "initialize":
        result = {"name": name, "version": "1", "subscribed_hooks": request["params"]["available_hooks"]}
    elif request["method"] != "shutdown":
        with open(f"{name}.jsonl", "a") as log:
            log.write(line)
        if name == "gate" and request["method"] == "plan_stage_complete" and "OVERWRITE" in os.environ:
            with open(os.environ["OVERWRITE"], "w") as plan:
                plan.write("another plan")
        denied = words and all(word in line for word in words)
        result = {"status": "fail", "message": "not allowed"} if denied else {"status": "pass"}
    print(json.dumps({"jsonrpc": "2.0", "id": request["id"], "result": result}), flush=True)
