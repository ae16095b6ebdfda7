"""One trial of Patroni or Redis Sentinel. measure.py starts it in new network and process namespaces.

Machine i has the address 127.0.0.(10 + i) and a group id, by which nftables marks its connections.
Machine 0 holds the first primary, and machine 9 an etcd that stands apart. The client reaches every live machine.
"""

import json
import os
import random
import select
import shutil
import signal
import subprocess
import sys
import threading
import urllib.request
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import pairwise
from pathlib import Path
from time import monotonic as now
from time import sleep
from typing import Any

with suppress(ImportError):  # Only a trial needs the drivers, and measure.py checks for them before it.
    import psycopg2
    import redis.sentinel

    ERRORS = (OSError, psycopg2.Error, redis.RedisError)

RATE, TIMEOUT, WARM_UP, GROUP, APART = 20, 1.0, 10.0, 61000, 9


@dataclass
class Setup:
    system: str
    fault: str  # kill, kill-postgres, crash, stop, pause, partition or none
    synod: str  # the same fault in Synod's words
    settings: dict[str, Any] = field(default_factory=dict)
    target: str = "primary"  # or standby (the synchronous one), or etcd
    lasts: float = 0  # seconds; 0 is for good
    watch: float = 50  # seconds after the fault
    nodes: int = 3
    polls: bool = False  # the Redis client also asks a Sentinel every second
    etcd_leader: int | None = None  # if given, every machine has an etcd member, and this one leads


def host(machine: int) -> str:
    return f"127.0.0.{10 + machine}"


def postgres_folder() -> Path | None:
    """Finds the programs of the newest PostgreSQL server. A version may have only its client installed."""
    folders = [it.parent for it in Path("/usr/lib/postgresql").glob("[0-9]*/bin/postgres")]
    return max(folders, key=lambda it: float(it.parent.name), default=None)


def until(test: Callable[[], object], step: float = 0.3) -> None:
    end = now() + 120
    while now() < end:
        with suppress(*ERRORS):
            if test():
                return
        sleep(step)
    raise TimeoutError("the cluster did not become ready")


def nft(*lines: str) -> None:
    subprocess.run(["nft", "-f", "-"], input="\n".join(lines) + "\n", text=True, check=True)


def start(machine: int, log: str, *command: str) -> None:
    with open(f"{log}{machine}.log", "a") as out:
        subprocess.Popen(command, stdout=out, stderr=out, user="postgres", group=GROUP + machine)


def send(machine: int, number: int, names: tuple[str, ...] = ()) -> None:
    """Signals a machine's processes. The namespace shows only those of this trial."""
    for status in Path("/proc").glob("[0-9]*/status"):
        with suppress(OSError):
            text = status.read_text()
            if f"Gid:\t{GROUP + machine}\t" in text and (not names or text.split()[1] in names):
                os.kill(int(status.parent.name), number)


class Redis:
    service: tuple[str, ...] = ("redis-server",)

    def __init__(self, setup: Setup) -> None:
        self.setup, self.asked = setup, now()
        settings, machines = dict(setup.settings), range(setup.nodes)
        down_after = settings.pop("down-after-milliseconds", 30000)
        for i in machines:
            common = f"bind {host(i)}\nprotected-mode no\n"
            Path(f"r{i}.conf").write_text(
                f"{common}dbfilename {i}.rdb\nreplica-announce-ip {host(i)}\n"
                + "".join(f"{key} {value}\n" for key, value in settings.items())
                + (f"replicaof {host(0)} 6379\n" if i else "")
            )
            Path(f"s{i}.conf").write_text(
                f"{common}sentinel announce-ip {host(i)}\nsentinel monitor m {host(0)} 6379 {setup.nodes - 1}\n"
                f"sentinel down-after-milliseconds m {down_after}\n"
            )
            for name in "rs":
                shutil.chown(f"{name}{i}.conf", "postgres")
            self.boot(i)
        until(lambda: str(redis.Redis(host(0)).info("replication")).count("online") == setup.nodes - 1)
        for i in machines:
            start(i, "sentinel", "redis-sentinel", f"s{i}.conf")
            sleep(random.random())
        self.pool = redis.sentinel.Sentinel([(host(i), 26379) for i in reversed(machines)], socket_timeout=TIMEOUT)
        until(lambda: all(one.sentinel_master("m")[key] == setup.nodes - 1
                          for one in self.pool.sentinels for key in ("num-slaves", "num-other-sentinels")))
        self.client = self.pool.master_for("m")

    def boot(self, machine: int) -> None:
        start(machine, "redis", "redis-server", f"r{machine}.conf")

    def align(self, phase: float) -> None:
        sleep(10 * phase)  # the period of a Sentinel's INFO
        self.asked = now() - random.random()

    def victim(self) -> int:
        return 0

    def write(self, number: int) -> None:
        if self.setup.polls and now() > self.asked + 1:
            self.asked = now()
            self.client.connection_pool.get_master_address()
        self.client.rpush("k", number)

    def kept(self) -> set[int]:
        return {int(it) for it in self.pool.master_for("m").lrange("k", 0, -1)}


