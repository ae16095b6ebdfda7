"""A Kafka cluster and one trial of it. measure.py starts it in new network, mount and process namespaces.

Machine i is a further network namespace with the address 10.77.i.2. A router between them drops the packets of a cut.
Machines 0 to 2 are brokers, machine 3 is a controller that stands apart, and machine 4 has the clients of Probe.java.
"""

import json
import os
import random
import signal
import subprocess
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial
from itertools import pairwise
from pathlib import Path
from time import gmtime, sleep, strftime, time
from typing import Any

BROKERS, APART, CLIENT, MACHINES = range(3), 3, 4, range(5)
CLUSTER_ID = "c3lub2Qta2Fma2EtdGVzdA"
JAVA = [
    "java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xms128m", "-Xmx320m", "-XX:-UsePerfData", "-Xlog:disable",
    "-Djdk.net.hosts.file=/run/hosts", "-Dorg.slf4j.simpleLogger.showDateTime=true",
    "-Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS", "-Dorg.slf4j.simpleLogger.showShortLogName=true",
    "-Dorg.slf4j.simpleLogger.showThreadName=false",
]

Row = dict[str, object]


@dataclass
class Layout:
    """A [cluster] of setups.toml."""

    combined: bool = False  # every broker is also a controller
    settings: str = ""  # of the servers


@dataclass
class Setup:
    """A topic and its producer, which watch a schedule."""

    synod: str  # the same faults in Synod's words
    replicas: str = "0,1,2"  # the first leads
    topic: str = ""  # settings of the topic
    producer: str = ""  # settings of the producer


@dataclass
class Schedule:
    layout: Layout
    steps: list[list[Any]]  # each is [second, a method of Cluster, machine, ...]
    least: float  # seconds; then the trial goes on until all producers are served
    watch: dict[str, Setup]

    def needs_disk(self) -> bool:
        return self.steps[0][1] == "freeze"


def host(machine: int) -> str:
    return f"10.77.{machine}.2"


def sh(*lines: str) -> None:
    subprocess.run(["sh", "-ec", "\n".join(lines)], check=True)


def until(test: Callable[[], object], seconds: float = 180) -> None:
    end = time() + seconds
    while time() < end:
        if test():
            return
        sleep(0.5)
    raise TimeoutError


def make_machines(has_disk: bool) -> None:
    """Makes the router and the machines. Machine i keeps its data in /run/mi, which is in memory."""
    sh(
        "mount -t tmpfs none /run",
        "echo 1 >/proc/sys/net/ipv4/ip_forward",
        'echo "127.0.0.1 localhost $(hostname)" >/run/hosts',
        "nft 'add table ip t; add chain ip t cuts { type filter hook forward priority 0; }'",
        "nft 'add chain ip t stale { type filter hook forward priority 1; }'",
    )
    for i in MACHINES:
        sh(
            f"mkdir /run/m{i}",
            f"ip netns add m{i}",
            f"ip link add v{i} type veth peer name eth netns m{i}",
            f"ip addr add 10.77.{i}.1/24 dev v{i}",
            f"ip link set v{i} up",
            f"ip -n m{i} addr add {host(i)}/24 dev eth",
            f"ip -n m{i} link set eth up",
            f"ip -n m{i} link set lo up",
            f"ip -n m{i} route add default via 10.77.{i}.1",
        )
    if has_disk:  # a file system that can be frozen, for machine 0
        sh("truncate -s 1G /run/disk", "mkfs.ext4 -q /run/disk", "mount -o loop /run/disk /run/m0")


def properties(machine: int, voters: list[int], settings: str) -> str:
    listeners = {}
    if machine in BROKERS:
        listeners["broker"] = f"PLAINTEXT://{host(machine)}:9092"
    if machine in voters:
        listeners["controller"] = f"CONTROLLER://{host(machine)}:9093"
    return "\n".join([
        f"node.id={machine}",
        "process.roles=" + ",".join(listeners),
        "listeners=" + ",".join(listeners.values()),
        "controller.quorum.voters=" + ",".join(f"{i}@{host(i)}:9093" for i in voters),
        "controller.listener.names=CONTROLLER",
        f"log.dirs=/run/m{machine}/data",
        "auto.create.topics.enable=false",
        "log.cleaner.dedupe.buffer.size=2097152",
        *settings.split(),
    ])


