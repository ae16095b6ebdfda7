"""Sweeps of agreement protocols as data frames, on this machine or on many.

The module drives the program `synod`, which its wheel brings along. The environment variable SYNOD names
another one.
"""

from __future__ import annotations

import html
import json
import os
import re
import shutil
import subprocess
import sys
import sysconfig
import tempfile
import threading
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any

import pandas as pd

from ._spread import spread

__all__ = ["Page", "Runs", "SynodError", "compare", "program", "report", "sweep", "trace"]

#: The units that the end of a column's name stands for.
UNITS = {"ms": "ms", "us": "µs", "pct": "%", "bytes": "bytes", "ratio": "0–1", "count": "1"}

#: Columns of few different words.
CATEGORIES = ("point_id", "protocol", "fault_script", "verdict", "reason", "assumptions", "first_violation")


class SynodError(RuntimeError):
    """What the program says when it cannot do what it is asked; `code` is its exit code."""

    def __init__(self, message: str, code: int) -> None:
        super().__init__(message)
        self.code = code


def program() -> str:
    """The path of the program."""
    name = "synod.exe" if os.name == "nt" else "synod"
    beside = Path(sysconfig.get_path("scripts")) / name
    found = os.environ.get("SYNOD") or (str(beside) if beside.is_file() else shutil.which("synod"))
    if not found:
        raise SynodError("the program synod is not installed; pip install brings it", 127)
    return found


def run(arguments: Sequence[str], progress: bool = False) -> tuple[str, int]:
    """Runs the program; what it reports on the way goes to `sys.stderr`, which notebooks show."""
    process = subprocess.Popen(
        [program(), *arguments], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
        text=True, encoding="utf-8",
    )
    said: list[str] = []

    def listen() -> None:
        for line in process.stderr or ():
            said.append(line)
            if progress:
                sys.stderr.write(line)

    listener = threading.Thread(target=listen)
    with process:
        listener.start()
        try:
            result = process.stdout.read() if process.stdout else ""
        except BaseException:
            process.terminate()
            raise
        finally:
            code = process.wait()
            listener.join()
    if not result and code:
        raise SynodError("".join(said).strip() or f"synod exits with {code}", code)
    return result, code


def document(arguments: Sequence[str], progress: bool = False) -> dict[str, Any]:
    """The JSON that a command prints."""
    result, code = run([*arguments, "--format", "json"], progress)
    try:
        return json.loads(result)
    except json.JSONDecodeError:
        raise SynodError(result.strip(), code) from None


class Page:
    """The report of a sweep; a notebook shows it in place."""

    def __init__(self, path: Path) -> None:
        self.path = path

    def _repr_html_(self) -> str:
        text = html.escape(self.path.read_text(encoding="utf-8"), quote=True)
        return f'<iframe srcdoc="{text}" style="width:100%;height:80vh;border:1px solid #999"></iframe>'

    def __repr__(self) -> str:
        return f"Page({str(self.path)!r})"


class Runs(pd.DataFrame):
    """The runs of a sweep, a row each; `attrs["units"]` has the units of the columns."""

    _metadata = ["answer", "conclusion", "caveats", "folder", "exit_code"]

    answer: str
    conclusion: dict[str, Any] | None
    caveats: list[dict[str, Any]]
    folder: Path
    exit_code: int

    @property
    def page(self) -> Page:
        """The report."""
        return Page(self.folder / "report.html")

    @property
    def points(self) -> pd.DataFrame:
        """The statistics of each point, with their intervals."""
        return pd.read_csv(self.folder / "points.csv")

    @property
    def figures(self) -> dict[str, Path]:
        """The charts by name, as SVG; beside each are its pixels and its data."""
        return {path.stem.removeprefix("fig-"): path for path in sorted((self.folder / "figures").glob("*.svg"))}

    def _repr_html_(self) -> str:
        chart = next(iter(self.figures.values()), None)
        picture = chart.read_text(encoding="utf-8") if chart else ""
        caveats = "".join(f"<p>! {html.escape(caveat['text'])}</p>" for caveat in self.caveats)
        return f"<p><b>{html.escape(self.answer)}</b></p>{caveats}{picture}{pd.DataFrame(self)._repr_html_()}"


def read(folder: Path, answer: str = "", exit_code: int = 0) -> Runs:
    """The runs in the folder of a sweep."""
    runs = pd.read_csv(folder / "runs.csv", dtype={"trace_hash": "string"}, low_memory=False)
    for column in runs.columns:
        if column in CATEGORIES:
            # An apostrophe keeps spreadsheets from running what looks like a formula.
            runs[column] = runs[column].str.replace(r"^'(?=[=+\-@\t\r])", "", regex=True).astype("category") \
                if runs[column].dtype == object else runs[column].astype("category")
        elif column.endswith("_censored"):
            runs[column] = runs[column].astype("boolean")
    units = {column: UNITS.get(column.rsplit("_", 1)[-1]) for column in runs.columns}
    result = Runs(runs)
    result.attrs["units"] = {column: unit for column, unit in units.items() if unit}
    result.answer, result.folder, result.exit_code = answer, folder, exit_code
    manifest = folder / "manifest.json"
    stored = json.loads(manifest.read_text(encoding="utf-8")) if manifest.is_file() else {}
    result.conclusion, result.caveats = stored.get("conclusion"), stored.get("caveats", [])
    return result


