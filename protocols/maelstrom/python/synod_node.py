"""A node for Synod: handlers, timers, requests to other nodes, a disk and claims.

Synod puts this file on the path of the programs that it starts. `time` and `random` are the simulated ones.
"""
import heapq
import itertools
import json
import select
import sys
import time


class Node:
    """After `init` it has `id`, `ids` and `peers`; with a disk also `disk`, the values that were synced, and `folder`."""

    def __init__(self):
        self._handlers, self._waiting, self._timers, self._numbers = {}, {}, [], itertools.count(1)

    def on(self, kind):
        """Decorates the handler of a type of message. It gets the body, with the sender as `src`."""
        return lambda handler: self._handlers.setdefault(kind, handler)

    def send(self, dest, **body):
        print(json.dumps({"src": self.id, "dest": dest, "body": body}))

    def reply(self, request, **body):
        """Answers a request; by default with its type and `_ok`."""
        self.send(request["src"], **{"type": request["type"] + "_ok", **body, "in_reply_to": request["msg_id"]})

    def ask(self, dest, then=lambda answer: None, again=None, **body):
        """Sends a request, and `again` after so many seconds until it is answered."""
        number = next(self._numbers)
        self._waiting[number] = then

        def attempt():
            if number in self._waiting:
                self.send(dest, **{**body, "msg_id": number})
                if again:
                    self.after(again, attempt)

        attempt()

    def after(self, seconds, call):
        heapq.heappush(self._timers, (time.monotonic() + seconds, next(self._numbers), call))

    def write(self, value, replace=False):
        """Adds a value to the disk. A crash loses it, unless a sync has ended since."""
        self.send("synod", type="write", value=value, replace=replace)

    def sync(self, then=lambda: None):
        self.ask("synod", lambda _: then(), type="sync")

    def claim(self, name, holds=None, value=None):
        """States an invariant or a coverage mark with `holds`, or a metric with `value`."""
        self.send("synod", type="claim", name=name, holds=holds, value=value)

    def run(self):
        while True:
            while self._timers and self._timers[0][0] <= time.monotonic() + 1e-8:
                heapq.heappop(self._timers)[2]()
            pause = self._timers[0][0] - time.monotonic() if self._timers else None
            if select.select([sys.stdin], [], [], pause)[0]:
                message = json.loads(sys.stdin.readline())
                self._handle({**message["body"], "src": message["src"]})

    def _handle(self, body):
        if "in_reply_to" in body:
            return self._waiting.pop(body["in_reply_to"], lambda _: None)(body)
        if body["type"] == "init":
            self.id, self.ids = body["node_id"], body["node_ids"]
            self.disk, self.folder = body.get("disk", []), body.get("folder")
            self.peers = [node for node in self.ids if node != self.id]
        is_setup = body["type"] in ("init", "topology") and body["src"] not in self.ids
        if is_setup:
            self.reply(body)
        if not is_setup or body["type"] in self._handlers:
            self._handlers[body["type"]](body)
