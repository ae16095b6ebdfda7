"""Measures how much more processor time a run of real programs takes in Synod than on the real Linux.

    python3 benches/native.py SYNOD [--only NAME...]

Both sides boot the same file of machines, and its client makes the same number of operations at the same rate, without faults.
Natively each machine has a network namespace and a folder of its own, so this needs root and `ip`, beside the packages of
`machines.py`. The time of a `prepare` counts on neither side: Synod's is the difference between sweeps of one and three runs.
"""

import argparse
import ctypes
import json
import os
import pwd
import re
import shlex
import shutil
import signal
import subprocess
import tempfile
import time
import tomllib
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Any

from machines import CLUSTERS, Cluster, processor_seconds, set_up

RATE = 20
LOAD_SECONDS = 10
# The real programs need longer than simulated ones, whose computing takes no time.
START_SECONDS = 10
CLIENTS = 3
PR_SET_CHILD_SUBREAPER = 36

Table = dict[str, Any]


def filled(text: str, names: Table) -> str:
    return re.sub(r"\{\{\s*(\w+)\s*\}\}", lambda it: json.dumps(names[it[1]]).strip('"'), text)


def hosts_of(machine: Table) -> list[str]:
    return [f"{machine['name']}{index}" for index in range(machine["count"])] if "count" in machine else [machine["name"]]


def ip(*words: str) -> None:
    subprocess.run(["ip", *words], check=True)


@contextmanager
def network(hosts: list[str], file: Path) -> Iterator[dict[str, list[str]]]:
    """Gives each host a namespace at one switch. Yields the words that begin a command there."""
    spaces = {host: f"synod-{os.getpid()}-{host}" for host in ["switch", *hosts]}
    file.write_text("127.0.0.1 localhost\n" + "".join(f"10.0.0.{n} {host}\n" for n, host in enumerate(hosts, 1)))
    with ExitStack() as stack:
        for space in spaces.values():
            ip("netns", "add", space)
            stack.callback(ip, "netns", "delete", space)
        ip("-n", spaces["switch"], "link", "add", "bridge0", "up", "type", "bridge")
        for number, host in enumerate(hosts, 1):
            port = f"port{number}"
            ip("-n", spaces["switch"], "link", "add", port, "type", "veth", "peer", "name", "eth0", "netns", spaces[host])
            ip("-n", spaces["switch"], "link", "set", port, "master", "bridge0", "up")
            ip("-n", spaces[host], "address", "add", f"10.0.0.{number}/24", "dev", "eth0")
            for link in ["lo", "eth0"]:
                ip("-n", spaces[host], "link", "set", link, "up")

        # `ip netns exec` also makes a namespace of mounts, so the real file stays as it is.
        with_names = ["sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', str(file)]
        yield {host: ["ip", "netns", "exec", spaces[host], *with_names] for host in hosts}


def install(machine: Table, names: Table, source: Path, folder: Path) -> list[str]:
    """Makes the disk of one machine, and returns its command."""
    shutil.copytree(folder.parent / machine["copy_of"] if "copy_of" in machine else source, folder)
    for name, text in machine.get("files", {}).items():
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).write_text(filled(text, names))

    user = pwd.getpwnam(machine.get("user", "root"))
    subprocess.run(["chown", "-R", user.pw_name, folder], check=True)
    as_user = ["setpriv", f"--reuid={user.pw_uid}", f"--regid={user.pw_gid}", "--clear-groups"]
    if "prepare" in machine:
        subprocess.run(as_user + shlex.split(filled(machine["prepare"], names)), cwd=folder, capture_output=True, check=True)
    return as_user + shlex.split(filled(machine["command"], names))


def operation(workload: str, number: int) -> Table:
    """Every second one is a read."""
    key, is_read = f"k{number % 5}", number % 2 == 1
    match workload:
        case "register":
            return {"f": "read", "key": "k0"} if is_read else {"f": "write", "key": "k0", "value": number}
        case "set":
            return {"f": "read"} if is_read else {"f": "add", "value": number}
        case _:
            return {"f": "txn", "value": [["r", key, None] if is_read else ["append", key, number]]}


def ask(client: subprocess.Popen[str], request: Table) -> bool:
    assert client.stdin and client.stdout
    print(json.dumps(request), file=client.stdin, flush=True)
    return bool(json.loads(client.stdout.readline())["type"] == "ok")


