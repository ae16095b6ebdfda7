"""The server of store.go, with a thread for each connection. The variable BUG leaves out a sync."""

import os
import socketserver
import threading
from pathlib import Path

LOCK = threading.Lock()
VALUE = Path("value")


def sync(path: str) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)


class Handler(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        line = self.rfile.readline()
        if not line.endswith(b"\n"):
            return
        print(line, hash(line), id(line))

        with LOCK:
            if line.startswith(b"set "):
                Path("value.new").write_bytes(line[4:])
                sync("value.new")
                os.rename("value.new", VALUE)
                if "BUG" not in os.environ:
                    sync(".")
            self.wfile.write(VALUE.read_bytes() if VALUE.exists() else b"none\n")


sync(".")
socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("0.0.0.0", 7000), Handler).serve_forever()