class Cluster:
    """The servers and their clients. The methods from `boot` to `heal` are the actions of a schedule."""

    def __init__(self, layout: Layout, lib: str, has_disk: bool) -> None:
        self.combined, self.lib = layout.combined, lib
        self.processes: dict[int, subprocess.Popen[str]] = {}
        self.version = next(Path(lib).glob("kafka-clients-*")).stem.split("-")[-1]
        self.logs = Path("logs", f"{strftime('%H%M%S')}-{random.randrange(100)}")
        self.logs.mkdir(parents=True)
        make_machines(has_disk)
        voters = list(BROKERS) if self.combined else [APART]
        servers = sorted({*BROKERS, *voters})
        for i in reversed(servers):
            config = f"/run/{i}.properties"
            Path(config).write_text(properties(i, voters, layout.settings))
            self.java(i, "kafka.tools.StorageTool", "format", "-t", CLUSTER_ID, "-c", config).wait()
        for i in servers:
            self.boot(i)
        addresses = ",".join(f"{host(i)}:9092" for i in BROKERS)
        self.probe = self.java(CLIENT, "Probe", addresses, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def java(self, machine: int, main: str, *args: str, **pipes: Any) -> subprocess.Popen[str]:
        """Starts a class on a machine. Stopping broker 0 leaves an archive of classes, which speeds up later starts."""
        archive, share = Path(f"{self.lib}.jsa"), []
        if archive.exists():
            share = [f"-XX:SharedArchiveFile={archive}"]
        elif (machine, main) == (0, "kafka.Kafka"):
            share = [f"-XX:ArchiveClassesAtExit={archive}"]
        path = f"{self.lib}/*" + (":classes" if machine == CLIENT else "")
        command = ["nsenter", f"--net=/run/netns/m{machine}", *JAVA, *share, "-cp", path, main, *args]
        with open(self.logs / f"{machine}.log", "a") as log:
            options: dict[str, Any] = {"stdout": log, "stderr": log, **pipes}
            return subprocess.Popen(command, **options)

    def ask(self, *words: str) -> Any:
        """Sends a command to Probe.java. The answer is None if it failed."""
        assert self.probe.stdin and self.probe.stdout
        print(*words, file=self.probe.stdin, flush=True)
        return json.loads(self.probe.stdout.readline())

    def boot(self, machine: int) -> None:
        self.processes[machine] = self.java(machine, "kafka.Kafka", f"/run/{machine}.properties")

    def kill(self, machine: int) -> None:
        self.processes[machine].kill()

    def stop(self, machine: int) -> None:
        self.processes[machine].terminate()

    def pause(self, machine: int) -> None:
        self.processes[machine].send_signal(signal.SIGSTOP)

    def resume(self, machine: int) -> None:
        self.processes[machine].send_signal(signal.SIGCONT)

    def freeze(self, machine: int) -> None:
        sh(f"mountpoint -q /run/m{machine}", f"fsfreeze -f /run/m{machine}")

    def thaw(self, machine: int) -> None:
        sh(f"fsfreeze -u /run/m{machine}")

    def cut(self, machine: int, *others: int) -> None:
        pairs = [pair for other in others for pair in ((machine, other), (other, machine))]
        rules = ";".join(f"add rule ip t cuts ip saddr {host(a)} ip daddr {host(b)} drop" for a, b in pairs)
        sh(f"nft '{rules}'")

    def silence(self, machine: int) -> None:
        self.cut(machine, *MACHINES)

    def heal(self) -> None:
        sh("nft flush chain ip t cuts")

    def repair(self) -> None:
        """Ends all cuts, restarts dead servers, and waits for all brokers."""
        # A closed socket still resends its heartbeat, which would revive a broker that the next trial has killed.
        for i in BROKERS:
            sh(
                f"ss -N m{i} -4 -6 -Htn state fin-wait-1 dport = :9093 | while read -r _ _ own _; do",
                f"nft add rule ip t stale ip saddr {host(i)} tcp sport ${{own##*:}} drop",
                "done",
            )
        self.heal()
        for i, process in self.processes.items():
            if process.poll() is not None:
                self.boot(i)
        self.ask("connect")
        until(lambda: self.ask("brokers") == len(BROKERS), 300)

    def is_served(self) -> bool:
        """Whether all producers keep getting acknowledgements for three seconds."""
        for _ in range(6):
            if not self.ask("served"):
                return False
            sleep(0.5)
        return True

    def is_in_sync(self, topic: str) -> bool:
        state = self.ask("state", topic)  # the leader, and the number of replicas that are out of sync
        return bool(state) and state[1] == 0


def figures(acks: list[list[int]], kept: set[int], start: float) -> Row:
    """Outage and loss. `acks` has each acknowledged write's number and time in ms, and `kept` the topic's numbers."""
    recent = [(number, ms / 1000 - start) for number, ms in acks if ms / 1000 > start - 1]
    times = [second for _, second in recent]
    surviving = [second for number, second in recent if number in kept]
    outage, since = max((b - a, a) for a, b in pairwise([*surviving, times[-1]]))
    return {
        "ack_gap_s": round(max(b - a for a, b in pairwise(times)), 2),
        "outage_s": round(outage, 2),
        "since_s": round(since, 2),
        "recovered": int(acks[-1][0] in kept),
        "acknowledged": len(acks),
        "lost": sum(number not in kept for number, _ in acks),
    }


def trial(cluster: Cluster, schedule: Schedule) -> Iterator[Row]:
    """Runs a schedule and repairs the cluster. Yields a row for each set-up, or none if a topic was not ready."""
    # In a combined cluster, the schedule's machine 0 is the one with the active controller.
    first = cluster.ask("controller") if cluster.combined else 0
    place = [(first + i) % len(BROKERS) for i in BROKERS] + [APART]
    topics = {name: f"{name}-{strftime('%H%M%S')}" for name in schedule.watch}
    leaders = {}
    for name, setup in schedule.watch.items():
        replicas = [place[int(i)] for i in setup.replicas.split(",")]
        leaders[topics[name]] = replicas[0]
        cluster.ask("create", topics[name], ",".join(map(str, replicas)), setup.topic)
        cluster.ask("write", topics[name], setup.producer)
    until(cluster.is_served, 90)
    sleep(1 + 2 * random.random())
    is_ready = all(cluster.ask("state", topic) == [leader, 0] for topic, leader in leaders.items())

    cluster.ask("begin")
    start = time()
    if is_ready:
        for second, action, *machines in schedule.steps:
            sleep(max(0, start + second - time()))
            getattr(cluster, action)(*(place[i] for i in machines))
        sleep(max(0, start + schedule.least - time()))
        until(cluster.is_served, 150)
    load = os.getloadavg()[0]
    results = {name: cluster.ask("end", topic) for name, topic in topics.items()}

    if is_ready and schedule.steps[-1][1] == "stop":
        cluster.processes[first].wait(180)
    cluster.repair()
    for name, topic in topics.items():
        until(partial(cluster.is_in_sync, topic))
        kept = set(cluster.ask("read", topic))
        stall, acks = results[name]
        cluster.ask("delete", topic)
        if is_ready:
            yield {
                "setup": name, "version": cluster.version, **figures(acks, kept, start),
                "stall_ms": stall, "load": round(load, 1),
                "fault_utc": f"{strftime('%T', gmtime(start))}.{int(start % 1 * 100):02}",
            }
