"""Transactional producers of librdkafka and Java, and a read_committed consumer group that verifies their records.

Transaction N of a producer writes the record "ID N" to every partition. Its outcome is committed, aborted or fatal. After a fatal
error the transaction is in doubt, and a new producer with the same transactional ID continues.
"""

import collections
import os
import subprocess
import threading
import time

import load
from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition
from harness import PEER
from support.waiting import WAIT_SECONDS, eventually

HERE = os.path.dirname(os.path.abspath(__file__))
PRODUCERS = 6  # of each client
ABORT_EVERY = 5  # transactions
PAUSE_MS = 10  # between transactions
MEMBERS = 2
ATTEMPTS = 3  # of a call that times out


def retry(call):
    for attempt in range(1, ATTEMPTS + 1):
        try:
            call(WAIT_SECONDS / ATTEMPTS)
            return
        except KafkaException as error:
            if attempt == ATTEMPTS or not error.args[0].retriable():
                raise


class Producers:
    def __init__(self, cluster, topic, partitions, count=PRODUCERS):
        self.bootstrap, self.topic, self.partitions = cluster.bootstrap(), topic, partitions
        java, librdkafka = ([f"{client}-{n}" for n in range(count)] for client in ("java", "librdkafka"))
        self.outcomes = {name: {"committed": [], "aborted": [], "fatal": []} for name in java + librdkafka}
        self.errors = {"aborted": [], "fatal": []}
        self.stopping = threading.Event()
        self.log = os.path.join(cluster.folder, "java.log")
        line = [PEER, "source", os.path.join(HERE, "TransactionalLoad.java"), self.bootstrap, topic]
        line += [str(partitions), str(ABORT_EVERY), str(PAUSE_MS), *java]
        with open(self.log, "wb") as log:
            self.java = subprocess.Popen(line, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True)
        self.threads = [threading.Thread(target=self.read_java, daemon=True)]
        self.threads += [threading.Thread(target=self.run_librdkafka, args=(name,), daemon=True) for name in librdkafka]
        for thread in self.threads:
            thread.start()

    def record(self, name, number, outcome, error=None):
        self.outcomes[name][outcome].append(int(number))
        if error:
            self.errors[outcome].append(f"{name}, transaction {number}: {error}")

    def read_java(self):
        for line in self.java.stdout:
            self.record(*line.rstrip("\n").split(" ", 3))

    def run_librdkafka(self, name):
        producer, number = None, 0
        while not self.stopping.is_set() or (producer is None and self.java.returncode is None):
            try:
                if producer is None:
                    options = {"bootstrap.servers": self.bootstrap, "transactional.id": name, "linger.ms": 0}
                    producer = Producer({**options, **load.RECONNECT})
                    retry(producer.init_transactions)
                self.record(name, number, *self.transact(producer, name, number))
            except (KafkaException, SystemError) as error:  # the Python binding raises a fatal error as either
                self.record(name, number, "fatal", error.__cause__ or error)
                producer = None
            number += 1
            time.sleep(PAUSE_MS / 1000)

    def transact(self, producer, name, number):
        """Returns (outcome, error). After a fatal error, abort_transaction() raises too."""
        producer.begin_transaction()
        reason = None
        try:
            for partition in range(self.partitions):
                producer.produce(self.topic, f"{name} {number}".encode(), partition=partition)
            if number % ABORT_EVERY != ABORT_EVERY - 1:
                retry(producer.commit_transaction)
                return "committed", None
            producer.flush(WAIT_SECONDS)
        except KafkaException as error:
            reason = error
        retry(producer.abort_transaction)
        return "aborted", reason

    def await_progress(self):
        """Waits until each producer has committed a transaction that began after this call."""
        before = {name: len(outcomes["committed"]) for name, outcomes in self.outcomes.items()}

        def has_progressed():
            assert self.java.poll() is None, f"the Java producers exited; see {self.log}"
            return all(len(self.outcomes[name]["committed"]) > count + 1 for name, count in before.items())

        eventually(has_progressed, what="each transactional producer commits")

    def stop(self):
        self.stopping.set()
        self.java.stdin.close()
        for thread in self.threads:
            thread.join(WAIT_SECONDS)
            assert not thread.is_alive(), f"a transactional producer has not stopped after {WAIT_SECONDS} s"
        assert self.java.wait(WAIT_SECONDS) == 0, f"the Java producers failed; see {self.log}"

    def kill(self):
        self.stopping.set()
        self.java.kill()
        self.java.wait()

    def verify(self, group):
        """Checks that each partition has exactly the committed transactions, in order, and that those in doubt are atomic."""
        seen = collections.defaultdict(lambda: [[] for _ in range(self.partitions)])
        for partition in range(self.partitions):
            for value in group.values(self.topic, partition):
                name, number = value.split()
                seen[name][partition].append(int(number))
        for name, outcomes in self.outcomes.items():
            expected = sorted({*outcomes["committed"], *set(outcomes["fatal"]).intersection(seen[name][0])})
            for partition, numbers in enumerate(seen[name]):
                missing, extra = sorted(set(expected) - set(numbers)), sorted(set(numbers) - set(expected))
                assert not missing, f"{name}, partition {partition}: committed transactions are missing: {missing[:5]}"
                assert not extra, f"{name}, partition {partition}: uncommitted transactions are visible: {extra[:5]}"
                assert numbers == expected, f"{name}, partition {partition}: transactions are duplicated or out of order"
        committed, aborted = (sum(len(one[kind]) for one in self.outcomes.values()) for kind in ("committed", "aborted"))
        print(f"    {committed} transactions committed, {aborted} aborted: the consumers saw exactly the committed ones")
        for kind, errors in self.errors.items():
            if errors:
                print(f"    {len(errors)} {kind} after an error; the first: {errors[0]}")


