"""A table of setups.toml: a cluster and its faults. README.md explains the keys."""

from dataclasses import dataclass, field
from typing import Any

MACHINES = range(10)
KINDS = ("crash", "kill", "kill-all", "stop", "pause", "partition", "deaf", "mute")
# The systems, and the roles by which a fault may name their machines.
ROLES = {"etcd": (), "patroni": ("primary", "standby"), "sentinel": ("primary",)}


@dataclass
class Fault:
    kind: str
    on: list[int | str]  # machines or roles
    after: float = 0  # seconds after the warm-up
    lasts: float | None = None  # the key `for`; None is for good
    others: list[int] | None = None  # the key `from`; None is all other machines


@dataclass
class Schedule:
    system: str
    faults: list[Fault]
    watch: float  # seconds after the warm-up
    synod: str  # the same cluster and faults in Synod's words
    nodes: int = 3
    settings: dict[str, Any] = field(default_factory=dict)
    quorum: int | None = None  # of the Sentinels; None is a majority
    etcd: list[int] = field(default_factory=list)  # the machines of Patroni's etcd, its leader first


def parse(keys: dict[str, Any]) -> Schedule:
    """Raises TypeError for an unknown or missing key, and ValueError for a wrong value."""
    renamed = {"for": "lasts", "from": "others"}  # Python reserves both words.
    faults = [Fault(**{renamed.get(key, key): fault[key] for key in fault}) for fault in keys.get("faults", [])]
    schedule = Schedule(**{**keys, "faults": faults})
    if schedule.system not in ROLES:
        raise ValueError(f"system must be one of {', '.join(ROLES)}")
    if (schedule.system == "patroni") != bool(schedule.etcd):
        raise ValueError("Patroni needs the key etcd, and no other system takes it")
    machines = sorted({*range(schedule.nodes), *schedule.etcd})
    if schedule.nodes < 1 or any(it not in MACHINES for it in machines):
        raise ValueError(f"nodes and etcd must fit on the machines 0 to {MACHINES[-1]}")
    targets = [*machines, *ROLES[schedule.system]]
    for fault in faults:
        if fault.kind not in KINDS:
            raise ValueError(f"kind must be one of {', '.join(KINDS)}")
        if not fault.on or any(it not in targets for it in fault.on):
            raise ValueError(f"on must list some of {targets}")
        if any(it not in machines for it in fault.others or []):
            raise ValueError(f"from must list some of {machines}")
        if not 0 <= fault.after < schedule.watch:
            raise ValueError("after must be at least 0 and less than watch")
    return schedule
