"""Compares Synod with real clusters: measure.py predict|measure|table [SETUP ...].

Reads setups.toml, and appends to predictions.csv and trials.csv, in the current folder. A set-up is measured only
once it has a prediction. Measuring needs root and Debian's patroni, postgresql, etcd-server, python3-etcd,
python3-psycopg2, redis-server, redis-sentinel, python3-redis, nftables and iproute2. Predicting needs synod, on the
PATH or named by $SYNOD.
"""

import argparse
import csv
import json
import os
import pwd
import shutil
import subprocess
import sys
import tempfile
import threading
import time
import tomllib
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import asdict
from importlib import import_module
from pathlib import Path
from statistics import median
from typing import Any

import clusters
from clusters import WARM_UP, Setup

CLIENT = "clients=1 rate=20/s arrivals=even reads=0% timeout=1s"
LOAD_STARTS = 1  # the second at which Synod's clients begin
LOCK = threading.Lock()
UNSHARE = ["unshare", "-nipf", "--mount-proc", "--kill-child"]
# What a trial needs, and the Debian package that has it.
MODULES = {"psycopg2": "python3-psycopg2", "redis": "python3-redis"}
TOOLS = {"unshare": "util-linux", "ip": "iproute2", "nft": "nftables"}
SERVERS = {
    "etcd": {"etcd": "etcd-server"},
    "patroni": {"patroni": "patroni python3-etcd", "etcd": "etcd-server"},
    "sentinel": {"redis-server": "redis-server", "redis-sentinel": "redis-sentinel"},
}
SYSTEMS = ("patroni", "sentinel")
FAULTS = ("kill", "kill-postgres", "crash", "stop", "pause", "partition", "none")


def read_setups(names: list[str]) -> dict[str, dict[str, Any]]:
    """The named tables of setups.toml, or all without names."""
    try:
        known = tomllib.loads(Path("setups.toml").read_text())
    except (OSError, tomllib.TOMLDecodeError) as error:
        sys.exit(f"Cannot read setups.toml in the current folder: {error}")
    for name in names:
        if name not in known:
            sys.exit(f"Unknown set-up {name!r}. setups.toml has: {', '.join(known)}")
    return {name: known[name] for name in names or known}


def load(names: list[str]) -> dict[str, Setup]:
    setups = {}
    for name, keys in read_setups(names).items():
        try:
            setups[name] = Setup(**keys)
        except TypeError as error:
            sys.exit(f"setups.toml, [{name}]: {error}")
        for key, choices in (("system", SYSTEMS), ("fault", FAULTS), ("target", ("primary", "standby", "etcd"))):
            if getattr(setups[name], key) not in choices:
                sys.exit(f"setups.toml, [{name}]: {key} must be one of {', '.join(choices)}")
    return setups


def check_machine(systems: set[str]) -> None:
    """Exits with a list of all that the machine lacks for trials of these systems."""
    if sys.platform != "linux":
        sys.exit("Measuring needs Linux, for namespaces and nftables.")
    programs = TOOLS | {name: package for it in sorted(systems) for name, package in SERVERS[it].items()}
    missing = {name: package for name, package in programs.items() if not shutil.which(name)}
    for name, package in MODULES.items():
        try:
            import_module(name)
        except ImportError:
            missing[name] = package
    if "patroni" in systems and not clusters.postgres_folder():
        missing["postgres"] = "postgresql"
    try:
        pwd.getpwnam("postgres")
    except KeyError:
        missing["the user postgres (all servers run as it)"] = "postgresql-common"
    problems = ["Measuring needs root, to make namespaces."] if os.geteuid() else []
    if missing:
        problems += [f"Missing: {', '.join(missing)}. On Debian: apt-get install {' '.join(missing.values())}"]
    if missing.keys() & MODULES:
        problems += [f"Debian's modules are for /usr/bin/python3; this is {sys.executable}."]
    if problems:
        sys.exit("\n".join(problems))
    rules = "add table ip t; add chain ip t c; add rule ip t c ct state new ct mark set 1"
    done = subprocess.run([*UNSHARE, "nft", rules], capture_output=True, text=True, check=False)
    if done.returncode:
        sys.exit(f"Measuring needs namespaces, and nftables with connection tracking:\n{done.stderr.strip()}")


def read(path: str | Path, setup: str | None = None) -> list[dict[str, str]]:
    rows = csv.DictReader(Path(path).read_text().splitlines() if Path(path).exists() else [])
    return [row for row in rows if setup is None or row["setup"] == setup]


def append(path: str, **row: object) -> None:
    row["utc"] = time.strftime("%FT%T", time.gmtime())
    with LOCK, open(path, "a") as file:
        csv.writer(file, lineterminator="\n").writerows([row.values()] if file.tell() else [row, row.values()])


def gap(setup: Setup, run: dict[str, str]) -> float:
    """A run's outage in seconds, as a trial would see it."""
    ms = float(run["unavailable_ms"] or 0)
    if setup.fault == "partition" and setup.target == "primary":
        ms -= float(run.get("lost_span_ms") or 0)  # Synod counts lost writes as outage; the trials do not.
    return round(max(0.0, ms) / 1000, 2)


