"""Compares Synod with a real CometBFT network: measure.py predict|measure|table [SETUP ...], or measure.py start-up.

Reads setups.toml, and appends to predictions.csv and trials.csv, in the current folder. Predicting needs synod, on the
PATH or at the absolute path in $SYNOD. Measuring and start-up need root, nftables, iproute2, and cometbft, in the current
folder or at the path in $COMETBFT.
"""

import argparse
import asyncio
import csv
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
import tomllib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from statistics import median

from cluster import COMETBFT, Row, Setup, start_up, trial

SYNOD = os.environ.get("SYNOD", "synod")
MOST_STALL_MS = 250  # A trial was starved if the client was ever later than this.
SPARE_SECONDS = 150  # for a network to start and to end
UNSHARE = ["unshare", "--net", "--pid", "--mount-proc", "--kill-child"]
INSTALL = "GOBIN=$PWD go install github.com/cometbft/cometbft/cmd/cometbft@v0.38.19"
# What a trial needs, and the Debian package that has it.
TOOLS = {
    "nft": "nftables", "ip": "iproute2", "ss": "iproute2", "sysctl": "procps",
    "unshare": "util-linux", "nsenter": "util-linux", "mount": "mount",
}


def load(names: list[str]) -> dict[str, Setup]:
    try:
        known = tomllib.loads(Path("setups.toml").read_text())
    except (OSError, tomllib.TOMLDecodeError) as error:
        sys.exit(f"Cannot read setups.toml in the current folder: {error}")
    setups = {}
    for name in names or known:
        if name not in known:
            sys.exit(f"Unknown set-up {name!r}. setups.toml has: {', '.join(known)}")
        try:
            setups[name] = Setup(**known[name])
        except (TypeError, ValueError) as error:
            sys.exit(f"[{name}] in setups.toml: {error}")
    return setups


def check_machine() -> None:
    """Exits with a list of all that the machine and the current folder lack for trials."""
    if sys.platform != "linux":
        sys.exit("Measuring needs Linux, for namespaces and nftables.")
    problems = ["Measuring needs root, to make namespaces."] if os.geteuid() else []
    if missing := {name: package for name, package in TOOLS.items() if not shutil.which(name)}:
        packages = " ".join(sorted(set(missing.values())))
        problems += [f"Missing: {', '.join(missing)}. On Debian: apt-get install {packages}"]
    if not shutil.which(COMETBFT):
        problems += [f"Missing: {COMETBFT}. Run: {INSTALL}"]
    if problems:
        sys.exit("\n".join(problems))


def read(path: str | Path, setup: str | None = None) -> list[dict[str, str]]:
    rows = csv.DictReader(Path(path).read_text().splitlines() if Path(path).exists() else [])
    return [row for row in rows if setup is None or row["setup"] == setup]


def numbers(rows: list[dict[str, str]], column: str) -> list[float]:
    return [float(row[column]) for row in rows if row.get(column)]


def append(path: str, row: Row) -> None:
    """Adds a row, with the time of day. None becomes an empty cell."""
    row = row | {"utc": time.strftime("%T", time.gmtime())}
    cells = [round(value, 3) if isinstance(value, float) else value for value in row.values()]
    with open(path, "a") as file:
        csv.writer(file, lineterminator="\n").writerows([cells] if file.tell() else [list(row), cells])
    print(*("-" if cell is None else cell for cell in cells), flush=True)


def median_seconds(runs: list[dict[str, str]], metric: str) -> float | None:
    milliseconds = numbers(runs, metric)
    return median(milliseconds) / 1000 if milliseconds else None


