"""Logs every event to NAME.jsonl, and denies events that contain all words of $DENY."""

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
        denied = words and all(word in line for word in words)
        result = {"status": "fail", "message": "not allowed"} if denied else {"status": "pass"}
    print(json.dumps({"jsonrpc": "2.0", "id": request["id"], "result": result}), flush=True)
