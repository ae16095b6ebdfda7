"""Compares Synod with a real Cassandra cluster: measure.py predict|measure|table [SCHEDULE ...], or start-up, or ring.

Reads setups.toml, and appends to predictions.csv and trials.csv, in the current folder. Predicting needs synod, on the
PATH or at the absolute path in $SYNOD. measure, start-up and ring start and end their own clusters, and say what they lack.
"""

import argparse
import csv
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
from contextlib import closing
from importlib.util import find_spec
from itertools import groupby
from pathlib import Path
from statistics import median

from cluster import START_UP_JVM, TRIAL_JVM, Cluster, make_machines
from setups import (
    FIGURES,
    KEYS,
    LEAD_SECONDS,
    RATE,
    Layout,
    Row,
    Schedule,
    Watcher,
    load,
)

MOST_STALL_MS = 500  # A trial was starved if the client was ever later than this.
SPARE_TURNS = 2  # to replace trials that do not count
WARM_UP_SECONDS = 30  # A failure detector's first sample is 2 s, so a new cluster is slow to mark a node down.
SLACK = {"outage": 0.15, "failed": 2, "stale": 2}  # differences that always agree: seconds, points, reads
VARIANT_WORDS = {"nohints": "gc_grace_seconds=0", "writes": "reads=0% rpo=0", "single": "replication_factor=1 reads=0% rpo=0"}
UNSHARE = ["unshare", "--net", "--pid", "--mount-proc", "--kill-child"]
# What a cluster needs, and the Debian package that has it.
TOOLS = {
    "nft": "nftables", "java": "openjdk-17-jdk-headless", "ip": "iproute2",
    "unshare": "util-linux", "nsenter": "util-linux", "mount": "mount",
}
# What the current folder needs, and the command that makes it.
FILES = {
    "lib/cassandra-all-*.jar": "mvn dependency:copy-dependencies -Pserver -DoutputDirectory=lib",
    "driver/java-driver-core-*.jar": "mvn dependency:copy-dependencies -Pdriver -DoutputDirectory=driver",
    "classes/Watch.class": "javac -proc:none -cp 'driver/*' -d classes Watch.java",
}


def check_machine() -> None:
    """Exits with a list of all that the machine and the current folder lack for trials."""
    if sys.platform != "linux":
        sys.exit("Measuring needs Linux, for namespaces and nftables.")
    problems = ["Measuring needs root, to make namespaces."] if os.geteuid() else []
    if missing := {name: package for name, package in TOOLS.items() if not shutil.which(name)}:
        packages = " ".join(sorted(set(missing.values())))
        problems += [f"Missing: {', '.join(missing)}. On Debian: apt-get install {packages}"]
    problems += [f"Missing: {name}. Run: {command}" for name, command in FILES.items() if not any(Path().glob(name))]
    if not find_spec("cassandra"):
        problems += ["Missing: the Python driver. Run: pip install cassandra-driver==3.30.1"]
    if problems:
        sys.exit("\n".join(problems))


def enter_namespaces() -> None:
    """Starts the script again as the first process of new namespaces. All servers, links and data end with it."""
    if os.getpid() != 1:
        check_machine()
        os.execvp(UNSHARE[0], [*UNSHARE, sys.executable, *sys.argv])
    make_machines()


def read(path: str | Path, **wanted: str) -> list[dict[str, str]]:
    """The rows of a table that have the wanted values."""
    rows = csv.DictReader(Path(path).read_text().splitlines() if Path(path).exists() else [])
    return [row for row in rows if wanted.items() <= row.items()]


def append(path: str, row: Row) -> None:
    with open(path, "a") as file:
        csv.writer(file, lineterminator="\n").writerows([row.values()] if file.tell() else [row, row.values()])
    print(*("-" if it is None else it for it in row.values()), flush=True)


def valid(schedule: Schedule, watcher: Watcher) -> list[dict[str, str]]:
    """A watcher's trials that count: the client was not starved."""
    rows = read("trials.csv", fault=schedule.name, watcher=watcher.name)
    return [row for row in rows if int(row["stall_ms"]) <= MOST_STALL_MS]


