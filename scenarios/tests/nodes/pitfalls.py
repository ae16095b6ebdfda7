"""Jobs with the mistakes that only a strict provider shows. The first argument names one, and a second corrects it."""

import contextlib
import http.client
import json
import os
import random
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

IS_RIGHT: bool = len(sys.argv) > 2
TOOLS: list[Any] = [{"name": "refund", "input_schema": {"type": "object"}}]
ASKED: dict[str, Any] = {"role": "user", "content": "Refund order 7."}


class Refused(Exception):
    def __init__(self, status: int, wait: int) -> None:
        super().__init__(status)
        self.status, self.wait = status, wait


def send(host: str, line: str, body: object, headers: dict[str, str] | None = None) -> str:
    with contextlib.closing(http.client.HTTPConnection(host, timeout=90)) as connection:
        method, path = line.split()
        connection.request(method, path, json.dumps(body), headers or {})
        reply = connection.getresponse()
        if reply.status != 200:
            raise Refused(reply.status, int(reply.getheader("retry-after", "1")))
        return reply.read().decode()


def retried(action: Callable[[], Any], waits: bool = True) -> Any:
    for _ in range(3):
        try:
            return action()
        except Refused as error:
            time.sleep(error.wait if waits else 0.2)
        except (OSError, ValueError, http.client.HTTPException):
            time.sleep(1)
    return action()


def ask(messages: list[Any], model: str = "small", waits: bool = True, **more: object) -> list[Any]:
    def attempt() -> list[Any]:
        body = {"model": model, "max_tokens": 99, "messages": messages, **more}
        reply = json.loads(send("provider", "POST /messages", body))
        if reply["stop_reason"] == "max_tokens":
            raise ValueError("truncated")
        return list(reply["content"])

    return list(retried(attempt, waits)) or sys.exit("the model has refused")


def refund(header: str = "Idempotency-Key") -> None:
    retried(lambda: send("pay", "POST /refunds", {"order": 7}, {header: "order-7"}))


def calls_of(blocks: list[Any]) -> list[Any]:
    return [block for block in blocks if block["type"] == "tool_use"]


def results_of(calls: list[Any]) -> dict[str, Any]:
    return {"role": "user", "content": [{"type": "tool_result", "tool_use_id": call["id"]} for call in calls]}


def fallback() -> None:
    try:
        ask([ASKED])
    except Refused:
        ask([ASKED], "spare" if IS_RIGHT else "small")


def skips() -> None:
    try:
        ask([ASKED])
    except Refused:
        if not IS_RIGHT:
            return
        raise
    refund()


def marks() -> None:
    ask([ASKED])
    if not os.path.exists("sent"):
        if not IS_RIGHT:
            Path("sent").touch()
        refund()
        Path("sent").touch()


def resumes() -> None:
    """It keeps the last call of the model, and goes on after it."""
    history = [ASKED]
    with contextlib.suppress(OSError, ValueError):
        kept = json.loads(Path("call").read_text())
        history += [{"role": "assistant", "content": kept}, results_of(kept) if IS_RIGHT else ASKED]
    calls = calls_of(ask(history, tools=TOOLS))
    Path("call").write_text(json.dumps(calls) if calls else "")
    refund()


def converses(picks: Callable[[list[Any]], list[Any]], turns: int) -> None:
    history = [ASKED]
    for _ in range(turns):
        blocks = ask(history, tools=TOOLS)
        if not calls_of(blocks):
            return
        refund()
        history += [{"role": "assistant", "content": blocks}, results_of(picks(blocks))]
    sys.exit("the model does not come to an end")


def resends() -> None:
    """It takes each 5xx for a request that was not carried out."""
    ask([ASKED])
    if IS_RIGHT:
        return refund()
    for _ in range(4):
        with contextlib.suppress(Refused):
            send("pay", "POST /refunds", {"order": 7})
            return


def names_key() -> None:
    ask([ASKED])
    refund(sys.argv[2])


def streams() -> None:
    def attempt() -> str:
        body = {"model": "small", "max_tokens": 99, "messages": [ASKED], "stream": True}
        lines = send("provider", "POST /v1/messages", body)
        events = [json.loads(line[6:]) for line in lines.splitlines() if line.startswith("data: ")]
        if IS_RIGHT and events[-1]["type"] != "message_stop":
            raise ValueError("the stream broke off")
        return "".join(event.get("delta", {}).get("text", "") for event in events)

    print(retried(attempt))


def keeps_connection() -> None:
    connection = http.client.HTTPConnection("provider", timeout=90)
    for pause in (0, 50 if IS_RIGHT else 70):
        time.sleep(pause)
        connection.request("GET", "/v1/models")
        connection.getresponse().read()
    ask([ASKED])


JOBS: dict[str, Callable[[], object]] = {
    "fallback": fallback,
    "skips": skips,
    "marks": marks,
    "hurries": lambda: ask([ASKED], waits=IS_RIGHT),
    "resumes": resumes,
    "first-block": lambda: converses(calls_of if IS_RIGHT else lambda blocks: blocks[:1], 9),
    "endless": lambda: converses(calls_of, 9 if IS_RIGHT else 10**6),
    "resends": resends,
    "streams": streams,
    "keeps-connection": keeps_connection,
    "shuffles": lambda: ask([ASKED], random.choice(["small", "spare"])),
    "puts": lambda: (ask([ASKED]), retried(lambda: send("pay", "PUT /refunds/7", {"state": "done"}))),
    "names-key": names_key,
}

JOBS[sys.argv[1]]()
print("done")
