"""Makes the calls that concern several processes. It must print the same on Linux and in a node."""

import ctypes
import errno
import fcntl
import mmap
import multiprocessing
import os
import select
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from functools import partial

LIBC = ctypes.CDLL(None, use_errno=True)
LIBC.shmat.restype = ctypes.c_void_p
PR_SET_PDEATHSIG, PR_SET_CHILD_SUBREAPER = 1, 36
IPC_RMID, IPC_STAT = 0, 2
PTHREAD_PRIO_NONE, PTHREAD_PRIO_INHERIT = 0, 1


def say(*words: object) -> None:
    print(*words, flush=True)


def attempt(name: str, action: Callable[[], object]) -> None:
    try:
        say(name, action())
    except OSError as error:
        say(name, errno.errorcode[error.errno or 0])


def start(*actions: Callable[[], object]) -> int:
    child = os.fork()
    if child == 0:
        for action in actions:
            action()
        os._exit(0)
    return child


def status(child: int) -> int:
    return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])


def children() -> None:
    parent = os.getpid()
    say("exit", status(start(lambda: os._exit(3 * (os.getppid() == parent)))))
    attempt("none left", os.wait)

    child = start(lambda: time.sleep(9))
    say("runs", os.waitpid(child, os.WNOHANG))
    os.kill(child, signal.SIGTERM)
    end = os.waitid(os.P_PID, child, os.WEXITED | os.WNOWAIT)
    os.kill(child, 0)
    say("zombie", end and (end.si_pid == child, end.si_code, end.si_status), status(child))
    attempt("reaped", lambda: os.kill(child, 0))

    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    start(lambda: None)
    attempt("disowned", os.wait)
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)


def groups() -> None:
    members = [start(lambda: time.sleep(9)) for _ in range(2)]
    for member in members:
        os.setpgid(member, members[0])
    say("group", os.getpgid(members[1]) == members[0], os.getsid(members[1]) == os.getsid(0))
    os.killpg(members[0], signal.SIGKILL)
    say("killed", [status(member) for member in members])

    def lead() -> None:
        os.setsid()
        attempt("second session", os.setsid)

    status(start(lead))


def orphans() -> None:
    def orphan() -> None:
        LIBC.prctl(PR_SET_PDEATHSIG, signal.SIGUSR2)
        time.sleep(9)

    LIBC.prctl(PR_SET_CHILD_SUBREAPER, 1)
    status(start(lambda: start(orphan), lambda: time.sleep(0.2)))
    say("orphan", status(-1))


def programs() -> None:
    closed, kept = os.pipe()
    os.set_inheritable(kept, True)
    signal.signal(signal.SIGUSR2, signal.SIG_IGN)
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGHUP])
    os.umask(0o077)
    source = f"""import os, signal
print([os.path.exists(f'/proc/self/fd/{{fd}}') for fd in ({closed}, {kept})], os.environ['WORD'], oct(os.umask(0)))
print(signal.getsignal(signal.SIGUSR2), signal.pthread_sigmask(0, []), signal.sigpending(), signal.alarm(0))"""

    def replace() -> None:
        threading.Thread(target=time.sleep, args=[9]).start()
        os.kill(os.getpid(), signal.SIGHUP)
        signal.alarm(50)
        os.execve(sys.executable, [sys.executable, "-Sc", source], {"WORD": "a=b"})

    say("executed", status(start(replace)))
    say("spawned", status(os.posix_spawn("/bin/sh", ["sh", "-c", "exit 4"], {})))
    attempt("missing", lambda: subprocess.run(["/absent"], check=False))
    attempt("folder", lambda: os.execv("/", ["x"]))
    with tempfile.TemporaryDirectory() as folder:
        for name, text in [("text", "words"), ("loop", f"#!{folder}/loop"), ("script", "#!/bin/sh\nexit $1")]:
            with open(os.open(f"{folder}/{name}", os.O_CREAT | os.O_WRONLY), "w") as file:
                file.write(text)
            attempt(name, partial(subprocess.call, [f"{folder}/{name}", "5"]))


def locks() -> None:
    with tempfile.NamedTemporaryFile() as file:

        def contend() -> None:
            attempt("range", lambda: fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB))
            attempt("whole", lambda: fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB))

        fcntl.lockf(file, fcntl.LOCK_EX)
        fcntl.flock(file, fcntl.LOCK_EX)
        status(start(contend))
        open(file.name).close()
        status(start(contend))
        attempt("freed by the exit", lambda: fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB))


def signals() -> None:
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1, signal.SIGCHLD, signal.SIGALRM])
    parent = os.getpid()
    child = start(lambda: os.kill(parent, signal.SIGUSR1))
    info = signal.sigwaitinfo([signal.SIGCHLD])
    say("SIGCHLD", info.si_pid == child, info.si_code, info.si_status, status(child))

    file = LIBC.signalfd(-1, struct.pack("128s", struct.pack("Q", 1 << signal.SIGUSR1 - 1 | 1 << signal.SIGALRM - 1)), 0)
    number, _, code, sender = struct.unpack("IiiI", os.read(file, 128)[:16])
    say("signalfd", number, code, sender == child, select.select([file], [], [], 0)[0])
    signal.setitimer(signal.ITIMER_REAL, 0.05, 0.05)
    say("timer", [os.read(file, 128)[0] for _ in range(2)], signal.setitimer(signal.ITIMER_REAL, 0)[1])

    timer = ctypes.c_void_p()
    LIBC.timer_create(time.CLOCK_MONOTONIC, None, ctypes.byref(timer))
    LIBC.timer_settime(timer, 0, struct.pack("4q", 0, 0, 0, 10**7), None)
    say("created", struct.unpack("Iii", os.read(file, 128)[:12]), LIBC.timer_delete(timer))