def written(value: Any) -> str:
    """A value as scenarios write it."""
    if isinstance(value, bool):
        return "true" if value else "false"
    return value if isinstance(value, str) else json.dumps(value)


def laid(
    seeds: Iterable[int] | int | str | None,
    over: Mapping[str, Iterable[Any]] | None,
    settings: Mapping[str, Any] | None,
    profile: str | None,
) -> list[str]:
    """What is laid over a scenario, as arguments."""
    arguments: list[str] = []
    if isinstance(seeds, int):
        seeds = range(seeds)
    if isinstance(seeds, range) and seeds.step == 1:
        seeds = f"{seeds.start}..{seeds.stop}"
    if seeds is not None:
        arguments += ["--seeds", seeds if isinstance(seeds, str) else ",".join(map(str, seeds))]
    for key, values in (over or {}).items():
        arguments += ["--over", f"{key}={','.join(map(written, values))}"]
    for key, value in (settings or {}).items():
        arguments += ["--set", f"{key}={written(value)}"]
    return arguments + (["--profile", profile] if profile else [])


def sweep(
    scenario: str | os.PathLike[str],
    seeds: Iterable[int] | int | str | None = None,
    over: Mapping[str, Iterable[Any]] | None = None,
    *,
    set: Mapping[str, Any] | None = None,  # noqa: A002: the name of the program's option
    profile: str | None = None,
    until_ci: str | None = None,
    out: str | os.PathLike[str] = "results",
    client: Any = None,
    jobs: int | None = None,
    progress: bool = True,
) -> Runs:
    """Runs a scenario with many seeds.

    `scenario` is a file, a name from `synod list scenarios`, or the text of a scenario. With a `client`, a
    Dask client or any `concurrent.futures.Executor`, its workers make the runs, and this machine writes them
    down as they arrive. A sweep that was interrupted goes on where it stopped. With `until_ci`, such as
    `"unavailable_ms:p99:5%"`, it ends when that statistic is so precise at every point.
    """
    with tempfile.TemporaryDirectory() as scratch:
        reference = os.fspath(scenario)
        if "\n" in reference:
            reference = str(Path(scratch) / "scenario.toml")
            Path(reference).write_text(os.fspath(scenario), encoding="utf-8")
        arguments = ["sweep", reference, "-o", os.fspath(out), *laid(seeds, over, set, profile)]
        arguments += ["--until-ci", until_ci] if until_ci else []
        threads = ["-j", str(jobs)] if jobs else []
        if client is not None:
            folder = spread(arguments, client, document, progress)
            arguments = ["sweep", "--resume", str(folder)]
        found = document([*arguments, *threads], progress)
    return read(Path(found["folder"]), found.get("answer") or "", found.get("exit_code") or 0)


def report(folder: str | os.PathLike[str], chart: Mapping[str, str] | None = None) -> Page:
    """Draws the charts of a sweep again, or the `chart` with these keys of a `[[chart]]`."""
    keys = ", ".join(f"{key} = {json.dumps(value)}" for key, value in (chart or {}).items())
    found = document(["report", os.fspath(folder), *(["--chart", keys] if keys else [])])
    if chart and not found["figures"]:
        raise SynodError("the chart has no data: " + "; ".join(it["reason"] for it in found["skipped"]), 4)
    return Page(Path(found["page"]))


def compare(
    *sides: str | os.PathLike[str],
    seeds: Iterable[int] | int | str | None = None,
    by: str | None = None,
    set: Mapping[str, Any] | None = None,  # noqa: A002: the name of the program's option
    progress: bool = False,
) -> pd.DataFrame:
    """Compares protocols, scenarios or stored sweeps, paired by seed; the answer is in `attrs["answer"]`."""
    arguments = ["compare", *map(os.fspath, sides), *laid(seeds, None, set, None)]
    found = document([*arguments, *(["--by", by] if by else [])], progress)
    rows = pd.json_normalize(found["rows"], sep="_")
    rows.attrs.update({key: found[key] for key in ("answer", "conclusion", "caveats")})
    return rows


def trace(
    scenario: str | os.PathLike[str],
    seed: int | None = None,
    *,
    set: Mapping[str, Any] | None = None,  # noqa: A002: the name of the program's option
) -> pd.DataFrame:
    """The events of one run, a row for each step."""
    arguments = ["trace", os.fspath(scenario), *laid(None, None, set, None)]
    found = document(arguments + (["--seed", str(seed)] if seed is not None else []))
    steps = pd.DataFrame(found["steps"])
    steps.attrs.update({key: found[key] for key in ("scenario", "protocol", "seed", "verdict")})
    return steps


def version() -> str:
    """The version of the program."""
    return re.sub(r"^synod\s+", "", run(["--version"])[0].strip())
