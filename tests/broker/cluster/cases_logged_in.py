"""Inter-node SASL with operator-provided certificates, configured as in Kafka's server.properties."""

import os

import load
from apache import controller_of, properties_of
from cases import case
from certificates import make_certificates
from nodes import WeirCluster
from support.server import weir_program
from support.waiting import eventually

PARTITIONS = 6
MODULES = "org.apache.kafka.common.security"
PASSWORD = "of-the-brokers"
FLAWED = "of-somebody"


class LoggedInCluster(WeirCluster):
    """Brokers use SCRAM, with users stored in the cluster. Controllers use PLAIN, whose users must exist beforehand."""

    authenticates = True

    def __init__(self, folder, is_short):
        super().__init__(folder, is_short)
        self.trusted = make_certificates(folder)
        self.plain = dict(load.RECONNECT)
        self.wrong = None  # the node configured with a wrong password
        for node in self.nodes:
            self.write_options(node)

    def write_options(self, node):
        password = FLAWED if node is self.wrong else PASSWORD
        listeners = f"SASL_SSL://{node.address},CONTROLLER://{controller_of(node)}"
        others = ",".join(controller_of(other) for other in self.nodes if other is not node)
        options = {
            "process.roles": "broker,controller",
            "node.id": node.number,
            "log.dirs": node.data,
            "listeners": listeners,
            "advertised.listeners": listeners,
            "controller.listener.names": "CONTROLLER",
            "listener.security.protocol.map": "CONTROLLER:SASL_SSL,SASL_SSL:SASL_SSL",
            "security.inter.broker.protocol": "SASL_SSL",
            "sasl.enabled.mechanisms": "SCRAM-SHA-512",
            "sasl.mechanism.inter.broker.protocol": "SCRAM-SHA-512",
            "listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config": f"{MODULES}.scram.ScramLoginModule required "
            f'username="broker" password="{password}";',
            "sasl.mechanism.controller.protocol": "PLAIN",
            "listener.name.controller.sasl.enabled.mechanisms": "PLAIN",
            "listener.name.controller.plain.sasl.jaas.config": f"{MODULES}.plain.PlainLoginModule required "
            'username="controller" password="c" user_controller="c";',
            "ssl.keystore.location": os.path.join(self.folder, "node.key"),
            "ssl.truststore.location": self.trusted,
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users": "User:broker;User:controller;User:admin",
            "weir.http.listener": "",
            "weir.postgres.listener": "",
        }
        if node is not self.nodes[0]:
            options["controller.quorum.bootstrap.servers"] = others
        with open(properties_of(node), "w", encoding="utf-8") as file:
            file.writelines(f"{name}={value}\n" for name, value in options.items())

    def command(self, node):
        return [weir_program(), "serve", properties_of(node)]

    def add_user(self, name, password):
        path = os.path.join(self.folder, f"{name}.password")
        with open(path, "w", encoding="utf-8") as file:
            file.write(password + "\n")
        self.weir("user", "add", name, "--password-file", path)

    def log_in(self):
        self.add_user("admin", "a")
        load.RECONNECT |= {
            "security.protocol": "SASL_SSL",
            "sasl.mechanism": "SCRAM-SHA-512",
            "sasl.username": "admin",
            "sasl.password": "a",
            "ssl.ca.location": self.trusted,
        }

    def end(self):
        load.RECONNECT.clear()
        load.RECONNECT.update(self.plain)
        super().end()


@case(made=LoggedInCluster, smoke=False)
def nodes_log_in(cluster, _):
    """Controllers and brokers authenticate to each other. Nodes are killed and restarted, and no record is lost."""
    first, *others = cluster.nodes
    cluster.start(first)
    cluster.add_user("broker", PASSWORD)
    cluster.log_in()
    cluster.start(*others)
    cluster.await_voters()
    writing = load.begin_writing(cluster, PARTITIONS)
    load.kill_in_turn(cluster, writing, cluster.nodes)
    writing.finish()


@case(made=LoggedInCluster, smoke=False)
def a_node_with_a_wrong_password(cluster, _):
    """A broker with a wrong password logs why it cannot replicate, and resumes once its user has that password."""
    first, *others = cluster.nodes
    cluster.wrong = others[-1]
    cluster.write_options(cluster.wrong)
    cluster.start(first)
    cluster.add_user("broker", PASSWORD)
    cluster.log_in()
    cluster.start(*others)
    load.make_topic(cluster.bootstrap(), "numbers", PARTITIONS)
    eventually(
        lambda: "cannot fetch from broker 1: SASL_AUTHENTICATION_FAILED" in cluster.wrong.log, what="the failure is logged"
    )
    assert cluster.wrong.is_alive()
    cluster.stop(cluster.wrong)
    cluster.wrong, mended = None, cluster.wrong
    cluster.write_options(mended)
    cluster.start(mended)
    load.await_copies(cluster.bootstrap(), "numbers")
