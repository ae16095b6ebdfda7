"""A client of etcd's JSON gateway for the workload `stream`. With an argument, it is a command of the operator."""

import json
import os
import select
import socket
import sys
from base64 import b64decode, b64encode
from http.client import HTTPConnection, HTTPException
from typing import Any

PORT = 2379
TIMEOUT = 0.5


def post(host: str, path: str, body: dict[str, Any], timeout: float = TIMEOUT) -> Any:
    connection = HTTPConnection(host, PORT, timeout=timeout)
    try:
        connection.request("POST", f"/v3/{path}", json.dumps(body))
        response = connection.getresponse()
        text = response.read()
    finally:
        connection.close()
    if response.status != 200:
        raise HTTPException(text.decode())
    return json.loads(text)


def encoded(text: object) -> str:
    return b64encode(str(text).encode()).decode()


class Watch:
    """A watch of all keys. It uses a WebSocket (RFC 6455), since it also sends requests while it lasts."""

    def __init__(self, host: str, first: int) -> None:
        self.socket = socket.create_connection((host, PORT), TIMEOUT)
        self.socket.sendall(
            f"GET /v3/watch HTTP/1.1\r\nHost: {host}\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
            f"Sec-WebSocket-Key: {encoded('0' * 16)}\r\nSec-WebSocket-Version: 13\r\n\r\n".encode()
        )
        # etcd sends nothing after its header until it gets a request.
        header = b""
        while not header.endswith(b"\r\n\r\n"):
            header += self.read_some(4096)
        if b" 101 " not in header:
            raise HTTPException("no WebSocket")
        self.send({"create_request": {"key": encoded("k"), "range_end": encoded("l"), "start_revision": first}})
        if not self.receive().get("created"):
            raise HTTPException("no watch")

    def send(self, request: dict[str, Any]) -> None:
        text = json.dumps(request).encode()
        # One frame of text with less than 126 bytes, and a mask of zeros.
        self.socket.sendall(bytes([0x81, 0x80 | len(text), 0, 0, 0, 0]) + text)

    def read_some(self, most: int) -> bytes:
        if not (data := self.socket.recv(most)):
            raise ConnectionError("the watch was closed")
        return data

    def read(self, count: int) -> bytes:
        data = b""
        while len(data) < count:
            data += self.read_some(count - len(data))
        return data

    def receive(self) -> Any:
        text, is_last = b"", False
        while not is_last:
            flags, length = self.read(2)
            if length >= 126:
                length = int.from_bytes(self.read(2 if length == 126 else 8))
            if flags & 8:
                raise ConnectionError("the watch was closed")
            text, is_last = text + self.read(length), bool(flags & 0x80)
        message = json.loads(text)
        if "result" not in message:
            raise HTTPException(text.decode())
        return message["result"]

    def poll(self) -> list[list[Any]]:
        if os.environ["PROGRESS"] == "true":
            self.send({"progress_request": {}})
        items: list[list[Any]] = []
        while select.select([self.socket], [], [], 0.01)[0]:
            result = self.receive()
            if "compact_revision" in result:
                return [*items, ["gone", int(result["compact_revision"])]]
            if result.get("canceled"):
                raise HTTPException(result.get("cancel_reason", "the watch was cancelled"))
            for event in result.get("events", []):
                pair = event["kv"]
                value = None if event.get("type") == "DELETE" else int(b64decode(pair["value"]))
                items.append(["event", int(pair["mod_revision"]), b64decode(pair["key"]).decode(), value])
            if "events" not in result:
                items.append(["progress", int(result["header"]["revision"])])
        return items


class Client:
    watch: Watch | None = None
    # The revision of its last write, if that has succeeded. To etcd, 0 is the current one.
    written = 0

    def write(self, host: str, key: str, value: int) -> int:
        put = {"key": key, "value": encoded(value)}
        if os.environ["OLD_READS"] != "true":
            return int(post(host, "kv/put", put)["header"]["revision"])
        steps = [{"request_range": {"key": key, "revision": self.written}}, {"request_put": put}]
        self.written = 0
        self.written = int(post(host, "kv/txn", {"success": steps})["header"]["revision"])
        return self.written

    def perform(self, operation: dict[str, Any]) -> Any:
        host, key = operation["host"], encoded(operation.get("key"))
        match operation["f"]:
            case "write":
                return self.write(host, key, operation["value"])
            case "delete":
                answer = post(host, "kv/deleterange", {"key": key})
                return int(answer["header"]["revision"]) if "deleted" in answer else None
            case "subscribe":
                self.watch = Watch(host, operation["value"])
                return None
        assert self.watch is not None
        return self.watch.poll()

    def serve(self) -> None:
        for line in sys.stdin:
            try:
                answer = {"type": "ok", "value": self.perform(json.loads(line))}
            except ConnectionRefusedError as error:
                answer = {"type": "fail", "error": str(error)}
            except (OSError, HTTPException) as error:
                answer = {"type": "info", "error": str(error)}
            print(json.dumps(answer), flush=True)


match sys.argv[1:]:
    case ["compact"]:
        revision = post("localhost", "kv/range", {"key": encoded("k")})["header"]["revision"]
        post("localhost", "kv/compaction", {"revision": revision})
    case ["defragment"]:
        post("localhost", "maintenance/defragment", {}, timeout=5)
    case _:
        Client().serve()
