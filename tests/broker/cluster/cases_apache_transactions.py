"""Transactions across Apache Kafka and Weir brokers, with partitions, offsets and coordinators on both."""

import time
from functools import partial

import load
from apache import INTERNAL_PARTITIONS, MixedCluster
from cases import case
from cases_apache import spread, spread_coordinators
from cases_transactions import STEP, Copier
from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition
from support.waiting import WAIT_SECONDS, eventually

from tools import tool

PARTITIONS = 2  # one led by each
COUNT = 2500  # per partition


@case(made=MixedCluster, smoke=False)
def transactions_beside_kafka(cluster, _):
    """Two chained TransactionalMessageCopiers with a coordinator on each kind of broker, while the brokers are killed in turn."""
    cluster.begin()
    spread_coordinators(cluster)
    topics = ["first", "second", "third"]
    for topic in topics:
        spread(cluster, topic, PARTITIONS)
    bootstrap = cluster.bootstrap()
    load.write(bootstrap, topics[0], COUNT, PARTITIONS)
    # the names hash to different coordinators
    copiers = [Copier(cluster, topics[number], topics[number + 1], f"copier{number}", PARTITIONS) for number in range(2)]

    def await_more():
        for copier in copiers:
            copier.await_seen(min(len(copier.seen) + STEP, COUNT * PARTITIONS))  # a slow restart lets a copier finish

    try:
        for end in cluster.kill, cluster.stop:
            for node in cluster.guest, cluster.kafka:
                await_more()
                end(node)
                began = time.monotonic()
                await_more()
                kind = "Weir" if node is cluster.guest else "Kafka"
                print(f"    {kind}, {end.__name__}: {STEP} more records after {time.monotonic() - began:.1f} s", flush=True)
                cluster.start(node)
                for topic in *topics, "__transaction_state", "__consumer_offsets":
                    load.await_copies(bootstrap, topic, 2)
        for copier in copiers:
            copier.await_seen(COUNT * PARTITIONS)
    finally:
        for copier in copiers:
            copier.end()
    for copier in copiers:
        copier.judge(COUNT * PARTITIONS)
    for node in cluster.brokers():  # includes a follower
        tool("TransactionsCommand", "--bootstrap-server", node.address, "find-hanging", "--broker-id", node.id)


@case(made=MixedCluster, smoke=False)
def kafka_makes_coordinators_topics(cluster, _):
    """Internal topics created through Weir follow Kafka's configuration; Kafka would not load them otherwise."""
    cluster.begin()
    servers = {"bootstrap.servers": cluster.guest.address, **load.RECONNECT}
    producer = Producer({**servers, "transactional.id": "first"})
    eventually(partial(has_begun, producer), what="a transaction coordinator is available")
    reader = Consumer({**servers, "group.id": "first"})
    reader.committed([TopicPartition("__transaction_state", 0)], WAIT_SECONDS)
    found = reader.list_topics(timeout=WAIT_SECONDS).topics
    counts = {name: len(found[name].partitions) for name in ("__transaction_state", "__consumer_offsets")}
    assert set(counts.values()) == {INTERNAL_PARTITIONS}, counts


def has_begun(producer):
    try:
        producer.init_transactions(WAIT_SECONDS)
        return True
    except KafkaException as error:
        assert error.args[0].retriable(), error
        return False
