"""Makes ids of a counter in a file, or with FROM=clock of the wall clock."""
import os
import pathlib
import time
from synod_node import Node

node, source, last = Node(), os.environ["FROM"], 0
node.on("init")(lambda _: node.send("synod", type="leader", term=1))


@node.on("generate")
def generate(request):
    global last
    if source == "clock":
        node.claim("clock_rises", holds=time.time() >= last)
        last = time.time()
        return node.reply(request, id=last)
    file = pathlib.Path(node.folder, "count")
    count = int(file.read_text()) + 1 if file.exists() else 1
    file.write_text(str(count))
    if source == "synced-file":
        node.sync(lambda: node.reply(request, id=count))
    else:
        node.reply(request, id=count)


node.run()
