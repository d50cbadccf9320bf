"""Apache Kafka clusters of a chosen release, and Java clients, from the JAR files that tests/support/peers/kafka downloads."""

import functools
import os
import signal
import subprocess
import uuid
from pathlib import Path

from clients import Client, harness
from mirrored import SMALL_COORDINATORS, MirrorTest
from support.node import Program, temporary_directory
from support.ports import free_ports
from support.secure_node import AUTHORIZER
from support.server import Server, weir_program
from support.waiting import WAIT_SECONDS, Failure, eventually

NEWEST, WITH_ZOOKEEPER = "4.4.0", "2.8.2"
SMALL_JVM = ("-Xmx384m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")


@functools.cache
def classpath(jars, version):
    environment = os.environ | {"KAFKA_PEER_VERSION": version}
    return subprocess.check_output([harness.PEER, "classpath", jars], text=True, env=environment).strip()


def java(jars, *words, version="", flags=SMALL_JVM):
    """A command line. `jars` is a set of tests/support/peers/kafka, by default in its version."""
    logging = Path(classpath("broker", version)).parents[1] / "log4j2-WARN.properties"
    return ["java", *flags, f"-Dlog4j2.configurationFile={logging}", "-cp", classpath(jars, version), *map(str, words)]


def output_of(command):
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=WAIT_SECONDS)
    if done.returncode != 0:
        raise Failure(f"{command}: {done.stdout}{done.stderr}")
    return done.stdout


def write_properties(path, lines):
    Path(path).write_text("".join(line + "\n" for line in lines))
    return path


class Broker(Server):
    """Its three ports are for plaintext, the controller and SASL_SSL."""

    def __init__(self, cluster, node_id):
        super().__init__(cluster.work / f"{node_id}.log")
        self.cluster, self.id, self.port = cluster, node_id, free_ports(3)
        self.bootstrap, self.file = f"127.0.0.1:{self.port}", cluster.work / f"{node_id}.properties"

    def command_line(self):
        return java("broker", "kafka.Kafka", self.file, version=self.cluster.version, flags=self.cluster.flags)

    def is_ready(self):
        brokers = Client(self).ask_any("Metadata", {"Topics": []})["Brokers"]
        return any(broker["NodeId"] == self.id for broker in brokers)


