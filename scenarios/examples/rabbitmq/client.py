"""Publishes to a quorum queue with confirms, and takes one message at a time. It needs python3-pika."""

import json
import signal
import sys
from typing import Any, NoReturn

import pika
from pika.adapters.blocking_connection import BlockingChannel
from pika.adapters.utils.connection_workflow import AMQPConnectorException
from pika.exceptions import AMQPError

QUEUE = "values"
channels: dict[str, BlockingChannel] = {}


def channel_to(host: str) -> BlockingChannel:
    if host not in channels:
        # It sends no heartbeats while it waits for an operation, and the broker would close the connection for that.
        parameters = pika.ConnectionParameters(host, heartbeat=0)
        channel = pika.BlockingConnection(parameters).channel()
        channel.confirm_delivery()
        channels[host] = channel
    return channels[host]


def perform(op: dict[str, Any]) -> int | None:
    channel = channel_to(op["host"])
    if op["f"] == "setup":
        channel.queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "quorum"})
    elif op["f"] == "enqueue":
        channel.basic_publish("", QUEUE, str(op["value"]).encode(), mandatory=True)
    else:
        delivery, _, body = channel.basic_get(QUEUE)
        if delivery is not None:
            channel.basic_ack(delivery.delivery_tag)
            return int(body)
    return None


def time_out(*_: object) -> NoReturn:
    raise TimeoutError


signal.signal(signal.SIGALRM, time_out)
for line in sys.stdin:
    op = json.loads(line)
    try:
        # The calls of pika have no timeout.
        signal.alarm(3)
        answer: dict[str, Any] = {"type": "ok", "value": perform(op)}
    except (AMQPError, AMQPConnectorException, OSError) as error:
        answer = {"type": "info", "error": repr(error)}
        channels.pop(op["host"], None)
    signal.alarm(0)
    print(json.dumps(answer), flush=True)
