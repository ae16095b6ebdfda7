"""Keeps one value. It answers the lines "set VALUE" and "get" with the value."""

import os
import socketserver
import threading

lock = threading.Lock()


def sync(path: str) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)


def load() -> str:
    if not os.path.exists("value"):
        return "null"
    with open("value") as file:
        return file.read()


def store(value: str) -> None:
    try:
        with open("value.new", "w") as file:
            file.write(value)
        sync("value.new")
        os.rename("value.new", "value")
        # Remove this line, and the test finds a power failure that undoes the rename.
        sync(".")
    except OSError as error:
        # A read could now return a value that is not on the disk.
        print("cannot store:", error)
        os._exit(1)


class Handler(socketserver.StreamRequestHandler):
    timeout = 1

    def handle(self) -> None:
        try:
            line = self.rfile.readline().decode()
            with lock:
                if line.startswith("set ") and line.endswith("\n"):
                    store(line.split()[1])
                value = load()
            self.wfile.write(f"{value}\n".encode())
        except (ConnectionError, TimeoutError) as error:
            print("lost a client:", error)


# An earlier process may have been killed between its rename and its sync.
sync(".")
print("starts with", load())
socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("0.0.0.0", 7000), Handler).serve_forever()
