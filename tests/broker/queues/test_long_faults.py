"""Dead-letter topics with kills, several nodes, and records that are hard to copy."""

import signal
import subprocess

from dead_letters import (
    AUTO_CREATE,
    ENABLED,
    PENDING,
    RELEASE_4_4,
    TOPIC_NAME,
    Letter,
    configure,
    consume,
    create_queue,
    expect_letters,
    records,
    rejected,
)

# isort: split
from broker.tier.tiered import TierTest, create_tiered_topic, metric, wait_for_finding, wait_until_tiered
from clients import CODECS, TIMEOUT_MS, Client, Producer, definitions, first_error, wire
from mirrored import COMPACTED, FAST_CLEANUP
from support.cluster import retry
from support.node import Node
from support.ports import free_ports
from support.secure_node import AUTHORIZER
from support.waiting import eventually

VALUES = ["a", "b", "c"]


def place(server, topic, *replicas):
    assignment = {"PartitionIndex": 0, "BrokerIds": list(replicas)}
    entry = {"Name": topic, "NumPartitions": -1, "ReplicationFactor": -1, "Assignments": [assignment]}
    Client(server).call("CreateTopics", Topics=[entry], TimeoutMs=TIMEOUT_MS)


def enable_queue(node):
    retry(lambda: node.run("config", "set", "topic", "dlq.g", ENABLED))


class SecuredNode(Node):
    def is_ready(self):
        return " is ready in " in self.log


class NodeFaultsTest(TierTest):
    def start(self, *overrides):
        node = self.start_node(*RELEASE_4_4, *overrides)
        configure(node)
        return node

    def start_with_pending(self):
        node = self.start()
        node.create_topic("t")
        node.produce_lines("t", VALUES)
        consume(node, 3, "--reject")
        eventually(lambda: "cannot write to its dead-letter topic" in node.log)
        return node

    def test_restart_without_a_consumer(self):
        """Property: pending dead letters survive a kill, a shutdown, and the deletion of their records."""
        node = self.start_with_pending()
        node.restart()
        eventually(lambda: metric(node, PENDING), 3)
        node.command("topic", "delete-records", "t", "--before", "1")
        node.produce_lines("t", ["later"])
        self.assertEqual(consume(node, 1), ["later"])
        self.assertEqual(node.stop(), 0)
        node.start()
        node.create_topic("dlq.g")
        wait_for_finding(node, "INVALID_CONFIG")
        self.assertEqual(records(node), [])
        enable_queue(node)
        expect_letters(node, [Letter(0, None, copy_error="deleted"), *rejected(VALUES)[1:]])

    def test_kills_under_load(self):
        """Property: each rejected record has at least one dead letter, whenever the node is killed."""
        node = self.start(AUTO_CREATE)
        node.command("config", "set", "group", "g", "share.delivery.count.limit=10")
        client, values = Client(node), [f"v{number}" for number in range(30_000)]
        client.create_topic("t")
        for first in range(0, len(values), 100):
            client.append("t", values[first : first + 100])
        command = [node.weir, "consume", "t", "--share-group", "g", "--reject", "-b", node.bootstrap]
        consumer = self.enterContext(subprocess.Popen(command, stdout=subprocess.DEVNULL, env=node.environment))
        self.addCleanup(consumer.kill)
        for written in range(1, 25_000, 5_000):
            eventually(lambda written=written: client.end("dlq.g") >= written, poll_seconds=(0.002, 0.002))
            node.restart()
        retry(lambda: set(values) - set(client.values("dlq.g")), set())

    def test_administrator_discards_pending_letters(self):
        """Property: each way to abandon pending dead letters logs a warning, and leaves no stale state."""
        node = self.start_with_pending()
        node.command("group", "reset", "g", "--to-offset", "1", "--topic", "t", "--execute")
        self.assertEqual(consume(node, 2, "--reject"), VALUES[1:])
        with wire.Connection(definitions(), "127.0.0.1", node.port) as connection:
            self.assertEqual(first_error(connection.call("DeleteGroups", 2, {"GroupsNames": ["g"]})), 0)
        eventually(lambda: metric(node, PENDING), 0)
        self.assertEqual(consume(node, 3, "--reject"), VALUES)
        node.command("config", "set", "group", "g", "--reset", TOPIC_NAME)
        eventually(lambda: metric(node, "weir_group_lag_records"), 0)
        configure(node)
        node.produce_lines("t", ["last"])
        consume(node, 1, "--reject")
        node.command("topic", "delete", "t")
        eventually(lambda: metric(node, PENDING), 0)
        for what in "3 pending", "2 pending", "the pending", "1 pending":
            eventually(lambda what=what: f"discarding {what} dead letters" in node.log, what=what)

    def test_codecs_transactions_and_sizes(self):
        """Property: markers and aborted records get no dead letter, and a large record does not block the next."""
        node = self.start("transaction.state.log.num.partitions=1")
        configure(node, "share.isolation.level=read_committed")
        create_queue(node, "--config", "max.message.bytes=2000", "--config", "compression.type=lz4")
        client = Client(node)
        client.create_topic("t")
        producer = Producer(client, "p")
        expected = [Letter(client.append("t", ["x" * 3000]), None, copy_error="too large")]
        producer.append("t", ["aborted"])
        producer.abort()
        expected += [Letter(producer.append("t", [codec * 100], codec=codec), codec * 100) for codec in CODECS]
        producer.commit()
        consume(node, len(expected), "--reject")
        expect_letters(node, expected)
        eventually(lambda: metric(node, "weir_share_dead_letter_omitted_copies_total"), 1)

    def test_compacted_gaps(self):
        """Property: offsets that compaction removed before the delivery get no dead letter."""
        node = self.start(AUTO_CREATE, *FAST_CLEANUP)
        client = Client(node)
        client.create_topic("t", *COMPACTED)
        client.append("t", [("a", "kept"), ("b", "old"), ("c", "kept"), ("b", "old")])
        eventually(lambda: client.append("t", [(client.end("t"), "filler")]) and client.values("t").count("old") == 1)
        expected = [Letter(record.offset, record.value) for record in client.records("t")]
        consume(node, len(expected), "--reject")
        expect_letters(node, expected)

    def test_tiered_records(self):
        """Property: a copy waits for tiered storage. Fails if an outage produces dead letters without values."""
        node = self.start(*self.bucket.overrides)
        create_tiered_topic(node, "t")
        node.produce_lines("t", VALUES)
        consume(node, 3, "--reject")
        wait_until_tiered(node, "t")
        node.restart(signal.SIGTERM)
        self.bucket.set_available(False)
        create_queue(node)
        eventually(lambda: "offset 0 of t-0" in node.log, what="the warning")
        self.bucket.set_available(True)
        expect_letters(node, rejected(VALUES))

    def test_added_partition_is_read_from_its_start(self):
        """Fails if a group that starts at the latest offset skips the first records of an added partition."""
        node = self.start_node(*RELEASE_4_4)
        client = Client(node)
        client.create_topic("t")
        client.append("t", ["before the group"])
        self.assertEqual(consume(node, 1, idle="100ms"), [])
        client.set_partition_count("t", 2)
        client.append("t", ["added"], partition=1)
        self.assertEqual(consume(node, 1), ["added"])


