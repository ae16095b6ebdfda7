"""A server and a client for every workload. The variable BUG names what they do wrong."""

import json
import os
import socket
import sys
import time
from typing import Any

BUG = os.environ.get("BUG", "")
Operation = dict[str, Any]


def apply(state: dict[str, Any], operation: Operation) -> Any:
    kind, value = operation["f"], operation.get("value", 0)
    if kind == "setup":
        state["table"] = True
    elif os.path.exists("needs-setup") and "table" not in state:
        raise KeyError("no table")
    elif kind == "write":
        state["k0" if BUG == "wrong" else operation["key"]] = value
    elif kind == "cas":
        is_expected = state.get(operation["key"]) == value[0]
        if is_expected or BUG == "swaps":
            state[operation["key"]] = value[1]
        return is_expected
    elif kind in ("add", "enqueue"):
        state.setdefault("all", []).append(value + 1000 * (BUG == "wrong"))
    elif kind == "read":
        return state.get(operation["key"]) if "key" in operation else state.get("all", [])
    elif kind == "dequeue":
        state["dequeues"] = state.get("dequeues", 0) + 1
        if state["dequeues"] == {"skips": 10, "loses": 10, "drops": 15}.get(BUG):
            del state["all"][0]
        if state["dequeues"] == 15 and BUG in ("skips", "drops"):
            raise KeyError("no answer")
        is_swapped = BUG == "reorders" and len(state.get("all", [])) > 20
        return state["all"].pop(20 * is_swapped) if state.get("all") else None
    elif kind == "txn":
        for step in value:
            values = state.setdefault(step[1], [])
            if step[0] == "r":
                step[2] = list(values)
            else:
                values.insert(0 if BUG == "wrong" else len(values), step[2])
        return value
    return None


def serve() -> None:
    state: dict[str, Any] = {}
    log = os.open("log", os.O_RDWR | os.O_CREAT | os.O_APPEND)
    os.fsync(os.open(".", os.O_RDONLY))
    os.fsync(log)
    for line in os.read(log, 1 << 20).splitlines():
        apply(state, json.loads(line))
    print("<b>serving</b> as", socket.gethostname())

    listener = socket.create_server(("127.0.0.1" if BUG == "loopback" else "", 7000))
    while True:
        with listener.accept()[0] as peer:
            try:
                peer.settimeout(0.3)
                line = peer.makefile("rb").readline()
                if BUG == "rejects" and b'"read"' not in line:
                    raise KeyError("read only")
                answer = {"type": "ok", "value": apply(state, json.loads(line))}
                if BUG != "forgets" and not (BUG == "repeats" and b"dequeue" in line):
                    os.write(log, line)
                    os.fsync(log)
                peer.sendall(json.dumps(answer).encode() + b"\n")
            except (OSError, ValueError, KeyError) as error:
                print("gave up:", error)


def report(kind: str, message: str, hit: bool, condition: bool) -> None:
    fields = {"assert_type": kind, "message": message, "hit": hit, "condition": condition}
    with open(os.environ["ANTITHESIS_SDK_LOCAL_OUTPUT"], "a") as file:
        print(json.dumps({"antithesis_assert": {**fields, "must_hit": True}}), file=file)


def ask(line: str) -> str:
    try:
        with socket.create_connection((json.loads(line)["host"], 7000), timeout=0.5) as server:
            server.sendall(line.encode())
            answer = json.loads(server.makefile().readline())
    except (OSError, ValueError) as error:
        answer = {"type": "info", "error": str(error)}
    return json.dumps(answer)


def work() -> None:
    if BUG == "unreached":
        report("always", "in dead code", False, False)
    for line in sys.stdin:
        if BUG == "exits":
            return
        if BUG == "hangs":
            time.sleep(1e6)
        while BUG == "floods":
            print("x" * 4000, end="")
        while BUG == "spins":
            line = (line + "x")[:9]
        if BUG == "computes":
            sum(range(10**12))
        if '"run"' in line:
            report("always", "money is kept", True, BUG != "wrong")
        print("{nonsense" if BUG == "nonsense" else ask(line))


{"server": serve, "client": work}[sys.argv[1]]()