class Link:
    """A connection to PostgreSQL with a deadline for each statement."""

    def __init__(self, machine: int) -> None:
        self.machine = machine
        self.connection: Any = None

    def wait(self, end: float) -> None:
        while state := self.connection.poll():
            it, reads = [self.connection], state == psycopg2.extensions.POLL_READ
            if not any(select.select(it if reads else [], [] if reads else it, [], max(0, end - now()))):
                raise TimeoutError

    def ask(self, statement: str) -> list[Any]:
        end = now() + TIMEOUT
        try:
            if self.connection is None:
                self.connection = psycopg2.connect(
                    host=host(self.machine), user="postgres", sslmode="disable", gssencmode="disable", async_=True
                )
                self.wait(end)
            cursor = self.connection.cursor()
            cursor.execute(statement)
            self.wait(end)
            return [row[0] for row in cursor] if cursor.description else []
        except ERRORS:
            self.connection = None
            raise


def etcd(machine: int, call: str, **body: str) -> Any:
    url = f"http://{host(machine)}:2379/v3/maintenance/{call}"
    with urllib.request.urlopen(url, json.dumps(body).encode(), 3) as reply:
        return json.load(reply)


def boot_etcd(machine: int, members: list[int], *flags: str) -> None:
    url, peers = f"http://{host(machine)}", ",".join(f"e{i}=http://{host(i)}:2380" for i in members)
    start(machine, "etcd", "etcd", f"--name=e{machine}", f"--initial-cluster={peers}", *flags,
          f"--listen-peer-urls={url}:2380", f"--initial-advertise-peer-urls={url}:2380",
          f"--listen-client-urls={url}:2379", f"--advertise-client-urls={url}:2379")


def start_etcd(members: list[int], leader: int | None, *flags: str) -> None:
    for i in members:
        boot_etcd(i, members, *flags)
    until(lambda: all(etcd(i, "status").get("leader") for i in members))
    if leader is not None:
        ids = [etcd(i, "status")["header"]["member_id"] for i in members]
        elected = members[ids.index(etcd(members[0], "status")["leader"])]
        etcd(elected, "transfer-leadership", targetID=ids[members.index(leader)])


class Patroni:
    """Its client stays with a server until a write fails. Then it asks all for their role every 100 ms."""

    service: tuple[str, ...] = ("patroni", "postgres")

    def __init__(self, setup: Setup) -> None:
        self.setup, self.link, self.searching = setup, Link(0), threading.Event()
        self.stores = self.start_stores()
        self.boot(0)
        until(lambda: "initialized a new cluster" in Path("patroni0.log").read_text())
        until(lambda: not self.link.ask("create table if not exists t (n int)"))
        for i in range(1, setup.nodes):
            self.boot(i)
            sleep(random.uniform(1, 3))
        until(lambda: len(self.standbys("state = 'streaming'")) == setup.nodes - 1)
        if setup.settings.get("synchronous_mode"):
            until(lambda: self.standbys("sync_state in ('sync', 'quorum')"))
        for i in range(setup.nodes):
            threading.Thread(target=self.search, args=[Link(i)], daemon=True).start()

    def start_stores(self) -> list[int]:
        """Starts etcd, and returns its machines."""
        members = [APART] if self.setup.etcd_leader is None else list(range(self.setup.nodes))
        start_etcd(members, self.setup.etcd_leader)
        return members

    def boot(self, machine: int) -> None:
        def address(port: int) -> dict[str, str]:
            return dict.fromkeys(("listen", "connect_address"), f"{host(machine)}:{port}")

        Path(f"p{machine}.yml").write_text(json.dumps({
            "scope": "c", "name": f"n{machine}", "restapi": address(8008), "watchdog": {"mode": "off"},
            "etcd3": {"hosts": [f"{host(i)}:2379" for i in self.stores]},
            "bootstrap": {
                "dcs": {**self.setup.settings, "postgresql": {"use_pg_rewind": True}},
                "initdb": ["no-sync", {"wal-segsize": "1"}],
            },
            "postgresql": {
                **address(5432), "data_dir": f"{Path.cwd()}/pg{machine}", "pgpass": f"{Path.cwd()}/pgpass{machine}",
                "bin_dir": str(postgres_folder()),
                "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "copy"}},
                "pg_hba": [f"host {it} all 127.0.0.0/8 trust" for it in ("all", "replication")],
                "basebackup": {"checkpoint": "fast"},
                "parameters": {"unix_socket_directories": "", "shared_buffers": "16MB", "dynamic_shared_memory_type": "mmap"},
            },
        }))
        start(machine, "patroni", "patroni", f"p{machine}.yml")

    def standbys(self, where: str) -> list[int]:
        names = Link(0).ask(f"select application_name from pg_stat_replication where {where}")
        return [int(it[1:]) for it in names if it != "pg_basebackup"]

    def align(self, phase: float) -> None:
        """Makes the fault fall at this share of the primary's loop."""
        def loops() -> int:
            return Path("patroni0.log").read_text().count("the leader with the lock")

        sleep(3)
        seen, period = loops(), self.setup.settings.get("loop_wait", 10)
        until(lambda: loops() > seen, 0.05)
        sleep((phase * period - WARM_UP) % period)

    def victim(self) -> int:
        if self.setup.target == "standby":
            return self.standbys("sync_state = 'sync'")[0]
        return APART if self.setup.target == "etcd" else 0

    def search(self, link: Link) -> None:
        while self.searching.wait(600):
            with suppress(*ERRORS):
                if link.ask("select pg_is_in_recovery()") == [False]:
                    self.link = Link(link.machine)
                    self.searching.clear()
            sleep(0.1)

    def write(self, number: int) -> None:
        if self.searching.is_set():
            raise ConnectionError
        try:
            self.link.ask(f"insert into t values ({number})")
        except ERRORS:
            self.searching.set()
            raise

    def kept(self) -> set[int]:
        return set(self.link.ask("select n from t"))


