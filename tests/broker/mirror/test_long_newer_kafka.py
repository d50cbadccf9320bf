"""Directories and clusters that Weir shares with Kafka 4.4, and a metadata.version that is newer than Weir supports."""

import json
import signal
import subprocess

from apache import NEWEST, Kafka, KafkaTest, java, output_of, write_properties
from clients import TIMEOUT_MS, BrokerError, Client, Producer
from mirrored import log_of, wait
from support.node import Node
from support.secure_node import AUTHORIZER, AuthenticatingNode
from support.waiting import WAIT_SECONDS, Failure

TOPIC_AUTHORIZATION_FAILED, INVALID_RECORD = 29, 87
OPEN_AUTHORIZER = (AUTHORIZER, "allow.everyone.if.no.acl.found=true")
CLUSTER_ID = "d2Vpci1hbmQta2Fma2EtNA"
SCRAM_USER = ("--add-scram", "SCRAM-SHA-256=[name=alice,password=secret]")


class Successor(Node):
    """A Weir node with the server.properties, and therefore the directory and the ports, of a Kafka `broker`."""

    @property
    def bootstrap(self):
        return self.broker.bootstrap

    def is_ready(self):
        return " is ready in " in self.log

    def command_line(self):
        options = (f"weir.http.listener=127.0.0.1:{self.port + 2}", f"weir.postgres.listener=127.0.0.1:{self.port + 3}")
        options += (f"weir.state.dir={self.work}/state",)
        return [self.weir, "serve", self.broker.file, *(word for one in options for word in ("--override", one))]


def kafka_tool(name, *words):
    return output_of(java("broker", f"org.apache.kafka.tools.{name}", *words, version=NEWEST))


def configure(broker, *options, controller_port=None):
    """With a controller's port, the quorum is dynamic."""
    lines = list(broker.cluster.options_of(broker))
    if controller_port:
        lines = [line for line in lines if not line.startswith("controller.quorum.voters")]
        lines.append(f"controller.quorum.bootstrap.servers=127.0.0.1:{controller_port}")
    write_properties(broker.file, [*lines, *options])


def format_with_kafka(broker, *options, cluster_id=CLUSTER_ID):
    words = ("kafka.tools.StorageTool", "format", f"--cluster-id={cluster_id}", "-c", broker.file, *options)
    output_of(java("broker", *words, version=broker.cluster.version))


def describe(server):
    return json.loads(server.command("cluster", "--json"))


def error_of(write, *arguments, **options):
    try:
        write(*arguments, **options)
    except BrokerError as error:
        return error.code
    return 0


