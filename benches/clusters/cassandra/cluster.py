"""A Cassandra cluster and its faults. measure.py starts it in new network, mount and process namespaces.

Node i has a further network namespace with the address 10.77.i.2. The clients stay in that of the script.
All packets pass a router, whose firewall drops or refuses those of a fault.
"""

import json
import re
import shutil
import signal
import socket
import subprocess
import sys
from collections.abc import Callable, Iterable
from datetime import datetime
from functools import partial
from pathlib import Path
from time import sleep, strftime, time

from setups import CENTRES, Layout

MACHINES = [machine for machines in CENTRES.values() for machine in machines]
SEED, CLIENT = 0, 99
CQL_PORT = 9042
DATA = Path("/run/cassandra")  # in memory
IN_ROUTER = "nsenter --net=/run/netns/router"

# Trials save processor time, so that six nodes fit on two cores. Start-up is timed with Java's usual compilers and collector.
THRIFTY = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
TRIAL_JVM = ["-Xms400m", "-Xmx400m", "-Xmn80m", *THRIFTY]
START_UP_JVM = ["-Xms1g", "-Xmx1g"]
JAVA = ["java", "-XX:-UsePerfData", "-Djdk.net.hosts.file=/run/hosts", "-Djava.net.preferIPv4Stack=true"]
# The packages of Java's modules whose internals Cassandra uses.
OPENS = {
    "java.base": [
        "java.io", "java.nio", "java.lang", "java.lang.module", "java.lang.reflect", "java.util", "java.util.concurrent",
        "java.util.concurrent.atomic", "java.math", "java.net", "sun.nio.ch", "jdk.internal.misc", "jdk.internal.ref",
        "jdk.internal.loader", "jdk.internal.reflect", "jdk.internal.math", "jdk.internal.module",
    ],
    "java.sql": ["java.sql"],
    "java.rmi": ["sun.rmi.registry", "sun.rmi.server"],
    "java.management.rmi": ["com.sun.jmx.remote.internal.rmi"],
    "jdk.management": ["com.sun.management.internal"],
}
LOGBACK = """<configuration><appender name="out" class="ch.qos.logback.core.ConsoleAppender"><encoder>
<pattern>%d{"yyyy-MM-dd'T'HH:mm:ss.SSS'Z'",UTC} %level %logger{0} %msg%n%ex{1}</pattern></encoder></appender>
<root level="INFO"><appender-ref ref="out"/></root></configuration>"""
# What a node logs about a peer.
DOWN, UP, HINTS_SENT = "{peer}.* is now DOWN", "{peer}.* is now UP", "Finished hinted handoff.*{peer}"


def host(machine: int) -> str:
    return f"10.77.{machine}.2"


def sh(*lines: str) -> None:
    subprocess.run(["sh", "-ec", "\n".join(lines)], check=True)


def until(test: Callable[[], object], what: str, every: float = 0.5, seconds: float = 400) -> None:
    end = time() + seconds
    while not test():
        if time() > end:
            raise TimeoutError(f"waited {seconds} s for {what}")
        sleep(every)


def make_machines() -> None:
    """Makes the router, and connects the machines and the clients to it."""
    sh(
        "mount -t tmpfs none /run",
        f"echo '127.0.0.1 localhost {socket.gethostname()}' >/run/hosts",
        "ip netns add router",
        f"{IN_ROUTER} sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'",
        f"{IN_ROUTER} nft 'add table ip t; add chain ip t cuts {{ type filter hook forward priority 0; }}'",
        *(f"ip netns add n{i}" for i in MACHINES),
    )
    for i in [*MACHINES, CLIENT]:
        ip = "ip" if i == CLIENT else f"ip -n n{i}"
        sh(
            f"{ip} link add eth0 type veth peer name r{i} netns router",
            f"ip -n router addr add 10.77.{i}.1/24 dev r{i}",
            f"ip -n router link set r{i} up",
            f"{ip} addr add {host(i)}/24 dev eth0",
            f"{ip} link set eth0 up",
            f"{ip} link set lo up",
            f"{ip} route add 10.77.0.0/16 via 10.77.{i}.1",
        )


def cut(some: Iterable[int], others: Iterable[int], action: str = "drop") -> None:
    """Stops the packets between two groups of machines, both ways at once."""
    left, right = ("{" + ",".join(map(host, group)) + "}" for group in (some, others))
    rules = ";".join(f"add rule ip t cuts ip saddr {a} ip daddr {b} {action}" for a, b in ((left, right), (right, left)))
    sh(f"{IN_ROUTER} nft '{rules}'")


