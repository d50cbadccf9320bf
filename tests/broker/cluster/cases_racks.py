"""Consumers fetch from the replica in their own rack (KIP-392)."""

import json

import load
from cases import case
from confluent_kafka import OFFSET_BEGINNING, Consumer, TopicPartition
from confluent_kafka.admin import AdminClient
from nodes import WeirCluster
from support.waiting import WAIT_SECONDS, eventually

SELECTOR = "org.apache.kafka.common.replica.RackAwareReplicaSelector"


def with_racks(cluster):
    """Each node has a rack and directs consumers to the replica in theirs."""
    plain = cluster.command
    cluster.command = lambda node: [
        *plain(node),
        "--override",
        f"broker.rack=rack-{node.number}",
        "--override",
        f"replica.selector.class={SELECTOR}",
    ]


class Reader:
    """Reads partition 0 of a topic from the beginning and counts the fetches to each broker."""

    def __init__(self, cluster, topic, rack):
        self.fetches = {}
        settings = {"bootstrap.servers": cluster.bootstrap(), "group.id": "reader", "client.rack": rack}
        self.consumer = Consumer({**settings, **load.RECONNECT, "statistics.interval.ms": 200, "stats_cb": self.heard})
        self.consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])

    def heard(self, text):
        for broker in json.loads(text)["brokers"].values():
            self.fetches[broker["nodeid"]] = broker["req"].get("Fetch", 0)

    def read(self, count):
        """Reads `count` more values."""
        values = []

        def has_all():
            values.extend(int(message.value()) for message in self.consumer.consume(count, 0.2) if not message.error())
            return len(values) >= count

        eventually(has_all, what=f"{count} records are read")
        return values


@case(made=WeirCluster)
def consumers_read_in_their_rack(cluster, is_short):
    """A consumer fetches from the replica in its rack, and misses no record when that replica fails."""
    with_racks(cluster)
    cluster.start()
    at = cluster.bootstrap()
    load.make_topic(at, "near", 1)
    load.write(at, "near", 1000)
    load.await_copies(at, "near")
    leader = AdminClient({"bootstrap.servers": at}).list_topics("near", timeout=WAIT_SECONDS).topics["near"].partitions[0].leader
    near = next(node for node in cluster.nodes if node.id != leader)
    reader = Reader(cluster, "near", f"rack-{near.number}")
    assert reader.read(1000) == list(range(1000))
    asked = dict(reader.fetches)
    load.write(at, "near", 100)
    assert reader.read(100) == list(range(100))

    def is_near():
        reader.consumer.poll(0.2)
        return reader.fetches.get(near.id, 0) > asked.get(near.id, 0)

    eventually(is_near, what="it fetches from the replica in its rack")
    cluster.kill(near)
    load.write(at, "near", 100)
    assert reader.read(100) == list(range(100))
    reader.consumer.close()
