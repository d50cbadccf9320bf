"""Weir brokers in an Apache Kafka cluster."""

import glob
import os

import load
from apache import ASSIGNS_TO_CORDONED, INTERNAL_PARTITIONS, MixedCluster
from cases import case
from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
from support.waiting import WAIT_SECONDS, eventually

from tools import partitions, tool

PARTITIONS = 4


def spread(cluster, topic, count, **configs):
    """Creates a topic with a replica on each broker. Kafka leads the even partitions and Weir the odd ones."""
    if not ASSIGNS_TO_CORDONED:
        cluster.weir("config", "set", "broker", cluster.guest.id, "cordoned.log.dirs=", node=cluster.guest)
    turns = [[cluster.kafka.id, cluster.guest.id], [cluster.guest.id, cluster.kafka.id]] * count
    new = NewTopic(topic, count, replica_assignment=turns[:count], config=configs)
    admin = AdminClient({"bootstrap.servers": cluster.kafka.address, **load.RECONNECT})
    admin.create_topics([new])[topic].result(WAIT_SECONDS)
    load.await_leaders(cluster.bootstrap(), topic, count)


def spread_coordinators(cluster):
    """Creates the coordinators' internal topics, which would otherwise be placed only on Kafka's brokers."""
    for topic in "__consumer_offsets", "__transaction_state":
        spread(cluster, topic, INTERNAL_PARTITIONS, **{"cleanup.policy": "compact"})
    spread(cluster, "__share_group_state", INTERNAL_PARTITIONS, **{"cleanup.policy": "delete", "retention.ms": "-1"})


@case(made=MixedCluster)
def beside_kafka(cluster, is_short):
    """A Kafka broker and a Weir broker replicate from each other. After each is killed, the replicas are byte-identical."""
    cluster.begin()
    at = ["--bootstrap-server", cluster.kafka.address]
    theirs = cluster.kafka.id
    tool("TopicCommand", *at, "--create", "--topic", "unasked", "--partitions", PARTITIONS, "--replication-factor", 1)
    cluster.weir("cluster", "balance", "--yes")
    found = partitions(tool("TopicCommand", *at, "--describe", "--topic", "unasked"))
    assert all(replicas == [theirs] for _, replicas, _ in found.values()), f"Weir is not cordoned: {found}"
    spread_coordinators(cluster)
    for number in range(2):  # the last character of a name selects the coordinator
        transact(cluster, f"pairs{number}")
    spread(cluster, "numbers", PARTITIONS)
    writing = load.Load(cluster.bootstrap(), "numbers", PARTITIONS)
    writing.start()
    writing.await_progress()
    ends = [("Weir killed", cluster.guest, cluster.kill), ("Kafka killed", cluster.kafka, cluster.kill)]
    if not is_short:
        ends.append(("Kafka's controller killed", cluster.controller, cluster.kill))
        ends += [("Weir stopped", cluster.guest, cluster.stop), ("Kafka stopped", cluster.kafka, cluster.stop)]
    for what, node, end in ends:
        load.await_copies(cluster.bootstrap(), "numbers", 2)
        writing.begin_pause()
        end(node)
        writing.await_progress()
        writing.report(what)
        cluster.start(node)
    load.await_copies(cluster.bootstrap(), "numbers", 2)
    writing.finish()
    for partition in range(PARTITIONS):
        name = f"numbers-{partition}"
        eventually(
            lambda one=name: log_of(cluster.kafka, one) == log_of(cluster.guest, one),
            what=f"both replicas of {name} are identical",
        )


@case(made=MixedCluster, smoke=False)
def idle_copies_return(cluster, _):
    """A restarted Kafka broker fetches before it is registered, and its replicas rejoin the ISR without new writes."""
    cluster.begin()
    spread(cluster, "idle", PARTITIONS)
    load.await_copies(cluster.bootstrap(), "idle", 2)
    cluster.stop(cluster.kafka)
    cluster.start(cluster.kafka)
    load.await_copies(cluster.bootstrap(), "idle", 2)


def transact(cluster, name):
    """Transactions with offset commits across both kinds of broker: a commit is visible everywhere, an abort nowhere."""
    spread(cluster, name, 2)
    servers = {"bootstrap.servers": cluster.bootstrap(), **load.RECONNECT}
    producer = Producer({**servers, "transactional.id": name})
    producer.init_transactions(WAIT_SECONDS)
    reader = Consumer({**servers, "group.id": name, "enable.partition.eof": True})
    for number, end in enumerate([producer.commit_transaction, producer.abort_transaction] * 2):
        producer.begin_transaction()
        for partition in range(2):
            producer.produce(name, str(number).encode(), partition=partition)
        producer.send_offsets_to_transaction([TopicPartition(name, 0, number)], reader.consumer_group_metadata(), WAIT_SECONDS)
        end(WAIT_SECONDS)
    position = reader.committed([TopicPartition(name, 0)], WAIT_SECONDS)[0].offset
    assert position == 2, f"{name}: the group is at {position}, expected 2"
    for partition in range(2):
        reader.assign([TopicPartition(name, partition, OFFSET_BEGINNING)])
        read = []
        # The end that a consumer sees excludes a transaction until its marker is written.
        while (message := reader.poll(WAIT_SECONDS)) is not None and not (message.error() and 2 in read):
            if not message.error():
                read.append(int(message.value()))
        assert read == [0, 2], f"{name}-{partition} has {read}, [0, 2] were committed"
    reader.close()


def log_of(node, partition):
    """The contents of the partition's segments."""
    found = b""
    for path in sorted(glob.glob(os.path.join(node.data, "**", partition, "*.log"), recursive=True)):
        with open(path, "rb") as file:
            found += file.read()
    assert found, f"node {node.number} has no segments of {partition}"
    return found
