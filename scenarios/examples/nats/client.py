"""A client of JetStream for the workload `set`: each value is a message of one stream."""

import asyncio
import json
import sys
from typing import Any

import nats
from nats.js import JetStreamContext


async def perform(stream: JetStreamContext, operation: dict[str, Any]) -> Any:
    if operation["f"] == "setup":
        await stream.add_stream(name="values", subjects=["values"], num_replicas=3)
    elif operation["f"] == "add":
        await stream.publish("values", str(operation["value"]).encode())
    else:
        state = (await stream.stream_info("values")).state
        numbers = range(state.first_seq, state.last_seq + 1) if state.messages else []
        return [int((await stream.get_msg("values", number)).data or b"") for number in numbers]
    return None


async def ignore(_: Exception) -> None:
    """The library would print each error, which the answer has too."""


async def answer(operation: dict[str, Any]) -> dict[str, Any]:
    url = f"nats://{operation['host']}:4222"
    try:
        connecting = nats.connect(url, allow_reconnect=False, error_cb=ignore)
        connection = await asyncio.wait_for(connecting, 1)
    except (OSError, nats.errors.Error) as error:
        return {"type": "fail", "error": repr(error)}

    try:
        return {"type": "ok", "value": await perform(connection.jetstream(timeout=1), operation)}
    except (OSError, nats.errors.Error) as error:
        return {"type": "info", "error": repr(error)}
    finally:
        await asyncio.gather(asyncio.wait_for(connection.close(), 1), return_exceptions=True)


loop = asyncio.new_event_loop()
for line in sys.stdin:
    print(json.dumps(loop.run_until_complete(answer(json.loads(line)))), flush=True)