def simulate(name: str, words: list[str], outage: Callable[[dict[str, str]], float]) -> None:
    """Runs Synod and records the prediction. `outage` reads the seconds from a row of runs.csv."""
    synod = shutil.which(os.environ.get("SYNOD", "synod"))
    if not synod:
        sys.exit("Predicting needs synod: put it on the PATH, or set SYNOD to the program's path.")
    with tempfile.TemporaryDirectory() as folder:
        command = [os.path.abspath(synod), *words, "-j1", "--no-figures", "--no-extra-runs"]
        code = subprocess.run(command, cwd=folder, timeout=300, check=False).returncode
        runs = [run for path in Path(folder).rglob("runs.csv") for run in read(path)]
    if not runs:
        sys.exit(f"{name}: synod wrote no runs (exit code {code}).")
    outages = [outage(run) for run in runs]
    append("predictions.csv", setup=name, outage_s=round(median(outages), 2), least_s=min(outages), most_s=max(outages),
           lost=median(float(run.get("lost_writes_count") or 0) for run in runs), exit=code, command=" ".join(words))


def predict(name: str, setup: Setup) -> None:
    at = LOAD_STARTS + WARM_UP
    settings = [f"{key}={json.dumps(value)}" for key, value in setup.settings.items()]
    words = [setup.system, f"nodes={setup.nodes}", *settings, *setup.synod.split(), f"at={at:g}s"]
    words += [f"for={setup.lasts:g}s"] if setup.lasts else []
    words += ["client=polling"] if setup.system == "patroni" else []
    words += [*CLIENT.split(), f"duration={at + setup.watch:g}s", "seeds=0..20"]
    simulate(name, words, lambda run: gap(setup, run))


def measure(script: str, name: str, setup: dict[str, Any], phase: float, logs: Path | None) -> bool:
    """Runs a trial unless trials.csv has it. Returns False if it failed."""
    if any(float(row["phase"]) == phase for row in read("trials.csv", name)):
        print(name, phase, "is already in trials.csv", flush=True)
        return True
    with LOCK:
        time.sleep(2)  # Clusters start one after another.
    with tempfile.TemporaryDirectory(dir="/dev/shm") as folder:
        shutil.chown(folder, "postgres")
        # The shell reaps orphans, and all servers end with it.
        jail = [*UNSHARE, "sh", "-c", '"$@"; exit $?', "sh"]
        command = [*jail, sys.executable, script, json.dumps(setup), str(phase)]
        done = subprocess.run(command, cwd=folder, env={"PATH": os.environ["PATH"]}, capture_output=True, text=True,
                              timeout=600 + setup["watch"], check=False)
        if logs:
            (logs / f"{name}-{phase}").mkdir(parents=True, exist_ok=True)
            for log in Path(folder).glob("*.log"):
                shutil.copy(log, logs / f"{name}-{phase}")
    if done.returncode or done.stderr:
        print(name, phase, "failed:", done.stderr, file=sys.stderr)
        return False
    append("trials.csv", setup=name, phase=phase, **json.loads(done.stdout))
    print(name, phase, done.stdout.strip(), flush=True)
    return True


def measure_all(script: str, setups: dict[str, dict[str, Any]], args: argparse.Namespace) -> None:
    """Runs the script once for each set-up and phase, in clusters side by side."""
    with suppress(PermissionError):  # A container may forbid it; stall_ms shows the effect.
        os.nice(-10)
    if os.getsid(0) == os.getpid():  # Under setsid, the scheduler's group holds only the clusters.
        with suppress(OSError):
            Path("/proc/self/autogroup").write_text("-10")
    phases = [round((i + 0.5) / args.trials, 3) for i in range(args.trials)]
    with ThreadPoolExecutor(args.clusters) as pool:
        jobs = [pool.submit(measure, script, *it, phase, args.logs) for phase in phases for it in setups.items()]
    if failed := sum(not job.result() for job in jobs):
        sys.exit(f"{failed} of {len(jobs)} trials failed. --logs keeps the servers' logs.")


def table(name: str) -> None:
    trials, cells, agrees = read("trials.csv", name), [], True
    if trials and not read("predictions.csv", name):
        sys.exit(f"{name} has no prediction. Run: measure.py predict {name}")
    for column, digits, resolution in (("outage_s", 1, 0.15), ("lost", 0, 1)) if trials else ():
        model = float(read("predictions.csv", name)[-1][column])
        real = [float(it[column]) if it["recovered"] == "1" else float("inf") for it in trials]
        cells += [f"{median(real):.{digits}f} ({min(real):.{digits}f}–{max(real):.{digits}f})", f"{model:.{digits}f}"]
        agrees &= abs(model - median(real)) <= max(0.15 * median(real), resolution) < float("inf")
    print("|", " | ".join([name, str(len(trials)), *cells, "yes" if trials and agrees else "no"]), "|")


def arguments(description: str | None) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("action", choices=["predict", "measure", "table"])
    parser.add_argument("names", nargs="*")
    parser.add_argument("--trials", type=int, default=5)
    parser.add_argument("--clusters", type=int, default=8, help="how many run side by side")
    parser.add_argument("--logs", type=Path, help="a folder for the servers' logs")
    args = parser.parse_args()
    if min(args.trials, args.clusters) < 1:
        parser.error("--trials and --clusters must be at least 1")
    return args


def main() -> None:
    args = arguments(__doc__)
    setups = load(args.names)
    if args.action == "measure":
        check_machine({it.system for it in setups.values()})
    for name, setup in setups.items():
        if args.action == "table":
            table(name)
        elif args.action == "predict" or not read("predictions.csv", name):
            predict(name, setup)
    if args.action == "measure":
        measure_all(clusters.__file__, {name: asdict(it) for name, it in setups.items()}, args)


if __name__ == "__main__":
    main()
