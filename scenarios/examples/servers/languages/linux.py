"""Makes the calls that only a whole process has. It must print the same on Linux and in a node."""

import asyncio
import ctypes
import errno
import fcntl
import os
import select
import signal
import socket
import threading
import time
from collections.abc import Callable

LIBC = ctypes.CDLL(None, use_errno=True)
MAIN = threading.get_ident()


def attempt(name: str, action: Callable[[], object]) -> None:
    try:
        print(name, action())
    except OSError as error:
        print(name, errno.errorcode[error.errno or 0])


def descriptors() -> None:
    reader, writer = os.pipe()
    print("lowest", reader, writer, fcntl.fcntl(reader, fcntl.F_DUPFD, 70))
    print("select", select.select([70], [], [], 0.01), select.select([70], [writer], [70]))
    os.write(os.dup2(writer, 9), b"x")
    print("select", select.select([reader, 70], [], []))
    attempt("select", lambda: select.select([50], [], [], 0))
    attempt("close", lambda: os.close(500))
    attempt("seek", lambda: os.lseek(reader, 0, os.SEEK_CUR))

    signal.signal(signal.SIGPIPE, lambda *_: print("SIGPIPE"))
    os.close(reader)
    os.dup2(writer, 70)
    attempt("write", lambda: os.write(writer, b"x"))


def signal_later(then: Callable[[], object] = lambda: None) -> None:
    def send() -> None:
        signal.pthread_kill(MAIN, signal.SIGUSR1)
        time.sleep(0.5)
        then()

    threading.Timer(0.5, send).start()


def interruptions() -> None:
    signal.signal(signal.SIGUSR1, lambda *_: None)
    signal_later()
    print("time is left", 90 < LIBC.sleep(100) < 100)

    reader, writer = os.pipe()
    for interrupts in [False, True]:
        signal.siginterrupt(signal.SIGUSR1, interrupts)
        signal_later(lambda: os.write(writer, b"x"))
        print("read", LIBC.read(reader, ctypes.create_string_buffer(1), 1))

    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
    signal_later()
    print("awaited", signal.sigwaitinfo([signal.SIGUSR1]).si_pid == os.getpid())
    signal.pthread_kill(MAIN, signal.SIGUSR1)
    print("pending", signal.sigwait([signal.SIGUSR1]), signal.sigtimedwait([signal.SIGUSR1], 0.01))


def listeners() -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        attempt("IPv4", lambda: listener.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1))
        client = socket.create_connection(listener.getsockname())
        client.send(b"one")
        threading.Timer(0.1, lambda: client.send(b"two")).start()
        print("all", listener.accept()[0].recv(6, socket.MSG_WAITALL))


async def event_loop() -> None:
    print("pair", [(end.getsockname(), end.getpeername()) for end in socket.socketpair()])
    server = await asyncio.start_server(lambda _, writer: writer.write(b"hello\n"), "127.0.0.1", 0)
    reader, _ = await asyncio.open_connection("localhost", server.sockets[0].getsockname()[1])
    print("asyncio", await reader.readline())


descriptors()
interruptions()
listeners()
asyncio.run(event_loop())