def arguments(schedule: Schedule, watcher: Watcher, form: str) -> list[str]:
    """Synod's arguments: `plain` as a user types them, or `matched` to the load of the trials."""
    driver = "java" if watcher.is_java or watcher.shuffles else "python"  # Only Java's default picks a random replica.
    settings = " ".join(f"{key}={str(it).lower() if isinstance(it, bool) else it}" for key, it in schedule.settings.items())
    words = (
        f"cassandra {schedule.cluster} {settings} consistency={watcher.level} driver={driver} "
        f"{VARIANT_WORDS.get(watcher.variant, '')} {schedule.fault} for={schedule.seconds}s"
    ).split()
    if schedule.how in ("refuse", "silence"):
        words.insert(1, "start_up=0s")  # A firewall imitates the fault, so no process has to start.
    if form == "plain":
        return [*words, "seeds=0..3"]
    end = 1 + schedule.load_seconds  # Synod's load begins after a second.
    return [
        *words, f"at={1 + LEAD_SECONDS}s", f"clients={len(schedule.layout.centres)}", f"rate={RATE}/s", "arrivals=even",
        f"keys={KEYS}", "client_placement=both-sides", f"workload.until={end}s", f"duration={end + 30}s", "seeds=0..31",
    ]


def failed_percent(schedule: Schedule, form: str, medians: dict[str, float], summary: str) -> float | None:
    """The predicted failures, in per cent of the requests that are sent during the fault."""
    if form == "matched":
        return round(100 * medians["failed"] / (RATE * schedule.seconds), 4)
    # Plain clients wait for their answers, so their rate is not known. Only the summary has their share.
    share = re.search(r"([\d.]+) % of the requests failed", summary)
    if share:
        return float(share[1])
    return None if medians["failed"] else 0


def judged(schedule: Schedule, watcher: Watcher, form: str, medians: dict[str, float], code: int, summary: str) -> Row:
    """The columns that `table` compares with trials. A figure that is not judged, or does not compare, stays empty."""
    values = {
        "outage": medians["outage"], "failed": failed_percent(schedule, form, medians, summary),
        "stale": medians["stale"], "lost": int(code != 0),
    }
    if form == "plain":
        del values["stale"]  # It has other keys.
        if schedule.fault.startswith("partition=n"):
            del values["failed"]  # It cuts a client off with the node.
    return {f"judged_{figure}": values.get(figure) if figure in watcher.figures else None for figure in FIGURES}


def predict(schedule: Schedule, watcher: Watcher, form: str) -> None:
    program, words = os.environ.get("SYNOD", "synod"), arguments(schedule, watcher, form)
    if not shutil.which(program):
        sys.exit("Predicting needs synod, on the PATH or at the absolute path in SYNOD.")
    with tempfile.TemporaryDirectory() as folder:
        command = [program, *words, "-j1", "--no-figures", "--no-extra-runs"]
        result = subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, text=True, check=False)
        runs = [run for path in Path(folder).rglob("runs.csv") for run in read(path)]
    print(result.stdout, file=sys.stderr)
    if not runs:
        sys.exit(f"No runs from: {shlex.join(command)}")

    def column(name: str) -> list[float]:
        return [float(run.get(name) or 0) for run in runs]

    samples = {
        "outage": [ms / 1000 for ms in column("unavailable_ms")],
        "requests": column("ops_count"),
        "failed": [sent - ok for sent, ok in zip(column("ops_count"), column("ops_ok_count"), strict=True)],
        "availability": column("availability_ratio"),
        "stale": column("stale_reads_count"),
        "lost": column("lost_writes_count"),
    }
    medians = {name: round(median(values), 4) for name, values in samples.items()}
    verdict = re.search(r"^[○✓✗?].*?(?=\n\n)", result.stdout, re.DOTALL | re.MULTILINE)  # the first marked paragraph
    summary = " ".join(verdict[0].split()) if verdict else ""
    append("predictions.csv", {
        "fault": schedule.name, "watcher": watcher.name, "form": form, **medians, "exit": result.returncode,
        **judged(schedule, watcher, form, medians, result.returncode, summary),
        "command": shlex.join(words), "utc": time.strftime("%T", time.gmtime()),
    })


