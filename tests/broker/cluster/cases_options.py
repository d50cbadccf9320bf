"""Replica placement, and options that change while a cluster runs."""

import json
import os
import re
import socket
import ssl
import subprocess
from functools import partial

import pages
from cases import case
from nodes import Node, WeirCluster
from support.server import weir_program
from support.waiting import WAIT_SECONDS, eventually

COORDINATOR_NOT_AVAILABLE = 15
INVALID_REPLICATION_FACTOR = 38
INVALID_REPLICA_ASSIGNMENT = 39
INVALID_REQUEST = 42
INTERNAL_TOPICS = {"__consumer_offsets": 0, "__transaction_state": 1, "__share_group_state": 2}  # with their key types
TOPIC_OPTIONS = ("offsets.topic", "transaction.state.log", "share.coordinator.state.topic")
SMALL_TOPICS = [f"{prefix}.num.partitions=2" for prefix in TOPIC_OPTIONS]


def overrides(*settings: str) -> tuple[str, ...]:
    return tuple(word for setting in settings for word in ("--override", setting))


def start(cluster: WeirCluster, count: int) -> None:
    """Starts the first nodes in turn, and waits until each is unfenced."""
    for node in cluster.nodes[:count]:
        if not node.is_alive():
            cluster.start(node)


def await_brokers(node: Node, count: int) -> None:
    eventually(lambda: len(node.call("Metadata", 1, {"Topics": []})["Brokers"]) == count, what=f"{count} brokers")


def replicas(node: Node, topic: str) -> list[list[int]]:
    """The replicas of each partition; empty if the node does not know the topic."""
    found = node.call("Metadata", 8, {"Topics": [{"Name": topic}], "AllowAutoTopicCreation": False})
    return [partition["ReplicaNodes"] for partition in found["Topics"][0]["Partitions"]]


def create(node: Node, topic: str, partitions: int, factor: int) -> int:
    wanted = {"Name": topic, "NumPartitions": partitions, "ReplicationFactor": factor}
    code: int = node.call("CreateTopics", 5, {"Topics": [wanted], "TimeoutMs": WAIT_SECONDS * 1000})["Topics"][0]["ErrorCode"]
    if code == 0:
        eventually(lambda: replicas(node, topic), what=f"{topic} exists")
    return code


def find_coordinator(node: Node, key_type: int) -> int:
    request = {"KeyType": key_type, "CoordinatorKeys": ["g:AAAAAAAAAAAAAAAAAAAAAQ:0"]}
    code: int = node.call("FindCoordinator", 6, request)["Coordinators"][0]["ErrorCode"]
    return code


def expect_internal_topics(node: Node, factor: int) -> None:
    for topic, key_type in INTERNAL_TOPICS.items():
        eventually(lambda t=topic, k=key_type: find_coordinator(node, k) == 0 and replicas(node, t), what=f"{topic} exists")
        assert [len(one) for one in replicas(node, topic)] == [factor] * 2, (topic, replicas(node, topic))


def alter(node: Node, broker: int, key: str, value: str | None) -> tuple[int, str | None]:
    config = {"Name": key, "ConfigOperation": 1 if value is None else 0, "Value": value}
    request = {"Resources": [{"ResourceType": 4, "ResourceName": str(broker), "Configs": [config]}]}
    result = node.call("IncrementalAlterConfigs", 1, request)["Responses"][0]
    return result["ErrorCode"], result["ErrorMessage"]


@case(made=WeirCluster)
def topics_created_during_an_outage(cluster: WeirCluster, _: bool) -> None:
    """User and internal topics that are created while a node is down have three replicas."""
    cluster.options = overrides(*SMALL_TOPICS)
    start(cluster, 3)
    first = cluster.nodes[0]
    cluster.await_voters()
    cluster.stop(cluster.nodes[2])
    await_brokers(first, 2)
    assert create(first, "orders", 2, -1) == 0
    assert [one[2:] for one in replicas(first, "orders")] == [[cluster.nodes[2].id]] * 2
    expect_internal_topics(first, 3)
    assert cluster.picture()["replicas_of_new_topics"] == len(cluster.nodes)


