"""A key-value store on the disk of n0. With BUG=1 it answers before a write is durable."""
import os
import sys

from synod_node import Node

node, store = Node(), {}


@node.on("init")
def recover(_):
    store.update(node.disk)
    print("recovered", len(store), "keys", file=sys.stderr)
    node.claim("recovered_keys", holds=bool(store))


@node.on("read")
@node.on("write")
@node.on("cas")
def serve(request):
    if node.id != "n0":
        return node.ask("n0", lambda answer: node.reply(request, **answer), **request)
    kind, key, answer = request["type"], request["key"], {}
    if kind != "write" and key not in store:
        answer = {"type": "error", "code": 20}
    elif kind == "read":
        answer = {"value": store[key]}
    elif kind == "cas" and store[key] != request["from"]:
        answer = {"type": "error", "code": 22}
    else:
        store[key] = request["value" if kind == "write" else "to"]
        node.write([key, store[key]])
    if os.environ.get("BUG"):
        node.reply(request, **answer)
        node.sync()
    else:
        # A read waits too, since it may have seen a write that is not durable yet.
        node.sync(lambda: node.reply(request, **answer))


node.run()