class NewerKafkaTest(KafkaTest):
    def successor_of(self, broker):
        node = self.new_node(node_class=Successor)
        node.broker = broker
        return node

    def write_round(self, server, name):
        """Records, transactions, a committed offset, and ACLs that close the topic `name` by a range."""
        client = Client(server)
        producer = Producer(client, "writer")
        producer.append("t", ["aborted"])
        producer.abort()
        producer.append("t", [name], codec="gzip")
        producer.commit()
        client.commit(name, "t", len(name))
        client.create_topic(name)
        server.command("acl", "allow", "*", "all", "topic", name, "--host", "127.0.0.0/8")
        server.command("acl", "deny", "*", "write", "topic", name, "--host", "127.0.0.0/30")

    def check_rounds(self, server, *names):
        client = Client(server)
        self.assertRegex(describe(server)["features"], "metadata.version=33")
        wait(lambda: client.values("t"), list(names))
        for name in names:
            self.assertEqual(client.committed(name, "t").offset, len(name))
            self.assertEqual(client.end(name), 0)
            self.assertEqual(error_of(client.append, name, ["denied"]), TOPIC_AUTHORIZATION_FAILED)

    def check_record_limit(self, client):
        """A record with a value of 93 bytes has 100."""
        self.assertEqual(error_of(client.append, "limited", ["x" * 93] * 3, codec="gzip"), 0)
        self.assertEqual(error_of(client.append, "limited", ["x", "x" * 94], codec="gzip"), INVALID_RECORD)
        self.assertEqual(error_of(client.append, "limited", ["x" * 200]), 0)

    def test_directory_goes_both_ways(self):
        """Property: Weir continues from a killed Kafka with a static quorum, and Kafka from Weir."""
        kafka = self.manage(Kafka(*OPEN_AUTHORIZER)).create()
        node, client = self.successor_of(kafka.brokers[0]), Client(kafka)
        client.create_topic("t", "retention.ms=-1")
        client.create_topic("limited", "max.decompressed.message.bytes=100")
        self.check_record_limit(client)
        self.write_round(kafka, "kafka")
        unfinished = Producer(client, "unfinished")
        unfinished.append("t", ["open"])
        self.assertIn("metadata.version 33", output_of([node.weir, "adopt", "--check", kafka.work / "1"]))
        kafka.kill()
        output_of([node.weir, "adopt", kafka.work / "1"])
        node.start()
        unfinished.abort()
        self.check_rounds(node, "kafka")
        self.check_record_limit(client)
        self.write_round(node, "weir")
        node.stop()
        output_of([node.weir, "adopt", "--undo", kafka.work / "1"])
        self.check_rounds(kafka.start(), "kafka", "weir")

    def test_restore_lifts_the_record_limit(self):
        """Fails if records from before max.decompressed.message.bytes was lowered cannot be restored, or the limit is lost."""
        source, target = self.start_weir("weir.initial.release.version=4.4"), self.start_weir()
        source.create_topic("limited")
        source.append("limited", ["x" * 200], codec="gzip")
        source.alter("limited", "max.decompressed.message.bytes=100")
        source.server.command("backup", "--to", source.server.work / "backup")
        target.server.command("restore", source.server.work / "backup")
        self.assertEqual(target.values("limited"), ["x" * 200])
        self.check_record_limit(target)

    def test_mirror_copies_ranges_after_the_upgrade(self):
        """Fails if a range is skipped without the advice, or is still skipped after the upgrade."""
        source = self.start_kafka(*OPEN_AUTHORIZER)
        source.create_topic("t")
        source.server.command("acl", "allow", "*", "all", "topic", "t", "--host", "127.0.0.0/8")
        target = self.start_weir(node_class=AuthenticatingNode)
        self.create_mirror(source, target, "--acls").wait_for_text("weir cluster upgrade")
        target.server.command("cluster", "upgrade", "--yes")
        wait(lambda: "127.0.0.0/8" in target.server.command("acl", "list"))

    def test_unused_directory(self):
        """Property: the features and users that Kafka formats into the initial snapshot reach the log, where Kafka finds them."""
        kafka = self.manage(Kafka(*OPEN_AUTHORIZER))
        broker = kafka.brokers[0]
        configure(broker, controller_port=broker.port + 1)
        format_with_kafka(broker, "--standalone", *SCRAM_USER)
        node = self.successor_of(broker)
        self.assertIn("1 SCRAM credentials", output_of([node.weir, "adopt", kafka.work / "1"]))
        node.start()
        Client(node).create_topic("t", "retention.ms=-1")
        self.write_round(node, "weir")
        node.stop()
        output_of([node.weir, "adopt", "--undo", kafka.work / "1"])
        self.check_rounds(kafka.start(), "weir")
        self.assertIn("alice", kafka.command("user", "list"))

    def test_unused_directories_of_a_static_quorum(self):
        """Fails if each node takes its initial snapshot for a log, and forms a cluster of its own."""
        kafka = self.enterContext(Kafka(nodes=3))
        for broker in kafka.brokers:
            configure(broker)
            format_with_kafka(broker, *SCRAM_USER)
        nodes = [self.successor_of(broker) for broker in kafka.brokers]
        for node in nodes:
            node.launch()
        for node in nodes:
            node.wait_until_ready()
            wait(lambda node=node: len(describe(node)["voters"]), 3)
            self.assertIn("metadata.version=33", describe(node)["features"])
            self.assertIn("alice", node.command("user", "list"))

    def join_with_kafka(self, node, version, node_id):
        kafka = self.manage(Kafka(version=version))
        broker = kafka.brokers[0]
        broker.id = node_id
        configure(broker, "process.roles=broker", f"listeners=PLAINTEXT://{broker.bootstrap}", controller_port=node.port + 1)
        format_with_kafka(broker, cluster_id=describe(node)["cluster"])
        broker.start()
        return broker

    def test_kafka_joins_weir(self):
        """Property: a broker of Kafka 4.3 prevents the upgrade. One of 4.4 follows it, and replicates in both directions."""
        client = self.start_weir()
        node = client.server
        self.join_with_kafka(node, "4.3.1", 2).stop()
        self.assertRaisesRegex(Failure, "broker 2 supports 7 to 30", node.command, "cluster", "upgrade", "--yes")
        node.command("cluster", "remove", "2", "--yes")
        broker = self.join_with_kafka(node, NEWEST, 3)
        self.assertIn("metadata.version=30", describe(node)["features"])
        kafka_tool("FeatureCommand", "--bootstrap-server", broker.bootstrap, "upgrade", "--release-version", "4.4")
        self.assertRegex(describe(node)["features"], "metadata.version=33 share.version=2")
        with self.assertRaisesRegex(Failure, "controller 9 is not registered"):
            kafka_tool("ClusterTool", "unregister-controller", "--bootstrap-server", broker.bootstrap, "--id", 9)
        client.create_topic("t", "retention.ms=-1", "min.insync.replicas=2", replicas=2)
        for value in "first", "second":
            client.append("t", [value])
            before = log_of(client, "t")
            client.elect_next("t")
            wait(lambda: log_of(client, "t"), before)

    def test_weir_joins_kafka(self):
        """Property: Weir's command upgrades Kafka's controller. A version that Weir lacks is refused while Weir is registered."""
        kafka = self.manage(Kafka("unstable.feature.versions.enable=true"))
        configure(kafka.brokers[0])
        format_with_kafka(kafka.brokers[0], "--release-version", "4.3")
        node = self.start_node(arguments=["--join", kafka.start().bootstrap])
        node.command("cluster", "upgrade", "--yes")
        node.restart(signal.SIGTERM)
        self.assertIn("metadata.version=33", describe(kafka)["features"])
        topic = {"Name": "t", "NumPartitions": -1, "ReplicationFactor": -1, "Assignments": [{"BrokerIds": [2, 1]}]}
        creation = {"Topics": [topic], "TimeoutMs": TIMEOUT_MS}
        self.assertRaisesRegex(BrokerError, "cordoned", Client(kafka).call, "CreateTopics", **creation)
        kafka.command("config", "set", "broker", 2, "cordoned.log.dirs=")
        Client(kafka).call("CreateTopics", **creation)
        self.assertEqual(Client(kafka).append("t", ["replicated"]), 0)
        with self.assertRaisesRegex(Failure, "Broker 2 only supports versions 7-33"):
            kafka_tool("FeatureCommand", "--bootstrap-server", node.bootstrap, "upgrade", "--feature", "metadata.version=34")
        with self.assertRaisesRegex(Failure, "Controller ID 9 is not currently registered"):
            kafka_tool("ClusterTool", "unregister-controller", "--bootstrap-server", node.bootstrap, "--id", 9)

    def test_errors_point_to_mirroring(self):
        """Property: adopting, joining and opening a newer cluster fail with the two versions and the alternative."""
        kafka = self.enterContext(Kafka("unstable.feature.versions.enable=true")).create()

        def check(node, *words):
            done = subprocess.run(words, env=node.environment, capture_output=True, text=True, timeout=WAIT_SECONDS)
            self.assertNotEqual(done.returncode, 0)
            self.assertRegex(done.stdout + done.stderr, r"(?s)metadata.version 34, .* supports 7 to 33.*weir mirror create")

        node = self.new_node()
        check(node, node.weir, "adopt", "--check", kafka.work / "1")
        check(node, *node.command_line(), "--join", kafka.bootstrap)
        controller = f"controller.quorum.bootstrap.servers=127.0.0.1:{kafka.brokers[0].port + 1}"
        node = self.new_node("process.roles=broker", "node.id=2", controller)
        check(node, *node.command_line())
        kafka.kill()
        kafka.overrides = ()
        configure(kafka.brokers[0])
        check(node, *self.successor_of(kafka.brokers[0]).command_line())