def make_load(clients: list[subprocess.Popen[str]], keys: Table, asked: list[str]) -> None:
    time.sleep(START_SECONDS)
    if keys.get("setup") and not ask(clients[0], {"f": "setup", "host": asked[0]}):
        raise SystemExit("the setup has failed")

    start, count, succeeded = time.monotonic(), RATE * LOAD_SECONDS, 0
    for number in range(count):
        time.sleep(max(0, start + number / RATE - time.monotonic()))
        place = number % len(clients)
        succeeded += ask(clients[place], {"id": number, "host": asked[place % len(asked)], **operation(keys["workload"], number)})
    if succeeded < 0.95 * count:
        raise SystemExit(f"only {succeeded} of {count} operations have succeeded natively")


def end(processes: list[subprocess.Popen[str]]) -> None:
    """Also waits for their children, whose time counts only then. PostgreSQL's leave their group, and end by themselves."""
    for process in processes:
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
    with suppress(ChildProcessError):
        while True:
            os.wait()


def natively(file: Path) -> float:
    settings = tomllib.loads(file.read_text())
    variables, keys = settings.get("vars", {}), settings["client"]
    groups = {machine["name"]: hosts_of(machine) for machine in settings["machine"]}
    hosts = [host for group in groups.values() for host in group]

    with tempfile.TemporaryDirectory() as name, network([*hosts, "client"], Path(name, "hosts")) as within:
        Path(name).chmod(0o755)
        commands = {}
        for machine in settings["machine"]:
            for index, host in enumerate(hosts_of(machine)):
                names = {**variables, "host": host, "index": index, "number": index + 1}
                commands[host] = install(machine, names, file.parent, Path(name, host))

        processes: list[subprocess.Popen[str]] = []

        def start(host: str, command: list[str], folder: Path, env: Table) -> subprocess.Popen[str]:
            env = {"PATH": os.environ["PATH"], **{key: filled(text, variables) for key, text in env.items()}}
            pipe = subprocess.PIPE if host == "client" else subprocess.DEVNULL
            options: Table = {"stdin": pipe, "stdout": pipe, "stderr": subprocess.DEVNULL, "process_group": 0}
            processes.append(subprocess.Popen(within[host] + command, cwd=folder, env=env, text=True, **options))
            return processes[-1]

        before = processor_seconds()
        try:
            for host, command in commands.items():
                start(host, command, Path(name, host), {})
            command = shlex.split(filled(keys["command"], variables))
            clients = [start("client", command, file.parent, keys.get("env", {})) for _ in range(CLIENTS)]
            make_load(clients, keys, groups.get(keys.get("asks"), hosts))
        finally:
            end(processes)
        return processor_seconds() - before


def simulated(synod: str, file: Path) -> float:
    load = [f"start_up={START_SECONDS}s", f"workload.until={START_SECONDS + LOAD_SECONDS}s", f"rate={RATE}/s"]
    seconds = []
    for runs in [1, 3]:
        before = processor_seconds()
        words = [*load, f"client.count={CLIENTS}", "snapshot=false", f"seeds={runs}", "-j1", "--no-figures", "-o", f"runs-{runs}"]
        subprocess.run([synod, file.name, *words], cwd=file.parent, capture_output=True, check=True)
        seconds.append(processor_seconds() - before)
    return (seconds[1] - seconds[0]) / 2


def measure(synod: str, cluster: Cluster) -> None:
    with tempfile.TemporaryDirectory() as folder:
        file = set_up(synod, cluster, Path(folder))
        real, own = natively(file), simulated(synod, file)
    print(f"| {cluster.name} | {real:.2f} | {own:.2f} | {own / real:.1f} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", metavar="SYNOD")
    parser.add_argument("--only", nargs="+", choices=[it.name for it in CLUSTERS])
    arguments = parser.parse_args()
    synod = str(Path(shutil.which(arguments.program) or arguments.program).resolve())

    # The children of a killed server then become those of this process.
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1)
    print("| cluster | seconds natively | seconds in Synod | ratio |\n|---|--:|--:|--:|")
    for cluster in CLUSTERS:
        if not arguments.only or cluster.name in arguments.only:
            measure(synod, cluster)


if __name__ == "__main__":
    main()
