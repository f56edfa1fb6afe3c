"""An integration that subscribes to the hook in $HOOK and passes every event."""

import json
import os
import sys

for line in sys.stdin:
    request = json.loads(line)
    initialized = {"name": "policy", "version": "1", "subscribed_hooks": [os.environ["HOOK"]]}
    result = initialized if request["method"] == "initialize" else {"status": "pass"}
    if "id" in request:
        print(json.dumps({"jsonrpc": "2.0", "id": request["id"], "result": result}), flush=True)
