"""An ordinary test. It knows nothing of Synod, but takes its host and a key of its own from the environment."""

import os
import time

import redis


def connect() -> redis.Redis:
    return redis.Redis(os.environ["HOST"], socket_timeout=0.2, socket_connect_timeout=0.2)


def test_an_acknowledged_write_stays() -> None:
    key = os.environ["SEED"]
    connect().set(key, "kept")
    time.sleep(1)
    assert connect().get(key) == b"kept", "an acknowledged write is lost"
