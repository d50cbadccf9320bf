"""Deleted records, deleted keys and aborted transactions when another replica takes over; reads from followers."""

from functools import partial

import load
import wire
from cases import case
from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Producer, TopicPartition
from confluent_kafka.admin import AdminClient
from nodes import WeirCluster
from pages import metric
from support.waiting import WAIT_SECONDS, eventually

NOT_LEADER = 6
CONSUMER, DEBUG_REPLICA = -1, -2
LATEST, EARLIEST = -1, -2
AWAITING = "weir_cleaner_partitions_awaiting_replicas"
COMPACTED = {"cleanup.policy": "compact", "segment.ms": "100", "min.cleanable.dirty.ratio": "0", "delete.retention.ms": "0"}


class Compacting(WeirCluster):
    """The cleaner checks for work continuously."""

    options = ("--override", "log.cleaner.backoff.ms=100")


def leader_of(cluster, topic):
    """The running node that leads partition 0, or None."""
    running = [node for node in cluster.nodes if node.is_alive()]
    admin = AdminClient({"bootstrap.servers": ",".join(node.address for node in running), **load.RECONNECT})
    leader = admin.list_topics(topic, timeout=WAIT_SECONDS).topics[topic].partitions[0].leader
    return next((node for node in running if node.id == leader), None)


def list_offset(node, topic, replica, timestamp):
    """Returns (error code, offset)."""
    wanted = [{"PartitionIndex": 0, "CurrentLeaderEpoch": -1, "Timestamp": timestamp}]
    answer = node.call("ListOffsets", 7, {"ReplicaId": replica, "Topics": [{"Name": topic, "Partitions": wanted}]})
    row = answer["Topics"][0]["Partitions"][0]
    return row["ErrorCode"], row["Offset"]


def fetch(node, topic, replica, version=11):
    """Returns (error code, [(key, value)]) for one fetch from offset 0, without transaction markers."""
    wanted = [{"Partition": 0, "FetchOffset": 0, "PartitionMaxBytes": 1 << 20}]
    body = {"ReplicaId": replica, "MaxBytes": 1 << 20, "Topics": [{"Topic": topic, "Partitions": wanted}]}
    row = node.call("Fetch", version, body)["Responses"][0]["Partitions"][0]
    batches = [batch for batch in wire.batches(row["Records"] or b"") if not batch.attributes & 0x20]
    return row["ErrorCode"], [(record[2], record[3]) for batch in batches for record in batch.records()]


@case(made=WeirCluster)
def followers_serve_reads_and_apply_deletions(cluster, _is_short):
    """Followers serve consumers and the debug replica ID, and deleted records do not return when all nodes are killed."""
    cluster.start()
    at = cluster.bootstrap()
    load.make_topic(at, "trimmed", 1)
    load.write(at, "trimmed", 100)
    load.await_copies(at, "trimmed")
    leader = eventually(partial(leader_of, cluster, "trimmed"), what="a leader is elected")
    followers = [node for node in cluster.nodes if node is not leader]
    follower = followers[0]
    eventually(lambda: len(fetch(follower, "trimmed", CONSUMER)[1]) == 100, what="the follower serves all records")
    assert fetch(follower, "trimmed", DEBUG_REPLICA) == fetch(leader, "trimmed", CONSUMER)
    assert fetch(follower, "trimmed", CONSUMER, version=10) == (NOT_LEADER, [])
    assert list_offset(follower, "trimmed", DEBUG_REPLICA, LATEST) == (0, 100)
    assert list_offset(follower, "trimmed", CONSUMER, LATEST) == (NOT_LEADER, -1)

    cluster.weir("topic", "delete-records", "trimmed", "--before", 90)
    for node in cluster.nodes:
        cluster.kill(node)
    cluster.start(*followers)
    for node in followers:
        eventually(lambda node=node: list_offset(node, "trimmed", DEBUG_REPLICA, EARLIEST)[0] == 0, what="the replica is loaded")
        assert list_offset(node, "trimmed", DEBUG_REPLICA, EARLIEST) == (0, 90), f"node {node.number} has deleted records again"


def read_committed(bootstrap, topic):
    """The last value of each key that is not deleted."""
    settings = {"group.id": "reader", "isolation.level": "read_committed", "enable.partition.eof": True}
    consumer = Consumer({"bootstrap.servers": bootstrap, **settings, **load.RECONNECT})
    consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])
    table = {}
    while True:
        message = eventually(lambda: consumer.consume(1, 1), what="the consumer reaches the end")[0]
        if not message.error():
            table[message.key()] = message.value()
        elif message.error().code() == KafkaError._PARTITION_EOF:  # pylint: disable=protected-access
            consumer.close()
            return {key: value for key, value in table.items() if value is not None}


@case(made=Compacting, smoke=False)
def an_absent_replica_misses_no_tombstone(cluster, _is_short):
    """A key is deleted and a transaction aborted while a replica is down for longer than delete.retention.ms; then it leads."""
    cluster.start()
    at = cluster.bootstrap()
    load.make_topic(at, "table", 1, **COMPACTED)
    load.await_copies(at, "table")
    absent = eventually(partial(leader_of, cluster, "table"), what="a leader is elected")
    others = [node for node in cluster.nodes if node is not absent]
    plain = Producer({"bootstrap.servers": at, **load.RECONNECT})

    def write(key, value):
        plain.produce("table", value, key, partition=0)
        assert plain.flush(WAIT_SECONDS) == 0, "the record was not accepted"

    def has_after_writing(condition):
        write(b"filler", b"x")
        return condition()

    def compact(nodes):
        """Waits for enough passes to remove a transaction's records, set the horizon of its marker, and remove the marker."""
        wanted = [(node, metric(node, "weir_cleaner_passes_total") + 6) for node in nodes]
        eventually(
            partial(
                has_after_writing, lambda: all(metric(node, "weir_cleaner_passes_total") >= passes for node, passes in wanted)
            ),
            what="the log is compacted",
        )

    write(b"deleted", b"secret")
    transactional = Producer({"bootstrap.servers": at, "transactional.id": "load", **load.RECONNECT})
    transactional.init_transactions(WAIT_SECONDS)
    transactional.begin_transaction()
    transactional.produce("table", b"aborted", b"poison", partition=0)
    assert transactional.flush(WAIT_SECONDS) == 0, "the transaction did not begin"
    cluster.stop(absent)
    transactional.abort_transaction(WAIT_SECONDS)
    transactional.begin_transaction()
    transactional.produce("table", b"committed", b"good", partition=0)
    transactional.commit_transaction(WAIT_SECONDS)
    write(b"deleted", None)
    compact(others)
    for node in others:
        records = fetch(node, "table", DEBUG_REPLICA)[1]
        assert (b"deleted", None) in records and (b"deleted", b"secret") not in records, records
        assert metric(node, AWAITING) > 0
        with open(f"{node.folder}/log", encoding="utf-8") as log:
            assert log.read().count("table-0: compaction retains all tombstones") == 1

    cluster.start(absent)
    for node in others:
        load.await_copies(at, "table")
        cluster.stop(node)
        cluster.start(node)
    load.await_copies(at, "table")
    assert leader_of(cluster, "table") is absent
    assert read_committed(at, "table") == {b"good": b"committed", b"filler": b"x"}
    for node in cluster.nodes:
        eventually(lambda node=node: metric(node, AWAITING) == 0, what="nothing is retained for replicas")
    compact(cluster.nodes)
    for node in cluster.nodes:
        assert {key for key, _ in fetch(node, "table", DEBUG_REPLICA)[1]} == {b"good", b"filler"}
