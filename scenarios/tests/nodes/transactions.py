"""Transactions on the memory of each node, which no other node hears of."""
from synod_node import Node

node, store = Node(), {}


@node.on("txn")
def transaction(request):
    for step in request["txn"]:
        verb, key, value = step
        if verb == "r":
            step[2] = store.get(key)
        else:
            store[key] = value if verb == "w" else store.get(key, []) + [value]
    node.reply(request, txn=request["txn"])


node.run()
