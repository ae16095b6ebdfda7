"""Compares Synod with a real Kafka cluster: measure.py predict|measure|table [SCHEDULE ...].

Reads setups.toml, and appends to predictions.csv and trials.csv, in the current folder. Predicting needs synod, on the
PATH or at the absolute path in $SYNOD. Measuring needs root, nftables, iproute2, Java, Kafka's jars and the compiled
Probe.java. It starts one cluster and repairs it between trials, so name only schedules of the same cluster.
"""

import argparse
import csv
import os
import shutil
import subprocess
import sys
import tempfile
import time
import tomllib
from pathlib import Path
from statistics import median

from cluster import Cluster, Layout, Row, Schedule, Setup, trial

WORKLOAD = "rate=20/s reads=0% seeds=0..20"
MOST_STALL_MS = 500  # A trial was starved if the client was ever later than this.
SPARE_TURNS = 2  # to replace trials that do not count
UNSHARE = ["unshare", "--net", "--pid", "--mount-proc", "--kill-child"]
# What a trial needs, and the Debian package that has it.
TOOLS = {
    "nft": "nftables", "java": "default-jdk-headless", "ip": "iproute2", "ss": "iproute2",
    "unshare": "util-linux", "nsenter": "util-linux", "mount": "mount",
}
DISK_TOOLS = {"mkfs.ext4": "e2fsprogs", "fsfreeze": "util-linux", "mountpoint": "util-linux"}


def load(names: list[str]) -> list[Schedule]:
    try:
        plan = tomllib.loads(Path("setups.toml").read_text())
    except (OSError, tomllib.TOMLDecodeError) as error:
        sys.exit(f"Cannot read setups.toml in the current folder: {error}")
    known, schedules = plan["schedule"], []
    for name in names or known:
        if name not in known:
            sys.exit(f"Unknown schedule {name!r}. setups.toml has: {', '.join(known)}")
        it = known[name]
        layout = Layout(**plan["cluster"][it.get("cluster", "default")])
        watch = {key: Setup(**setup) for key, setup in it["watch"].items()}
        schedules.append(Schedule(layout, it["steps"], it["least"], watch))
    return schedules


def check_machine(lib: str, has_disk: bool) -> None:
    """Exits with a list of all that the machine and the current folder lack for trials."""
    if sys.platform != "linux":
        sys.exit("Measuring needs Linux, for namespaces and nftables.")
    problems = ["Measuring needs root, to make namespaces."] if os.geteuid() else []
    programs = TOOLS | (DISK_TOOLS if has_disk else {})
    if missing := {name: package for name, package in programs.items() if not shutil.which(name)}:
        packages = " ".join(sorted(set(missing.values())))
        problems += [f"Missing: {', '.join(missing)}. On Debian: apt-get install {packages}"]
    if not all(any(Path(lib).glob(jar)) for jar in ("kafka_*.jar", "kafka-clients-*.jar")):
        problems += [f"Missing: Kafka's jars. Beside pom.xml, run: mvn dependency:copy-dependencies -DoutputDirectory={lib}"]
    if not Path("classes/Probe.class").exists():
        problems += [f"Missing: classes/Probe.class. Run: javac -proc:none -cp '{lib}/*' -d classes Probe.java"]
    if problems:
        sys.exit("\n".join(problems))


def read(path: str | Path, setup: str | None = None) -> list[dict[str, str]]:
    rows = csv.DictReader(Path(path).read_text().splitlines() if Path(path).exists() else [])
    return [row for row in rows if setup is None or row["setup"] == setup]


def append(path: str, row: Row) -> None:
    with open(path, "a") as file:
        csv.writer(file, lineterminator="\n").writerows([row.values()] if file.tell() else [row, row.values()])
    print(*row.values(), flush=True)


def valid(name: str, version: str) -> list[dict[str, str]]:
    """A set-up's trials that count: the cluster recovered, and the client was not starved."""
    return [
        row for row in read("trials.csv", name)
        if row["version"] == version and row["recovered"] == "1" and int(row["stall_ms"]) <= MOST_STALL_MS
    ]


def predict(name: str, setup: Setup, layout: Layout) -> None:
    settings = f"{layout.settings} {setup.topic} {setup.producer}".replace("acks", "kafka.acks")
    words = f"kafka {settings} {setup.synod} {WORKLOAD}".split()
    with tempfile.TemporaryDirectory() as folder:
        command = [os.environ.get("SYNOD", "synod"), *words, "-j1", "--no-figures", "--no-extra-runs"]
        code = subprocess.run(command, cwd=folder, stdout=sys.stderr, check=False).returncode
        runs = [run for path in Path(folder).rglob("runs.csv") for run in read(path)]
    if not runs:
        return
    outages = [round(float(run["unavailable_ms"] or 0) / 1000, 2) for run in runs]
    append("predictions.csv", {
        "setup": name, "kind": "plain",
        "outage_s": round(median(outages), 2), "least_s": min(outages), "most_s": max(outages),
        "lost": median(float(run["lost_writes_count"] or 0) for run in runs),
        "exit": code, "command": " ".join(words), "utc": time.strftime("%T", time.gmtime()),
    })


def measure(schedules: list[Schedule], trials: int, lib: str) -> None:
    """Takes the schedules in turn, until each set-up has enough trials or a file named `stop` appears."""
    has_disk = any(it.needs_disk() for it in schedules)
    if os.getpid() != 1:  # The script starts again in new namespaces, and all servers end with it.
        check_machine(lib, has_disk)
        os.execvp(UNSHARE[0], [*UNSHARE, sys.executable, *sys.argv])
    cluster = Cluster(schedules[0].layout, lib, has_disk)
    cluster.repair()
    for turn in range(1, trials + SPARE_TURNS + 1):
        for schedule in schedules:
            if Path("stop").exists():
                return
            if min(len(valid(name, cluster.version)) for name in schedule.watch) < min(turn, trials):
                for row in trial(cluster, schedule):
                    append("trials.csv", row)


def agrees(model: float, real: list[float]) -> bool:
    return min(real) <= model <= max(real) or abs(model - median(real)) <= 0.15 * median(real)


def table(name: str, version: str) -> None:
    trials = valid(name, version)
    if not trials:
        return
    outages = [float(it["outage_s"]) for it in trials]
    lost = [float(it["lost"]) for it in trials]
    spread = f"{min(outages):5.2f}-{max(outages):5.2f}"
    cells = [f"{name:26} {len(trials)} {median(outages):6.2f} ({spread}) lost {median(lost):4.0f}"]
    for it in read("predictions.csv", name):
        is_right = agrees(float(it["outage_s"]), outages) and agrees(float(it["lost"]), lost)
        cells += [f"{it['kind']} {it['outage_s']:>6} lost {it['lost']:>5} {'agrees' if is_right else 'MISSES'}"]
    print(" | ".join(cells))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("action", choices=["predict", "measure", "table"])
    parser.add_argument("names", nargs="*")
    parser.add_argument("--trials", type=int, default=5)
    parser.add_argument("--lib", default="lib", help="the folder of Kafka's jars, for measure")
    parser.add_argument("--version", default="4.4.0", help="the version of Kafka, for table")
    args = parser.parse_args()
    schedules = load(args.names)
    if args.action == "measure":
        measure(schedules, args.trials, args.lib)
        return
    for schedule in schedules:
        for name, setup in schedule.watch.items():
            if args.action == "predict":
                predict(name, setup, schedule.layout)
            else:
                table(name, args.version)


if __name__ == "__main__":
    main()
