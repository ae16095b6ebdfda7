"""A client of etcd's JSON gateway, for the workloads `register`, `keys` and `set`."""

import json
import os
import sys
from base64 import b64decode, b64encode
from http.client import HTTPConnection, HTTPException
from typing import Any


def post(host: str, path: str, body: dict[str, Any]) -> Any:
    connection = HTTPConnection(host, 2379, timeout=0.5)
    try:
        connection.request("POST", f"/v3/kv/{path}", json.dumps(body))
        response = connection.getresponse()
        text = response.read()
    finally:
        connection.close()
    if response.status != 200:
        raise HTTPException(text.decode())
    return json.loads(text)


def encoded(text: object) -> str:
    return b64encode(str(text).encode()).decode()


def perform(operation: dict[str, Any]) -> Any:
    host, value = operation["host"], operation.get("value")
    if operation["f"] != "read":
        key = operation.get("key", f"set/{value}")
        post(host, "put", {"key": encoded(key), "value": encoded(value)})
        return None

    request: dict[str, Any] = {"serializable": os.environ["SERIALIZABLE"] == "true"}
    if "key" in operation:
        request["key"] = encoded(operation["key"])
    else:
        request.update(key=encoded("set/"), range_end=encoded("set0"))
    values = [int(b64decode(pair["value"])) for pair in post(host, "range", request).get("kvs", [])]
    return next(iter(values), None) if "key" in operation else values


for line in sys.stdin:
    try:
        answer = {"type": "ok", "value": perform(json.loads(line))}
    except ConnectionRefusedError as error:
        answer = {"type": "fail", "error": str(error)}
    except (OSError, HTTPException) as error:
        answer = {"type": "info", "error": str(error)}
    print(json.dumps(answer), flush=True)