class Kafka:
    """A context manager. A secured cluster has an authorizer; its plaintext listener is for the brokers and the test."""

    def __init__(self, *overrides, version=NEWEST, nodes=1, is_secured=False, flags=SMALL_JVM):
        self.overrides, self.version, self.is_secured, self.flags = overrides, version, is_secured, flags
        self.directory = temporary_directory()
        self.work = Path(self.directory.name)
        self.brokers = [Broker(self, index + 1) for index in range(nodes)]
        self.bootstrap = ",".join(broker.bootstrap for broker in self.brokers)
        self.secure_bootstrap = ",".join(f"localhost:{broker.port + 2}" for broker in self.brokers)
        self.zookeeper = None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill()
        if self.zookeeper:
            self.zookeeper.stop(signal.SIGKILL)
        self.directory.cleanup()

    def log_tail(self):
        return "\n".join(server.log_tail() for server in [*self.brokers, self.zookeeper] if server)

    def options_of(self, broker):
        listeners = f"PLAINTEXT://{broker.bootstrap}"
        if self.is_secured:
            listeners += f",SASL_SSL://localhost:{broker.port + 2}"
            yield from (AUTHORIZER, "super.users=User:ANONYMOUS", "sasl.enabled.mechanisms=SCRAM-SHA-512")
            yield from ("ssl.keystore.type=PEM", f"ssl.keystore.location={self.work}/server.pem")
            module = "org.apache.kafka.common.security.scram.ScramLoginModule"
            yield f"listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config={module} required;"
        if self.zookeeper:
            yield from (f"broker.id={broker.id}", f"zookeeper.connect=127.0.0.1:{self.zookeeper.port}")
        else:
            listeners += f",CONTROLLER://127.0.0.1:{broker.port + 1}"
            yield from (f"node.id={broker.id}", "process.roles=broker,controller", "controller.listener.names=CONTROLLER")
            yield "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL"
            yield "controller.quorum.voters=" + ",".join(f"{one.id}@127.0.0.1:{one.port + 1}" for one in self.brokers)
        for prefix in ("default", "offsets.topic", "transaction.state.log"):
            yield f"{prefix}.replication.factor={len(self.brokers)}"
        yield from (f"listeners={listeners}", f"log.dirs={self.work}/{broker.id}", "transaction.state.log.min.isr=1")
        yield from ("log.cleaner.dedupe.buffer.size=8388608", "group.initial.rebalance.delay.ms=0")
        yield from (*SMALL_COORDINATORS, *self.overrides)

    def start_zookeeper(self):
        port = free_ports(1)
        options = [f"clientPort={port}", "clientPortAddress=127.0.0.1", f"dataDir={self.work}/zk", "admin.enableServer=false"]
        file = write_properties(self.work / "zk.properties", options)
        command = java("broker", "org.apache.zookeeper.server.ZooKeeperServerMain", file, version=self.version)
        self.zookeeper = Program([command[0], "-Dzookeeper.jmx.log4j.disable=true", *command[1:]], port, self.work / "zk.log")
        self.zookeeper.start()

    def create(self):
        if self.version == WITH_ZOOKEEPER:
            self.start_zookeeper()
        if self.is_secured:
            harness.make_certificate(f"{self.work}/server.pem")
        cluster_id = uuid.uuid4().hex[:21] + "A"
        for broker in self.brokers:
            write_properties(broker.file, self.options_of(broker))
            if not self.zookeeper:
                words = ["kafka.tools.StorageTool", "format", "-t", cluster_id, "-c", broker.file]
                output_of(java("broker", *words, version=self.version))
        return self.start()

    def start(self):
        for broker in self.brokers:
            broker.launch()
        for broker in self.brokers:
            broker.wait_until_ready()
        client = Client(self)
        eventually(lambda: len(client.call("Metadata", Topics=[])["Brokers"]), len(self.brokers), what="all brokers")
        return self

    def kill(self):
        for broker in self.brokers:
            broker.stop(signal.SIGKILL)

    def restart(self):
        self.kill()
        if self.zookeeper:
            # A broker exits if its previous session is still registered.
            words = ["org.apache.zookeeper.ZooKeeperMainWithTlsSupportForKafka", "-server", f"127.0.0.1:{self.zookeeper.port}"]
            command = java("broker", *words, "ls", "/brokers/ids", version=self.version)
            eventually(lambda: "[]" in output_of(command).split(), what="the sessions to expire", poll_seconds=(6, 6))
        self.start()

    def command(self, *words):
        """Runs a weir command as a superuser."""
        return output_of([weir_program(), *map(str, words), "-b", self.bootstrap])

    def add_user(self, name, password):
        """Returns the lines of the user's client.properties."""
        words = ["--alter", "--user", name, "--add-config", f"SCRAM-SHA-512=[password={password}]"]
        output_of([harness.PEER, "tool", "ConfigCommand", "--bootstrap-server", self.bootstrap, *words])
        module = "org.apache.kafka.common.security.scram.ScramLoginModule"
        return [
            "security.protocol=SASL_SSL",
            "sasl.mechanism=SCRAM-SHA-512",
            f'sasl.jaas.config={module} required username="{name}" password="{password}";',
            "ssl.truststore.type=PEM",
            f"ssl.truststore.location={self.work}/server.pem.crt",
        ]


class KafkaTest(MirrorTest):
    def start_kafka(self, *overrides, **options):
        return Client(self.manage(Kafka(*overrides, **options)).create())
