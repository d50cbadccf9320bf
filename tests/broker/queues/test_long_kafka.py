"""Compares dead-letter topics with those of Apache Kafka 4.4."""

import json
import subprocess
from pathlib import Path

from dead_letters import (
    AUTO_CREATE,
    EXCEEDED,
    RELEASE_4_4,
    SMALL_STATE,
    Letter,
    configure,
    consume,
    create_queue,
    expect_letters,
    letter_of,
    records,
    rejected,
)

# isort: split
from apache import NEWEST, Kafka, java, output_of
from broker.tier.tiered import doctor, wait_for_finding
from clients import TIMEOUT_MS, BrokerError, Client, definitions, first_error, wire
from mirrored import wait
from support.cluster import ClusterTest
from test_long_newer_kafka import Successor

OPTIONS = (
    *SMALL_STATE,
    "share.coordinator.state.topic.replication.factor=1",
    "share.coordinator.state.topic.min.isr=1",
    "group.share.min.record.lock.duration.ms=1000",
    "group.share.min.heartbeat.interval.ms=500",
    "group.share.heartbeat.interval.ms=500",
)
# The groups of Failures.java, and the number of dead letters of each.
GROUPS = {"copy": 7, "headers": 7, "release": 1, "close": 1, "timeout": 1}
ARCHIVING = 3
GROUP_ID_NOT_FOUND = 69


