"""An idempotent producer of numbered records, and a consumer that verifies them.

Each partition receives 0, 1, 2, ... Every acknowledged record must be read exactly once and in order, despite failures.
"""

import threading
import time

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

PAUSE_BETWEEN_ROUNDS = 0.004  # a round writes one record to every partition
DELIVERY_LIMIT = 120  # seconds that a record may wait for its acknowledgement
READ_LIMIT = 120
# By default librdkafka waits up to 10 s before it reconnects. Its log messages about failed nodes are expected here.
RECONNECT = {"reconnect.backoff.ms": 50, "reconnect.backoff.max.ms": 1000, "log_level": 0}


def make_topic(bootstrap, name, partitions, **configs):
    """Waits until the cluster has enough nodes for three replicas."""
    until = time.monotonic() + READ_LIMIT
    while True:
        admin = AdminClient({"bootstrap.servers": bootstrap, **RECONNECT})
        made = admin.create_topics([NewTopic(name, partitions, 3, config=configs)])[name]
        try:
            made.result(30)
            return
        except Exception as error:  # pylint: disable=broad-except  # KafkaException, or a timeout
            assert time.monotonic() < until, f"cannot create {name}: {error}"
            time.sleep(0.5)


def await_copies(bootstrap, topic, copies=3):
    """Waits until every partition has a leader and a full ISR."""
    until = time.monotonic() + READ_LIMIT
    admin = AdminClient({"bootstrap.servers": bootstrap, **RECONNECT})
    while True:
        try:
            found = admin.list_topics(topic, timeout=5).topics[topic].partitions
            short = [number for number, one in found.items() if one.leader < 0 or len(one.isrs) < copies]
        except Exception as error:  # pylint: disable=broad-except
            found, short = {}, [error]
        if found and not short:
            return
        assert time.monotonic() < until, f"not all replicas in sync after {READ_LIMIT} s: {short}"
        time.sleep(0.2)


def write(bootstrap, topic, count, partitions=1):
    """Writes `count` numbers to each partition and waits for the acknowledgements."""
    producer = Producer({"bootstrap.servers": bootstrap, **RECONNECT})
    for number in range(count):
        for partition in range(partitions):
            producer.produce(topic, str(number).encode(), partition=partition)
    assert producer.flush(DELIVERY_LIMIT) == 0, f"{topic} did not accept {count} records"


def end_of(bootstrap, topic):
    """The next offset of partition 0."""
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "reader", **RECONNECT})
    end = consumer.get_watermark_offsets(TopicPartition(topic, 0), READ_LIMIT)[1]
    consumer.close()
    return end


