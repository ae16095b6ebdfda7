"""The clients of trial.py, as a machine of a simulation. One writes, and then prints what it has measured."""

import json
import sys
import threading
from contextlib import suppress
from itertools import pairwise
from pathlib import Path
from time import monotonic as now
from time import sleep

from redis.sentinel import Sentinel

sys.path.append(str(Path(__file__).resolve().parents[1] / "failover"))

import clusters
from clusters import ERRORS, RATE, TIMEOUT, WARM_UP, Link


def host(machine: int) -> str:
    return f"db{machine}"


class Redis:
    def __init__(self, nodes: int) -> None:
        self.pool = Sentinel([(host(it), 26379) for it in reversed(range(nodes))], socket_timeout=TIMEOUT)
        self.primary = self.pool.master_for("m")

    def write(self, number: int) -> None:
        self.primary.rpush("k", number)

    def kept(self) -> set[int]:
        return {int(it) for it in self.pool.master_for("m").lrange("k", 0, -1)}


class Patroni(clusters.Patroni):
    """Synod has started the servers. If they are not ready, the client ends without a result."""

    def __init__(self, nodes: int) -> None:
        clusters.host = host
        self.link, self.searching = Link(0), threading.Event()
        self.link.ask("create table t (n int)")
        if len(self.standbys("state = 'streaming'")) != nodes - 1:
            sys.exit("a standby is missing")
        for machine in range(nodes):
            threading.Thread(target=self.search, args=[Link(machine)], daemon=True).start()


system, nodes, start, watch = sys.argv[1], int(sys.argv[2]), float(sys.argv[3]), float(sys.argv[4])
sleep(start)
begin = now()
cluster = Redis(nodes) if system == "sentinel" else Patroni(nodes)

acknowledged: dict[int, float] = {}
while now() < begin + WARM_UP + watch:
    number = int((now() - begin) * RATE) + 1
    sleep(max(0, begin + number / RATE - now()))
    with suppress(*ERRORS):
        cluster.write(number)
        acknowledged[number] = now() - begin - WARM_UP

# Lost writes count as outage, except those from before the faults.
lost = acknowledged.keys() - cluster.kept()
times = [at for number, at in acknowledged.items() if number not in lost or at < 0]
outage = max(later - earlier for earlier, later in pairwise([*times, watch]))
print("measured", json.dumps({"outage_s": round(outage, 2), "lost": len(lost)}))
