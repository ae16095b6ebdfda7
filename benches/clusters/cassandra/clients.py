"""The clients of a Cassandra cluster, and one trial with them. Only this module needs the Python driver."""

import json
import logging
import os
import random
import subprocess
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from itertools import combinations, pairwise
from time import gmtime, sleep, strftime, time
from typing import Any, NamedTuple

from cassandra import ConsistencyLevel, DriverException
from cassandra import cluster as driver
from cassandra.policies import DCAwareRoundRobinPolicy, TokenAwarePolicy
from cluster import DOWN, HINTS_SENT, JAVA, SEED, THRIFTY, UP, Cluster, host, until
from setups import CENTRES, KEYS, LEAD_SECONDS, RATE, Row, Schedule, Watcher

COLUMNS = "(k text primary key, v int)"
NOTHING = -1  # the value of a key that was never written
RING_SIZE = 2**64


class Request(NamedTuple):
    start: float
    end: float
    result: str  # "ok", "stale", or the name of an error

    @property
    def failed(self) -> bool:
        return self.result not in ("ok", "stale")


def sleep_until(moment: float) -> None:
    sleep(max(0, moment - time()))


def connect(centre: str) -> driver.Session:
    """A session with the driver's default policy. Its profile `shuffled` picks a random replica instead of the first."""
    profiles = {
        name: driver.ExecutionProfile(TokenAwarePolicy(DCAwareRoundRobinPolicy(centre), shuffle_replicas=name == "shuffled"))
        for name in (driver.EXEC_PROFILE_DEFAULT, "shuffled")
    }
    contact = host(CENTRES[centre][0])
    return driver.Cluster([contact], execution_profiles=profiles, protocol_version=5).connect(wait_for_all_pools=True)


def make_keyspace(session: driver.Session, name: str, copies: int) -> None:
    replication = {"class": "NetworkTopologyStrategy", "replication_factor": copies}
    session.execute(f"create keyspace if not exists {name} with replication = {replication}", timeout=60)


def prepare(cluster: Cluster) -> None:
    """Opens the driver's log, and makes the table that `is_whole` reads."""
    logging.basicConfig(filename=cluster.logs / "driver.log", level="INFO", format="%(asctime)s %(message).200s", force=True)
    session = connect("a")
    make_keyspace(session, "health", cluster.layout.copies)
    session.execute(f"create table health.t {COLUMNS}", timeout=60)
    session.cluster.shutdown()


def is_whole(session: driver.Session) -> bool:
    """Whether every node of the session can coordinate reads at ALL."""
    try:
        read = session.prepare("select v from health.t where k=?")
        read.consistency_level = ConsistencyLevel.ALL
        for node in list(session.get_pool_state()):
            for key in range(10):
                session.execute(read, [str(key)], host=node)
    except (DriverException, driver.NoHostAvailable):
        return False
    return True


def open_sessions(cluster: Cluster) -> list[driver.Session]:
    """A new session for each data centre, once the cluster is whole."""
    for node in cluster.layout.nodes:
        cluster.await_cql(node)
    sessions = [connect(centre) for centre in cluster.layout.centres]
    until(lambda: all(map(is_whole, sessions)), "the cluster to heal", every=1)
    return sessions


def new_table(session: driver.Session, schedule: Schedule, watcher: Watcher) -> str:
    """Timeouts raise a table's 99th percentile, which switches its speculative retries off. So no two loads share a table."""
    keyspace, copies = schedule.keyspace, schedule.layout.copies
    if watcher.shuffles:  # The driver shuffles a keyspace's replicas in place, which would disturb other loads.
        keyspace = "shuffled"
    elif watcher.variant == "single":
        keyspace, copies = "single", 1
    make_keyspace(session, keyspace, copies)
    table = f"{keyspace}.t{random.getrandbits(32)}"
    options = "with gc_grace_seconds = 0" if watcher.variant == "nohints" else ""
    session.execute(f"create table {table} {COLUMNS} {options}", timeout=60)
    return table


