"""Keeps a set as the names of nodes below the root. It needs python3-kazoo."""

import json
import sys
from typing import Any

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.handlers.threading import KazooTimeoutError

PREFIX = "item-"
sessions: dict[str, KazooClient] = {}


def perform(op: dict[str, Any]) -> list[int] | None:
    if op["host"] not in sessions:
        session = KazooClient(hosts=f"{op['host']}:2181", timeout=4)
        session.start(timeout=1)
        sessions[op["host"]] = session
    session = sessions[op["host"]]

    if op["f"] == "add":
        session.create_async(f"/{PREFIX}{op['value']}").get(timeout=1)
        return None
    # Without this, a follower may answer with an old state.
    session.sync_async("/").get(timeout=1)
    names = session.get_children_async("/").get(timeout=1)
    return [int(name.removeprefix(PREFIX)) for name in names if name.startswith(PREFIX)]


for line in sys.stdin:
    op = json.loads(line)
    try:
        answer: dict[str, Any] = {"type": "ok", "value": perform(op)}
    except (KazooException, KazooTimeoutError) as error:
        answer = {"type": "info", "error": repr(error)}
        if broken := sessions.pop(op["host"], None):
            broken.stop()
            broken.close()
    print(json.dumps(answer), flush=True)
