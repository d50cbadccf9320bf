"""An idempotent producer of numbered records, and a consumer that verifies them.

Each partition receives 0, 1, 2, ... Every acknowledged record must be read exactly once and in order, despite failures.
"""

import threading
import time

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
from support.waiting import WAIT_SECONDS, eventually

PAUSE_BETWEEN_ROUNDS = 0.004  # a round writes one record to every partition
# The load is high around the steps of a case, and low while the case waits.
BURST_ROUNDS = 150
IDLE_PAUSE = 0.04
# By default librdkafka waits up to 10 s before it reconnects. Its log messages about failed nodes are expected here.
RECONNECT = {"reconnect.backoff.ms": 50, "reconnect.backoff.max.ms": 1000, "log_level": 0}


def make_topic(bootstrap, name, partitions, **configs):
    """Waits until the cluster has enough nodes for three replicas."""
    admin = AdminClient({"bootstrap.servers": bootstrap, **RECONNECT})

    def create():
        error = admin.create_topics([NewTopic(name, partitions, 3, config=configs)])[name].exception(WAIT_SECONDS)
        # An attempt that timed out may have succeeded.
        return error if error and error.args[0].code() != KafkaError.TOPIC_ALREADY_EXISTS else None

    eventually(create, None, what=f"{name} is created")


def await_copies(bootstrap, topic, copies=3):
    """Waits until every partition has a leader and a full ISR."""
    admin = AdminClient({"bootstrap.servers": bootstrap, **RECONNECT})

    def under_replicated():
        found = admin.list_topics(topic, timeout=5).topics[topic].partitions
        return [number for number, one in found.items() if one.leader < 0 or len(one.isrs) < copies] if found else None

    eventually(under_replicated, [], what=f"no partition of {topic} is under-replicated", ignoring=(KafkaException, KeyError))


def write(bootstrap, topic, count, partitions=1, first=0):
    """Writes `count` numbers from `first` to each partition and waits for the acknowledgements."""
    producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True, **RECONNECT})
    for number in range(first, first + count):
        for partition in range(partitions):
            producer.produce(topic, str(number).encode(), partition=partition)
    assert producer.flush(WAIT_SECONDS) == 0, f"{topic} did not accept {count} records"


def await_leaders(bootstrap, topic, partitions):
    """Waits until the leaders of a new topic serve requests.

    Apache Kafka can otherwise reject a producer's first batch and append its second one, which loses the first.
    """
    for partition in range(partitions):
        end_of(bootstrap, topic, partition)


def end_of(bootstrap, topic, partition=0):
    """The next offset of a partition."""
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "reader", **RECONNECT})
    _, end = eventually(
        lambda: consumer.get_watermark_offsets(TopicPartition(topic, partition), WAIT_SECONDS),
        what=f"the leader of {topic} responds",
        ignoring=KafkaException,
    )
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
                "message.timeout.ms": WAIT_SECONDS * 1000,
                **RECONNECT,
                **options,
            }
        )
        self.sent = [0] * partitions
        self.acknowledged = [0] * partitions  # all lower numbers are acknowledged
        self.early = [set() for _ in range(partitions)]  # acknowledged before a lower number
        self.last = [time.monotonic()] * partitions
        self.longest = [0.0] * partitions  # pause between two acknowledgements
        self.burst_end = 0  # a record number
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
            time.sleep(PAUSE_BETWEEN_ROUNDS if self.sent[0] < self.burst_end else IDLE_PAUSE)

    def begin_pause(self):
        """Raises the load before a fault, and resets `longest_pause`."""
        self.await_progress()
        self.longest = [0.0] * len(self.longest)

    def longest_pause(self):
        now = time.monotonic()
        return max(max(longest, now - last) for longest, last in zip(self.longest, self.last, strict=True))

    def report(self, what):
        """Prints the longest pause since begin_pause(), and resets it."""
        print(f"    {what}: longest acknowledgement pause {self.longest_pause():.1f} s", flush=True)
        self.longest = [0.0] * len(self.longest)

    def await_progress(self, count=1):
        """Waits until each partition acknowledges `count` records sent after this call."""
        wanted = [sent + count for sent in self.sent]
        self.burst_end = wanted[0] + BURST_ROUNDS

        def behind():
            assert not self.wrong, self.wrong[0]
            return [partition for partition, number in enumerate(wanted) if self.acknowledged[partition] < number]

        eventually(behind, [], what="each partition acknowledges new records")
        self.burst_end = self.sent[0] + BURST_ROUNDS

    def stop(self):
        self.stopping.set()
        self.join()
        left = self.producer.flush(WAIT_SECONDS)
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

    def read_more():
        for message in consumer.consume(100_000, 0.1):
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
        return len(ended)

    eventually(read_more, len(load.sent), what="all partitions are read to their end")
    consumer.close()
    for partition, (found, acknowledged) in enumerate(zip(expected, load.acknowledged, strict=True)):
        if found < acknowledged:
            wrong.append(f"partition {partition} ends with record {found - 1}; {acknowledged} were acknowledged")
    return sum(expected), wrong


def begin_writing(cluster, partitions, **options):
    """Starts a load on a new topic "numbers"."""
    make_topic(cluster.bootstrap(), "numbers", partitions)
    writing = Load(cluster.bootstrap(), "numbers", partitions, **options)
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
