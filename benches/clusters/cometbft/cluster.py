"""A CometBFT network and one trial of it. measure.py starts it in new network, mount and process namespaces.

Validator i has a further network namespace with the address 10.77.i.2. A router between them drops the packets of a cut.
The client runs on the router, so no cut affects it.
"""

import asyncio
import json
import os
import random
import re
import signal
import socket
import subprocess
from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import UTC, datetime
from functools import partial
from itertools import pairwise
from pathlib import Path
from statistics import median
from time import monotonic
from typing import Any

from client import Client

COMETBFT = os.environ.get("COMETBFT", "./cometbft")
P2P_PORT, RPC_PORT = 26656, 26657
ACTIONS = ("start", "kill", "crash", "pause", "resume", "cut", "heal", "sockets")
EQUAL_POWER = 10  # With 1, each of four would have a third of the total, rounded down, and leave block sync early.
BLOCKS_AFTER_HEALING = 4

Row = dict[str, object]


@dataclass
class Setup:
    """A table of setups.toml."""

    seconds: float  # of load; a trial that compares heal_s ends as soon as it has recovered
    compare: list[str]  # the columns that `table` shows
    synod: str  # config, powers and steps in Synod's words
    nodes: int = 4
    rate: float = 5  # transactions a second
    delay: float = 0  # seconds from one validator to another
    powers: list[int] = field(default_factory=list)  # voting power of each validator; equal if empty
    config: dict[str, object] = field(default_factory=dict)  # changes to config.toml
    sysctl: str = ""  # settings of each validator's network namespace
    steps: list[list[Any]] = field(default_factory=list)  # each is [second, action, validator, ...]

    def __post_init__(self) -> None:
        if self.powers and len(self.powers) != self.nodes:
            raise ValueError(f"powers needs {self.nodes} numbers")
        for _, action, *nodes in self.steps:
            if action not in ACTIONS:
                raise ValueError(f"unknown action {action!r}; there are: {', '.join(ACTIONS)}")
            if any(node not in range(self.nodes) for node in nodes):
                raise ValueError(f"{action} needs validators from 0 to {self.nodes - 1}")
            if self.delay and action in ("cut", "crash"):
                raise ValueError(f"{action} does not work with delay, whose relay goes around the router's filter")

    def heals(self) -> bool:
        return "heal_s" in self.compare


def host(node: int) -> str:
    return f"10.77.{node}.2"


def gateway(node: int) -> str:
    """The router's end of a validator's link."""
    return f"10.77.{node}.1"


def sh(*lines: str) -> None:
    subprocess.run(["sh", "-ec", "\n".join(lines)], check=True, timeout=60)


def cometbft(*words: str | Path) -> str:
    return subprocess.check_output([COMETBFT, *words], text=True).strip()


async def wait_for(test: Callable[[], bool], seconds: float, every: float = 0.2) -> bool:
    """Whether the test passed in time."""
    end = monotonic() + seconds
    while not test():
        if monotonic() >= end:
            return False
        await asyncio.sleep(every)
    return True


async def require(what: str, test: Callable[[], bool], every: float = 0.2) -> None:
    if not await wait_for(test, 60, every):
        raise TimeoutError(f"Waited a minute for {what}. See logs/.")


def listens(node: int, port: int) -> bool:
    with socket.socket() as probe:
        probe.settimeout(1)
        return probe.connect_ex((host(node), port)) == 0


def make_machines(setup: Setup) -> None:
    """Makes the router, a namespace for each validator, and a file system in memory at /run."""
    sh(
        "mount -t tmpfs none /run",
        "ip link set lo up",
        "sysctl -qw net.ipv4.ip_forward=1",
        "nft 'add table ip t; add chain ip t cuts { type filter hook forward priority 0; }'",
    )
    for i in range(setup.nodes):
        sh(
            f"ip netns add n{i}",
            f"ip link add v{i} type veth peer name eth0 netns n{i}",
            f"ip addr add {gateway(i)}/24 dev v{i}",
            f"ip link set v{i} up",
            f"ip -n n{i} addr add {host(i)}/24 dev eth0",
            f"ip -n n{i} link set eth0 up",
            f"ip -n n{i} link set lo up",
            f"ip -n n{i} route add 10.77.0.0/16 via {gateway(i)}",
        )
        if setup.sysctl:
            sh(f"ip netns exec n{i} sysctl -qw {setup.sysctl}")


def validator_address(home: Path) -> str:
    return str(json.loads((home / "config/priv_validator_key.json").read_text())["address"])


