"""One trial of a schedule of faults. measure.py starts it in new network and process namespaces.

The machines, the servers, and the clients of Patroni and Redis are those of ../failover/clusters.py.
"""

import json
import os
import signal
import socket
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from itertools import pairwise, product
from pathlib import Path
from time import monotonic as now
from time import sleep

sys.path.append(str(Path(__file__).resolve().parents[1] / "failover"))

import clusters
from clusters import RATE, WARM_UP, Setup, host, nft
from schedule import MACHINES, Fault, Schedule, parse

CLIENT = -1  # as a machine's number: its connections keep the mark 0
PRE_VOTE = "--pre-vote"  # not yet the default in etcd 3.4
ETCD_TIMEOUT_S, ETCD_WRITERS = 0.5, 24
SENTINEL_OPTIONS = ["failover-timeout", "parallel-syncs"]  # The base class sets down-after-milliseconds.
RECOVERED_S = 1.2  # A cluster has recovered if a write succeeded this close to the end.
LISTED_GAP_S = 0.6  # Longer gaps go into the column `gaps`.


class Etcd:
    """Its client sends each write to the next member, on a new connection."""

    service: tuple[str, ...] = ("etcd",)

    def __init__(self, schedule: Schedule) -> None:
        self.members = list(range(schedule.nodes))
        self.flags = [PRE_VOTE, *(f"--{key}={json.dumps(value)}" for key, value in schedule.settings.items())]
        clusters.start_etcd(self.members, 0, *self.flags)

    def boot(self, machine: int) -> None:
        clusters.boot_etcd(machine, self.members, *self.flags)

    def boot_companion(self, machine: int) -> None:
        """Starts what runs on a machine beside the service: here, nothing."""

    def find(self, role: str) -> int:
        raise ValueError(f"etcd has no role {role!r}")

    def align(self, phase: float) -> None:
        sleep(2 * phase)  # the longest election timeout, by default

    def write(self, number: int) -> None:
        with socket.create_connection((host(number % len(self.members)), 2379), ETCD_TIMEOUT_S) as link:
            link.sendall(b'POST /v3/kv/put HTTP/1.0\r\nContent-Length: 14\r\n\r\n{"key":"aw=="}')
            status = link.recv(999).partition(b"\r\n")[0]
            if b" 200 " not in status:
                raise ConnectionError


class Sentinel(clusters.Redis):
    def __init__(self, schedule: Schedule) -> None:
        settings = dict(schedule.settings)
        options = {key: settings.pop(key) for key in SENTINEL_OPTIONS if key in settings}
        options["quorum"] = schedule.quorum or schedule.nodes // 2 + 1
        super().__init__(Setup("sentinel", fault="none", synod="", settings=settings, nodes=schedule.nodes))
        for sentinel in self.pool.sentinels:
            for key, value in options.items():
                sentinel.sentinel_set("m", key, value)

    def boot(self, machine: int) -> None:
        """The servers share a folder, so each needs its own name for its append-only files."""
        clusters.start(machine, "redis", "redis-server", f"r{machine}.conf", "--appenddirname", f"aof{machine}")

    def boot_companion(self, machine: int) -> None:
        clusters.start(machine, "sentinel", "redis-sentinel", f"s{machine}.conf")

    def find(self, role: str) -> int:
        address, _ = self.pool.discover_master("m")
        return next(it for it in MACHINES if host(it) == address)


class Patroni(clusters.Patroni):
    def __init__(self, schedule: Schedule) -> None:
        self.stores = schedule.etcd
        super().__init__(Setup("patroni", fault="none", synod="", settings=schedule.settings, nodes=schedule.nodes))

    def start_stores(self) -> list[int]:
        clusters.start_etcd(self.stores, self.stores[0], PRE_VOTE)
        return self.stores

    def boot(self, machine: int) -> None:
        if machine < self.setup.nodes:  # The other machines have only etcd.
            super().boot(machine)

    def boot_companion(self, machine: int) -> None:
        if machine in self.stores:
            clusters.boot_etcd(machine, self.stores, PRE_VOTE)

    def find(self, role: str) -> int:
        return self.standbys("sync_state = 'sync'")[0] if role == "standby" else self.link.machine


Cluster = Etcd | Sentinel | Patroni
SYSTEMS: dict[str, type[Cluster]] = {"etcd": Etcd, "sentinel": Sentinel, "patroni": Patroni}