def strike(victim: int, fault: str, service: tuple[str, ...]) -> None:
    """Sends the signal that belongs to a fault, if there is one."""
    signals = {
        "crash": (signal.SIGKILL, ()), "pause": (signal.SIGSTOP, ()), "kill": (signal.SIGKILL, service),
        "kill-postgres": (signal.SIGKILL, ("postgres",)), "stop": (signal.SIGTERM, service[:1]),
    }
    if fault in signals:
        send(victim, *signals[fault])


def inject(setup: Setup, cluster: Redis | Patroni, victim: int) -> None:
    Path("fault.log").write_text(subprocess.getoutput("date +%T.%3N") + f" {setup.fault} n{victim}\n")
    if setup.fault in ("crash", "partition"):
        rule, mark = "add rule ip t cut", victim + 1
        others = f"ct mark != {{ 0, {mark} }}" if setup.fault == "partition" else ""
        nft(f"{rule} ct mark {mark} ct original ip daddr != {host(victim)} drop",
            f"{rule} {others} ct original ip daddr {host(victim)} drop")
    strike(victim, setup.fault, cluster.service)
    if setup.lasts:
        sleep(setup.lasts)
        nft("flush chain ip t cut")
        if setup.fault == "pause":
            send(victim, signal.SIGCONT)
        elif setup.fault in ("kill", "stop"):
            cluster.boot(victim)


def require_namespaces() -> None:
    if os.getppid() != 1 or subprocess.check_output(["ip", "link", "show", "up"]):
        sys.exit("Run measure.py, which makes the namespaces.")


def prepare_network() -> None:
    """Marks the connections that machine i opens with i + 1."""
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    nft("add table ip t", "add chain ip t cut { type filter hook input priority 0; }",
        "add chain ip t tag { type filter hook output priority 0; }",
        *(f"add rule ip t tag ct state new meta skgid {GROUP + i} ct mark set {i + 1}" for i in range(APART + 1)))


def trial(setup: Setup, phase: float) -> dict[str, object]:
    prepare_network()
    cluster = Patroni(setup) if setup.system == "patroni" else Redis(setup)
    victim = cluster.victim()
    cluster.align(phase)
    threading.Timer(WARM_UP, inject, [setup, cluster, victim]).start()
    acknowledged: dict[int, float] = {}
    begin, stall = now(), 0.0
    while now() < begin + WARM_UP + setup.watch:
        number = int((now() - begin) * RATE) + 1
        due = begin + number / RATE
        sleep(max(0, due - now()))
        stall = max(stall, now() - due)
        with suppress(*ERRORS):
            cluster.write(number)
            acknowledged[number] = now()
    times = [*acknowledged.values(), now()]
    recovered = times[-1] - times[-2] < 1
    return {
        "outage_s": round(max(b - a for a, b in pairwise(times)), 2), "recovered": int(recovered),
        "lost": len(acknowledged.keys() - cluster.kept()) if recovered else "", "acknowledged": len(acknowledged),
        "stall_ms": round(stall * 1000), "load": round(os.getloadavg()[0], 1),
    }


if __name__ == "__main__":
    require_namespaces()
    print(json.dumps(trial(Setup(**json.loads(sys.argv[1])), float(sys.argv[2]))))