@case(made=WeirCluster)
def internal_topics_wait_for_their_replicas(cluster: WeirCluster, _: bool) -> None:
    """An internal topic with a configured replication factor is created only when enough brokers have joined."""
    cluster.options = overrides(*SMALL_TOPICS, *(f"{prefix}.replication.factor=2" for prefix in TOPIC_OPTIONS))
    start(cluster, 1)
    first = cluster.nodes[0]
    for (topic, key_type), prefix in zip(INTERNAL_TOPICS.items(), TOPIC_OPTIONS, strict=True):
        assert find_coordinator(first, key_type) == COORDINATOR_NOT_AVAILABLE
        eventually(lambda p=prefix: f"lower {p}.replication.factor" in first.log, what="the warning")
        assert not replicas(first, topic)
    start(cluster, 2)
    expect_internal_topics(first, 2)


@case(made=WeirCluster, smoke=False)
def auto_creation_uses_the_brokers_settings(cluster: WeirCluster, _: bool) -> None:
    """An automatically created topic gets the defaults of the broker that was asked; an overridden minimum ISR is logged."""
    start(cluster, 1)
    cluster.options = overrides("num.partitions=3", "default.replication.factor=1", "min.insync.replicas=3")
    start(cluster, 3)
    second = cluster.nodes[1]
    second.call("Metadata", 8, {"Topics": [{"Name": "auto"}], "AllowAutoTopicCreation": True})
    eventually(lambda: replicas(second, "auto"), what="the topic exists")
    assert [len(one) for one in replicas(second, "auto")] == [1, 1, 1]
    assert "is overridden by the cluster-wide value 2" in second.log


class TwoDirectories(WeirCluster):
    """Each node has the log directories data/a and data/b, and the second is cordoned in its configuration."""

    def command(self, node: Node) -> list[str]:
        line: list[str] = super().command(node)
        at = line.index("--data-dir")
        line[at : at + 2] = overrides(f"log.dirs={node.data}/a,{node.data}/b", f"cordoned.log.dirs={node.data}/b/")
        return line


def directories(node: Node) -> dict[str, tuple[bool, set[str]]]:
    """For each log directory, whether it is cordoned, and its topics."""
    results = node.call("DescribeLogDirs", 5, {"Topics": None})["Results"]
    return {os.path.basename(one["LogDir"]): (one["IsCordoned"], {t["Name"] for t in one["Topics"]}) for one in results}


@case(made=TwoDirectories)
def cordoned_directories_get_no_replicas(cluster: TwoDirectories, _: bool) -> None:
    """cordoned.log.dirs, in the file and dynamically, keeps new replicas away from a directory or a whole broker."""
    start(cluster, 2)
    first, second = cluster.nodes[:2]
    key = "cordoned.log.dirs"
    assert create(second, "one", 4, 2) == 0
    eventually(lambda: directories(second), {"a": (False, {"one"}), "b": (True, set())})
    move = {"Dirs": [{"Path": f"{second.data}/b", "Topics": [{"Name": "one", "Partitions": [0]}]}]}
    assert second.call("AlterReplicaLogDirs", 2, move)["Results"][0]["Partitions"][0]["ErrorCode"] == INVALID_REPLICA_ASSIGNMENT
    assert alter(second, second.id, key, "/nowhere")[0] == INVALID_REQUEST
    assert alter(first, second.id, key, "*")[0] == INVALID_REQUEST, "only the broker itself knows its directories"

    assert alter(second, second.id, key, "*") == (0, None)
    eventually(lambda: directories(second)["a"][0], what="the directory is cordoned")
    assert create(second, "two", 4, 2) == INVALID_REPLICATION_FACTOR
    assert create(second, "two", 4, 1) == 0
    assert replicas(second, "two") == [[first.id]] * 4

    assert alter(second, second.id, key, "") == (0, None)
    eventually(lambda: not directories(second)["a"][0], what="the directory is uncordoned")
    assert create(second, "three", 2, 2) == 0
    eventually(lambda: directories(second), {"a": (False, {"one"}), "b": (False, {"three"})})


