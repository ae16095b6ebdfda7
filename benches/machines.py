"""Measures how many operations under faults the default search of real programs makes in a processor second.

    python3 benches/machines.py SYNOD [OTHER...] [--only NAME...] [--scale FACTOR]

Each installed program searches the same cases on one thread, one after the other. The first is the baseline of the ratios.
It needs Debian's etcd-server, postgresql-15, zookeeper, libslf4j-java, python3-psycopg2 and python3-kazoo.
"""

import argparse
import re
import resource
import shutil
import subprocess
import tempfile
from dataclasses import dataclass
from pathlib import Path

EXAMPLES = Path(__file__).resolve().parent.parent / "scenarios/examples"


@dataclass(frozen=True)
class Cluster:
    name: str
    # Within the examples; `synod init` writes the one without.
    file: str | None
    runs: int


CLUSTERS = [
    Cluster("init", None, 120),
    Cluster("etcd", "etcd/cluster.toml", 18),
    Cluster("postgres", "postgres/standby.toml", 12),
    Cluster("zookeeper", "zookeeper/cluster.toml", 2),
]


def processor_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def set_up(synod: str, cluster: Cluster, folder: Path) -> Path:
    """Writes the files of a cluster into an empty folder. Returns that of its machines."""
    if cluster.file is None:
        subprocess.run([synod, "init"], cwd=folder, capture_output=True, check=True)
    else:
        shutil.copytree((EXAMPLES / cluster.file).parent, folder, dirs_exist_ok=True)
    return folder / Path(cluster.file or "cluster.toml").name


def search(synod: str, cluster: Cluster, scale: int) -> tuple[int, float]:
    """The operations that have succeeded, and the time of the search with all its processes."""
    with tempfile.TemporaryDirectory() as folder:
        name = set_up(synod, cluster, Path(folder)).name
        before = processor_seconds()
        command = [synod, "test", name, f"search.runs={cluster.runs * scale}", "-j1"]
        result = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
        found = re.search(r"operations: ([\d,]+) succeeded", result.stdout)
        if found is None:
            raise SystemExit(f"the search of {cluster.name} has not passed:\n{result.stdout}{result.stderr}")
        return int(found[1].replace(",", "")), processor_seconds() - before


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", nargs="+", metavar="SYNOD")
    parser.add_argument("--only", nargs="+", choices=[it.name for it in CLUSTERS])
    parser.add_argument("--scale", type=int, default=1, help="multiplies the runs of each search")
    arguments = parser.parse_args()
    programs = [str(Path(shutil.which(it) or it).resolve()) for it in arguments.programs]

    print("| cluster | program | operations | seconds | operations a second | ratio |\n|---|--:|--:|--:|--:|--:|")
    for cluster in CLUSTERS:
        if arguments.only and cluster.name not in arguments.only:
            continue
        rates: list[float] = []
        for number, synod in enumerate(programs, 1):
            operations, seconds = search(synod, cluster, arguments.scale)
            rates.append(operations / seconds)
            figures = f"{operations} | {seconds:.1f} | {rates[-1]:.1f} | {rates[-1] / rates[0]:.2f}"
            print(f"| {cluster.name} | {number} | {figures} |", flush=True)


if __name__ == "__main__":
    main()
