#!/usr/bin/env python3
"""Measures failover and outage of an etcd cluster on loopback, and writes one row of CSV for each trial."""

import argparse
import contextlib
import csv
import datetime
import http.client
import itertools
import json
import random
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import FrameType
from typing import Any

HOST = "127.0.0.1"
SIGNALS = {"kill": signal.SIGKILL, "follower": signal.SIGKILL, "freeze": signal.SIGSTOP, "stop": signal.SIGTERM}
PROBE_INTERVAL = 0.05
DEADLINE = 0.5


class Member:
    """One etcd process, with its ports and its log."""

    def __init__(self, number: int, args: argparse.Namespace, folder: Path) -> None:
        peers = [f"http://{HOST}:{args.port + 2 * other + 1}" for other in range(args.nodes)]
        self.port: int = args.port + 2 * number
        self.log = folder / f"n{number}.log"
        flags = {
            "name": f"n{number}",
            "data-dir": folder / f"n{number}",
            "listen-client-urls": f"http://{HOST}:{self.port}",
            "advertise-client-urls": f"http://{HOST}:{self.port}",
            "listen-peer-urls": peers[number],
            "initial-advertise-peer-urls": peers[number],
            "initial-cluster": ",".join(f"n{other}={url}" for other, url in enumerate(peers)),
            "election-timeout": args.election_timeout,
            "heartbeat-interval": args.heartbeat_interval,
            # These are the defaults only from 3.5 on.
            "pre-vote": "true",
            "logger": "zap",
            "unsafe-no-fsync": "true",
        }
        self.command = [args.etcd, *(f"--{name}={value}" for name, value in flags.items())]
        self.process = self.spawn()

    def spawn(self) -> subprocess.Popen[bytes]:
        with self.log.open("ab") as log:
            return subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def end(self) -> None:
        self.process.kill()
        self.process.wait()

    def post(self, path: str, body: dict[str, str]) -> dict[str, Any] | None:
        """Returns the answer, or None for an error or a timeout. Raises ConnectionRefusedError."""
        with contextlib.closing(http.client.HTTPConnection(HOST, self.port, timeout=DEADLINE)) as connection:
            try:
                connection.request("POST", path, json.dumps(body))
                response = connection.getresponse()
                return dict(json.load(response)) if response.status == 200 else None
            except ConnectionRefusedError:
                raise
            except (OSError, ValueError, http.client.HTTPException):
                return None

    def write(self) -> bool:
        return self.post("/v3/kv/put", {"key": "aw==", "value": "dg=="}) is not None

    def elections_won(self) -> list[float]:
        """Returns the times at which its log says that it became leader."""
        lines = self.log.read_text(errors="replace").splitlines(keepends=True)
        won = [json.loads(line)["ts"] for line in lines if "became leader" in line and line.endswith("}\n")]
        return [datetime.datetime.fromisoformat(stamp).timestamp() for stamp in won]


def wait_until(what: str, condition: Callable[[], bool]) -> None:
    end = time.monotonic() + 60
    while not condition():
        if time.monotonic() > end:
            sys.exit(f"error: waited 60 s for {what}; are the ports free? Choose others with --port")
        time.sleep(0.1)


def leader(members: list[Member]) -> Member | None:
    """Returns the leader if all members name it and accept a write."""
    try:
        states = [member.post("/v3/maintenance/status", {}) or {} for member in members]
        if len({state.get("leader") for state in states}) > 1 or not all(member.write() for member in members):
            return None
    except ConnectionRefusedError:
        return None
    leads = (state and state.get("leader") == state["header"]["member_id"] for state in states)
    return next((member for member, is_leader in zip(members, leads) if is_leader), None)


class Probe(threading.Thread):
    """Sends a new write to the members in turn, and notes when each is acknowledged and how late the thread ran."""

    def __init__(self, members: list[Member]) -> None:
        super().__init__(daemon=True)
        self.members = members
        self.done = threading.Event()
        self.acknowledged: list[float] = []
        self.stall = 0.0

    def send(self, turn: int) -> None:
        for attempt in (turn, turn + 1):
            with contextlib.suppress(ConnectionRefusedError):
                if self.members[attempt % len(self.members)].write():
                    self.acknowledged.append(time.time())
                return

    def run(self) -> None:
        with ThreadPoolExecutor(round(2 * DEADLINE / PROBE_INTERVAL)) as pool:
            turn = 0
            while not self.done.is_set():
                pool.submit(self.send, turn)
                turn += 1
                before = time.monotonic()
                time.sleep(PROBE_INTERVAL)
                self.stall = max(self.stall, time.monotonic() - before - PROBE_INTERVAL)


def trial(members: list[Member], fault: str) -> list[float | None]:
    """Returns the failover, the longest gap between writes and the longest scheduling delay, in seconds."""
    wait_until("a leader", lambda: leader(members) is not None)
    probe = Probe(members)
    probe.start()
    time.sleep(random.uniform(1.5, 2.5))
    chief = leader(members)
    victim = random.choice([it for it in members if it is not chief]) if fault == "follower" else chief
    start = time.time()

    def elected() -> list[float]:
        return [at for member in members for at in member.elections_won() if at >= start - 0.001]

    if fault == "rolling":
        for member in members:
            member.process.terminate()
            member.process.wait(30)
            time.sleep(2)
            member.process = member.spawn()
            time.sleep(5)
    elif victim:
        victim.process.send_signal(SIGNALS[fault])
        wait_until("an election", lambda: fault == "follower" or bool(elected()))
        time.sleep(2)
    probe.done.set()
    probe.join()
    if fault != "rolling" and victim:
        victim.end()
        victim.process = victim.spawn()
    times = sorted(probe.acknowledged)
    gap = max((after - before for before, after in itertools.pairwise(times) if after > start), default=None)
    failover = min(elected()) - start if elected() and fault not in ("rolling", "follower") else None
    return [failover, gap if victim else None, probe.stall]


def interrupt(_number: int, _frame: FrameType | None) -> None:
    raise KeyboardInterrupt


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--etcd", default="etcd", help="the program")
    parser.add_argument("--fault", choices=[*SIGNALS, "rolling"], default="kill")
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--trials", type=int, default=100)
    parser.add_argument("--election-timeout", type=int, default=1000, metavar="MS")
    parser.add_argument("--heartbeat-interval", type=int, default=100, metavar="MS")
    parser.add_argument("--port", type=int, default=23790, help="the first of two ports for each member")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, interrupt)
    table = csv.writer(sys.stdout, lineterminator="\n")
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as running:
        members = []
        for number in range(args.nodes):
            try:
                members.append(Member(number, args, Path(folder)))
            except OSError as error:
                sys.exit(f"error: cannot start {args.etcd}: {error.strerror}; install etcd, or name it with --etcd")
            running.callback(members[-1].end)
        table.writerow(["trial", "failover_ms", "probe_gap_ms", "stall_ms"])
        for number in range(args.trials):
            times = trial(members, args.fault)
            table.writerow([number, *("" if it is None else round(it * 1000) for it in times)])
            sys.stdout.flush()


if __name__ == "__main__":
    with contextlib.suppress(KeyboardInterrupt):
        main()
