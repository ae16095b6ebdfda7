"""The client of a trial. It speaks CometBFT's JSON-RPC over as much of WebSocket (RFC 6455) as that needs."""

import asyncio
import json
import random
import struct
from base64 import b64encode
from time import monotonic
from typing import Any, Self

FINAL, TEXT, PING, PONG = 0x80, 0x1, 0x9, 0xA  # in the first byte of a frame
MASKED, SIZE_IN_2_BYTES, SIZE_IN_8_BYTES = 0x80, 126, 127  # in the second
MASK = bytes(4)  # A client must mask its frames, and zeros leave them as they are.


class Client:
    """Sends transactions to one validator. The answer is that validator's event for the block that holds one."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.reader, self.writer = reader, writer
        self.sent: dict[str, float] = {}  # when each transaction was due
        self.answered: dict[str, float] = {}  # when its block came
        self.blocks: list[float] = []  # when each block came, even an empty one
        self.stall = 0.0  # the worst scheduling delay, in seconds
        self.peers = 0

    @classmethod
    async def connect(cls, host: str, port: int) -> Self:
        reader, writer = await asyncio.open_connection(host, port)
        request = [
            "GET /websocket HTTP/1.1", f"Host: {host}", "Upgrade: websocket", "Connection: Upgrade",
            "Sec-WebSocket-Version: 13", f"Sec-WebSocket-Key: {b64encode(bytes(16)).decode()}",
        ]
        writer.write("\r\n".join(request).encode() + b"\r\n\r\n")
        await reader.readuntil(b"\r\n\r\n")
        return cls(reader, writer)

    def call(self, method: str, **params: str) -> None:
        """Sends a request without waiting. It is padded, so that one form of header fits all requests."""
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).encode().ljust(SIZE_IN_2_BYTES)
        self.writer.write(struct.pack("!BBH", FINAL | TEXT, MASKED | SIZE_IN_2_BYTES, len(body)) + MASK + body)

    async def receive(self) -> Any:
        """Joins the frames of the next message, and answers pings."""
        message = b""
        while True:
            kind, size = await self.reader.readexactly(2)
            if size in (SIZE_IN_2_BYTES, SIZE_IN_8_BYTES):
                size = int.from_bytes(await self.reader.readexactly(2 if size == SIZE_IN_2_BYTES else 8))
            data = await self.reader.readexactly(size)
            if kind == FINAL | PING:
                self.writer.write(bytes([FINAL | PONG, MASKED]) + MASK)
                continue
            message += data
            if kind & FINAL:
                return json.loads(message)

    async def listen(self) -> None:
        self.call("subscribe", query="tm.event='NewBlock'")
        while True:
            result = (await self.receive()).get("result", {})
            if "n_peers" in result:
                self.peers = int(result["n_peers"])
            elif isinstance(result.get("data"), dict):  # an event
                self.blocks.append(monotonic())
                for tx in result["data"]["value"]["block"]["data"]["txs"]:
                    self.answered.setdefault(tx, self.blocks[-1])

    def poll_peers(self) -> int:
        """Asks for the validator's number of peers, and returns the previous answer."""
        self.call("net_info")
        return self.peers

    def blocks_after(self, moment: float) -> list[float]:
        return [time for time in self.blocks if time > moment]

    async def send_load(self, rate: float, end: float) -> None:
        """Poisson arrivals. No transaction waits for an earlier one, and none is repeated."""
        due = monotonic() + random.expovariate(rate)
        while due < end:
            await asyncio.sleep(due - monotonic())
            tx = b64encode(f"k{len(self.sent)}=v".encode()).decode()
            self.sent[tx] = due
            self.call("broadcast_tx_async", tx=tx)
            due += random.expovariate(rate)

    async def watch_stalls(self, end: float) -> None:
        while (before := monotonic()) < end:
            await asyncio.sleep(0.1)
            self.stall = max(self.stall, monotonic() - before - 0.1)