def make_certificate(folder: str, name: str, subject: str = "broker") -> tuple[str, bytes]:
    """Writes a self-signed key store. Returns its path and the certificate in DER format."""
    path = os.path.join(folder, f"{name}.pem")
    line = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2"]
    line += ["-subj", f"/CN={subject}", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", f"{path}.key"]
    certificate = subprocess.run(line, capture_output=True, text=True, check=True, timeout=WAIT_SECONDS).stdout
    with open(f"{path}.key", encoding="utf-8") as key, open(path, "w", encoding="utf-8") as store:
        store.write(key.read() + certificate)
    return path, ssl.PEM_cert_to_DER_cert(certificate)


def presented(node: Node) -> bytes | None:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    with socket.create_connection((node.host, node.port + 2), WAIT_SECONDS) as plain, context.wrap_socket(plain) as secure:
        return secure.getpeercert(binary_form=True)


class WithTlsListener(WeirCluster):
    """Each node also has the listener SSL, in place of its HTTP listener. Brokers connect to each other through `between`."""

    between = "PLAINTEXT"

    def command(self, node: Node) -> list[str]:
        listeners = f"PLAINTEXT://{node.address},CONTROLLER://{node.host}:{node.port + 1},SSL://{node.host}:{node.port + 2}"
        own = [f"listeners={listeners}", "controller.listener.names=CONTROLLER", f"inter.broker.listener.name={self.between}"]
        return [*super().command(node), *overrides(*own, "weir.http.listener=", "weir.postgres.listener=")]


@case(made=WithTlsListener)
def a_certificate_is_rotated(cluster: WithTlsListener, _: bool) -> None:
    """A listener's new key store is validated, used for new connections, and still used after a restart without the old one."""
    (old, old_der), (new, new_der) = make_certificate(cluster.folder, "old"), make_certificate(cluster.folder, "new")
    stranger = make_certificate(cluster.folder, "stranger", subject="stranger")[0]
    key = "listener.name.ssl.ssl.keystore.location"
    cluster.options = overrides(f"{key}={old}")
    start(cluster, 1)
    node = cluster.nodes[0]
    for name, value in (key, f"{new}.missing"), (key, f"{new}.key"), (key, stranger), (key.replace(".ssl.", ".nosuch.", 1), new):
        assert alter(node, node.id, name, value)[0] == INVALID_REQUEST, (name, value)
    assert presented(node) == old_der
    assert "keystore" not in cluster.weir("config", "get", "broker", node.id)

    cluster.weir("config", "set", "broker", node.id, f"{key}={new}")
    assert presented(node) == new_der
    assert new in cluster.weir("config", "get", "broker", node.id)
    cluster.kill(node)
    os.rename(old, f"{old}.away")
    start(cluster, 1)
    assert presented(node) == new_der

    assert alter(node, node.id, key, None)[0] == INVALID_REQUEST, "the configured key store is missing"
    os.rename(f"{old}.away", old)
    assert alter(node, node.id, key, None) == (0, None)
    assert presented(node) == old_der


@case(made=WithTlsListener, smoke=False)
def brokers_move_to_another_ca(cluster: WithTlsListener, _: bool) -> None:
    """Brokers that replicate over mutual TLS replace their trust stores and certificates, and replicate afterward."""
    (old, old_der), (new, new_der) = make_certificate(cluster.folder, "old"), make_certificate(cluster.folder, "new")
    both = os.path.join(cluster.folder, "both.pem")
    with open(both, "w", encoding="utf-8") as file:
        file.write(ssl.DER_cert_to_PEM_cert(old_der) + ssl.DER_cert_to_PEM_cert(new_der))
    cluster.between = "SSL"
    cluster.options = overrides(f"ssl.keystore.location={old}", f"ssl.truststore.location={old}", "ssl.client.auth=required")
    start(cluster, 2)
    nodes = cluster.nodes[:2]
    keystore, truststore = (f"listener.name.ssl.ssl.{store}.location" for store in ("keystore", "truststore"))
    assert alter(nodes[0], nodes[0].id, keystore, new)[0] == INVALID_REQUEST
    for key, value in (truststore, both), (keystore, new), (truststore, new):
        for node in nodes:
            assert alter(node, node.id, key, value) == (0, None), (key, value)
    assert create(nodes[0], "after", 2, 2) == 0
    line = [weir_program(), "produce", "after", *cluster.way()]
    subprocess.run(line, input=b"1\n2\n3\n", check=True, timeout=WAIT_SECONDS)
    partitions = json.loads(cluster.weir("topic", "describe", "after", "--json"))["partitions"]
    assert [len(one["isr"]) for one in partitions] == [2, 2], partitions


@case(made=WeirCluster, smoke=False)
def slow_heartbeats_keep_the_session(cluster: WeirCluster, _: bool) -> None:
    """With a heartbeat interval above Weir's early session timeout, brokers stay unfenced."""
    cluster.options = overrides("broker.heartbeat.interval.ms=3000", "broker.session.timeout.ms=600000")
    start(cluster, 2)
    heartbeats = partial(pages.metric, cluster.nodes[0], 'kafka_network_requestmetrics_requests_total{request="BrokerHeartbeat"}')
    before = heartbeats()
    eventually(lambda: heartbeats() >= before + 6, what="two heartbeat intervals of both brokers")
    assert not re.search(r"fencing broker", cluster.nodes[0].log)
    await_brokers(cluster.nodes[0], 2)
