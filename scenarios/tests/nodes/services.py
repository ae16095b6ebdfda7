"""Passes each request on to the service that SERVICE names."""
import os
from synod_node import Node

node, service = Node(), os.environ["SERVICE"]

for kind in ("read", "write", "cas"):
    node.on(kind)(lambda request: node.ask(service, lambda answer: node.reply(request, **answer), **request))


@node.on("generate")
def generate(request):
    node.ask(service, lambda answer: node.reply(request, id=answer["ts"]), type="ts")


node.run()
