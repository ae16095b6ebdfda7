"""Makes the calls that only a whole process has. It must print the same on Linux and in a node."""

import asyncio
import ctypes
import errno
import fcntl
import mmap
import os
import select
import signal
import socket
import stat
import struct
import tempfile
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


def masks() -> None:
    signal.signal(signal.SIGUSR1, lambda *_: print("handled"))
    poller, none = select.epoll(), (ctypes.c_uint64 * 16)()
    waits: dict[str, Callable[[], int]] = {
        "ppoll": lambda: LIBC.ppoll(None, 0, None, none),
        "pselect": lambda: LIBC.pselect(0, None, None, None, None, none),
        "epoll_pwait": lambda: LIBC.epoll_pwait(poller.fileno(), (ctypes.c_byte * 12)(), 1, -1, none),
        "sigsuspend": lambda: LIBC.sigsuspend(none),
    }
    for name, wait in waits.items():
        for send in [lambda: signal.pthread_kill(MAIN, signal.SIGUSR1), signal_later]:
            send()
            print(name, wait(), errno.errorcode[ctypes.get_errno()], signal.pthread_sigmask(signal.SIG_BLOCK, []))

    signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGUSR1])
    signal_later()
    print("held back", LIBC.ppoll(None, 0, (ctypes.c_int64 * 2)(1, 0), (ctypes.c_uint64 * 16)(1 << 9)))


def memory() -> None:
    pages, states = mmap.mmap(-1, 8192), (ctypes.c_ubyte * 2)()
    pages[:] = bytes(8192)
    address = ctypes.addressof(ctypes.c_char.from_buffer(pages))
    print("mincore", LIBC.mincore(ctypes.c_void_p(address), 8192, states), list(states), LIBC.mincore(None, 1, states))

    with open("/proc/self/exe", "rb") as file:
        print("huge read", LIBC.read(file.fileno(), ctypes.c_void_p(address), ctypes.c_size_t(1 << 62)))

    with tempfile.TemporaryFile() as file:
        file.truncate(4096)
        mmap.mmap(file.fileno(), 4096)[1:3] = b"hi"
        print("stored", file.read(4))


def named_sockets() -> None:
    with tempfile.TemporaryDirectory() as folder:
        path = f"{folder}/socket"
        listener, client = socket.socket(socket.AF_UNIX), socket.socket(socket.AF_UNIX)
        attempt("no name", lambda: client.connect(path))
        attempt("unconnected", lambda: client.send(b"x"))
        listener.bind(path)
        attempt("no listener", lambda: client.connect(path))
        listener.listen()
        client.connect(path)
        client.send(b"local")
        print("ready", select.select([listener], [], [])[0] == [listener], stat.S_ISSOCK(os.stat(path).st_mode))

        server, name = listener.accept()
        process, user, _ = struct.unpack("3i", server.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))
        print("named", server.recv(9), name, client.getpeername() == path, process == os.getpid(), user == os.getuid())
        listener.close()
        attempt("stale", lambda: socket.socket(socket.AF_UNIX).bind(path))


def machine() -> None:
    def text(path: str) -> str:
        with open(path) as file:
            return file.read()

    fields = text(f"/proc/{os.getpid()}/stat").split()
    print("stat", len(fields), int(fields[0]) == os.getpid(), fields[2], len(text("/proc/self/statm").split()))
    print("links", os.readlink("/proc/self/cwd") == os.getcwd(), os.path.islink("/proc/self/exe"), "1" in os.listdir("/proc/self/fd"))
    print("processors", text("/proc/cpuinfo").count("processor\t") == os.cpu_count(), "[stack]" in text("/proc/self/maps"))
    print("memory", int(text("/proc/meminfo").split()[1]) // 4 == os.sysconf("SC_PHYS_PAGES"))
    print("names", text("/proc/sys/kernel/hostname").strip() == socket.gethostname(), socket.if_nameindex()[0])
    print("user", f"Uid:\t{os.getuid()}" in text("/proc/self/status"), text("/sys/class/net/lo/ifindex").strip())

    timer, times = ctypes.c_void_p(), (ctypes.c_int64 * 4)(0, 0, 100, 0)
    made = LIBC.timer_create(time.CLOCK_THREAD_CPUTIME_ID, None, ctypes.byref(timer))
    print("watchdog", made, LIBC.timer_settime(timer, 0, times, None), LIBC.timer_delete(timer))


def queries() -> None:
    get_dumpable, get_io_priority = 3, 252
    print("prctl", LIBC.prctl(get_dumpable, 0, 0, 0, 0), LIBC.personality(0xFFFFFFFF) >= 0)
    print("clock", LIBC.adjtimex((ctypes.c_int64 * 32)()) >= 0, signal.setitimer(signal.ITIMER_PROF, 0))
    print("scheduler", os.sched_rr_get_interval(0) >= 0, LIBC.syscall(get_io_priority, 1, 0) >= 0)

    os.setresuid(-1, os.geteuid(), -1)
    os.setregid(os.getgid(), -1)
    with tempfile.TemporaryFile() as file:
        os.fchown(file.fileno(), -1, os.getgid())
        print("owner", os.fstat(file.fileno())[4:6] == (os.getresuid()[1], os.getresgid()[1]))


async def event_loop() -> None:
    print("pair", [(end.getsockname(), end.getpeername()) for end in socket.socketpair()])
    server = await asyncio.start_server(lambda _, writer: writer.write(b"hello\n"), "127.0.0.1", 0)
    reader, _ = await asyncio.open_connection("localhost", server.sockets[0].getsockname()[1])
    print("asyncio", await reader.readline())


descriptors()
interruptions()
listeners()
masks()
memory()
named_sockets()
machine()
queries()
asyncio.run(event_loop())
