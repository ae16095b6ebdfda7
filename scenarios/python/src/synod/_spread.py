"""Spreads the runs of a sweep over the workers of somebody else's scheduler.

A task takes along the scenario and a few runs, which its worker repeats first: so another build is refused.
It returns the rows of its runs, which are written down at once. A dead worker costs what it was computing.
"""

from __future__ import annotations

import re
import subprocess
import sys
import tempfile
import time
import zlib
from collections.abc import Callable, Iterator, Sequence
from concurrent import futures
from pathlib import Path
from typing import Any

#: Seconds that a task should last: less, and the scheduler takes a share; more, and a dead worker costs much.
SECONDS = 15.0
#: Runs that are timed here to tell how long the others take.
PILOTS = 32
MOST_TASKS = 10_000
TRIES = 3

Files = dict[str, bytes]


def work(files: Files, place: str, first: int, end: int) -> Files:
    """Makes the runs from `first` to before `end` on a worker, and returns their files."""
    from . import SynodError, program

    with tempfile.TemporaryDirectory() as scratch:
        folder = Path(scratch) / place
        for name, packed in files.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_bytes(zlib.decompress(packed))
        command = [program(), "sweep", "--resume", str(folder), "--runs", f"{first}..{end}", "-j", "1", "-q"]
        done = subprocess.run(command, capture_output=True, text=True, encoding="utf-8", check=False)
        if done.returncode:
            raise SynodError(done.stderr.strip() or done.stdout.strip(), done.returncode)
        stem = f".runs-{first}-to-{end}."
        made = [path for path in (folder / "parts").glob("*.csv") if stem in path.name]
        return {path.name: zlib.compress(path.read_bytes()) for path in made}


def stored(parts: Path) -> list[tuple[int, int]]:
    """The ranges of runs that are written down."""
    names = (re.search(r"^seeds-.*\.runs-(\d+)-to-(\d+)\.", path.name) for path in parts.glob("*.csv"))
    return sorted({(int(name[1]), int(name[2])) for name in names if name})


def missing(planned: int, ranges: Sequence[tuple[int, int]], size: int) -> Iterator[tuple[int, int]]:
    """What lies between these ranges, in pieces of this size at most."""
    last = 0
    for first, end in [*ranges, (planned, planned)]:
        while last < first:
            upto = min(first, last + size)
            yield last, upto
            last = upto
        last = max(last, end)


def completed(client: Any, tasks: dict[Any, tuple[int, int]]) -> Iterator[Any]:
    """Tasks as they end, those that are added meanwhile too."""
    if isinstance(client, futures.Executor):
        while tasks:
            yield from futures.wait(tasks, return_when=futures.FIRST_COMPLETED).done
    else:
        from distributed import wait

        while tasks:
            yield from wait(list(tasks), return_when="FIRST_COMPLETED").done


def spread(
    arguments: list[str], client: Any, document: Callable[..., dict[str, Any]], progress: bool
) -> Path:
    """Has the workers make the runs of a sweep; returns its folder, in which all runs are then stored.

    Where the sweep is to stop at a precision, they make a round of seeds after another, until the program says
    that it is reached.
    """
    begun = document([*arguments, "--runs", "0..1"])
    folder, planned = Path(begun["folder"]).resolve(), int(begun["runs"]["planned"])
    parts = folder / "parts"
    pilots = min(PILOTS, planned)
    watch = time.monotonic()
    document(["sweep", "--resume", str(folder), "--runs", f"0..{pilots}", "-j", "1"])
    each = max((time.monotonic() - watch) / pilots, 1e-6)
    size = max(int(SECONDS / each), -(-planned // MOST_TASKS), 1)
    names = [path for path in folder.iterdir() if path.is_file() and path.suffix in (".json", ".toml")]
    names += [path for path in parts.glob("*.csv") if f".runs-0-to-{pilots}." in path.name]
    files = {path.relative_to(folder).as_posix(): zlib.compress(path.read_bytes()) for path in names}
    looks = begun.get("looks") or [1]
    for look in looks:
        end = planned * look // looks[-1]
        make(missing(end, stored(parts), size), client, (files, folder), (end, progress))
        if look < looks[-1]:
            merged = document(["merge", str(folder), "-o", str(folder.parents[1]), "--no-figures", "--no-fail"])
            if merged["adaptive"]["reached"]:
                break
    return folder


def make(
    pieces: Iterator[tuple[int, int]], client: Any, home: tuple[Files, Path], told: tuple[int, bool]
) -> None:
    """Has the workers make these runs, and writes them down as they arrive."""
    (files, folder), (end, progress) = home, told
    place, parts = "/".join(folder.parts[-3:]), folder / "parts"
    tasks: dict[Any, tuple[int, int]] = {}
    tries: dict[tuple[int, int], int] = {}

    def hand_out(piece: tuple[int, int]) -> None:
        tries[piece] = tries.get(piece, 0) + 1
        # Dask would give a repeated call the failure of the first.
        options = {} if isinstance(client, futures.Executor) else {"pure": False}
        tasks[client.submit(work, files, place, *piece, **options)] = piece

    for piece in pieces:
        hand_out(piece)
    left = sum(end - first for first, end in tasks.values())
    for task in completed(client, tasks):
        piece = tasks.pop(task)
        try:
            made = task.result()
        except Exception as error:  # noqa: BLE001: whatever a scheduler gives up for
            # What the program refuses it refuses again.
            if type(error).__name__ == "SynodError" or tries[piece] == TRIES:
                raise
            hand_out(piece)
            continue
        for name, packed in made.items():
            temporary = parts / f"{name}.tmp"
            temporary.write_bytes(zlib.decompress(packed))
            temporary.rename(parts / name)
        left -= piece[1] - piece[0]
        if progress:
            print(f"  {end - left} of {end} runs", file=sys.stderr)