class PythonLoad:
    """A watcher's requests, which take the sessions in turn. A write stores its number, so newer values are greater."""

    def __init__(self, watcher: Watcher, table: str, sessions: list[driver.Session]) -> None:
        self.watcher, self.sessions = watcher, sessions
        self.reads = [it.prepare(f"select v from {table} where k=?") for it in sessions]
        self.writes = [it.prepare(f"update {table} set v=? where k=?") for it in sessions]
        self.prefix = f"{random.getrandbits(40):x}-"  # gives each load other places on the ring
        self.acknowledged: dict[str, int] = {}  # the newest value of each key
        self.sent: list[int] = []
        self.done: list[Request] = []

    def send(self, number: int) -> None:
        """Sends a request, and does not wait for its answer."""
        turn = number % len(self.sessions)
        key = f"{self.prefix}{number if self.watcher.only_writes else random.randrange(KEYS)}"
        is_write = self.watcher.only_writes or random.random() < 0.5
        query = self.writes[turn].bind([number, key]) if is_write else self.reads[turn].bind([key])
        query.consistency_level = ConsistencyLevel.name_to_value[self.watcher.level]
        start, expected = time(), self.acknowledged.get(key, NOTHING)

        def answered(rows: list[Any] | None) -> None:
            if is_write:
                self.acknowledged[key] = max(number, self.acknowledged.get(key, NOTHING))
            is_stale = not is_write and value(rows) < expected
            self.done.append(Request(start, time(), "stale" if is_stale else "ok"))

        def failed(error: Exception) -> None:
            name = "Unavailable" if "Unavailable" in repr(error) else type(error).__name__  # NoHostAvailable may wrap it
            self.done.append(Request(start, time(), name))

        profile = "shuffled" if self.watcher.shuffles else driver.EXEC_PROFILE_DEFAULT
        self.sent.append(number)
        self.sessions[turn].execute_async(query, execution_profile=profile).add_callbacks(answered, failed)

    def burst(self, fault: float) -> None:
        """Adds about 200 writes a second from two seconds before the fault until just after it, to show a short loss."""
        sleep_until(fault - 2)
        for number in range(420):
            self.send(1_000_000 + number)
            sleep(0.005)

    def finish(self) -> list[Request]:
        until(lambda: len(self.done) >= len(self.sent), "the last answers")
        return self.done

    def lost(self, session: driver.Session) -> int:
        """The number of keys whose newest acknowledged value no replica has."""
        read = session.prepare(self.reads[0].query_string)
        read.consistency_level = ConsistencyLevel.ALL
        return sum(value(session.execute(read, [key]).all()) < newest for key, newest in self.acknowledged.items())


def value(rows: list[Any] | None) -> int:
    return int(rows[0].v) if rows else NOTHING


class JavaLoad:
    """A watcher's requests, sent by Watch.java to data centre a."""

    def __init__(self, watcher: Watcher, table: str, seconds: int, cluster: Cluster) -> None:
        self.watcher = watcher
        command = [*JAVA, *THRIFTY, "-Xmx64m", "-cp", "classes:driver/*", "Watch", str(seconds), table, watcher.level, host(SEED)]
        with open(cluster.logs / "java.log", "a") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True)
        assert self.process.stdout
        if self.process.stdout.readline() != "ready\n":
            raise RuntimeError(f"Watch.java did not start. See {log.name}")

    def begin(self) -> None:
        print(file=self.process.stdin, flush=True)

    def finish(self) -> list[Request]:
        lines = self.process.communicate(timeout=30)[0].splitlines()
        return [Request(int(start) / 1000, int(end) / 1000, result) for start, end, result in map(str.split, lines)]


def run_fault(cluster: Cluster, schedule: Schedule, start: float) -> tuple[float, float]:
    """Injects and heals the fault. Returns when it did each."""
    sleep_until(start)
    cluster.inject(schedule.how, schedule.nodes)
    hit = time()
    sleep_until(start + schedule.seconds)
    cluster.heal(schedule.how, schedule.nodes)
    return hit, time()


def run_loads(loads: list[PythonLoad], start: float, seconds: int) -> float:
    """Sends evenly paced requests. Returns the longest time by which it was late."""
    stall = 0.0
    for number in range(seconds * RATE):
        due = start + number / RATE
        sleep_until(due)
        stall = max(stall, time() - due)
        for load in loads:
            load.send(number)
    return stall


