"""Writes records whose values begin with consecutive numbers, and reads the numbers back. The topic is TOPIC."""

# ruff: noqa: E402

import contextlib

from broker.crash.protocol import batch, records
from support.pins import require_pinned
from support.waiting import WAIT_SECONDS, eventually
from tiered import EARLIEST_LOCAL, TOPIC, TierTest, connect, leader, list_offset, live_nodes, retry, wait_until_tiered

require_pinned("confluent-kafka")

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Producer, TopicPartition

DIGITS = 10
# Two batches of BATCH_RECORDS records of KIB bytes exceed the smallest segment size, so each gets its own segment.
KIB, BATCH_RECORDS, SMALL_SEGMENTS = 1024, 600, "segment.bytes=1048576"
NO_ROLL = "weir.tier.roll.ms=86400000"
DEBUG_REPLICA = -2


def value_of(number, size=DIGITS):
    return str(number).encode().ljust(size)


def client_options(target):
    servers = ",".join(node.bootstrap for node in live_nodes(target))
    return {"bootstrap.servers": servers, "enable.metrics.push": False, "log_level": 0, "reconnect.backoff.max.ms": 200}


def new_producer(target, options=None):
    producer = Producer(client_options(target) | (options or {}))
    producer.list_topics(TOPIC, WAIT_SECONDS)
    return producer


def send(producer, numbers, size=DIGITS, **fields):
    errors = []
    for number in numbers:
        producer.produce(TOPIC, value_of(number, size), on_delivery=lambda error, _: errors.append(error), **fields)
    assert producer.flush(WAIT_SECONDS) == 0 and not any(errors), errors


def append(target, numbers, size=DIGITS, partition=0, **fields):
    """Writes exactly one batch, and returns its offset."""
    content = batch([value_of(number, size) for number in numbers], **fields)
    with connect(leader(target, TOPIC, partition)) as connection:
        [(_, error, offset)] = connection.produce(TOPIC, [(partition, content)])
    assert error == 0, error
    return offset


def append_segments(target, count, first=0, partition=0):
    """Returns the next number."""
    end = first + count * BATCH_RECORDS
    for base in range(first, end, BATCH_RECORDS):
        append(target, range(base, base + BATCH_RECORDS), KIB, partition)
    return end


def append_objects(target, count, first=0):
    """Each object has ten records."""
    for base in range(first, first + 10 * count, 10):
        append(target, range(base, base + 10))
        wait_until_tiered(target, TOPIC)


def fetch(node, offset, partition=0):
    """(error code, numbers) of the first response to Fetch that has either."""

    def attempt():
        with connect(node) as connection:
            error, _, content = connection.fetch(TOPIC, {partition: offset})[partition]
        return (error or content) and (error, [int(value[:DIGITS]) for _, value in records(content)])

    return eventually(attempt, what=f"records or an error at offset {offset}")


def replica_offset(node, timestamp=EARLIEST_LOCAL):
    """The offset in this node's replica, or -1."""
    return list_offset(node, TOPIC, timestamp, replica=DEBUG_REPLICA)[1]


def wait_for_local_deletion(cluster, end):
    retry(lambda: set(map(replica_offset, live_nodes(cluster))), {end}, what="the local start offsets")


def new_consumer(target, start=OFFSET_BEGINNING, partitions=1, options=None):
    defaults = {"group.id": "test", "enable.auto.commit": False, "enable.partition.eof": True, "auto.offset.reset": "error"}
    defaults |= {"check.crcs": True, "fetch.wait.max.ms": 50, "fetch.error.backoff.ms": 50, "fetch.queue.backoff.ms": 10}
    consumer = Consumer(client_options(target) | defaults | (options or {}))
    consumer.list_topics(TOPIC, WAIT_SECONDS)
    consumer.assign([TopicPartition(TOPIC, partition, start) for partition in range(partitions)])
    return contextlib.closing(consumer)


def read_to_end(consumer, partitions=1):
    """The committed numbers, partition by partition. OFFSET_OUT_OF_RANGE fails the test."""
    numbers, unfinished = [[] for _ in range(partitions)], set(range(partitions))
    while unfinished:
        record = consumer.poll(WAIT_SECONDS)
        assert record is not None, f"no record after {[some[-1:] for some in numbers]}"
        if record.error() is None:
            numbers[record.partition()].append(int(record.value()[:DIGITS]))
        else:
            assert record.error().code() == KafkaError._PARTITION_EOF, record.error()
            unfinished.discard(record.partition())
    return [number for some in numbers for number in some]


def runs(numbers):
    """Consecutive numbers as ranges, which keeps a failure readable."""
    found = []
    for number in numbers:
        first = found.pop().start if found and found[-1].stop == number else number
        found.append(range(first, number + 1))
    return found


class NumberedTest(TierTest):
    def assert_numbers(self, target, expected, start=OFFSET_BEGINNING, partitions=1, options=None):
        with new_consumer(target, start, partitions, options) as consumer:
            self.assertEqual(runs(read_to_end(consumer, partitions)), runs(expected))

    def wait_for_objects(self, bases):
        eventually(lambda: [int(path.name.split("-")[0]) for path in self.bucket.segments()], list(bases), what="the objects")
