"""A share group with a dead-letter topic, on Weir or Kafka."""

import json
import sys
from typing import NamedTuple

from support.cluster import retry
from support.server import ROOT
from support.waiting import WAIT_SECONDS

# For the Kafka client and the Kafka clusters of that suite.
sys.path.append(str(ROOT / "tests/broker/mirror"))

SMALL_STATE = ("offsets.topic.num.partitions=1", "share.coordinator.state.topic.num.partitions=1")
RELEASE_4_4 = ("weir.initial.release.version=4.4", *SMALL_STATE)
TOPIC_NAME = "errors.deadletterqueue.topic.name"
ENABLED = "errors.deadletterqueue.group.enable=true"
AUTO_CREATE = "errors.deadletterqueue.auto.create.topics.enable=true"
REJECTED, EXCEEDED = "Offset rejected by client.", "Offset delivery count exceeded the threshold."
PENDING = "weir_share_dead_letter_pending_records"
WRITTEN = "kafka_server_sharegroupmetrics_deadletterqueuerecordcount_total"


class Letter(NamedTuple):
    offset: int
    value: str | None
    deliveries: int = 1
    message: str = REJECTED
    copy_error: str | None = None


def configure(server, *options, group="g", copies=True):
    """The group's dead-letter topic is dlq.GROUP."""
    options += (f"{TOPIC_NAME}=dlq.{group}", f"errors.deadletterqueue.copy.record.enable={copies}")
    server.command("config", "set", "group", group, "share.auto.offset.reset=earliest", "share.delivery.count.limit=2", *options)


def create_queue(server, *options, group="g"):
    server.command("topic", "create", f"dlq.{group}", "--config", ENABLED, *options)


def consume(server, count, *options, idle=f"{WAIT_SECONDS}s"):
    return server.command("consume", "t", "--share-group", "g", "--max", str(count), "--idle", idle, *options).splitlines()


def records(server, group="g"):
    return [json.loads(line) for line in server.command("consume", f"dlq.{group}", "--json").splitlines()]


def letter_of(record):
    headers = {one["key"].removeprefix("__dlq.errors."): one["value"] for one in record["headers"]}
    cause = int(headers["delivery.count"]), headers["message"]
    return Letter(int(headers["offset"]), record["value"], *cause, headers.get("__weir.dlq.copy.error"))


def expect_letters(server, expected, may_repeat=False):
    collect = set if may_repeat else list
    retry(lambda: sorted(collect(map(letter_of, records(server)))), expected, what="the dead letters")


def rejected(values):
    return [Letter(offset, value) for offset, value in enumerate(values)]