def memory() -> None:
    segment = LIBC.shmget(0, 100, 0o600)
    address = ctypes.c_void_p(LIBC.shmat(segment, None, 0))

    def describe() -> None:
        buffer = ctypes.create_string_buffer(112)
        say("segment", LIBC.shmctl(segment, IPC_STAT, buffer), struct.unpack("48xQ32xQ16x", buffer))

    status(start(lambda: ctypes.memmove(address, b"shared", 6), describe))
    say(ctypes.string_at(address), LIBC.shmdt(address))
    describe()
    LIBC.shmctl(segment, IPC_RMID, None)
    describe()

    # A semaphore is a file in /dev/shm with a shared futex.
    semaphore = multiprocessing.get_context("fork").Semaphore(0)
    child = start(lambda: time.sleep(0.1), semaphore.release)
    say("semaphore", semaphore.acquire(timeout=5), status(child))

    for protocol in (PTHREAD_PRIO_NONE, PTHREAD_PRIO_INHERIT):
        share_mutex(protocol)


def share_mutex(protocol: int) -> None:
    mutex, settings = (ctypes.c_char * 64).from_buffer(mmap.mmap(-1, 64)), ctypes.create_string_buffer(8)
    LIBC.pthread_mutexattr_setpshared(settings, 1)
    LIBC.pthread_mutexattr_setrobust(settings, 1)
    LIBC.pthread_mutexattr_setprotocol(settings, protocol)
    say("mutex", LIBC.pthread_mutex_init(mutex, settings))
    lock = partial(LIBC.pthread_mutex_lock, mutex)

    child = start(lock, lambda: time.sleep(0.6), lambda: LIBC.pthread_mutex_unlock(mutex))
    time.sleep(0.2)
    deadline = struct.pack("qq", *divmod(time.time_ns() + 10**7, 10**9))
    say("held", LIBC.pthread_mutex_trylock(mutex), LIBC.pthread_mutex_timedlock(mutex, deadline))
    say("handed over", LIBC.pthread_mutex_lock(mutex), LIBC.pthread_mutex_unlock(mutex), status(child))

    child = start(lock, lambda: time.sleep(0.4), lambda: os.kill(os.getpid(), signal.SIGKILL))
    time.sleep(0.2)
    say("robust", errno.errorcode[LIBC.pthread_mutex_lock(mutex)], status(child))
    say("repaired", LIBC.pthread_mutex_consistent(mutex), LIBC.pthread_mutex_unlock(mutex))


def sockets() -> None:
    name = f"\0probe-{os.getpid()}"
    listener = socket.socket(socket.AF_UNIX)
    listener.bind(name)
    listener.listen()

    def send() -> None:
        reader, writer = os.pipe()
        os.write(writer, b"through the pipe")
        peer = socket.socket(socket.AF_UNIX)
        peer.connect(name)
        socket.send_fds(peer, [b"first"], [reader])
        peer.send(b"second")

    child = start(send)
    peer = listener.accept()[0]
    status(child)
    text, enclosed, *_ = socket.recv_fds(peer, 99, 4)
    say(text, os.read(enclosed[0], 99), socket.recv_fds(peer, 99, 4)[:2])
    say("peer", peer.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED) == child)


def named_pipes() -> None:
    with tempfile.TemporaryDirectory() as folder:
        path = f"{folder}/pipe"
        os.mkfifo(path, 0o640)
        say(oct(os.stat(path).st_mode))
        attempt("no reader", lambda: os.open(path, os.O_WRONLY | os.O_NONBLOCK))

        reader, watch = os.open(path, os.O_RDONLY | os.O_NONBLOCK), select.poll()
        watch.register(reader)
        say("no writer", os.read(reader, 9), watch.poll(0))
        for text in (b"first", b"second"):
            writer = os.open(path, os.O_WRONLY)
            attempt("empty", lambda: os.read(reader, 9))
            os.write(writer, text)
            os.close(writer)
            say(watch.poll(0)[0][1], os.read(reader, 9), watch.poll(0)[0][1], os.read(reader, 9))

        writer = os.open(path, os.O_WRONLY)
        os.write(writer, b"unread")
        os.close(reader)
        attempt("reader has left", lambda: os.write(writer, b"more"))
        os.close(writer)

        child = start(lambda: time.sleep(0.1), lambda: os.write(os.open(path, os.O_WRONLY), b"awaited"))
        with open(path, "rb") as pipe:
            say(pipe.read(), status(child))
        both = os.open(path, os.O_RDWR)
        say(os.write(both, b"itself"), os.read(both, 9))


# Each has a process of its own, so that it leaves nothing to the next.
for probe in [children, groups, orphans, programs, locks, signals, memory, sockets, named_pipes]:
    say(probe.__name__, status(start(probe)))
