"""A client of Redis for the workload `set`. It asks the Sentinels for the primary, and needs redis-py."""

import json
import sys

from redis import RedisError
from redis.sentinel import Sentinel

sentinels = Sentinel([(f"db{index}", 26379) for index in range(3)], socket_timeout=1)
primary = sentinels.master_for("store")

for line in sys.stdin:
    operation = json.loads(line)
    try:
        if operation["f"] == "add":
            answer = {"type": "ok", "value": primary.sadd("all", operation["value"])}
        else:
            answer = {"type": "ok", "value": sorted(int(value) for value in primary.smembers("all"))}
    except RedisError as error:
        answer = {"type": "info", "error": str(error)}
    print(json.dumps(answer), flush=True)
