"""Transactions while their coordinators and partition leaders fail."""

import collections
import os
import subprocess
import time
import types

import cases_suite
import load
from cases import case
from confluent_kafka import OFFSET_BEGINNING, Consumer, TopicPartition
from harness import CASE_SECONDS, PEER, Context
from programs import Clients
from support.waiting import eventually

COUNT = {True: 3000, False: 12000}  # in the short and the long run
STEP = 300  # records that must be copied with one node down, and again with all up


class Copier:
    """Kafka's TransactionalMessageCopier, restarted until it is done, and a read_committed consumer of its output.

    `name` is its transactional ID, and with an "s" appended its group ID."""

    def __init__(self, cluster, source, target, name="copier", partitions=1):
        self.log = os.path.join(cluster.folder, f"{name}.log")
        bootstrap = cluster.bootstrap()
        self.line = [PEER, "tool", "TransactionalMessageCopier", "--broker-list", bootstrap]
        self.line += ["--input-topic", source, "--input-partition", "0", "--output-topic", target, "--consumer-group", f"{name}s"]
        self.line += ["--transactional-id", name, "--transaction-size", "10", "--enable-random-aborts"]
        self.line += ["--group-mode", "--use-group-metadata"]
        self.process, self.seen = None, []  # (partition, value)
        wishes = {"group.id": "reader", "isolation.level": "read_committed", "enable.auto.commit": False}
        self.reader = Consumer({"bootstrap.servers": bootstrap, **wishes, **load.RECONNECT})
        self.reader.assign([TopicPartition(target, partition, OFFSET_BEGINNING) for partition in range(partitions)])

    def await_seen(self, count):
        def read_more():
            if self.process is None or self.process.poll() is not None:
                with open(self.log, "ab") as log:
                    self.process = subprocess.Popen(self.line, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
            self.seen += [(one.partition(), int(one.value())) for one in self.reader.consume(1000, 0.2) if one.error() is None]
            return len(self.seen)

        while len(self.seen) < count:
            before = len(self.seen)
            eventually(lambda before=before: read_more() > before, what=f"more than {before} of {count} records; see {self.log}")

    def end(self):
        self.reader.close()
        if self.process is not None and self.process.poll() is None:
            self.process.kill()
            self.process.wait()

    def judge(self, count):
        """Checks that each partition has 0, 1, 2, ... exactly once and in order, with `count` records in total."""
        next_of = collections.Counter()
        for partition, number in self.seen:
            assert number == next_of[partition], f"partition {partition} has {number}, not {next_of[partition]}; see {self.log}"
            next_of[partition] += 1
        assert len(self.seen) == count, f"{len(self.seen)} records, not {count}"


@case(seconds=65)
def transactions_over_deaths(cluster, is_short):
    """Kafka's TransactionalMessageCopier while each node is killed in turn: each record is committed once and in order."""
    cluster.start()
    bootstrap, count = cluster.bootstrap(), COUNT[is_short]
    for topic in "here", "there":
        load.make_topic(bootstrap, topic, 1, **{"min.insync.replicas": "2"})
    load.write(bootstrap, "here", count)
    copier = Copier(cluster, "here", "there")

    def copy_more():
        """The copier also runs while a node restarts, and must not run out of input however long that takes."""
        nonlocal count
        if count < len(copier.seen) + 2 * STEP:
            load.write(bootstrap, "here", 3 * STEP, first=count)
            count += 3 * STEP
        copier.await_seen(len(copier.seen) + STEP)

    try:
        for node in cluster.nodes:
            copy_more()
            cluster.kill(node)
            began = time.monotonic()
            copy_more()
            print(f"    node {node.number} killed: {STEP} more records after {time.monotonic() - began:.1f} s", flush=True)
            cluster.start(node)
            for topic in "there", "__transaction_state", "__consumer_offsets":
                load.await_copies(bootstrap, topic)
        copier.await_seen(count)
    finally:
        copier.end()
    copier.judge(count)


@case(smoke=False)
def librdkafka_transactions(cluster, _):
    """All parts of librdkafka's transactions test, most of which need three brokers."""
    row = cases_suite.Row("0103 transactions run")
    clients = Clients(cluster.folder)
    clients.get("suite")
    cluster.start()
    load.make_topic(cluster.bootstrap(), "ready", 1)
    side = types.SimpleNamespace(name="cluster", port=cluster.nodes[0].port)
    t = Context(side, None, clients, "librdkafka_transactions", CASE_SECONDS, cluster.folder)
    t.bootstrap = cluster.bootstrap()
    code, text = cases_suite.run_suite(t, row)
    cases_suite.judge(row, code, text)
    print(f"    {text.count(': PASS')} parts passed")