def broken_links(fault: Fault, victims: list[int]) -> list[tuple[int, int]]:
    """The pairs of sender and receiver whose packets a fault drops."""
    if fault.kind == "crash":
        others = [CLIENT, *MACHINES]
    else:
        others = fault.others or [it for it in MACHINES if it not in victims]
    inward, outward = list(product(others, victims)), list(product(victims, others))
    return {"crash": inward + outward, "partition": inward + outward, "deaf": inward, "mute": outward}.get(fault.kind, [])


def drop_packets(chain: str, links: list[tuple[int, int]]) -> None:
    rules = [f"add chain ip t {chain} {{ type filter hook input priority 0; }}"]
    for sender, receiver in links:
        # Either end may have opened the connection, and its mark tells which.
        for opener, listener, direction in ((sender, receiver, "original"), (receiver, sender, "reply")):
            connection = f"ct mark {opener + 1} ct original ip daddr {host(listener)}"
            rules.append(f"add rule ip t {chain} {connection} ct direction {direction} drop")
    nft(*rules)


def inject(cluster: Cluster, chain: str, fault: Fault) -> None:
    """Begins a fault and, in time, ends it. Each has its own chain of rules, so faults may overlap."""
    victims = [cluster.find(it) if isinstance(it, str) else it for it in fault.on]
    drop_packets(chain, broken_links(fault, victims))
    for victim in victims:
        clusters.strike(victim, "crash" if fault.kind == "kill-all" else fault.kind, cluster.service)
    began = now()
    with open("fault.log", "a") as log:
        print(subprocess.getoutput("date +%T.%3N"), fault.kind, victims, file=log)
    if fault.lasts is None:
        return
    sleep(max(0, began + fault.lasts - now()))
    nft(f"flush chain ip t {chain}")
    for victim in victims:
        if fault.kind == "pause":
            clusters.send(victim, signal.SIGCONT)
        if fault.kind in ("crash", "kill-all"):
            cluster.boot_companion(victim)
        if fault.kind in ("crash", "kill-all", "kill", "stop"):
            cluster.boot(victim)


def run_client(cluster: Cluster, begin: float, end: float) -> tuple[dict[int, float], float]:
    """Writes at an even pace. Returns when each write was acknowledged, and the client's worst delay in seconds."""
    acknowledged: dict[int, float] = {}
    stall = 0.0

    def write(number: int) -> None:
        with suppress(*clusters.ERRORS):
            cluster.write(number)
            acknowledged[number] = now()

    with ThreadPoolExecutor(ETCD_WRITERS) as pool:
        while now() < end:
            number = int((now() - begin) * RATE) + 1
            due = begin + number / RATE
            sleep(max(0, due - now()))
            stall = max(stall, now() - due)
            if isinstance(cluster, Etcd):
                pool.submit(write, number)  # A silent member must not delay the writes to the others.
            else:
                write(number)
    return acknowledged, stall


def cpu_seconds() -> float:
    """The processor time of the trial's processes and of the children that they have reaped."""
    ticks = 0
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with suppress(OSError):
            after_name = stat.read_text().rpartition(")")[2].split()
            ticks += sum(map(int, after_name[11:15]))  # utime, stime, cutime and cstime
    return ticks / os.sysconf("SC_CLK_TCK")


def trial(schedule: Schedule, phase: float) -> dict[str, object]:
    clusters.prepare_network()
    cluster = SYSTEMS[schedule.system](schedule)
    cluster.align(phase)
    for i, fault in enumerate(schedule.faults):
        timer = threading.Timer(WARM_UP + fault.after, inject, [cluster, f"f{i}", fault])
        timer.daemon = True  # A fault may outlast the trial.
        timer.start()
    begin = now()
    warm = begin + WARM_UP
    acknowledged, stall = run_client(cluster, begin, warm + schedule.watch)
    end = now()

    recovered = end - max(acknowledged.values()) < RECOVERED_S
    lost = acknowledged.keys() - cluster.kept() if recovered and not isinstance(cluster, Etcd) else set()
    # Lost writes count as outage, except those from before the faults.
    times = sorted(at - warm for number, at in acknowledged.items() if number not in lost or at < warm)
    gaps = list(pairwise(times if recovered else [*times, end - warm]))
    return {
        "outage_s": round(max(b - a for a, b in gaps), 2), "recovered": int(recovered),
        "lost": len(lost), "acknowledged": len(acknowledged),
        "gaps": " ".join(f"{a:.1f}..{b:.1f}" for a, b in gaps if b - a > LISTED_GAP_S),
        "stall_ms": round(stall * 1000), "load": round(os.getloadavg()[0], 1), "cpu_s": cpu_seconds(),
    }


if __name__ == "__main__":
    clusters.require_namespaces()
    print(json.dumps(trial(parse(json.loads(sys.argv[1])), float(sys.argv[2]))))