def make_homes(setup: Setup) -> list[Path]:
    """Makes the validators' folders, sorted by address: validators of equal power propose in that order."""
    cometbft("testnet", "--home", "/run/home", "--v", str(setup.nodes), "--o", "/run/net")
    homes = sorted(Path("/run/net").iterdir(), key=validator_address)
    genesis = json.loads((homes[0] / "config/genesis.json").read_text())
    genesis["validators"].sort(key=lambda validator: validator["address"])
    for i, validator in enumerate(genesis["validators"]):
        validator["power"] = str(setup.powers[i] if setup.powers else EQUAL_POWER)

    dialled = gateway if setup.delay else host  # The relays listen on the gateways.
    peers = [f"{cometbft('show-node-id', '--home', home)}@{dialled(i)}:{P2P_PORT}" for i, home in enumerate(homes)]
    for i, home in enumerate(homes):
        (home / "config/genesis.json").write_text(json.dumps(genesis))
        configure(i, home / "config/config.toml", {
            "proxy_app": "persistent_kvstore", "pex": False, "indexer": "null",
            "persistent_peers": ",".join(peers[:i] + peers[i + 1:]), **setup.config,
        })
    return homes


def configure(node: int, file: Path, settings: dict[str, object]) -> None:
    text = file.read_text().replace(f"127.0.0.1:{RPC_PORT}", f"{host(node)}:{RPC_PORT}")
    for key, value in settings.items():
        text, found = re.subn(rf"(?m)^{key} = .*", f"{key} = {json.dumps(value)}", text)
        if found != 1:
            raise ValueError(f"config.toml has the key {key!r} {found} times, not once")
    file.write_text(text)


async def relay(node: int, delay: float, from_peer: asyncio.StreamReader, to_peer: asyncio.StreamWriter) -> None:
    """A link delay without netem: passes a connection on to a validator, and holds every byte for the same time."""
    later = asyncio.get_running_loop().call_later

    async def pipe(source: asyncio.StreamReader, sink: asyncio.StreamWriter) -> None:
        while data := await source.read(65536):
            later(delay, sink.write, data)
        later(delay, sink.close)

    try:
        from_node, to_node = await asyncio.open_connection(host(node), P2P_PORT)
        await asyncio.gather(pipe(from_peer, to_node), pipe(from_node, to_peer))
    except (OSError, asyncio.CancelledError):
        to_peer.close()


class Cluster:
    """The validators. The methods from `start` to `sockets` are the actions of a step."""

    def __init__(self, setup: Setup, logs: Path) -> None:
        self.nodes, self.delay, self.logs = range(setup.nodes), setup.delay, logs
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        logs.mkdir(parents=True, exist_ok=True)
        for old in logs.glob("*.log"):  # The log of an earlier attempt would mislead `all_have_committed`.
            old.unlink()
        make_machines(setup)
        self.homes = make_homes(setup)

    async def boot(self) -> None:
        if self.delay:
            for i in self.nodes:
                await asyncio.start_server(partial(relay, i, self.delay), gateway(i), P2P_PORT)
        self.start(*self.nodes)
        await require("the RPC port of n0", partial(listens, 0, RPC_PORT))

    def all_have_committed(self) -> bool:
        return all("finalizing commit" in (self.logs / f"n{i}.log").read_text() for i in self.nodes)

    def note(self, *words: object) -> None:
        with open(self.logs / "steps.log", "a") as log:
            print(datetime.now(UTC).time().isoformat("milliseconds"), *words, file=log)

    def start(self, *nodes: int) -> None:
        for i in nodes:
            command = ["nsenter", f"--net=/run/netns/n{i}", COMETBFT, "start", "--home", str(self.homes[i])]
            with open(self.logs / f"n{i}.log", "a") as log:
                self.processes[i] = subprocess.Popen(command, stdout=log, stderr=log, env=os.environ | {"GOMAXPROCS": "1"})

    def kill(self, *nodes: int) -> None:
        for i in nodes:
            self.processes[i].kill()
            self.processes[i].wait()

    def crash(self, *nodes: int) -> None:
        """A kill that the peers do not see. To return, the validators need both `heal` and `start`."""
        self.cut(*nodes)
        self.kill(*nodes)

    def pause(self, *nodes: int) -> None:
        for i in nodes:
            self.processes[i].send_signal(signal.SIGSTOP)

    def resume(self, *nodes: int) -> None:
        for i in nodes:
            self.processes[i].send_signal(signal.SIGCONT)

    def cut(self, *nodes: int) -> None:
        """Drops the packets between these validators and the others."""
        side = "{" + ",".join(map(host, nodes)) + "}"
        outward = f"add rule ip t cuts ip saddr {side} ip daddr != {side} drop"
        inward = f"add rule ip t cuts ip daddr {side} ip saddr != {side} drop"
        sh(f"nft '{outward}; {inward}'")

    def heal(self) -> None:
        sh("nft flush chain ip t cuts")

    def sockets(self, *nodes: int) -> None:
        """Logs TCP's queues and timers."""
        with open(self.logs / "sockets.log", "a") as log:
            for i in nodes:
                subprocess.run(["ss", "-N", f"n{i}", "-tino"], stdout=log, check=True)