class Group:
    """A read_committed consumer group. A lost committed offset, or an offset out of range, is an error."""

    def __init__(self, bootstrap, topics, partitions):
        self.options = {"bootstrap.servers": bootstrap, "group.id": "verifier", "isolation.level": "read_committed"}
        self.options |= {"auto.offset.reset": "error", "auto.commit.interval.ms": 200, "heartbeat.interval.ms": 500}
        self.options |= {"enable.partition.eof": True, **load.RECONNECT}
        self.topics = topics
        self.records = {(topic, partition): {} for topic in topics for partition in range(partitions)}  # values by offset
        self.ends = dict.fromkeys(self.records, -1)  # where a member last reached the end
        self.wrong = []
        self.stopping = threading.Event()
        self.observer = Consumer(self.options)
        eventually(self.commit_zeros, what="the initial offsets are committed")
        self.threads = [threading.Thread(target=self.run_member, daemon=True) for _ in range(MEMBERS)]
        for thread in self.threads:
            thread.start()

    def commit_zeros(self):
        try:
            done = self.observer.commit(offsets=[TopicPartition(*key, 0) for key in self.records], asynchronous=False)
        except KafkaException:  # the coordinator is not available yet
            return False
        return all(one.error is None for one in done)

    def run_member(self):
        consumer = Consumer(self.options)
        consumer.subscribe(self.topics)
        while not self.stopping.is_set():
            for message in consumer.consume(1000, 0.1):
                key, error = (message.topic(), message.partition()), message.error()
                if error is None:
                    value = message.value().decode()
                    if self.records[key].setdefault(message.offset(), value) != value:  # a rebalance may repeat records
                        self.wrong.append(f"{key}: offset {message.offset()} has changed its record")
                elif error.code() == KafkaError._PARTITION_EOF:  # pylint: disable=protected-access
                    self.ends[key] = message.offset()
                elif error.fatal() or error.code() == KafkaError._AUTO_OFFSET_RESET:  # pylint: disable=protected-access
                    self.wrong.append(f"{key}: {error}")
        consumer.close()

    def await_progress(self):
        before = {key: len(records) for key, records in self.records.items()}
        eventually(lambda: self.wrong or all(len(self.records[key]) > n for key, n in before.items()), what="the group reads on")
        assert not self.wrong, self.wrong[0]

    def finish(self):
        """Reads to the end of each partition. The producers must have stopped."""
        eventually(lambda: self.wrong or self.is_at_end(), what="the group reaches the end of each partition")
        self.stopping.set()
        for thread in self.threads:
            thread.join(WAIT_SECONDS)
        self.observer.close()
        assert not self.wrong, self.wrong[0]

    def is_at_end(self):
        """Compares with the high watermark, so that a transaction that never ends is noticed."""
        uncommitted = Consumer({**self.options, "isolation.level": "read_uncommitted"})
        try:
            return all(
                uncommitted.get_watermark_offsets(TopicPartition(*key), WAIT_SECONDS)[1] == end for key, end in self.ends.items()
            )
        except KafkaException:  # a leader is moving
            return False
        finally:
            uncommitted.close()

    def values(self, topic, partition):
        return [value for _, value in sorted(self.records[topic, partition].items())]
