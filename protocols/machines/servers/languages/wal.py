"""Keeps one value in SQLite's WAL mode, and answers the lines `set VALUE` and `get`. The argument is `synchronous`."""

import socket
import sqlite3
import sys

database = sqlite3.connect("store.db", isolation_level=None)
database.execute("PRAGMA journal_mode=WAL")
database.execute(f"PRAGMA synchronous={sys.argv[1]}")
database.execute("CREATE TABLE IF NOT EXISTS store (key INTEGER PRIMARY KEY, value TEXT)")
# A killed process may have left a commit that it had not synced yet. A checkpoint syncs the log.
database.execute("PRAGMA wal_checkpoint")


def answer(line: str) -> str:
    if line.startswith("set "):
        database.execute("REPLACE INTO store VALUES (0, ?)", line.split()[1:])
    row = database.execute("SELECT value FROM store").fetchone()
    return row[0] if row else "none"


listener = socket.create_server(("", 7000))
while True:
    try:
        with listener.accept()[0] as peer:
            peer.settimeout(0.3)
            request = peer.makefile().readline()
            if request.endswith("\n"):
                peer.sendall(f"{answer(request)}\n".encode())
    except OSError:
        pass
