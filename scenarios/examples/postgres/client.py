"""A client of PostgreSQL for the workload `append`. It needs psycopg2."""

import json
import sys
from typing import Any

import psycopg2

TABLE = "create table if not exists lists (key text primary key, items bigint[])"
APPEND = """insert into lists values (%s, array[%s])
            on conflict (key) do update set items = lists.items || excluded.items"""

connections: dict[str, Any] = {}


def perform(operation: dict[str, Any]) -> Any:
    host = operation["host"]
    if host not in connections or connections[host].closed:
        connections[host] = psycopg2.connect(
            host=host,
            user="postgres",
            connect_timeout=2,
            tcp_user_timeout=2000,
            keepalives_idle=1,
            keepalives_interval=1,
        )

    # Leaving this block commits, or rolls back after an error.
    with connections[host], connections[host].cursor() as cursor:
        if operation["f"] == "setup":
            cursor.execute("set local synchronous_commit = on")
            return cursor.execute(TABLE)
        for step in operation["value"]:
            if step[0] == "append":
                cursor.execute(APPEND, step[1:])
            else:
                cursor.execute("select items from lists where key = %s", [step[1]])
                step[2] = (cursor.fetchone() or [[]])[0]
        return operation["value"]


for line in sys.stdin:
    try:
        answer = {"type": "ok", "value": perform(json.loads(line))}
    except psycopg2.extensions.TransactionRollbackError as error:
        answer = {"type": "fail", "error": str(error)}
    except psycopg2.Error as error:
        answer = {"type": "info", "error": str(error)}
    print(json.dumps(answer), flush=True)
