"""Unique ids from every clock and source of randomness. Its argument says how it reads standard input."""

import asyncio
import datetime
import json
import os
import random
import secrets
import selectors
import signal
import subprocess
import sys
import threading
import time
import uuid

generator = random.Random()
random.seed()


def answer(line: bytes) -> bytes:
    message = json.loads(line)
    assert set(message) == {"id", "src", "dest", "body"}
    assert abs(datetime.datetime.now().timestamp() - time.time()) < 1e-3
    clocks = [datetime.date.today(), time.gmtime(), time.strftime("%c"), time.clock_gettime(time.CLOCK_MONOTONIC)]
    draws = [generator.random(), random.random(), uuid.uuid1(), uuid.uuid4(), secrets.token_hex(), os.getpid()]
    request = message["body"]
    body = {"type": request["type"] + "_ok", "in_reply_to": request["msg_id"], "id": str(clocks + draws)}
    return json.dumps({"src": message["dest"], "dest": message["src"], "body": body}).encode() + b"\n"


async def streams() -> None:
    loop, reader = asyncio.get_running_loop(), asyncio.StreamReader()
    loop.add_signal_handler(signal.SIGTERM, loop.stop)
    await loop.connect_read_pipe(lambda: asyncio.StreamReaderProtocol(reader), sys.stdin)
    pipe, protocol = await loop.connect_write_pipe(asyncio.streams.FlowControlMixin, sys.stdout)
    writer = asyncio.StreamWriter(pipe, protocol, None, loop)
    async for line in reader:
        writer.write(answer(line))
        await writer.drain()


async def callbacks() -> None:
    asyncio.get_running_loop().add_reader(sys.stdin, lambda: os.write(1, answer(os.read(0, 9999))))
    await asyncio.Event().wait()


def characters() -> None:
    assert threading.current_thread().ident and not sys.stdin.isatty() and not sys.stdin.closed
    while True:
        os.write(1, answer("".join(iter(lambda: sys.stdin.read(1), "\n")).encode()))


how = sys.argv[1]
if how == "launcher":
    subprocess.run([sys.executable, __file__, "streams"], check=True)
elif how == "thread":
    threading.Thread(target=characters).start()
elif how == "selector":
    with selectors.DefaultSelector() as selector, open(0, "rb") as file:
        selector.register(file, selectors.EVENT_READ)
        while selector.select():
            os.write(1, answer(file.readline()))
else:
    asyncio.run(streams() if how == "streams" else callbacks())