class KafkaTest(ClusterTest):
    def fail_records(self, server):
        """Returns the dead letters of each group, and the configuration of a topic that the broker created."""
        client = Client(server)
        client.create_topic("t", partitions=3)
        client.create_topic("one")
        client.append("one", [("key", "value")])
        client.append("t", [("k", "grüße"), "good", ("tombstone", None), ("", "")], codec="gzip")
        client.append("t", [("large", "x" * 3000), "after"], partition=1)
        for value in "first", "second":
            source = server.work / "value"
            source.write_text(value)
            server.command("produce", "t", source, "--partition", "2", "--header", "trace=7", "--compression", "zstd")
        create_queue(server, "--partitions", "2", "--config", "max.message.bytes=2000", group="copy")
        for group in GROUPS:
            lock_ms = 2000 if group == "timeout" else 60_000
            configure(server, f"share.record.lock.duration.ms={lock_ms}", group=group, copies=group != "headers")
        command = java("broker", Path(__file__).with_name("Failures.java"), server.bootstrap, version=NEWEST)
        self.addCleanup(self.enterContext(subprocess.Popen(command)).kill)
        letters = {}
        for group, count in GROUPS.items():
            wait(lambda group=group: len(records(server, group)), count, what=f"the dead letters of {group}")
            letters[group] = sorted(records(server, group), key=lambda record: json.dumps(record["headers"]))
            for record in letters[group]:
                del record["offset"], record["timestamp"]
        options = map(json.loads, server.command("config", "get", "topic", "dlq.close", "--json").splitlines())
        return letters, [option for option in options if option["from"] == "topic"]

    def test_same_dead_letters(self):
        """Property: partitions, keys, values and headers equal Kafka's, except for the header that explains a missing copy."""
        self.maxDiff = None
        letters, options = self.fail_records(self.start_node(*RELEASE_4_4, *OPTIONS, AUTO_CREATE))
        (large,) = (record for record in letters["copy"] if letter_of(record).copy_error)
        large["headers"].pop()
        self.assertEqual(len(options), 2)
        self.assertEqual((letters, options), self.fail_records(self.manage(Kafka(*OPTIONS, AUTO_CREATE)).create()))

    def store_archiving_state(self, kafka, offset):
        """Kafka leaves this state within moments, so the test writes it to Kafka's share coordinator."""
        topic = Client(kafka).describe("t")["TopicId"]
        with wire.Connection(definitions(), *kafka.bootstrap.split(":")) as connection:

            def call(api, **partition):
                response = connection.call(api, 0, {"GroupId": "g", "Topics": [{"TopicId": topic, "Partitions": [partition]}]})
                self.assertEqual(first_error(response), 0, response)
                return response["Results"][0]["Partitions"][0]

            epoch = Client(kafka).partition("t")["LeaderEpoch"]
            state = call("ReadShareGroupState", LeaderEpoch=epoch)
            batch = {"FirstOffset": offset, "LastOffset": offset, "DeliveryState": ARCHIVING, "DeliveryCount": 2}
            call(
                "WriteShareGroupState",
                StateEpoch=state["StateEpoch"],
                LeaderEpoch=epoch,
                StartOffset=offset,
                StateBatches=[batch],
            )

    def test_archiving_state_goes_both_ways(self):
        """Property: each broker writes the dead letters that are pending in the other's directory."""
        kafka = self.manage(Kafka(*OPTIONS)).create()
        node, client = self.new_node(node_class=Successor), Client(kafka)
        node.broker = kafka.brokers[0]
        configure(kafka)
        create_queue(kafka)
        client.create_topic("t")
        client.append("t", ["rejected on Kafka"])
        consume(kafka, 1, "--reject")
        expected = rejected(["rejected on Kafka"])
        expect_letters(kafka, expected)
        self.store_archiving_state(kafka, client.append("t", ["left by Kafka"]))
        kafka.kill()

        output_of([node.weir, "adopt", kafka.work / "1"])
        node.start()
        expect_letters(node, [*expected, Letter(1, "left by Kafka", 2, EXCEEDED)])
        client.delete_topic("dlq.g")
        client.append("t", ["left by Weir"])
        consume(node, 1, "--reject")
        node.stop()

        undone = subprocess.run([node.weir, "adopt", "--undo", kafka.work / "1"], capture_output=True, text=True, check=True)
        self.assertRegex(undone.stderr, "pending dead letters.*: g\n")
        create_queue(kafka.start())
        client.end("dlq.g")
        client.append("t", ["next"])
        self.assertEqual(consume(kafka, 1), ["next"])
        expect_letters(kafka, [Letter(2, "left by Weir")])

    def test_joined_node_uses_kafkas_partition_counts(self):
        """Fails if Weir creates an internal topic with its own default, or if doctor misjudges a mixed cluster."""
        kafka = self.manage(Kafka(*OPTIONS)).create()
        node = self.start_node("cordoned.log.dirs=", arguments=["--join", kafka.bootstrap])
        client = Client(node)
        with wire.Connection(definitions(), *node.bootstrap.split(":")) as connection:
            for key_type, topic in enumerate(("__consumer_offsets", "__transaction_state", "__share_group_state")):
                request = {"KeyType": key_type, "CoordinatorKeys": ["g:AAAAAAAAAAAAAAAAAAAAAQ:0"]}
                wait(lambda request=request: first_error(connection.call("FindCoordinator", 6, request)) == 0, what=topic)
                self.assertEqual(len(client.describe(topic)["Partitions"]), 1, topic)
        self.assertNotRegex(str(doctor(node)), "different feature levels|wrong coordinators")
        client.call("CreatePartitions", Topics=[{"Name": topic, "Count": 2, "Assignments": None}], TimeoutMs=TIMEOUT_MS)
        self.assertIn("state.topic.num.partitions=2", wait_for_finding(node, "wrong coordinators")["advice"])

    def test_share_group_rejects_commits(self):
        """Property: like Kafka, Weir stores no consumer offset for an empty share group."""
        for server in self.start_node(*RELEASE_4_4, *OPTIONS), self.manage(Kafka(*OPTIONS)).create():
            client = Client(server)
            configure(server)
            client.create_topic("t")
            client.append("t", ["job"])
            consume(server, 1)
            self.assertRaisesRegex(BrokerError, f"^error {GROUP_ID_NOT_FOUND}:", client.commit, "g", "t", 1)
            self.assertEqual(client.committed("g", "t").offset, -1)

    def test_lowered_feature_is_reported(self):
        """Fails if a group keeps its option but writes no dead letters, and nothing says so."""
        node = self.start_node(*RELEASE_4_4, AUTO_CREATE)
        configure(node)
        words = ["--bootstrap-server", node.bootstrap, "downgrade", "--feature", "share.version=1"]
        output_of(java("broker", "org.apache.kafka.tools.FeatureCommand", *words, version=NEWEST))
        self.assertIn("weir cluster upgrade", wait_for_finding(node, "dead-letter")["advice"])
        wait(lambda: "share group g writes no dead letters" in node.log)
