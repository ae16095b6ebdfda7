"""Measures how long a killed server takes to start again, and prints a row of CSV for each trial.

    sudo python3 start_up.py [--trials N] [--kafka JARS] SYSTEM...

Each system runs in new network and process namespaces, with nearly no data. Use a machine without other work.
"""

import argparse
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import urllib.request
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from time import monotonic, sleep

HOST = "127.0.0.1"


@dataclass
class Server:
    command: list[str]
    is_ready: Callable[[], bool]
    down: float = 1.0  # seconds between the kill and the start


def start(command: list[str]) -> "subprocess.Popen[bytes]":
    with open("log", "a") as log:
        return subprocess.Popen(command, stdout=log, stderr=log, user="postgres")


def kill(process: int) -> None:
    """PostgreSQL leaves the process group of Patroni, so its processes are found by their name."""
    os.kill(process, signal.SIGKILL)
    subprocess.run(["pkill", "-KILL", "-x", "postgres"], check=False)


def reap() -> None:
    """This is the first process of its namespace. PostgreSQL does not start while a killed one is still a zombie."""
    with suppress(ChildProcessError):
        while os.waitpid(-1, os.WNOHANG)[0]:
            pass


def wait_until(is_ready: Callable[[], bool]) -> None:
    end = monotonic() + 120
    while monotonic() < end:
        with suppress(OSError):
            if is_ready():
                return
        sleep(0.01)
    raise TimeoutError(Path("log").read_text()[-2000:])


def answers(port: int, question: bytes = b"", answer: bytes = b"") -> bool:
    with socket.create_connection((HOST, port), 1) as connection:
        connection.sendall(question)
        return not answer or connection.recv(100).startswith(answer)


def serves(url: str) -> bool:
    with urllib.request.urlopen(url, timeout=1) as reply:
        return bool(reply.status == 200)


def etcd_member(index: int, size: int) -> list[str]:
    peers = ",".join(f"e{i}=http://{HOST}:{2480 + i}" for i in range(size))
    peer, client = f"http://{HOST}:{2480 + index}", f"http://{HOST}:{2379 + index}"
    return ["etcd", f"--name=e{index}", f"--initial-cluster={peers}", f"--listen-peer-urls={peer}",
            f"--initial-advertise-peer-urls={peer}", f"--listen-client-urls={client}", f"--advertise-client-urls={client}"]


def etcd(_: Path) -> Server:
    """One member of three, until it answers its peers."""
    for index in (1, 2):
        start(etcd_member(index, 3))
    return Server(etcd_member(0, 3), lambda: serves(f"http://{HOST}:2480/version"))


def sentinel(_: Path) -> Server:
    """Redis, until it answers a ping."""
    return Server(["redis-server", "--appendonly", "yes"], lambda: answers(6379, b"PING\r\n", b"+PONG"))


def patroni(_: Path) -> Server:
    """A member whose lock has not expired, until it is the primary again."""
    start(etcd_member(0, 1))
    programs = max(Path("/usr/lib/postgresql").glob("*/bin/postgres")).parent
    Path("patroni.yml").write_text(json.dumps({
        "scope": "c", "name": "n0", "watchdog": {"mode": "off"}, "etcd3": {"hosts": [f"{HOST}:2379"]},
        "restapi": {"listen": f"{HOST}:8008", "connect_address": f"{HOST}:8008"},
        "bootstrap": {"dcs": {"ttl": 30}},
        "postgresql": {
            "listen": f"{HOST}:5432", "connect_address": f"{HOST}:5432", "bin_dir": str(programs),
            "data_dir": f"{Path.cwd()}/data", "pgpass": f"{Path.cwd()}/pgpass",
            "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "copy"}},
            "parameters": {"unix_socket_directories": ""},
        },
    }))
    return Server(["patroni", "patroni.yml"], lambda: serves(f"http://{HOST}:8008/primary"))


def kafka(jars: Path) -> Server:
    """A broker whose session has ended, until it accepts connections."""
    java = ["java", "-Xms1g", "-Xmx1g", "-cp", f"{jars}/*"]
    for index, (role, listener) in enumerate([("controller", f"CONTROLLER://{HOST}:9093"), ("broker", f"PLAINTEXT://{HOST}:9092")]):
        Path(role).write_text("\n".join([
            f"node.id={index}", f"process.roles={role}", f"listeners={listener}", f"log.dirs={role}-data",
            f"controller.quorum.voters=0@{HOST}:9093", "controller.listener.names=CONTROLLER",
        ]))
        start([*java, "kafka.tools.StorageTool", "format", "-t", "c3lub2Qta2Fma2EtdGVzdA", "-c", role]).wait()
    start([*java, "kafka.Kafka", "controller"])
    return Server([*java, "kafka.Kafka", "broker"], lambda: answers(9092), down=10)


SYSTEMS = {it.__name__: it for it in (etcd, sentinel, patroni, kafka)}


def measure(system: str, trials: int, jars: Path) -> None:
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    server = SYSTEMS[system](jars)
    process = start(server.command)
    wait_until(server.is_ready)
    sleep(2)

    for _ in range(trials):
        kill(process.pid)
        sleep(server.down)
        reap()

        begin = monotonic()
        process = start(server.command)
        wait_until(server.is_ready)
        print(f"{system},{(monotonic() - begin) * 1000:.0f},{os.getloadavg()[0]:.1f}", flush=True)
        sleep(1)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("systems", nargs="+", choices=SYSTEMS)
    parser.add_argument("--trials", type=int, default=5)
    parser.add_argument("--kafka", type=Path, default=Path("lib"), help="the folder of Kafka's jars")
    args = parser.parse_args()
    if os.getpid() == 1:
        return measure(args.systems[0], args.trials, args.kafka)

    print("system,start_up_ms,load", flush=True)
    for system in args.systems:
        with tempfile.TemporaryDirectory() as folder:
            shutil.chown(folder, "postgres")
            script = [sys.executable, str(Path(__file__).resolve()), system, f"--trials={args.trials}", f"--kafka={args.kafka.resolve()}"]
            subprocess.run(["unshare", "--net", "--pid", "--mount-proc", "--kill-child", *script], cwd=folder, check=True)


if __name__ == "__main__":
    main()