def figures(requests: list[Request], lost: int | None, hit: float, healed: float, end: float) -> Row:
    """The columns of trials.csv that count a watcher's requests."""
    answers = sorted([it.end for it in requests if not it.failed] + [end])
    failed = [it.start for it in requests if it.failed]
    stale = [it.start for it in requests if it.result == "stale"]
    return {
        "requests": len(requests),
        "outage": round(max(b - a for a, b in pairwise(answers)), 2),
        "failed": len(failed),
        "failed_in_fault": sum(hit <= start < healed for start in failed),
        "over_1s": sum(it.end - it.start > 1 for it in requests if not it.failed),
        "stale": len(stale),
        "stale_after_heal": sum(start > healed for start in stale),
        "lost": lost,
        "last_failed_s": round(max(failed) - hit, 1) if failed else None,
        "last_stale_s": round(max(stale) - hit, 1) if stale else None,
    }


def events(cluster: Cluster, node: int, hit: float, healed: float) -> Row:
    """The columns of trials.csv that come from the seed's log."""
    delays = {
        "down_s": cluster.logged(SEED, DOWN, node, hit),
        "up_s": cluster.logged(SEED, UP, node, healed - 0.1),  # Packets flow a little before the firewall's command returns.
        "hints_s": cluster.logged(SEED, HINTS_SENT, node, healed),
    }
    return {column: None if delay is None else round(delay, 1) for column, delay in delays.items()}


def trial(cluster: Cluster, schedule: Schedule) -> Iterator[Row]:
    """Runs a schedule and waits until the cluster is whole again. Yields a row for each watcher."""
    sessions, seconds = open_sessions(cluster), schedule.load_seconds
    tables = {it: new_table(sessions[0], schedule, it) for it in schedule.watchers}
    python = [PythonLoad(it, table, sessions) for it, table in tables.items() if not it.is_java]
    java = [JavaLoad(it, table, seconds, cluster) for it, table in tables.items() if it.is_java]
    sleep(2 * random.random())

    for load in java:
        load.begin()
    fault_start, load_start = time() + LEAD_SECONDS, time() + random.random() / RATE
    with ThreadPoolExecutor(1 + len(python)) as threads:
        fault = threads.submit(run_fault, cluster, schedule, fault_start)
        bursts = [threads.submit(it.burst, fault_start) for it in python if it.watcher.only_writes]
        stall = run_loads(python, load_start, seconds)
    for burst in bursts:
        burst.result()  # raises the thread's error, if any
    hit, healed = fault.result()
    loads: list[PythonLoad | JavaLoad] = [*python, *java]
    results = {it.watcher.name: it.finish() for it in loads}
    (cluster.logs / f"{schedule.name}-{hit:.0f}.json").write_text(json.dumps({"hit": hit, "healed": healed, **results}))

    fresh = open_sessions(cluster)  # The old ones may wait long before they reconnect.
    lost = {it.watcher.name: it.lost(fresh[0]) for it in python}
    for session in sessions + fresh:
        session.cluster.shutdown()
    logged = events(cluster, schedule.nodes[-1], hit, healed)
    for name, requests in results.items():
        errors = Counter(it.result for it in requests if it.failed)
        yield {
            "fault": schedule.name, "watcher": name,
            **figures(requests, lost.get(name), hit, healed, load_start + seconds), **logged,
            "errors": " ".join(f"{error}:{count}" for error, count in errors.items()),
            "stall_ms": round(stall * 1000), "load": round(os.getloadavg()[0], 1), "utc": strftime("%T", gmtime(hit)),
        }


def shared_ranges(cluster: Cluster) -> dict[tuple[int, int], float]:
    """For each pair of nodes, the share of the ring that has both as replicas."""
    session = connect("a")
    tokens = session.cluster.metadata.token_map
    shares = dict.fromkeys(combinations(cluster.layout.nodes, 2), 0.0)
    for start, end in pairwise([*tokens.ring, tokens.ring[0]]):
        replicas = {it.address for it in tokens.get_replicas("health", tokens.token_class(start.value + 1))}
        for pair in shares:
            if set(map(host, pair)) <= replicas:
                shares[pair] += (end.value - start.value) % RING_SIZE / RING_SIZE
    session.cluster.shutdown()
    return shares