def predict(name: str, setup: Setup) -> None:
    if not shutil.which(SYNOD):
        sys.exit(f"Missing: {SYNOD}. Put synod on the PATH, or its absolute path in $SYNOD.")
    end = setup.seconds + 1  # Synod's load starts at 1 s.
    latency_ms = setup.delay * 1000 or 1
    words = (
        f"cometbft nodes={setup.nodes} clients=1 rate={setup.rate}/s arrivals=poisson workload.until={end}s "
        f"duration={end + 30}s latency={latency_ms:g}ms {setup.synod} seeds=0..9"
    ).split()
    with tempfile.TemporaryDirectory() as folder:
        command = [SYNOD, *words, "-j1", "--no-figures", "--no-extra-runs"]
        code = subprocess.run(command, cwd=folder, stdout=sys.stderr, check=False).returncode
        runs = [run for path in Path(folder).rglob("runs.csv") for run in read(path)]
    if not runs:
        sys.exit(f"Synod made no runs of {name}.")
    append("predictions.csv", {
        "setup": name,
        "block_s": None if setup.heals() else median_seconds(runs, "block_interval_ms"),
        "latency_s": median_seconds(runs, "decide_p50_ms"),
        "outage_s": median_seconds(runs, "unavailable_ms"),
        "heal_s": None,  # runs.csv does not say when an outage ended.
        "exit": code,
        "command": shlex.join(words),
    })


def run_isolated(words: list[str], seconds: float) -> bool:
    """Runs this script as the first process of new namespaces, so that all servers end with it. Whether it succeeded."""
    try:
        subprocess.run([*UNSHARE, sys.executable, __file__, *words, "--isolated"], timeout=seconds + SPARE_SECONDS, check=True)
    except subprocess.SubprocessError as error:
        print(error, file=sys.stderr)
        return False
    return True


def measure(setups: dict[str, Setup], trials: int, networks: int) -> bool:
    """Runs the trials that trials.csv lacks, until a file named `stop` appears. Whether none failed."""
    done = {(row["setup"], int(row["trial"])) for row in read("trials.csv")}
    jobs = [(name, number) for number in range(trials) for name in setups if (name, number) not in done]

    def run(job: tuple[str, int]) -> bool:
        name, number = job
        return Path("stop").exists() or run_isolated(["measure", name, f"--number={number}"], setups[name].seconds)

    with ThreadPoolExecutor(networks) as pool:
        successes = list(pool.map(run, jobs))
    return all(successes)


def agrees(model: float, real: list[float]) -> bool:
    return min(real) <= model <= max(real) or 0.85 * median(real) <= model <= 1.15 * median(real)


def table(name: str, setup: Setup) -> None:
    trials = [row for row in read("trials.csv", name) if int(row["stall_ms"]) <= MOST_STALL_MS]
    for column in setup.compare:
        real = numbers(trials, column)
        if not real:
            continue
        cells = [f"{name:20} {len(real)} {column:9} {median(real):6.2f} ({min(real):6.2f}-{max(real):6.2f})"]
        for prediction in read("predictions.csv", name):
            if prediction[column]:
                model = float(prediction[column])
                cells += [f"{model:7.3f} {'agrees' if agrees(model, real) else 'MISSES'}"]
            else:
                cells += [" not predicted"]
        print(" | ".join(cells))


def isolated_main(args: argparse.Namespace) -> None:
    """The part of `measure` and `start-up` that runs in the namespaces."""
    if os.getpid() != 1:
        sys.exit("--isolated is only for the namespaces that this script makes.")
    if args.action == "start-up":
        asyncio.run(start_up(args.trials))
        return
    [(name, setup)] = load(args.names).items()
    row = asyncio.run(trial(setup, Path("logs", f"{name}-{args.number}")))
    append("trials.csv", {"setup": name, "trial": args.number, **row})


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("action", choices=["predict", "measure", "table", "start-up"])
    parser.add_argument("names", nargs="*")
    parser.add_argument("--trials", type=int, default=5)
    parser.add_argument("--networks", type=int, default=1, help="how many trials run side by side, for measure")
    parser.add_argument("--isolated", action="store_true", help=argparse.SUPPRESS)
    parser.add_argument("--number", type=int, help=argparse.SUPPRESS)
    args = parser.parse_args()
    if min(args.trials, args.networks) < 1:
        parser.error("--trials and --networks must be at least 1")
    if args.isolated:
        isolated_main(args)
    elif args.action == "start-up":
        check_machine()
        sys.exit(0 if run_isolated(["start-up", f"--trials={args.trials}"], 10 * args.trials) else 1)
    elif args.action == "measure":
        check_machine()
        sys.exit(0 if measure(load(args.names), args.trials, args.networks) else 1)
    else:
        action = predict if args.action == "predict" else table
        for name, setup in load(args.names).items():
            action(name, setup)


if __name__ == "__main__":
    main()
