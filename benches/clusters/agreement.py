#!/usr/bin/env python3
"""Draws each figure of comparison.csv: the real median against the prediction, and against today's model."""

import csv
from pathlib import Path

import matplotlib
from matplotlib.axes import Axes
from matplotlib.figure import Figure

HERE = Path(__file__).parent
CHART = HERE / "../../reports/gallery/agreement.svg"
SYSTEMS = ["etcd", "Patroni", "Kafka", "Sentinel", "Cassandra", "CometBFT"]
# The axes are logarithmic, so zero and an outage without an end are drawn at these values.
LEAST, MOST = 0.1, 5000.0
TICKS = {LEAST: "≤ 0.1", 1.0: "1", 10.0: "10", 100.0: "100", MOST: "never"}
TOLERANCE = 0.15
# The age of the prediction, the column, the label, the marker, its size and its colour.
LAYERS = [
    ("first", "predicted", "prediction of an earlier model", "x", 22, "#888888"),
    ("first", "today", "today's model, after the fact", "o", 12, "#0072b2"),
    ("new", "predicted", "prediction for a new set-up", "^", 44, "#d55e00"),
]

Row = dict[str, str]


def places(rows: list[Row], column: str) -> list[float]:
    return [min(max(float(row[column]), LEAST), MOST) for row in rows]


def draw(axes: Axes, rows: list[Row]) -> None:
    ends = [LEAST / 1.5, MOST * 1.5]
    below, above = ([end * (1 + sign * TOLERANCE) for end in ends] for sign in (-1, 1))
    axes.fill_between(ends, below, above, color="#dddddd", linewidth=0, label="within 15 %")
    for age, column, label, marker, size, colour in LAYERS:
        own = [row for row in rows if row["prediction"] == age]
        axes.scatter(places(own, "median"), places(own, column), size, colour, marker=marker, linewidths=0.9, label=label)

    axes.set(xscale="log", yscale="log", xlim=ends, ylim=ends, aspect="equal")
    axes.set_xticks(list(TICKS), list(TICKS.values()))
    axes.set_yticks(list(TICKS), list(TICKS.values()))
    axes.minorticks_off()
    axes.spines[["top", "right"]].set_visible(False)


def main() -> None:
    with (HERE / "comparison.csv").open(newline="") as file:
        rows = list(csv.DictReader(file))

    matplotlib.rcParams.update({"font.size": 9, "svg.fonttype": "none", "svg.hashsalt": "synod"})
    figure = Figure(figsize=(9, 6.6), layout="constrained")
    for place, system in enumerate(SYSTEMS, 1):
        draw(figure.add_subplot(2, 3, place, title=system), [row for row in rows if row["system"] == system.lower()])

    figure.supxlabel("real cluster (seconds, per cent or count); below the diagonal, Synod is too optimistic")
    figure.supylabel("Synod")
    figure.legend(*figure.axes[0].get_legend_handles_labels(), loc="outside upper center", ncols=4, frameon=False)
    figure.savefig(CHART, metadata={"Date": None, "Creator": None})


if __name__ == "__main__":
    main()
