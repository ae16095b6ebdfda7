"""Measures how long Linux TCP takes to deliver one message, and prints a row of CSV for each trial.

    sudo python3 measure.py --check
    sudo python3 measure.py [--details FILE] [--state STATE]... > trials.csv

The time runs from the first write until the receiver has read the last byte. The connection is in one of four states:

    fresh   the handshake is finished, and nothing was sent
    busy    30 MB were sent, and the last of them has just been acknowledged
    idle    as busy, then 5 s of silence
    lossy   as busy, but with 1 MB, and 1 % of the sender's packets are lost from the start

Each trial has two new network namespaces, joined by relay.c, and runs at real-time priority. Needs cc, iproute2 and ping.
"""

import argparse
import ctypes
import fcntl
import json
import os
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import termios
import zlib
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from dataclasses import asdict, astuple, dataclass, field
from itertools import product
from pathlib import Path
from time import monotonic, sleep
from typing import Any

SENDER, RECEIVER = "10.0.0.1", "10.0.0.2"
ROUND_TRIPS_MS = (50, 200)
TIMEOUT_S = 120
SYSCTLS = {
    "tcp_wmem": "4096 16384 4194304",
    "tcp_rmem": "4096 131072 6291456",  # recent kernels allow 32 MiB
    "tcp_slow_start_after_idle": "1",
}

CLONE_NEWNET = 0x40000000
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000
# The formats and offsets of fields in `struct tcp_info`.
TCP_INFO = {
    "ssthresh": ("I", 76),
    "cwnd": ("I", 80),
    "retransmits": ("I", 100),
    "rwnd_limited_us": ("Q", 176),
    "sndbuf_limited_us": ("Q", 184),
    "peer_window": ("I", 228),
}


@dataclass(frozen=True)
class State:
    earlier_bytes: int = 0
    silence_s: float = 0
    loss: float = 0
    sizes: tuple[int, ...] = (10_000, 100_000, 1_000_000, 10_000_000)
    round_trips_ms: tuple[int, ...] = ROUND_TRIPS_MS
    repetitions: int = 5


STATES = {
    "fresh": State(),
    "busy": State(30_000_000),
    "idle": State(30_000_000, silence_s=5),
    "lossy": State(1_000_000, loss=0.01, sizes=(100_000, 1_000_000), round_trips_ms=(50,), repetitions=15),
}


@dataclass(frozen=True)
class Trial:
    state: str
    round_trip_ms: int
    size: int
    repetition: int


def run(*command: str) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def set_namespace(descriptor: int) -> None:
    if ctypes.CDLL(None, use_errno=True).setns(descriptor, CLONE_NEWNET):
        raise OSError(ctypes.get_errno(), "cannot enter the network namespace")


@contextmanager
def inside(namespace: str) -> Iterator[None]:
    """Sockets and processes that this thread creates meanwhile stay in the namespace."""
    with open("/proc/thread-self/ns/net") as home, open(f"/run/netns/{namespace}") as target:
        set_namespace(target.fileno())
        try:
            yield
        finally:
            set_namespace(home.fileno())


def add_host(stack: ExitStack, namespace: str, address: str) -> int:
    """Creates a namespace that lasts as long as the stack, and returns the descriptor of its TUN device."""
    run("ip", "netns", "add", namespace)
    stack.callback(run, "ip", "netns", "delete", namespace)
    with inside(namespace):
        for name, value in SYSCTLS.items():
            Path("/proc/sys/net/ipv4", name).write_text(value)
        device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
        stack.callback(os.close, device)
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"wire", IFF_TUN | IFF_NO_PI))
        run("tc", "qdisc", "replace", "dev", "wire", "root", "noqueue")
        run("ip", "address", "add", f"{address}/24", "dev", "wire")
        run("ip", "link", "set", "wire", "mtu", "1500", "txqueuelen", "20000", "up")
    return device


def device_drops(namespace: str) -> int:
    counters = json.loads(run("ip", "-n", namespace, "-json", "-stats", "link", "show", "wire"))[0]["stats64"]
    return int(counters["rx"]["dropped"] + counters["tx"]["dropped"])


@dataclass
class Link:
    sender: str  # the names of the namespaces
    receiver: str
    counters: dict[str, float] = field(default_factory=dict)  # filled when the link closes


@contextmanager
def open_link(relay: str, round_trip_ms: int, loss: float = 0, seed: int = 0) -> Iterator[Link]:
    link = Link(f"synod-tcp-{os.getpid()}-sender", f"synod-tcp-{os.getpid()}-receiver")
    with ExitStack() as stack:
        devices = [add_host(stack, link.sender, SENDER), add_host(stack, link.receiver, RECEIVER)]
        command = ["chrt", "--fifo", "20", relay, *map(str, [*devices, round_trip_ms / 2, loss, seed])]
        with subprocess.Popen(command, pass_fds=devices, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
            if not process.stdout or process.stdout.readline() != b"ready\n":
                raise RuntimeError("the relay did not start")
            yield link
            link.counters = json.loads(process.communicate()[0])
        link.counters["device_drops"] = device_drops(link.sender) + device_drops(link.receiver)


def new_socket(namespace: str) -> socket.socket:
    with inside(namespace):
        end = socket.socket()
    # Before the handshake: where BBR is the default, it would turn pacing on.
    end.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, b"cubic")
    end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    end.settimeout(TIMEOUT_S)
    return end


