"""Replication throttling."""

import json
import os
import time

import load
from cases import case
from confluent_kafka import Producer
from support.waiting import WAIT_SECONDS, eventually

from tools import tool

MIB = 1 << 20
SIZE = 200 * MIB  # of the reassigned partition
RATE = 10 * MIB  # per second
BURST = 2 * MIB  # one fetch response above the rate
BATCH = 500_000
NOT_LEADER = 6


@case(smoke=False)
def copies_are_throttled(cluster, _):
    """kafka-reassign-partitions --throttle: a partition moves at that rate while clients are served; --verify removes it."""
    cluster.start()
    at = ["--bootstrap-server", cluster.bootstrap()]
    load.make_topic(cluster.bootstrap(), "small", 2)  # succeeds once three brokers are registered
    first, second, third = (node.id for node in cluster.nodes)
    tool("TopicCommand", *at, "--create", "--topic", "large", "--replica-assignment", first)
    fill(cluster.bootstrap(), "large", SIZE)
    writing = load.Load(cluster.bootstrap(), "small", 2)
    writing.start()
    writing.await_progress()
    for target, rate in (second, None), (third, RATE):
        writing.begin_pause()
        took = move(cluster, at, target, rate)
        writing.report(f"{SIZE // MIB} MiB moved {f'at {rate // MIB} MiB/s' if rate else 'unthrottled'} in {took:.1f} s")
        assert rate is None or took >= (SIZE - BURST) / rate - 1, f"{SIZE} bytes moved in {took:.1f} s, above {rate} per second"
    described = tool("kafka.admin.ConfigCommand", *at, "--describe", "--entity-type", "topics", "--entity-name", "large")
    described += tool("kafka.admin.ConfigCommand", *at, "--describe", "--entity-type", "brokers")
    assert "throttled" not in described, described
    assert code_at(cluster.nodes[0]) == NOT_LEADER, "a former replica must redirect clients, not report an unknown partition"
    writing.finish()


def code_at(node):
    asked = [{"PartitionIndex": 0, "CurrentLeaderEpoch": -1, "Timestamp": -1}]
    with node.connect() as connection:
        answer = connection.call("ListOffsets", 7, {"ReplicaId": -1, "Topics": [{"Name": "large", "Partitions": asked}]})
    return answer["Topics"][0]["Partitions"][0]["ErrorCode"]


def fill(bootstrap, topic, size):
    producer = Producer({"bootstrap.servers": bootstrap, "batch.size": BATCH, **load.RECONNECT})
    record = os.urandom(BATCH)
    for _ in range(size // BATCH + 1):
        producer.produce(topic, record, partition=0)
        producer.poll(0)
    assert producer.flush(WAIT_SECONDS) == 0, f"{topic} did not accept {size} bytes"


def move(cluster, at, target, rate):
    """The seconds from starting the tool until the partition has only its new replica."""
    file = os.path.join(cluster.folder, f"to-{target}.json")
    with open(file, "w", encoding="utf-8") as plan:
        json.dump({"version": 1, "partitions": [{"topic": "large", "partition": 0, "replicas": [target]}]}, plan)
    about = [*at, "--reassignment-json-file", file]
    began = time.monotonic()
    tool("ReassignPartitionsCommand", *about, "--execute", *(["--throttle", rate] if rate else []))
    eventually(lambda: "No partition" in tool("ReassignPartitionsCommand", *at, "--list"), what="the partition has moved")
    took = time.monotonic() - began
    assert "is completed" in tool("ReassignPartitionsCommand", *about, "--verify")
    return took
