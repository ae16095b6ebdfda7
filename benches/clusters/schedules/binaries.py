#!/usr/bin/env python3
"""Repeats set-ups with the real binaries inside Synod, and draws them beside the real cluster and the preset.

    binaries.py measure    adds the runs that binaries.csv lacks; it needs synod, and the packages of README.md
    binaries.py draw       prints the table and draws the chart; it needs matplotlib
"""

import csv
import json
import os
import re
import subprocess
import sys
import tempfile
import tomllib
from pathlib import Path
from statistics import median

from schedule import Schedule, parse

Tables = list[tuple[str, dict[str, object]]]

HERE = Path(__file__).resolve().parent
RESULTS, CHART = HERE / "binaries.csv", HERE / "../../../reports/gallery/real-binaries.svg"
SETUPS = [
    *("s-min-replicas-failover", "s-pause-then-crash", "s-primary-paused-long", "s-quorum-of-one", "s-cut-min-replicas"),
    *("p-clean-stop", "p-short-pause", "p-only-standby-crash", "p-replication-cut", "p-sync-replication-cut"),
]
FIGURES = {"outage_s": "outage (s)", "lost": "lost writes"}

# As in the real trials, the faults are spread over one INFO period of a Sentinel, or one loop of Patroni.
PHASES, PERIOD, WARM_UP = [0.1, 0.3, 0.5, 0.7, 0.9], 10, 10
READY = {"sentinel": 12, "patroni": 36}
OF_SENTINEL = ["down-after-milliseconds", "failover-timeout", "parallel-syncs"]

# The Sentinels start once the replicas are online, each at a random moment of a second.
START_REDIS = """[ $(hostname) = db0 ] || echo replicaof 10.0.0.1 6379 >>redis.conf
(sleep $((7 + {{index}})).$((RANDOM % 10)); exec redis-server sentinel.conf --sentinel) &
exec redis-server redis.conf"""

# The standbys start once the primary has created the database.
START_PATRONI = "[ {{index}} = 0 ] || sleep $((14 + {{index}})); exec /usr/bin/patroni patroni.yml"
START_ETCD = """etcd --pre-vote --name {{host}} --data-dir data
--initial-cluster etcd0=http://etcd0:2380,etcd1=http://etcd1:2380,etcd2=http://etcd2:2380
--listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://{{host}}:2380
--listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://{{host}}:2379"""


def sentinel(schedule: Schedule) -> Tables:
    redis = [f"{key} {value}" for key, value in schedule.settings.items() if key not in OF_SENTINEL]
    watcher = [f"sentinel monitor m 10.0.0.1 6379 {schedule.quorum or schedule.nodes // 2 + 1}"]
    watcher += [f"sentinel {key} m {value}" for key, value in schedule.settings.items() if key in OF_SENTINEL]
    files = {"redis.conf": redis, "sentinel.conf": watcher}
    return [
        ("[[machine]]", {"name": "db", "count": schedule.nodes, "command": ["/bin/bash", "-c", START_REDIS]}),
        ("[machine.files]", {name: "\n".join(["protected-mode no", *lines, ""]) for name, lines in files.items()}),
    ]


def patroni(schedule: Schedule) -> Tables:
    """The settings of ../failover/clusters.py. In these set-ups, etcd has three machines of its own."""
    assert schedule.etcd == [7, 8, 9]
    settings = {
        "scope": "c", "name": "n{{index}}", "watchdog": {"mode": "off"},
        "restapi": {"listen": "0.0.0.0:8008", "connect_address": "{{host}}:8008"},
        "etcd3": {"hosts": [f"etcd{it}:2379" for it in range(3)]},
        "bootstrap": {
            "dcs": {**schedule.settings, "postgresql": {"use_pg_rewind": True}},
            "initdb": ["no-sync", {"wal-segsize": "1"}],
        },
        "postgresql": {
            "listen": "0.0.0.0:5432", "connect_address": "{{host}}:5432",
            "data_dir": "data", "bin_dir": "/usr/lib/postgresql/15/bin",
            "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "copy"}},
            "pg_hba": [f"host {it} all all trust" for it in ("all", "replication")],
            "basebackup": {"checkpoint": "fast"},
            "parameters": {"unix_socket_directories": "", "shared_buffers": "16MB", "dynamic_shared_memory_type": "mmap"},
        },
    }
    command = ["/bin/sh", "-c", START_PATRONI]
    return [
        ("[[machine]]", {"name": "db", "count": schedule.nodes, "user": "postgres", "command": command}),
        ("[machine.files]", {"patroni.yml": json.dumps(settings, indent=1)}),
        ("[[machine]]", {"name": "etcd", "count": 3, "command": START_ETCD}),
    ]


