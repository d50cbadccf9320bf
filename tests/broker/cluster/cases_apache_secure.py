"""A Weir broker in an Apache Kafka cluster that uses mutual TLS and SASL."""

import os

import load
import pages
from apache import ASSIGNS_TO_CORDONED, Apache, controller_of, properties_of
from cases import case
from certificates import make_certificates
from nodes import WeirCluster
from support.server import weir_program
from support.waiting import eventually

from tools import tool

PARTITIONS = 4
MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule required"


class SecureMixedCluster(WeirCluster):
    """Controllers require client certificates, brokers and clients use SASL over TLS, and an authorizer enforces ACLs."""

    starts_kafka = authenticates = True

    def __init__(self, folder, is_short):
        super().__init__(folder, is_short)
        self.plain = dict(load.RECONNECT)
        self.apache = Apache(is_short)
        self.controller, self.kafka, self.guest = self.nodes
        self.trusted = make_certificates(folder)
        self.apache.options |= self.common_options()
        self.listen(self.controller, f"CONTROLLER://{controller_of(self.controller)}")
        self.apache.format(self.controller, ("controller",), [self.controller], "--standalone")
        self.listen(self.kafka, f"SASL_SSL://{self.kafka.address}")
        self.apache.format(self.kafka, ("broker",), [self.controller])
        self.write_guest()
        self.client = self.write_client()
        self.controller.port += 1  # it serves no clients

    def common_options(self):
        return {
            "listener.security.protocol.map": "CONTROLLER:SSL,SASL_SSL:SASL_SSL",
            "security.inter.broker.protocol": "SASL_SSL",
            "sasl.enabled.mechanisms": "PLAIN",
            "sasl.mechanism.inter.broker.protocol": "PLAIN",
            "listener.name.sasl_ssl.plain.sasl.jaas.config": MODULE
            + ' username="broker" password="b" user_broker="b" user_admin="a" user_alice="c";',
            "listener.name.controller.ssl.client.auth": "required",
            "ssl.keystore.type": "PEM",
            "ssl.keystore.location": os.path.join(self.folder, "node.key"),
            "ssl.truststore.type": "PEM",
            "ssl.truststore.location": self.trusted,
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users": "User:broker;User:admin;User:CN=node",
        }

    def listen(self, node, listener):
        self.apache.options |= {"listeners": listener, "advertised.listeners": listener}

    def write_guest(self):
        """The same options, as an operator would copy them from a Kafka broker."""
        own = {
            "process.roles": "broker",
            "node.id": self.guest.number,
            "controller.quorum.bootstrap.servers": controller_of(self.controller),
            "controller.listener.names": "CONTROLLER",
            "listeners": f"SASL_SSL://{self.guest.address}",
            "log.dirs": self.guest.data,
            "weir.http.listener": f"{self.guest.host}:{self.guest.port + pages.PORT}",
            "weir.postgres.listener": f"{self.guest.host}:{self.guest.port + 3}",
        }
        if not ASSIGNS_TO_CORDONED:
            own["cordoned.log.dirs"] = ""
        with open(properties_of(self.guest), "w", encoding="utf-8") as file:
            file.writelines(f"{name}={value}\n" for name, value in (self.common_options() | own).items())

    def write_client(self):
        load.RECONNECT |= {
            "security.protocol": "SASL_SSL",
            "sasl.mechanism": "PLAIN",
            "sasl.username": "admin",
            "sasl.password": "a",
            "ssl.ca.location": self.trusted,
        }
        path = os.path.join(self.folder, "client.properties")
        with open(path, "w", encoding="utf-8") as file:
            file.write(
                f'security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.jaas.config={MODULE} username="admin" password="a";\n'
                f"ssl.truststore.type=PEM\nssl.truststore.location={self.trusted}\n"
            )
        return path

    def brokers(self):
        return [self.kafka, self.guest]

    def command(self, node):
        if node is self.guest:
            return [weir_program(), "serve", properties_of(node)]
        return self.apache.command(node)

    def way(self, node=None):
        return ["--bootstrap-server", node.address if node else self.bootstrap(), "--command-config", self.client]

    def end(self):
        load.RECONNECT.clear()
        load.RECONNECT.update(self.plain)
        super().end()


@case(made=SecureMixedCluster, smoke=False)
def beside_secure_kafka(cluster, is_short):
    """Weir joins controllers that require certificates, and replicates to and from a broker that requires SASL."""
    cluster.start(cluster.controller, cluster.kafka)
    cluster.start(cluster.guest)
    at = ["--bootstrap-server", cluster.kafka.address, "--command-config", cluster.client]
    theirs, ours = cluster.kafka.id, cluster.guest.id
    turns = ",".join([f"{theirs}:{ours}", f"{ours}:{theirs}"] * (PARTITIONS // 2))
    tool("TopicCommand", *at, "--create", "--topic", "numbers", "--replica-assignment", turns)
    # The Weir broker forwards this to Kafka's controller.
    here = ["--bootstrap-server", cluster.guest.address, "--command-config", cluster.client]
    tool("TopicCommand", *here, "--create", "--topic", "asked-of-weir", "--replica-assignment", str(theirs))
    load.await_leaders(cluster.bootstrap(), "numbers", PARTITIONS)
    writing = load.Load(cluster.bootstrap(), "numbers", PARTITIONS)
    writing.start()
    writing.await_progress()
    for what, node in (("Weir killed", cluster.guest), ("Kafka killed", cluster.kafka)):
        load.await_copies(cluster.bootstrap(), "numbers", 2)
        writing.begin_pause()
        cluster.kill(node)
        writing.await_progress()
        writing.report(what)
        cluster.start(node)
    load.await_copies(cluster.bootstrap(), "numbers", 2)
    writing.finish()


@case(made=SecureMixedCluster, smoke=False)
def http_beside_secure_kafka(cluster, is_short):
    """An HTTP user reads and writes partitions led by a Kafka broker that requires SASL, within the user's ACLs."""
    cluster.start(cluster.controller, cluster.kafka)
    cluster.start(cluster.guest)
    at = ["--bootstrap-server", cluster.kafka.address, "--command-config", cluster.client]
    turns = ",".join(str(broker.id) for broker in (cluster.kafka, cluster.guest) * (PARTITIONS // 2))
    for topic in ("numbers", "hidden"):
        tool("TopicCommand", *at, "--create", "--topic", topic, "--replica-assignment", turns)
    for right in ("read", "write"):
        cluster.weir("acl", "allow", "alice", right, "topic", "numbers")

    def asked(verb, path, body=None):
        return pages.ask(cluster.guest, pages.basic("alice", "c"), verb, path, body)

    eventually(lambda: asked("GET", "/api/topics/numbers/records")[0] == 200, what="Weir has the ACLs")
    pages.store_and_read(asked, "numbers", 0, PARTITIONS)
    assert asked("GET", "/api/topics/hidden/records")[0] == 403
    assert asked("POST", "/topics/hidden", "{}")[0] == 403

    # Apache Kafka would ignore the privileges and the denials of a role, but it enforces those of a user.
    def execute(sql):
        return pages.ask(cluster.guest, pages.basic("admin", "a"), "POST", "/sql", sql)

    assert "does not support roles" in str(execute("CREATE ROLE finance"))
    granted = execute("GRANT INSERT ON topics.hidden TO USER alice")
    assert granted[0] == 200, granted
    eventually(lambda: asked("POST", "/topics/hidden", "{}")[0], 200)
