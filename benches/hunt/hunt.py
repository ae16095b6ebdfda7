"""Measures how long the default search of `synod test` takes to find each planted defect.

    python3 benches/hunt/hunt.py SYNOD [--limit SECONDS] [--first SEED,...] [DEFECT...]
    python3 benches/hunt/hunt.py SYNOD --witnesses [DEFECT...]

The first form prints the processor seconds until a failure is saved, for each range of seeds. The second checks that each
written run fails with its defect, and passes without it.
"""

import argparse
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

HERE = Path(__file__).resolve().parent

BUILDS = {
    "c": ["cc", "-O1", "-pthread", "-o", "kv", "kv.c"],
    "go": ["env", "CGO_ENABLED=0", "go", "build", "-trimpath", "-buildvcs=false", "-o", "kv"],
}

# Far more cases than the limit has time for.
CASES = 1000


def defects_of(server: str) -> list[str]:
    """The names that the source asks for."""
    sources = [*HERE.glob(f"{server}/*.c"), *HERE.glob(f"{server}/*.go")]
    names = re.findall(r'\b(?:BUG|bug)\("([a-z-]+)"\)', "".join(it.read_text() for it in sources))
    return sorted(set(names))


def hunt(synod: str, folder: Path, defect: str, first: int, limit: float) -> str:
    """One search on one thread, which is ended at its first failure."""
    shutil.rmtree(folder / "cluster.synod", ignore_errors=True)
    seeds = f"{first}..{first + CASES}"
    command = [synod, "test", "cluster.toml", f"vars.bug={defect}", "--seeds", seeds, "-j1"]
    search = subprocess.Popen(command, cwd=folder, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
    has_ended = threading.Event()

    def seconds() -> float:
        fields = Path(f"/proc/{search.pid}/stat").read_text().rsplit(")", 1)[1].split()
        return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")

    def watch() -> None:
        while not has_ended.wait(0.2):
            if seconds() > limit:
                search.send_signal(signal.SIGKILL)

    watcher = threading.Thread(target=watch)
    watcher.start()
    result = "-"
    assert search.stderr is not None
    for line in search.stderr:
        if found := re.match(r"run (\d+) fails", line):
            result = f"{seconds():.0f} s (run {found[1]})"
            break
    has_ended.set()
    watcher.join()
    search.kill()
    if search.wait() != -signal.SIGKILL:
        sys.exit(f"{' '.join(command)} ended with {search.returncode}")
    return result


def check_witness(synod: str, folder: Path, defect: str) -> bool:
    def code(bug: str) -> int:
        command = [synod, "sweep", f"witness/{defect}.toml", f"vars.bug={bug}", "--no-figures", "--verify=0%", "-q"]
        return subprocess.run(command, cwd=folder, capture_output=True, check=False).returncode

    codes = code(defect), code("none")
    print(f"{defect}: exit code {codes[0]} with it, and {codes[1]} without")
    return codes[0] in (10, 11, 70) and codes[1] == 0


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("synod")
    parser.add_argument("defects", nargs="*")
    parser.add_argument("--limit", type=float, default=60)
    parser.add_argument("--first", default="0,1000,2000")
    parser.add_argument("--witnesses", action="store_true")
    args = parser.parse_intermixed_args()
    synod = os.path.abspath(shutil.which(args.synod) or args.synod)
    if unknown := set(args.defects).difference(*map(defects_of, BUILDS)):
        sys.exit(f"no server has the defect {', '.join(sorted(unknown))}")

    are_right = True
    for server, build in BUILDS.items():
        defects = [name for name in defects_of(server) if not args.defects or name in args.defects]
        if not defects:
            continue
        with tempfile.TemporaryDirectory() as scratch:
            folder = Path(shutil.copytree(HERE / server, Path(scratch) / server))
            subprocess.run(build, cwd=folder, check=True)
            for defect in defects:
                if not args.witnesses:
                    times = [hunt(synod, folder, defect, int(first), args.limit) for first in args.first.split(",")]
                    print(f"| `{defect}` | {' | '.join(times)} |", flush=True)
                elif (folder / "witness" / f"{defect}.toml").exists():
                    are_right &= check_witness(synod, folder, defect)
    sys.exit(0 if are_right else 1)


if __name__ == "__main__":
    main()