class ClusterFaultsTest(TierTest):
    def test_leaders_are_killed(self):
        """Property: dead letters wait for the broker of their topic, and a new leader writes those of its predecessor."""
        cluster = self.start_cluster(3, *RELEASE_4_4, "weir.balance.auto=false")
        first, second, third = cluster.members
        configure(first)
        place(first, "t", 1, 2, 3)  # below min.insync.replicas, a new leader could not advance its high watermark
        place(first, "dlq.g", 3)
        first.produce_lines("t", VALUES)
        consume(first, 3, "--reject")
        first.kill()
        eventually(lambda: metric(second, PENDING), 3)
        enable_queue(second)
        expect_letters(second, rejected(VALUES), may_repeat=True)

        cluster.start()
        second.command("cluster", "wait")
        third.kill()
        second.produce_lines("t", ["d"])
        command = [second.weir, "consume", "t", "--share-group", "g", "--reject", "-b", second.bootstrap]
        self.addCleanup(self.enterContext(subprocess.Popen(command, stdout=subprocess.DEVNULL, env=second.environment)).kill)
        wait_for_finding(second, "dead-letter topic: LEADER_NOT_AVAILABLE")
        cluster.start()
        retry(lambda: {record["value"] for record in records(second)}, {*VALUES, "d"})

    def test_secured_brokers(self):
        """Property: a broker writes with its own principal, and keeps the records while that lacks the permission."""
        nodes = [self.new_node(*RELEASE_4_4, node_class=SecuredNode) for _ in range(2)]
        login = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="broker" password="p" user_broker="p";'
        for number, node in enumerate(nodes, 1):
            listeners = f"PLAINTEXT://{node.bootstrap},SASL_PLAINTEXT://127.0.0.1:{free_ports(1)}"
            node.overrides += [
                f"node.id={number}",
                f"listeners={listeners},CONTROLLER://127.0.0.1:{node.port + 1}",
                f"advertised.listeners={listeners}",
                "inter.broker.listener.name=SASL_PLAINTEXT",
                "sasl.enabled.mechanisms=PLAIN",
                "sasl.mechanism.inter.broker.protocol=PLAIN",
                f"listener.name.sasl_plaintext.plain.sasl.jaas.config={login}",
                AUTHORIZER,
                "allow.everyone.if.no.acl.found=true",
                "super.users=User:ANONYMOUS",
            ]
        first, second = nodes
        first.start()
        first.command("acl", "allow", "broker", "describe", "topic", "dlq.g")
        second.arguments += ["--join", first.bootstrap]
        second.start()
        configure(first)
        place(first, "t", 1)
        place(first, "dlq.g", 2)
        enable_queue(first)
        first.produce_lines("t", VALUES)
        consume(first, 3, "--reject")
        eventually(lambda: "will retry: TOPIC_AUTHORIZATION_FAILED" in first.log, what="the warning")
        first.command("acl", "allow", "broker", "write", "topic", "dlq.g")
        expect_letters(first, rejected(VALUES))
