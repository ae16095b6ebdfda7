"""The only client of the workload `stream`, with the stream in its own memory. The argument names what it does wrong."""

import json
import sys
from typing import Any

bug = sys.argv[1]
log: list[list[Any]] = []
cursor = 0
# The length of the log when the subscription began.
backlog = 0

# It keeps so many events.
KEPT = 10


def perform(operation: dict[str, Any]) -> Any:
    global cursor, backlog
    if operation["f"] == "subscribe":
        cursor, backlog = operation["value"], len(log)
        return None
    if operation["f"] != "poll":
        log.append(["event", 2 * len(log) + 2, operation["key"], operation.get("value")])
        return log[-1][1]

    kept = log[-KEPT:]
    items = [event for event in kept if event[1] >= cursor][:3]
    if bug == "only-backlog":
        items = [event for event in items if event[1] <= 2 * backlog]
    if bug == "stuck" and len(log) > 3 * KEPT:
        return []
    if len(log) > KEPT and cursor < kept[0][1] and bug != "silent-trim":
        items.insert(0, ["gone", kept[0][1]])
    if items:
        cursor = items[-1][1] + 1
    return [item for item in items if bug != "no-deletions" or item[-1] is not None]


for line in sys.stdin:
    print(json.dumps({"type": "ok", "value": perform(json.loads(line))}), flush=True)