def faults(schedule: Schedule, start: float) -> Tables:
    """A partition leaves the client alone, so it becomes a cut in each direction."""
    tables: list[dict[str, object]] = []
    for fault in schedule.faults:
        victims = [f"db{it}" for it in fault.on]
        others = [f"db{it}" for it in fault.others or range(schedule.nodes) if it not in fault.on]
        times = {"at": f"{start + fault.after}s", "for": f"{fault.lasts or schedule.watch + 5}s"}
        if fault.kind == "partition":
            tables += [{"kind": "one-way", "from": a, "to": b, **times} for a, b in [(victims, others), (others, victims)]]
        else:
            tables.append({"kind": fault.kind, "target": victims, **times})
    return [("[[fault]]", table) for table in tables]


def scenario(schedule: Schedule, phase: float) -> str:
    """As on the real machine, the network and the disks take nearly no time."""
    start = READY[schedule.system] + phase * schedule.settings.get("loop_wait", PERIOD)
    client = ["/usr/bin/python3", str(HERE / "binaries_client.py"), schedule.system, schedule.nodes, start, schedule.watch]
    tables: Tables = [
        *(sentinel(schedule) if schedule.system == "sentinel" else patroni(schedule)),
        ("[[machine]]", {"name": "client", "command": client, "may_exit": True}),
        ("[network]", {"latency": "100us"}),
        ("[disk]", {"sync": "0ms"}),
        ("[workload]", {"until": f"{start + WARM_UP + schedule.watch + 3}s"}),
        *faults(schedule, start + WARM_UP),
    ]
    return "".join(head + "\n" + "".join(f'"{key}" = {json.dumps(value)}\n' for key, value in keys.items()) for head, keys in tables)


def run(text: str, seed: int, since: float) -> dict[str, float]:
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "cluster.toml").write_text(text)
        command = [os.environ.get("SYNOD", "synod"), "trace", "cluster.toml", "--seed", str(seed), "--node", "client", "--from", f"{since}s"]
        story = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    found = re.search(r"prints: measured (.*)", story.stdout)
    if found is None:
        sys.exit(f"seed {seed} of this file has no result:\n{text}{story.stderr}{story.stdout[:2000]}")
    return json.loads(found[1])


def measure() -> None:
    setups = tomllib.loads((HERE / "setups.toml").read_text())
    if not RESULTS.exists():
        RESULTS.write_text(",".join(["setup", "phase", *FIGURES]) + "\n")

    for name in SETUPS:
        schedule = parse(setups[name])
        for seed, phase in enumerate(PHASES):
            if not values(RESULTS, "lost", setup=name, phase=str(phase)):
                figures = run(scenario(schedule, phase), seed, since=schedule.watch + READY[schedule.system])
                with RESULTS.open("a") as file:
                    print(name, phase, *(figures[it] for it in FIGURES), sep=",", file=file)


def values(table: Path, column: str, **wanted: str) -> list[float]:
    with table.open(newline="") as file:
        return [float(row[column]) for row in csv.DictReader(file) if wanted.items() <= row.items()]


def draw() -> None:
    import matplotlib
    from matplotlib.figure import Figure

    matplotlib.rcParams.update({"font.size": 9, "svg.fonttype": "none", "svg.hashsalt": "synod"})
    figure = Figure(figsize=(9, 6.4), layout="constrained")
    for axes, (column, title) in zip(figure.subplots(1, 2, sharey=True), FIGURES.items(), strict=True):
        for place, name in enumerate(SETUPS):
            sides = [
                ("real cluster", "#444444", values(HERE / "trials.csv", column, setup=name)),
                ("binaries in Synod", "#d55e00", values(RESULTS, column, setup=name)),
                ("preset", "#0072b2", values(HERE / "../comparison.csv", "today", setup=name, figure=title) or [0]),
            ]
            print(name, title, *(f"{median(it):g} ({min(it):g}–{max(it):g})" for _, _, it in sides), sep=" | ")
            for row, (label, colour, found) in enumerate(sides):
                middle, height = median(found), place + (row - 1) * 0.27
                spread = [[middle - min(found)], [max(found) - middle]]
                axes.barh(height, middle, 0.25, xerr=spread, color=colour, label=None if place else label)
                axes.annotate(f"{middle:.3g}", (max(found), height), (3, 0), textcoords="offset points", va="center")
        axes.set(xlabel=f"{title}: median and range", yticks=range(len(SETUPS)), yticklabels=SETUPS, ylim=(len(SETUPS) - 0.5, -0.5))
        axes.margins(x=0.08)
        axes.spines[["top", "right"]].set_visible(False)

    figure.axes[1].legend(loc="upper right", frameon=False)
    figure.savefig(CHART, metadata={"Date": None, "Creator": None})


if __name__ == "__main__":
    {"measure": measure, "draw": draw}.get("".join(sys.argv[1:]), lambda: sys.exit(__doc__))()
