"""Apache Kafka nodes, for comparison and for mixed clusters."""

import base64
import os
import subprocess

from harness import CACHE, PEER
from nodes import FIRST_NODES, Cluster, WeirCluster

from tools import tool

KAFKA_VERSION = os.environ.get("KAFKA_PEER_VERSION", "4.3.1")
ASSIGNS_TO_CORDONED = KAFKA_VERSION.startswith("4.3.")  # later controllers reject even explicit assignments
INTERNAL_PARTITIONS = 4  # of each coordinator's internal topic


class Apache:
    """Formats and starts an Apache Kafka node."""

    def __init__(self, is_short):
        subprocess.run([PEER, "resolve"], check=True)
        self.cluster_id, self.options = new_uuid(), {}
        if is_short:  # the long run uses the defaults, 9 s and 2 s
            self.options = {"broker.session.timeout.ms": 3000, "broker.heartbeat.interval.ms": 500}

    def format(self, node, roles, controllers, *words):
        node.is_weir = False
        listeners = {"broker": f"PLAINTEXT://{node.address}", "controller": controller_of(node, "CONTROLLER://")}
        own = ",".join(listeners[role] for role in roles)
        options = {
            "process.roles": ",".join(roles),
            "node.id": node.number,
            "controller.quorum.bootstrap.servers": ",".join(map(controller_of, controllers)),
            "listeners": own,
            "advertised.listeners": own,
            "controller.listener.names": "CONTROLLER",
            "log.dirs": node.data,
            "log.retention.ms": -1,
            "log.cleaner.dedupe.buffer.size": 8 << 20,
            "offsets.topic.num.partitions": INTERNAL_PARTITIONS,
            "transaction.state.log.num.partitions": INTERNAL_PARTITIONS,
            "share.coordinator.state.topic.num.partitions": INTERNAL_PARTITIONS,
        }
        with open(properties_of(node), "w", encoding="utf-8") as file:
            file.writelines(f"{name}={value}\n" for name, value in (options | self.options).items())
        tool("kafka.tools.StorageTool", "format", "-t", self.cluster_id, "-c", properties_of(node), *words)

    def command(self, node):
        jars = os.path.join(CACHE, "kafka-" + KAFKA_VERSION)
        return [
            "java",
            "-Xmx256m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            f"-Dlog4j2.configurationFile={jars}/log4j2-WARN.properties",
            f"-Dkafka.logs.dir={node.folder}",
            "-cp",
            f"{jars}/libs/*",
            "kafka.Kafka",
            properties_of(node),
        ]


class KafkaCluster(Cluster):
    """Combined broker and controller nodes. The first ones are voters from the start."""

    starts_kafka = True

    def __init__(self, folder, is_short):
        self.apache = Apache(is_short)
        super().__init__(folder, is_short)
        voters = ",".join(f"{node.number}@{controller_of(node)}:{new_uuid()}" for node in self.nodes)
        for node in self.nodes:
            self.format(node, "--initial-controllers", voters)

    def add(self):
        node = super().add()
        if node.number > FIRST_NODES:
            self.format(node, "--no-initial-controllers")
        return node

    def format(self, node, *words):
        self.apache.format(node, ("broker", "controller"), self.nodes[:FIRST_NODES], *words)

    def properties(self, node):
        return properties_of(node)

    def command(self, node):
        return self.apache.command(node)


class MixedCluster(WeirCluster):
    """An Apache Kafka controller and broker, joined by a Weir broker."""

    starts_kafka = True

    def __init__(self, folder, is_short):
        super().__init__(folder, is_short)
        self.apache = Apache(is_short)
        factors = ["offsets.topic", "transaction.state.log", "share.coordinator.state.topic"]
        self.apache.options |= {f"{name}.replication.factor": 1 for name in factors}
        self.controller, self.kafka, self.guest = self.nodes
        self.apache.format(self.controller, ("controller",), [self.controller], "--standalone")
        self.apache.format(self.kafka, ("broker",), [self.controller])
        self.controller.port += 1  # it serves no clients

    def brokers(self):
        return [self.kafka, self.guest]

    def command(self, node):
        return super().command(node) if node is self.guest else self.apache.command(node)

    def begin(self):
        self.start(self.controller, self.kafka)
        self.start(self.guest)


def controller_of(node, scheme=""):
    return f"{scheme}{node.host}:{node.port + 1}"


def properties_of(node):
    return os.path.join(node.folder, "server.properties")


def new_uuid():
    """16 random bytes in Kafka's text form, which must not begin with a dash."""
    while True:
        text = base64.urlsafe_b64encode(os.urandom(16)).decode().rstrip("=")
        if "-" not in text:
            return text
