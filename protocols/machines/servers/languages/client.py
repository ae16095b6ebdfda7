import json
import socket
import sys


def ask(host: str, request: str) -> str:
    with socket.create_connection((host, 7000), timeout=0.5) as connection:
        connection.sendall(f"{request}\n".encode())
        line = connection.makefile().readline()
    if not line.endswith("\n"):
        raise ConnectionError("no whole answer")
    return line.strip()


for line in sys.stdin:
    operation = json.loads(line)
    request = f"set {operation['value']}" if operation["f"] == "write" else "get"
    try:
        value = ask(operation["host"], request)
        answer = {"type": "ok", "value": None if value == "none" else int(value)}
    except OSError as error:
        answer = {"type": "info", "error": str(error)}
    print(json.dumps(answer), flush=True)