class Load(threading.Thread):
    def __init__(self, bootstrap, topic, partitions, **options):
        super().__init__(daemon=True)
        self.bootstrap = bootstrap
        self.topic = topic
        self.producer = Producer(
            {
                "bootstrap.servers": bootstrap,
                "enable.idempotence": True,
                "linger.ms": 5,
                "message.timeout.ms": DELIVERY_LIMIT * 1000,
                **RECONNECT,
                **options,
            }
        )
        self.sent = [0] * partitions
        self.acknowledged = [0] * partitions  # all lower numbers are acknowledged
        self.early = [set() for _ in range(partitions)]  # acknowledged before a lower number
        self.last = [time.monotonic()] * partitions
        self.longest = [0.0] * partitions  # pause between two acknowledgements
        self.wrong = []
        self.stopping = threading.Event()

    def heard(self, error, message):
        partition, number = message.partition(), int(message.value())
        if error is not None:
            self.wrong.append(f"partition {partition}: record {number} was given up: {error}")
            return
        # Delivery reports can overtake each other at a leader change. read_back() verifies the order of the records.
        early = self.early[partition]
        if number < self.acknowledged[partition] or number in early:
            self.wrong.append(f"partition {partition}: {number} was acknowledged twice")
        early.add(number)
        while self.acknowledged[partition] in early:
            early.remove(self.acknowledged[partition])
            self.acknowledged[partition] += 1
        now = time.monotonic()
        self.longest[partition] = max(self.longest[partition], now - self.last[partition])
        self.last[partition] = now

    def run(self):
        while not self.stopping.is_set():
            for partition, number in enumerate(self.sent):
                try:
                    self.producer.produce(self.topic, str(number).encode(), partition=partition, on_delivery=self.heard)
                    self.sent[partition] += 1
                except BufferError:  # the queue fills while no broker responds
                    break
            self.producer.poll(0)
            time.sleep(PAUSE_BETWEEN_ROUNDS)

    def begin_pause(self):
        """Resets `longest_pause`."""
        self.longest = [0.0] * len(self.longest)

    def longest_pause(self):
        now = time.monotonic()
        return max(max(longest, now - last) for longest, last in zip(self.longest, self.last, strict=True))

    def report(self, what):
        """Prints the longest pause since begin_pause(), and resets it."""
        print(f"    {what}: longest acknowledgement pause {self.longest_pause():.1f} s", flush=True)
        self.begin_pause()

    def await_progress(self):
        """Waits until each partition acknowledges a record sent after this call."""
        until = time.monotonic() + DELIVERY_LIMIT
        sent = list(self.sent)
        while any(acknowledged <= before for acknowledged, before in zip(self.acknowledged, sent, strict=True)):
            assert time.monotonic() < until, f"a partition was not acknowledged for {DELIVERY_LIMIT} s"
            assert not self.wrong, self.wrong[0]
            time.sleep(0.02)

    def stop(self):
        self.stopping.set()
        self.join()
        left = self.producer.flush(DELIVERY_LIMIT)
        if left:
            self.wrong.append(f"{left} records were never acknowledged")

    def finish(self):
        """Stops writing and verifies that every acknowledged record exists."""
        self.stop()
        count, wrong = read_back(self.bootstrap, self)
        wrong = self.wrong + wrong
        assert not wrong, f"{len(wrong)} errors in {count} records: " + "; ".join(wrong[:5])
        print(f"    {count} records: none lost, duplicated or reordered")


def read_back(bootstrap, load):
    """Returns (records read, errors)."""
    consumer = Consumer(
        {
            "bootstrap.servers": bootstrap,
            "group.id": "reader",
            "enable.auto.commit": False,
            "enable.partition.eof": True,
            **RECONNECT,
        }
    )
    consumer.assign([TopicPartition(load.topic, partition, OFFSET_BEGINNING) for partition in range(len(load.sent))])
    expected = [0] * len(load.sent)
    wrong, ended = [], set()
    until = time.monotonic() + READ_LIMIT
    while len(ended) < len(load.sent) and time.monotonic() < until:
        for message in consumer.consume(10_000, 0.5):
            if message.error() is not None:
                if message.error().code() == KafkaError._PARTITION_EOF:  # pylint: disable=protected-access
                    ended.add(message.partition())
                continue
            partition, number = message.partition(), int(message.value())
            if number != expected[partition]:
                kind = "twice or out of order" if number < expected[partition] else "missing before it"
                wrong.append(
                    f"partition {partition}, offset {message.offset()}: record {number}, expected {expected[partition]}: {kind}"
                )
            expected[partition] = max(expected[partition], number + 1)
    consumer.close()
    if len(ended) < len(load.sent):
        wrong.append(f"{len(load.sent) - len(ended)} partitions could not be read to their end in {READ_LIMIT} s")
    for partition, (found, acknowledged) in enumerate(zip(expected, load.acknowledged, strict=True)):
        if found < acknowledged:
            wrong.append(f"partition {partition} ends with record {found - 1}; {acknowledged} were acknowledged")
    return sum(expected), wrong


def begin_writing(cluster, partitions):
    """Starts a load on a new topic "numbers"."""
    make_topic(cluster.bootstrap(), "numbers", partitions)
    writing = Load(cluster.bootstrap(), "numbers", partitions)
    writing.start()
    writing.await_progress()
    return writing


def kill_in_turn(cluster, writing, nodes):
    """Kills and restarts each of `nodes` while `writing` continues. All replicas are in sync before and after."""
    for node in nodes:
        await_copies(cluster.bootstrap(), "numbers")
        writing.begin_pause()
        cluster.kill(node)
        writing.await_progress()
        writing.report(f"node {node.number} killed")
        cluster.start(node)
    await_copies(cluster.bootstrap(), "numbers")