def configure(node: int, centre: str, settings: dict[str, object]) -> None:
    seeds = {"class_name": "org.apache.cassandra.locator.SimpleSeedProvider", "parameters": [{"seeds": host(SEED)}]}
    config: dict[str, object] = {
        "cluster_name": "trial", "seed_provider": [seeds], "auto_bootstrap": False,
        "listen_address": host(node), "rpc_address": host(node), "endpoint_snitch": "GossipingPropertyFileSnitch",
        "num_tokens": 16, "partitioner": "org.apache.cassandra.dht.Murmur3Partitioner",
        "commitlog_sync": "periodic", "commitlog_total_space": "256MiB",
    }
    if settings.get("commitlog_sync", "periodic") == "periodic":
        config["commitlog_sync_period"] = "10000ms"
    if centre == "a":  # With three copies every node of b has every key, so random tokens do.
        config["allocate_tokens_for_local_replication_factor"] = 3
    folder = DATA / f"n{node}"
    (folder / "triggers").mkdir(parents=True)
    (folder / "cassandra.yaml").write_text(json.dumps(config | settings))
    (folder / "cassandra-rackdc.properties").write_text(f"dc={centre}\nrack=r\n")
    (folder / "logback.xml").write_text(LOGBACK)


class Cluster:
    """The servers. They join one by one, since each chooses its tokens by those of the others."""

    def __init__(self, layout: Layout, jvm: list[str]) -> None:
        self.layout, self.jvm = layout, jvm
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        self.logs = Path("logs", strftime("%m%d-%H%M%S"))
        self.logs.mkdir(parents=True)
        for centre, nodes in layout.centres.items():
            for node in nodes:
                print(f"Starting n{node}, which logs to {self.logs}", file=sys.stderr)
                configure(node, centre, layout.settings)
                self.boot(node)
                self.await_cql(node)

    def close(self) -> None:
        for process in self.processes.values():
            process.kill()
            process.wait()
        shutil.rmtree(DATA)

    def boot(self, node: int) -> None:
        if node in self.processes:  # A clean stop may still be under way.
            self.processes[node].wait(120)
        folder = DATA / f"n{node}"
        command = [
            "nsenter", f"--net=/run/netns/n{node}", *JAVA, *self.jvm, f"-javaagent:{next(Path('lib').glob('jamm-*'))}",
            *(f"--add-opens={module}/{package}=ALL-UNNAMED" for module, packages in OPENS.items() for package in packages),
            "-Dcassandra-foreground=yes", f"-Dcassandra.storagedir={folder}",
            "-cp", f"{folder}:lib/*", "org.apache.cassandra.service.CassandraDaemon",
        ]
        with open(self.logs / f"n{node}.log", "a") as log:
            self.processes[node] = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def accepts_cql(self, node: int) -> bool:
        if self.processes[node].poll() is not None:
            sys.exit(f"n{node} has exited. See {self.logs}/n{node}.log")
        try:
            socket.create_connection((host(node), CQL_PORT), 1).close()
        except OSError:
            return False
        return True

    def await_cql(self, node: int) -> None:
        until(partial(self.accepts_cql, node), f"n{node} to start", every=0.02)

    def send(self, number: signal.Signals, nodes: list[int]) -> None:
        for node in nodes:
            self.processes[node].send_signal(number)

    def inject(self, how: str, nodes: list[int]) -> None:
        match how:
            case "pause":
                self.send(signal.SIGSTOP, nodes)
            case "kill":
                self.send(signal.SIGKILL, nodes)
            case "stop":
                self.send(signal.SIGTERM, nodes)
            case "link":
                cut(nodes[:1], nodes[1:])
            case "partition":
                cut(nodes, set(MACHINES) - set(nodes))
            case "silence":
                cut(nodes, [*MACHINES, CLIENT])
            case "refuse":
                cut(nodes, [*MACHINES, CLIENT], "ip protocol tcp reject with tcp reset")

    def heal(self, how: str, nodes: list[int]) -> None:
        match how:
            case "pause":
                self.send(signal.SIGCONT, nodes)
            case "kill" | "stop":
                for node in nodes:
                    self.boot(node)
            case _:
                sh(f"{IN_ROUTER} nft flush chain ip t cuts")

    def logged(self, node: int, event: str, peer: int, since: float) -> float | None:
        """Seconds from `since` until a node next logged an event about a peer, if it has."""
        pattern = re.compile(r"(\S+Z) .*" + event.format(peer=re.escape(host(peer))))
        for line in (self.logs / f"n{node}.log").read_text().splitlines():
            if (found := pattern.match(line)) and (when := datetime.fromisoformat(found[1]).timestamp()) > since:
                return when - since
        return None

    def await_peers(self, event: str, node: int, since: float) -> float:
        """Waits until all others have logged an event about a node. Returns the seconds from `since` to the last."""
        others = [other for other in self.layout.nodes if other != node]
        until(lambda: all(self.logged(other, event, node, since) for other in others), f"the peers of n{node}")
        return max(self.logged(other, event, node, since) or 0 for other in others)

    def time_restart(self, node: int) -> tuple[float, float]:
        """Kills a node and starts it once it is marked down. Returns the seconds until it is marked up, and accepts CQL."""
        self.send(signal.SIGKILL, [node])
        self.await_peers(DOWN, node, time())
        start = time()
        self.boot(node)
        self.await_cql(node)
        accepting = time() - start
        return self.await_peers(UP, node, start), accepting
