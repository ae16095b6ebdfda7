"""Reads one operation a line, asks the server, and prints one answer."""

import json
import socket
import sys


def ask(host: str, request: str) -> object:
    with socket.create_connection((host, 7000), timeout=0.5) as connection:
        connection.sendall(f"{request}\n".encode())
        line = connection.makefile().readline()
    if not line.endswith("\n"):
        raise ConnectionError("no whole answer")
    return json.loads(line)


for line in sys.stdin:
    operation = json.loads(line)
    request = f"set {operation['value']}" if operation["f"] == "write" else "get"
    try:
        answer = {"type": "ok", "value": ask(operation["host"], request)}
    except ConnectionRefusedError as error:
        # The server never got the request.
        answer = {"type": "fail", "error": str(error)}
    except OSError as error:
        # It may have got it, and may still carry it out.
        answer = {"type": "info", "error": str(error)}
    print(json.dumps(answer), flush=True)