@contextmanager
def connect(link: Link) -> Iterator[tuple[socket.socket, socket.socket]]:
    with new_socket(link.receiver) as listener, new_socket(link.sender) as sender:
        listener.bind((RECEIVER, 0))
        listener.listen()
        sender.connect(listener.getsockname())
        with listener.accept()[0] as receiver:
            receiver.settimeout(TIMEOUT_S)
            yield sender, receiver


def receive(receiver: socket.socket, size: int, buffer: bytearray) -> float:
    """Returns the time at which the last byte was read."""
    while size:
        count = receiver.recv_into(buffer)
        if not count:
            raise ConnectionError(f"closed with {size} bytes missing")
        size -= count
    return monotonic()


def transfer(sender: socket.socket, receiver: socket.socket, size: int) -> float:
    """Returns the one-way time in milliseconds, once all bytes are acknowledged."""
    message = bytes(size)
    with ThreadPoolExecutor(1) as pool:
        arrival = pool.submit(receive, receiver, size, bytearray(1 << 18))
        try:
            start = monotonic()
            sender.sendall(message)
            end = arrival.result()
        except BaseException:
            receiver.shutdown(socket.SHUT_RD)  # wakes the thread
            raise
    while any(fcntl.ioctl(sender, termios.TIOCOUTQ, bytes(4))):
        if monotonic() > end + TIMEOUT_S:
            raise TimeoutError("the last bytes were not acknowledged")
        sleep(0.0005)
    return (end - start) * 1000


def snapshot(link: Link, sender: socket.socket) -> dict[str, int]:
    """The sender's windows and counters. Starting `ss` would hold up the message on a busy connection."""
    info = sender.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 256)
    fields = {name: struct.unpack_from(form, info, offset)[0] for name, (form, offset) in TCP_INFO.items()}
    with inside(link.sender):
        names, values = Path("/proc/thread-self/net/netstat").read_text().splitlines()[:2]
    for name, value in zip(names.split(), values.split(), strict=True):
        if name.startswith(("TCPHystart", "TCPTimeouts", "TCPLossProbes")):
            fields[name] = int(value)
    return fields


def measure(relay: str, trial: Trial) -> dict[str, Any]:
    state = STATES[trial.state]
    seed = zlib.crc32(repr(astuple(trial)).encode())
    result = asdict(trial)
    with open_link(relay, trial.round_trip_ms, state.loss, seed) as link, connect(link) as (sender, receiver):
        if state.earlier_bytes:
            result["earlier_ms"] = transfer(sender, receiver, state.earlier_bytes)
        sleep(state.silence_s)
        result["before"] = snapshot(link, sender)
        result["time_ms"] = transfer(sender, receiver, trial.size)
        result["after"] = snapshot(link, sender)
        result["ss_sender"] = run("ss", "-N", link.sender, "-Htinm")
        result["ss_receiver"] = run("ss", "-N", link.receiver, "-Htinm")
    result["retransmits"] = result["after"]["retransmits"] - result["before"]["retransmits"]
    result["relay"] = link.counters
    return result


def plan(states: list[str]) -> list[Trial]:
    """Repetitions lie far apart, so that a disturbance does not hit all those of one case."""
    trials = [
        Trial(name, *case)
        for name, state in STATES.items()
        if name in states
        for case in product(state.round_trips_ms, state.sizes, range(1, state.repetitions + 1))
    ]
    return sorted(trials, key=lambda trial: trial.repetition)


def check(relay: str) -> None:
    print(f"Linux {os.uname().release}, {SYSCTLS}")
    for round_trip_ms in ROUND_TRIPS_MS:
        with open_link(relay, round_trip_ms) as link, inside(link.sender):
            print(f"{round_trip_ms} ms:", *run("ping", "-nq", "-c20", "-i0.25", RECEIVER).splitlines()[-2:])
    size = 200_000_000
    with open_link(relay, 0) as link, connect(link) as (sender, receiver):
        time_ms = transfer(sender, receiver, size)
    print(f"without delay: {size / time_ms / 1000:.0f} MB/s, {link.counters}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--check", action="store_true", help="only measure the delay and the capacity of the relay")
    parser.add_argument("--state", action="append", choices=STATES, help="default: all")
    parser.add_argument("--details", default=os.devnull, metavar="FILE", help="windows and counters, as JSON lines")
    arguments = parser.parse_args()
    if os.geteuid():
        parser.error("network namespaces need root")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))  # unwinds, which removes the namespaces

    with tempfile.TemporaryDirectory() as folder:
        relay = f"{folder}/relay"
        run("cc", "-O2", "-Wall", "-Wextra", "-o", relay, str(Path(__file__).with_name("relay.c")), "-lm")
        os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(10))
        if arguments.check:
            check(relay)
            return
        with open(arguments.details, "w") as details:
            print("state,round_trip_ms,bytes,repetition,time_ms,retransmits")
            for trial in plan(arguments.state or list(STATES)):
                result = measure(relay, trial)
                print(*astuple(trial), f"{result['time_ms']:.1f}", result["retransmits"], sep=",", flush=True)
                print(json.dumps(result), file=details, flush=True)


if __name__ == "__main__":
    main()