def block_interval(setup: Setup, blocks: list[float]) -> float | None:
    """The mean. After faults it spans whole turns of the proposers, so that the dead ones have their true share."""
    turn = setup.nodes if setup.steps else 1
    intervals = (len(blocks) - 1) // turn * turn
    return (blocks[-1] - blocks[-1 - intervals]) / intervals if intervals > 0 else None


def figures(setup: Setup, client: Client, start: float, last_step: float) -> Row:
    blocks = client.blocks_after(last_step)
    answers = sorted([start, *client.answered.values()])
    if not blocks or not client.answered:  # The outage has not ended.
        answers.append(monotonic())
    # Synod's client is one link away from the validators, so a round trip is added.
    latencies = [time - client.sent[tx] + 2 * setup.delay for tx, time in client.answered.items()]
    first_block = min(blocks, default=float("inf"))
    return {
        "block_s": None if setup.heals() else block_interval(setup, blocks),
        "latency_s": median(latencies) if latencies else None,
        "outage_s": max(b - a for a, b in pairwise(answers)),
        "heal_s": first_block - last_step if setup.heals() else None,
        "sent": len(client.sent),
        "answered": len(client.answered),
        "stall_ms": round(client.stall * 1000),
    }


async def trial(setup: Setup, logs: Path) -> Row:
    """Starts a network, and takes the set-up's steps under load."""
    born = monotonic()
    cluster = Cluster(setup, logs)
    await cluster.boot()
    client = await Client.connect(host(0), RPC_PORT)
    listening = asyncio.create_task(client.listen())
    await require("a block at every validator", cluster.all_have_committed)
    await require("all peers of n0", lambda: client.poll_peers() == setup.nodes - 1)
    await asyncio.sleep(random.uniform(1, 6 if setup.steps else 2))  # so that a fault may meet any proposer

    start = last_step = monotonic()
    end = start + setup.seconds
    sending = asyncio.create_task(client.send_load(setup.rate, end))
    watching = asyncio.create_task(client.watch_stalls(end))
    for second, action, *nodes in setup.steps:
        await asyncio.sleep(start + second - monotonic())
        await asyncio.to_thread(getattr(cluster, action), *nodes)
        last_step = monotonic()
        cluster.note(action, *nodes)

    if setup.heals():
        await wait_for(lambda: len(client.blocks_after(last_step)) >= BLOCKS_AFTER_HEALING, end - monotonic())
    else:
        await asyncio.sleep(end - monotonic())
        await wait_for(lambda: len(client.answered) == len(client.sent), 15)
    if listening.done():
        raise ConnectionError("The client lost its connection to n0.") from listening.exception()
    for task in (listening, sending, watching):
        task.cancel()

    row = figures(setup, client, start, last_step)
    cluster.note("blocks", *(f"{time - start:.2f}" for time in client.blocks))
    cluster.kill(*cluster.nodes)  # The CPU time of a child counts only once it has ended.
    await asyncio.sleep(2 * setup.delay)  # for the relays to close their connections
    used = os.times()
    cpu = used.user + used.system + used.children_user + used.children_system
    return row | {"load": os.getloadavg()[0], "cores": cpu / (monotonic() - born)}


async def start_up(trials: int) -> None:
    """Kills and restarts one validator of four, and prints each time from its exec until its p2p port listens."""
    cluster = Cluster(Setup(seconds=0, compare=[], synod=""), Path("logs/start-up"))
    await cluster.boot()
    await require("a block at every validator", cluster.all_have_committed)
    node = cluster.nodes[-1]
    print("system,start_up_ms,load")
    for _ in range(trials):
        await asyncio.sleep(5)  # to leave block sync
        cluster.kill(node)
        await asyncio.sleep(1)
        begin = monotonic()
        cluster.start(node)
        await require(f"the p2p port of n{node}", partial(listens, node, P2P_PORT), every=0.002)
        print(f"cometbft,{(monotonic() - begin) * 1000:.0f},{os.getloadavg()[0]:.1f}", flush=True)
