#!/usr/bin/env python3
"""Draws the simulated and the measured distribution of each series. Usage: chart.py SYNOD"""

import csv
import subprocess
import sys
import tempfile
import tomllib
from pathlib import Path

import matplotlib
from matplotlib.figure import Figure

HERE = Path(__file__).parent
CHART = HERE / "../../reports/gallery/real-clusters.svg"
LONGEST_STALL_MS = 250
# For each quantity: the column of the trials, Synod's metric, and the label. The first that a series has is drawn.
QUANTITIES = {
    "failover": ("failover_ms", "failover_ms", "time without a leader (s)"),
    "detection": ("detect_all_ms", "detect_all_ms", "time until all declare it failed (s)"),
    "outage": ("probe_gap_ms", "unavailable_ms", "outage (s)"),
    "switch": ("new_primary_write_ms", "lost_span_ms", "span of the lost writes (s)"),
}


def seconds(table: Path, column: str) -> list[float]:
    with table.open(newline="") as file:
        rows = [row for row in csv.DictReader(file) if float(row.get("stall_ms", 0)) <= LONGEST_STALL_MS]
    return [float(row[column]) / 1000 for row in rows if row[column]]


def main() -> None:
    plan = tomllib.loads((HERE / "series.toml").read_text())
    matplotlib.rcParams.update({"font.size": 9, "svg.fonttype": "none", "svg.hashsalt": "synod"})
    figure = Figure(figsize=(9, 12), layout="constrained")
    for place, series in enumerate(plan["series"], 1):
        column, metric, label = next(it for name, it in QUANTITIES.items() if name in series)
        clients = "" if "detection" in series else series.get("clients", plan["clients"])
        words = f"{series['command']} {plan['network']} {clients} --seeds 0..200 --no-figures -q".split()
        with tempfile.TemporaryDirectory() as folder:
            subprocess.run([sys.argv[1], *words, "-o", folder], check=True, stdout=subprocess.DEVNULL)
            simulated = seconds(Path(folder) / "latest/runs.csv", metric)
        axes = figure.add_subplot(6, 3, place, title=series["label"], xlabel=label, yticks=[0, 0.5, 1])
        axes.ecdf(seconds(HERE / f"trials/{series['name']}.csv", column), color="#222222", label="measured")
        axes.ecdf(simulated, color="#d55e00", linestyle="--", label="Synod")
        axes.set_xlim(left=0)
        axes.spines[["top", "right"]].set_visible(False)
    figure.supylabel("share of trials or runs at or below this time")
    figure.legend(*figure.axes[0].get_legend_handles_labels(), loc="outside upper center", ncols=2, frameon=False)
    figure.savefig(CHART, metadata={"Date": None, "Creator": None})


if __name__ == "__main__":
    main()
