"""Compacted topics with three replicas, each compacted independently by its node."""

import glob
import os
import random
import threading
import time
from functools import partial

import load
import wire
from cases import case
from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient
from nodes import WeirCluster
from support.waiting import WAIT_SECONDS, eventually

KEYS = 300
PAUSE = 0.002  # between two records, so that three nodes on one machine keep up
SETTINGS = {
    "cleanup.policy": "compact",
    "segment.bytes": "1048576",
    "min.cleanable.dirty.ratio": "0.01",
    "delete.retention.ms": "0",
}


class Busy(WeirCluster):
    """Options that make compaction run continuously and slowly."""

    options = ("--override", "log.cleaner.backoff.ms=0", "--override", "log.cleaner.io.max.bytes.per.second=20000000")


class Writer(threading.Thread):
    """Writes numbered records. The last one of each key is its expected value."""

    def __init__(self, bootstrap):
        super().__init__(daemon=True)
        self.producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True, **load.RECONNECT})
        self.last, self.wrong, self.stopping = {}, [], threading.Event()
        self.acknowledged = 0

    def heard(self, error, _message):
        if error is not None:
            self.wrong.append(str(error))
        self.acknowledged += 1

    def await_progress(self, count):
        wanted = self.acknowledged + count
        eventually(lambda: self.acknowledged >= wanted, what=f"{count} more records")

    def run(self):
        number, chance = 0, random.Random(1)
        while not self.stopping.is_set():
            number += 1
            key = b"%d" % chance.randrange(KEYS)
            value = None if chance.random() < 0.1 else b"%d " % number + b"x" * 2000
            self.producer.produce("table", value, key, on_delivery=self.heard)
            self.last[key] = value
            self.producer.poll(0)
            time.sleep(PAUSE)

    def finish(self):
        """The expected table."""
        self.stopping.set()
        self.join()
        assert self.producer.flush(WAIT_SECONDS) == 0 and not self.wrong, self.wrong[:3]
        return standing(self.last.items())


def standing(rows):
    """The table that the records represent."""
    return {key: value for key, value in dict(rows).items() if value is not None}


def as_consumed(bootstrap):
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "reader", "enable.partition.eof": True, **load.RECONNECT})
    consumer.assign([TopicPartition("table", 0, OFFSET_BEGINNING)])
    rows = []
    while True:
        message = consumer.poll(WAIT_SECONDS)
        assert message is not None, "the table cannot be read to its end"
        if message.error():
            consumer.close()
            return standing(rows)
        rows.append((message.key(), message.value()))


def segments(node, kind):
    return sorted(glob.glob(os.path.join(node.data, "**", "table-0", f"*.{kind}"), recursive=True))


def unfinished(node):
    return segments(node, "cleaned") + segments(node, "swap")


def pause_if_compacting(node):
    if unfinished(node):
        node.pause()
        if unfinished(node):
            return True
        node.resume()
    return False


def as_stored(node):
    """The table in a stopped node's files, and their size in bytes."""
    data = b""
    for path in segments(node, "log"):
        with open(path, "rb") as file:
            data += file.read()
    return standing((row[2], row[3]) for one in wire.batches(data) for row in one.records()), len(data)


@case(made=Busy, smoke=False)
def leader_killed_while_compacting(cluster, _is_short):
    """The leader of a compacted topic is killed during compaction, three times. All replicas hold the expected table."""
    cluster.start()
    bootstrap = cluster.bootstrap()
    load.make_topic(bootstrap, "table", 1, **{"min.insync.replicas": "2"}, **SETTINGS)
    writer = Writer(bootstrap)
    writer.start()
    for _ in range(3):
        load.await_copies(bootstrap, "table")
        found = AdminClient({"bootstrap.servers": bootstrap, **load.RECONNECT}).list_topics("table", timeout=WAIT_SECONDS)
        leader = next(node for node in cluster.nodes if node.id == found.topics["table"].partitions[0].leader)
        eventually(partial(pause_if_compacting, leader), what="the leader compacts")
        cluster.kill(leader)
        left = len(unfinished(leader))
        print(f"    node {leader.number} killed with {left} unfinished files")
        writer.await_progress(500)
        cluster.start(leader)
    load.await_copies(bootstrap, "table")
    wanted = writer.finish()
    assert as_consumed(bootstrap) == wanted, "a consumer read a different table"
    for node in cluster.nodes:
        cluster.stop(node)
    for node in cluster.nodes:
        found, size = as_stored(node)
        print(f"    node {node.number} has {len(found)} keys in {size} bytes")
        assert found == wanted, (
            f"node {node.number} has a different table: {sorted(set(found.items()) ^ set(wanted.items()))[:2]}"
        )
        assert size < 8 << 20, f"node {node.number} did not compact"
