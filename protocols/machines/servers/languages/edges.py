"""Makes calls at the edges of their contracts. It must print the same on Linux and in a node."""

import ctypes
import errno
import fcntl
import os
import select
import signal
import socket
import struct
import tempfile
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial

LIBC = ctypes.CDLL(None, use_errno=True)
LOOPBACK = "127.0.0.1"
PATIENCE_MS = 20_000


def result(action: Callable[[], object]) -> object:
    try:
        return action()
    except OSError as error:
        return errno.errorcode[error.errno or 0]


def checked(value: int) -> object:
    return errno.errorcode[ctypes.get_errno()] if value < 0 else value


def events(end: socket.socket, wanted: int = select.POLLIN | select.POLLOUT | select.POLLRDHUP) -> int:
    """Waits for one of these events, and returns all that the socket has."""
    poller = select.poll()
    poller.register(end, wanted)
    return poller.poll(PATIENCE_MS)[0][1]


def bound(port: int = 0, *, reuses: bool = False, host: str = LOOPBACK) -> socket.socket:
    end = socket.socket()
    end.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, reuses)
    end.bind((host, port))
    return end


def connection(listener: socket.socket) -> tuple[socket.socket, socket.socket]:
    listener.listen()
    return socket.create_connection(listener.getsockname()), listener.accept()[0]


def can_bind(port: int, reuses: bool, host: str = LOOPBACK) -> object:
    return result(lambda: bound(port, reuses=reuses, host=host).close())


def ports() -> None:
    for first in [False, True]:
        holder = bound(reuses=first)
        port = holder.getsockname()[1]
        print("bound", first, can_bind(port, False), can_bind(port, True), can_bind(port, False, "0.0.0.0"))
        client, server = connection(holder)
        print("listening", first, can_bind(port, False), can_bind(port, True))
        holder.close()
        server.close()
        client.recv(1)
        client.close()
        print("closed", first, can_bind(port, False), can_bind(port, True))


def connects() -> None:
    closed = bound()
    address, end = closed.getsockname(), socket.socket()
    end.setblocking(False)
    print("unconnected", events(end), result(lambda: end.send(b"x")))
    print("refused", result(lambda: end.connect(address)), events(end) > 0, result(lambda: end.connect(address)))

    def first_answer() -> int:
        with socket.socket(type=socket.SOCK_STREAM | socket.SOCK_NONBLOCK) as own:
            return own.connect_ex(address)

    # A node delays some calls of any thread but its first.
    with ThreadPoolExecutor(1) as pool:
        print("first", {pool.submit(first_answer).result() for _ in range(100)})

    closed.listen(0)
    print("again", result(lambda: end.connect(address)), events(end), *(result(lambda: end.connect(address)) for _ in range(2)))

    # The first connection fills the backlog, so the second gets no answer.
    events(closed, select.POLLIN)
    other = socket.socket()
    other.setblocking(False)
    print("pending", *(result(lambda: other.connect(address)) for _ in range(2)))


def streams() -> None:
    client, server = connection(bound())
    print("errors", result(lambda: client.recv(1, socket.MSG_ERRQUEUE)))

    client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 20, 0))
    signal.signal(signal.SIGALRM, lambda *_: None)
    signal.siginterrupt(signal.SIGALRM, False)
    signal.setitimer(signal.ITIMER_REAL, 0.1, 0.1)
    print("not restarted", checked(LIBC.recv(client.fileno(), ctypes.create_string_buffer(1), 1, 0)))
    signal.setitimer(signal.ITIMER_REAL, 0)

    client.shutdown(socket.SHUT_WR)
    server.shutdown(socket.SHUT_WR)
    events(client, select.POLLRDHUP)
    print("both ended", events(client))


def edges() -> None:
    def after(end: int, action: Callable[[], object]) -> int:
        with select.epoll() as poller:
            poller.register(end, select.EPOLLIN | select.EPOLLET)
            assert poller.poll(0)
            action()
            return len(poller.poll(0))

    reader, writer = os.pipe()
    os.write(writer, b"abc")
    print("pipe", after(reader, lambda: os.read(reader, 1)))

    own, peer = socket.socketpair()
    peer.send(b"abc")
    actions: list[Callable[[], object]] = [lambda: own.recv(1), lambda: own.send(b"x"), lambda: peer.recv(1), lambda: peer.send(b"d")]
    print("pair", [after(own.fileno(), action) for action in actions])


def nested() -> None:
    inner, outer, (reader, writer) = select.epoll(), select.epoll(), os.pipe()
    inner.register(reader, select.EPOLLIN)
    outer.register(inner, select.EPOLLIN)
    print("empty", outer.poll(0), result(lambda: inner.register(outer)), result(lambda: inner.register(inner)))
    threading.Timer(0.1, lambda: os.write(writer, b"x")).start()
    print("nested", len(outer.poll(20)), len(select.select([outer], [], [], 0)[0]), len(inner.poll(0)))
    os.read(reader, 1)
    print("drained", outer.poll(0))


def unix_sockets(folder: str) -> None:
    own, peer = socket.socketpair()
    own.send(b"unread")
    peer.send(b"last")
    peer.close()
    print("reset", events(own), *(result(lambda: own.recv(9)) for _ in range(3)))

    listener, path = socket.socket(socket.AF_UNIX), f"{folder}/socket"
    listener.bind(path)
    listener.listen(1)
    ends = [socket.socket(socket.AF_UNIX, socket.SOCK_STREAM | socket.SOCK_NONBLOCK) for _ in range(3)]
    print("backlog", [result(partial(end.connect, path)) for end in ends])
    threading.Timer(0.1, listener.accept).start()
    print("waits", socket.socket(socket.AF_UNIX).connect_ex(path))


