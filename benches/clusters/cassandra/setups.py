"""Reads and checks setups.toml. README.md explains its keys."""

import sys
import tomllib
from dataclasses import dataclass, field
from pathlib import Path

RATE, KEYS = 20, 300  # of each watcher: requests a second, and keys
LEAD_SECONDS = 10  # of load before the fault
CENTRES = {"a": range(6), "b": range(6, 9)}  # the machines that each data centre may use
FAULTS = ("refuse", "silence", "partition", "link", "pause", "kill", "stop")
FIGURES = ("outage", "failed", "stale", "lost")
LEVELS = ("ONE", "TWO", "THREE", "QUORUM", "ALL", "LOCAL_ONE", "LOCAL_QUORUM", "EACH_QUORUM")
VARIANTS = ("", "java", "any", "nohints", "writes", "single")

Row = dict[str, object]


@dataclass
class Layout:
    """What a cluster is started with. Schedules with equal layouts can share one."""

    centres: dict[str, range]  # the nodes of each data centre
    copies: int = 3  # in each data centre
    settings: dict[str, object] = field(default_factory=dict)  # of cassandra.yaml

    @property
    def nodes(self) -> list[int]:
        return [node for nodes in self.centres.values() for node in nodes]


class Watcher:
    """A load that watches a schedule. Its name is LEVEL or LEVEL-VARIANT."""

    def __init__(self, name: str, figures: str) -> None:
        self.name, self.figures = name, figures.split()
        self.level, _, self.variant = name.partition("-")
        self.is_java = self.variant == "java"
        self.shuffles = self.variant in ("any", "nohints")
        self.only_writes = self.variant in ("writes", "single")
        if self.level not in LEVELS or self.variant not in VARIANTS:
            raise ValueError(f"{name} needs a level of {LEVELS} and a variant of {VARIANTS}")
        measured = ("outage", "failed") if self.is_java else FIGURES
        if not set(self.figures) <= set(measured):
            raise ValueError(f"{name} measures only {', '.join(measured)}")


@dataclass
class Schedule:
    """A table of setups.toml."""

    name: str
    cluster: str  # in Synod's words
    fault: str  # likewise
    how: str
    nodes: list[int]
    seconds: int
    after: int
    watch: dict[str, str]
    keyspace: str = "local"
    settings: dict[str, object] = field(default_factory=dict)

    def __post_init__(self) -> None:
        self.watchers = [Watcher(name, figures) for name, figures in self.watch.items()]
        self.layout = parse_layout(self.cluster, self.settings)
        self.load_seconds = LEAD_SECONDS + self.seconds + self.after
        if self.how not in FAULTS:
            raise ValueError(f"`how` must be one of {', '.join(FAULTS)}")
        if not self.nodes or not set(self.nodes) <= set(self.layout.nodes):
            raise ValueError(f"`nodes` must be some of {self.layout.nodes}")


def parse_layout(cluster: str, settings: dict[str, object]) -> Layout:
    words = dict(word.split("=", 1) for word in cluster.split())
    size, names = int(words.get("nodes", 3)), words.get("regions", "a").split(",")
    centres = {name: machines[:size // len(names)] for name, machines in CENTRES.items() if name in names}
    layout = Layout(centres, int(words.get("replication_factor", 3)), settings)
    if "a" not in centres or len(layout.nodes) != size:
        raise ValueError("`cluster` may have up to six nodes, in one data centre or split evenly by regions=a,b")
    return layout


def load(names: list[str]) -> list[Schedule]:
    """The named schedules, or all without names."""
    try:
        known = tomllib.loads(Path("setups.toml").read_text())
    except (OSError, tomllib.TOMLDecodeError) as error:
        sys.exit(f"Cannot read setups.toml in the current folder: {error}")
    schedules = []
    for name in names or known:
        if name not in known:
            sys.exit(f"Unknown schedule {name!r}. setups.toml has: {', '.join(known)}")
        try:
            schedules.append(Schedule(name, **known[name]))
        except (TypeError, ValueError) as error:
            sys.exit(f"setups.toml, [{name}]: {error}")
    return schedules