def is_due(schedule: Schedule, trials: int) -> bool:
    """Whether a watcher has fewer trials than these, and no file named `stop` has appeared."""
    return not Path("stop").exists() and any(len(valid(schedule, it)) < trials for it in schedule.watchers)


def measure(schedules: list[Schedule], trials: int) -> None:
    """Starts a cluster for schedules of one layout, and takes them in turn until each has enough trials."""
    import clients  # here, so that `table` and `predict` need no driver

    if not any(is_due(it, trials) for it in schedules):
        return
    with closing(Cluster(schedules[0].layout, TRIAL_JVM)) as cluster:
        clients.prepare(cluster)
        time.sleep(WARM_UP_SECONDS)
        for turn in range(1, trials + SPARE_TURNS + 1):
            for schedule in schedules:
                if is_due(schedule, min(turn, trials)):
                    for row in clients.trial(cluster, schedule):
                        append("trials.csv", row)


def start_up(trials: int) -> None:
    """Prints rows for ../start_up.csv, from restarts of one node of three."""
    with closing(Cluster(Layout({"a": range(3)}), START_UP_JVM)) as cluster:
        print("system,start_up_ms,load")
        for _ in range(trials):
            time.sleep(5)  # The node finishes the work of its last start.
            for system, seconds in zip(("cassandra", "cassandra-clients"), cluster.time_restart(2), strict=True):
                print(f"{system},{seconds * 1000:.0f},{os.getloadavg()[0]:.1f}", flush=True)


def ring() -> None:
    """Prints ring.csv, for six nodes."""
    import clients

    with closing(Cluster(Layout({"a": range(6)}), TRIAL_JVM)) as cluster:
        clients.prepare(cluster)
        print("first,second,share")
        for (first, second), share in clients.shared_ranges(cluster).items():
            print(f"n{first},n{second},{share:.3f}")


def agrees(figure: str, model: float, real: list[float]) -> bool:
    if figure == "lost":  # the verdict on rpo=0, which one lost write refutes
        return bool(model) == any(real)
    return min(real) <= model <= max(real) or abs(model - median(real)) <= max(0.15 * median(real), SLACK[figure])


def table(schedule: Schedule, watcher: Watcher) -> None:
    trials = valid(schedule, watcher)
    if not trials:
        return
    predictions = read("predictions.csv", fault=schedule.name, watcher=watcher.name)
    if not predictions and watcher.variant == "any":  # A model without drivers has one prediction for both routes.
        predictions = read("predictions.csv", fault=schedule.name, watcher=watcher.level)
    for figure in watcher.figures:
        scale = 100 / (RATE * schedule.seconds) if figure == "failed" else 1
        real = [float(it[figure]) * scale for it in trials]
        spread = f"({min(real):.1f}-{max(real):.1f})"
        cells = [f"{schedule.name:16} {watcher.name:14} {figure:6} {len(real)} {median(real):5.1f} {spread:13}"]
        for it in predictions:
            if cell := it[f"judged_{figure}"]:
                cells += [f"{it['form']} {float(cell):5.1f} {'agrees' if agrees(figure, float(cell), real) else 'MISSES'}"]
        print(" | ".join(cells))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("action", choices=["predict", "measure", "table", "start-up", "ring"])
    parser.add_argument("names", nargs="*")
    parser.add_argument("--trials", type=int, default=5)
    args = parser.parse_args()
    schedules = load(args.names)
    watchers = [(schedule, watcher) for schedule in schedules for watcher in schedule.watchers]
    match args.action:
        case "table":
            for schedule, watcher in watchers:
                table(schedule, watcher)
        case "predict":
            for schedule, watcher in watchers:
                predict(schedule, watcher, "plain")
                predict(schedule, watcher, "matched")
        case "measure":
            enter_namespaces()
            for _, neighbours in groupby(schedules, lambda it: it.layout):
                measure(list(neighbours), args.trials)
        case "start-up":
            enter_namespaces()
            start_up(args.trials)
        case "ring":
            enter_namespaces()
            ring()


if __name__ == "__main__":
    main()
