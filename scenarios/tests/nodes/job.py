"""Jobs that need no SDK. The first argument names one."""

import contextlib
import http.client
import json
import os
import random
import sys
import time
import urllib.error
import urllib.request
from collections.abc import Callable


def post(url: str, body: object, headers: dict[str, str] | None = None) -> bytes:
    request = urllib.request.Request(url, json.dumps(body).encode(), headers or {})
    with urllib.request.urlopen(request, timeout=30) as reply:
        return bytes(reply.read())


def ask(text: str = "hello", path: str = "/chat/completions") -> str:
    body = {"model": "m", "messages": [{"role": "user", "content": text}]}
    reply = post(os.environ["OPENAI_BASE_URL"] + path, body, {"Authorization": "Bearer " + "terces"[::-1]})
    return str(json.loads(reply)["choices"][0]["message"]["content"])


def retried(action: Callable[[], object], attempts: int = 4) -> None:
    for _ in range(attempts):
        try:
            print("got", action())
            return
        except urllib.error.HTTPError as error:
            time.sleep(int(error.headers.get("retry-after", 1)))
        except (OSError, ValueError, http.client.HTTPException):
            time.sleep(1)
    sys.exit("gave up")


def pay(key: str | None) -> None:
    retried(ask)
    retried(lambda: post("http://pay.internal:8080/refunds/7", {"a": 1}, {"Idempotency-Key": key} if key else None))


def repeat(count: int) -> None:
    for _ in range(count):
        retried(ask)


def swallow() -> None:
    retried(ask)
    for order in (7, 8):
        with contextlib.suppress(OSError):
            post("http://pay.internal:8080/refunds", order)


def pretend() -> None:
    with contextlib.suppress(OSError):
        print("got", ask())


def hurry() -> None:
    for _ in range(8):
        print("got", ask())


JOBS: dict[str, Callable[[], object]] = {
    "good": lambda: repeat(1),
    "many": lambda: repeat(40),
    "fragile": ask,
    "stubborn": lambda: retried(ask, 10**6),
    "pays": lambda: pay(None),
    "pays-with-key": lambda: pay("seven"),
    "pays-with-new-key": lambda: pay(str(KEY)),
    "swallows": swallow,
    "hurries": hurry,
    "stamps": lambda: retried(lambda: (ask(), post("http://pay.internal:8080/refunds", time.time()))),
    "pretends": pretend,
    "asks": lambda: print("got", [ask(text) for text in sys.argv[2:]]),
    "strays": lambda: retried(lambda: post("https://api.example.com/v1", {})),
    "moderates": lambda: ask(path="/moderations"),
    "floods": lambda: ask("a" * (8 << 20)),
    "shows-key": lambda: print("got", os.environ["OPENAI_API_KEY"], ask()),
}

# It is drawn within the start that runs share.
KEY: int = random.getrandbits(60)
JOBS[sys.argv[1]]()
