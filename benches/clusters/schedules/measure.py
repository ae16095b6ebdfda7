"""Compares Synod with real clusters under schedules of faults: measure.py predict|measure|table [SETUP ...].

Reads setups.toml, and appends to predictions.csv and trials.csv, in the current folder. A set-up is predicted once, and
measured only after that. Predicting needs synod, on the PATH or named by $SYNOD. Measuring needs root and the packages
in README.md.
"""

import shlex
import sys
from math import inf
from pathlib import Path
from statistics import median

# ../failover/measure.py has this file's name, so it is imported through its folder. It imports `clusters` directly.
sys.path.append(str(Path(__file__).resolve().parents[1]))
sys.path.append(str(Path(__file__).resolve().parents[1] / "failover"))

from failover import measure as failover
from schedule import Schedule, parse

TRIAL = Path(__file__).resolve().with_name("trial.py")
TOLERANCE = 0.15  # of the trials' median


def predict(name: str, schedule: Schedule) -> None:
    if failover.read("predictions.csv", name):
        print(name, "is already in predictions.csv", flush=True)
        return
    client = "asks=any timeout=500ms" if schedule.system == "etcd" else "clients=1 reads=0% timeout=1s"
    client += " client=polling" if schedule.system == "patroni" else ""
    duration = failover.LOAD_STARTS + failover.WARM_UP + schedule.watch
    words = shlex.split(f"{schedule.synod} rate=20/s arrivals=even {client} duration={duration:g}s seeds=0..15")
    failover.simulate(name, words, lambda run: round(float(run["unavailable_ms"] or 0) / 1000, 2))


def prediction(name: str) -> dict[str, str]:
    """The row that was written before the trials. Exits if there is none."""
    rows = failover.read("predictions.csv", name)
    if not rows:
        sys.exit(f"{name} has no prediction. Run: measure.py predict {name}")
    return rows[0]


def table(name: str) -> None:
    trials = failover.read("trials.csv", name)
    if not trials:
        print(f"| {name} | 0 |")
        return
    cells, agrees = [name, str(len(trials))], True
    for column, digits, resolution in (("outage_s", 1, 0.15), ("lost", 0, 1)):
        model = float(prediction(name)[column])
        real = [float(it[column]) if it["recovered"] == "1" else inf for it in trials]
        least, middle, most = min(real), median(real), max(real)
        cells += [f"{middle:.{digits}f} ({least:.{digits}f}–{most:.{digits}f})", f"{model:.{digits}f}"]
        close = middle < inf and abs(model - middle) <= max(TOLERANCE * middle, resolution)
        agrees &= close or least <= model <= most
    print("|", " | ".join([*cells, "yes" if agrees else "no"]), "|")


def main() -> None:
    args = failover.arguments(__doc__)
    setups = failover.read_setups(args.names)
    schedules = {}
    for name, keys in setups.items():
        try:
            schedules[name] = parse(keys)
        except (TypeError, ValueError) as error:
            sys.exit(f"setups.toml, [{name}]: {error}")
    for name, schedule in schedules.items():
        if args.action == "predict":
            predict(name, schedule)
        elif args.action == "table":
            table(name)
        else:
            prediction(name)  # No trial starts until all have one.
    if args.action == "measure":
        failover.check_machine({it.system for it in schedules.values()})
        failover.measure_all(str(TRIAL), setups, args)


if __name__ == "__main__":
    main()