def files(folder: str) -> None:
    first, second = f"{folder}/first", f"{folder}/second"
    file = os.open(first, os.O_RDWR | os.O_CREAT)
    os.write(file, b"abc")
    print("own position", os.read(os.open(f"/proc/self/fd/{file}", os.O_RDONLY), 9))
    only_path = os.open(first, os.O_PATH)
    print("path", result(lambda: os.fsync(only_path)), result(lambda: os.read(only_path, 1)))
    os.link(first, second)
    os.rename(first, second)
    print("links", os.path.exists(first), os.path.exists(second))
    print("lock", result(lambda: fcntl.lockf(os.open(first, os.O_RDONLY), fcntl.LOCK_EX)))


def deadlock(folder: str) -> None:
    file, (reader, writer) = os.open(f"{folder}/locks", os.O_RDWR | os.O_CREAT), os.pipe()

    def is_refused(byte: int) -> bool:
        answer = result(lambda: fcntl.lockf(file, fcntl.LOCK_EX, 1, byte))
        fcntl.lockf(file, fcntl.LOCK_UN)
        return answer == errno.errorcode[errno.EDEADLK]

    fcntl.lockf(file, fcntl.LOCK_EX, 1, 0)
    child = os.fork()
    if child == 0:
        fcntl.lockf(file, fcntl.LOCK_EX, 1, 1)
        os.write(writer, b"x")
        os._exit(is_refused(0))
    os.read(reader, 1)
    time.sleep(0.1)
    print("deadlocks", is_refused(1) + os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))


def arguments() -> None:
    poller, counter, room = select.epoll(), os.eventfd(1), ctypes.create_string_buffer(16)
    print("epoll", checked(LIBC.epoll_ctl(poller.fileno(), 99, counter, room)), checked(LIBC.epoll_wait(poller.fileno(), room, 0, 0)))
    print("size", checked(LIBC.epoll_create(0)), result(lambda: os.read(counter, 4)))

    datagrams = socket.socket(type=socket.SOCK_DGRAM)
    print("datagrams", result(datagrams.listen), result(datagrams.accept))
    print("address", checked(LIBC.bind(datagrams.fileno(), struct.pack("H14x", socket.AF_INET), 4)))
    print("protocol", result(lambda: socket.socket(proto=socket.IPPROTO_UDP)))


def shared_port() -> None:
    first = socket.create_server((LOOPBACK, 0), reuse_port=True)
    address = first.getsockname()
    listeners = [first, socket.create_server(address, reuse_port=True)]
    clients = [socket.create_connection(address) for _ in range(40)]
    print("shared", len(clients), len(select.select(listeners, [], [], 0)[0]), result(lambda: socket.create_server(address)))


def listed() -> None:
    listener = socket.create_server((LOOPBACK, 0))
    client = socket.create_connection(listener.getsockname())
    with open("/proc/net/tcp", encoding="ascii") as file:
        rows = {fields[9]: fields for fields in map(str.split, file)}
    for own in (listener, client):
        inode = os.fstat(own.fileno()).st_ino
        _, local, _, state, *_ = rows[str(inode)]
        is_named = os.readlink(f"/proc/self/fd/{own.fileno()}") == f"socket:[{inode}]"
        print("listed", local == f"0100007F:{own.getsockname()[1]:04X}", state, is_named)


def asynchronous(folder: str) -> None:
    setup, destroy, get_events, submit = 206, 207, 208, 209
    read, write, sync = 0, 1, 2
    file, counter = os.open(f"{folder}/aio", os.O_RDWR | os.O_CREAT), os.eventfd(0)
    context, event, no_time = ctypes.c_ulong(), (ctypes.c_long * 4)(), (ctypes.c_long * 2)()

    def call(number: int, *arguments: object) -> object:
        return checked(LIBC.syscall(number, *(ctypes.c_long(it) if isinstance(it, int) else it for it in arguments)))

    print("setup", call(setup, 0, ctypes.byref(context)), call(setup, 4, ctypes.byref(context)))
    for command, fd, text, offset in [(write, file, b"abc", 2), (sync, file, b"", 0), (read, file, b"......", 1), (9, file, b"", 0), (write, 999, b"x", 0)]:
        data = ctypes.create_string_buffer(text)
        fields = (7, 0, 0, command, 0, fd, ctypes.addressof(data) if text else 0, len(text), offset, 0, 1, counter)
        block = ctypes.create_string_buffer(struct.pack("QIIHhIQQqQII", *fields))
        submitted = call(submit, context, 1, ctypes.byref(ctypes.c_void_p(ctypes.addressof(block))))
        print("submit", submitted)
        if submitted == 1:
            print("result", os.eventfd_read(counter), call(get_events, context, 1, 1, event, None), event[0], event[2], data.raw)
    print("none", call(get_events, context, 1, 1, event, no_time), call(get_events, context, 2, 1, event, no_time))
    print("destroy", call(destroy, context), call(destroy, context))


with tempfile.TemporaryDirectory() as scratch:
    # A process with threads should not fork, so this comes first.
    deadlock(scratch)
    files(scratch)
    unix_sockets(scratch)
    asynchronous(scratch)
ports()
connects()
streams()
edges()
nested()
arguments()
shared_port()
listed()
