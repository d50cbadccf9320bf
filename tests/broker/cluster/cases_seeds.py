"""Clusters whose nodes all start with the same command, dedicated controllers, and operations on all nodes at once."""

import glob
import os
import shutil
import signal
import subprocess
import urllib.error
import urllib.request

from cases import case
from machines import MachinesCluster
from nodes import NO_RETENTION, WeirCluster
from secure import SecureCluster
from support.server import serve_command, weir_program
from support.waiting import WAIT_SECONDS, eventually

RECORDS = "".join(f"{number}\n" for number in range(100))
CLUSTER_ID = "teBPfoPH19GEgl0xDE1A9Q"


def page(node, path):
    """Returns the HTTP status and body, or status 0 if the node does not respond."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(f"http://localhost:{node.port + 2}{path}", timeout=WAIT_SECONDS) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except OSError:
        return 0, ""


class SeedsCluster(WeirCluster):
    """Every node lists the first three as seeds."""

    def __init__(self, folder, is_short):
        super().__init__(folder, is_short)
        self.seeds = list(self.nodes)

    def settings(self, node):
        return {"node.id": node.number}

    def seed_options(self):
        return ["--join", ",".join(seed.address for seed in self.seeds)]

    def configuration(self, node):
        return ["--data-dir", node.data, *(f"--override={name}={value}" for name, value in self.settings(node).items())]

    def command(self, node):
        return serve_command(
            node.port, *self.configuration(node), *self.seed_options(), overrides=[NO_RETENTION], host=self.service_host
        )


class VotersCluster(SeedsCluster):
    """The seeds are given as in Kafka."""

    def settings(self, node):
        voters = ",".join(f"{seed.number}@{seed.host}:{seed.port + 1}" for seed in self.seeds)
        return {"node.id": node.number, "controller.quorum.voters": voters}

    def seed_options(self):
        return []


class DedicatedCluster(VotersCluster):
    """The seeds are dedicated controllers, and further nodes are only brokers."""

    def settings(self, node):
        return super().settings(node) | {"process.roles": "controller" if node in self.seeds else "broker"}

    def brokers(self):
        return [node for node in self.nodes if node not in self.seeds]


class SharedSecretCluster(SeedsCluster, MachinesCluster):
    """Secure nodes on separate machines, with a secret that the operator chose."""

    secret = "0123456789abcdef" * 4
    authenticates = True

    def command(self, node):
        inside = ["nsenter", "--target", str(self.holders[node].pid), "--net", "env", f"WEIR_JOIN_SECRET={self.secret}"]
        return [*inside, *super().command(node), "--host", node.host]


class SecureDedicatedCluster(SharedSecretCluster, DedicatedCluster):
    """Dedicated controllers with a shared secret."""


def voters(cluster):
    return [voter["id"] for voter in cluster.picture()["voters"]]


def write_records(cluster):
    cluster.weir("topic", "create", "orders", "--partitions", 1)
    line = [weir_program(), "produce", "orders", *cluster.way()]
    subprocess.run(line, input=RECORDS, text=True, capture_output=True, timeout=WAIT_SECONDS, check=True)


def check_records(cluster):
    cluster.weir("cluster", "wait")
    assert cluster.weir("consume", "orders", "--from", "beginning") == RECORDS


def stop_all(cluster):
    """Stops the nodes at once. None may wait out its controlled shutdown."""
    for node in cluster.nodes:
        node.process.send_signal(signal.SIGTERM)
    for node in cluster.nodes:
        assert node.process.wait(WAIT_SECONDS) == 0, node.log_tail()
        assert "controlled shutdown failed" not in node.log, node.log_tail()


def empty_the_first_seed(cluster):
    """Forms the cluster, stops it, and restarts it with the first seed empty and ahead of the others."""
    cluster.start()
    assert voters(cluster) == [1, 2, 3]
    write_records(cluster)
    formed = cluster.picture()["cluster"]
    stop_all(cluster)
    first, *others = cluster.nodes
    shutil.rmtree(first.data)
    os.remove(os.path.join(first.folder, "log"))
    first.launch()
    eventually(lambda: "forms only when all seeds are running and new" in first.log, what="the first seed waits for the others")
    assert not glob.glob(os.path.join(first.data, "log", "meta.properties"))
    cluster.start(*others)
    first.wait_until_ready()
    assert cluster.picture()["cluster"] == formed
    check_records(cluster)


@case(made=SeedsCluster)
def seeds_same_command(cluster, is_short):
    """Nodes with one list of seeds form one cluster and stop together; an emptied first seed rejoins it."""
    empty_the_first_seed(cluster)


@case(made=SharedSecretCluster, smoke=False)
def seeds_shared_secret(cluster, is_short):
    """The same with TLS and a shared secret. A node with another secret is rejected."""
    empty_the_first_seed(cluster)
    cluster.secret = "another secret of more than 32 characters"
    stranger = cluster.add()
    stranger.launch()
    assert stranger.process.wait(WAIT_SECONDS) != 0
    assert "invalid join secret" in stranger.log, stranger.log_tail()


@case(made=VotersCluster, smoke=False)
def seeds_formatted_voters(cluster, is_short):
    """Five formatted nodes in controller.quorum.voters form one cluster of five voters, with the chosen cluster ID."""
    cluster.seeds += [cluster.add(), cluster.add()]
    for node in cluster.nodes:
        line = [weir_program(), "format", "--cluster-id", CLUSTER_ID, *cluster.configuration(node)]
        subprocess.run(line, capture_output=True, timeout=WAIT_SECONDS, check=True)
    cluster.start()
    eventually(lambda: voters(cluster) == [1, 2, 3, 4, 5], what="five nodes vote")
    assert cluster.picture()["cluster"] == CLUSTER_ID


@case(made=SeedsCluster)
def seeds_new_addresses(cluster, is_short):
    """All nodes restart at other addresses, one of them at the former address of another."""
    spare = [cluster.add().port for _ in range(3)]
    del cluster.nodes[3:]
    cluster.start()
    cluster.start(cluster.add())  # not a voter
    write_records(cluster)
    for node in cluster.nodes:
        cluster.kill(node)
    for node, port in zip(cluster.nodes, [cluster.nodes[1].port, *spare], strict=True):
        node.port = port
    cluster.start()
    check_records(cluster)
    assert [broker["port"] for broker in cluster.picture()["brokers"]] == [node.port for node in cluster.nodes]


@case(made=WeirCluster, smoke=False)
def seeds_second_cluster(cluster, is_short):
    """Without seeds, an emptied first node stops when old members contact it, and stays stopped. They still restart."""
    first, *others = cluster.nodes
    cluster.start()
    write_records(cluster)
    cluster.weir("cluster", "wait")
    for node in others:
        cluster.stop(node)  # after a crash they would not be eligible to lead
    cluster.lose(first)
    cluster.start(first)
    eventually(lambda: page(first, "/readyz")[0] == 200, what="the second cluster serves")
    cluster.start(*others)
    assert first.process.wait(WAIT_SECONDS) != 0
    assert "formed a second cluster" in first.log, first.log_tail()
    eventually(lambda: all(page(node, "/readyz")[0] == 200 for node in others), what="the old members serve")
    assert cluster.weir("consume", "orders", "--from", "beginning") == RECORDS
    again = subprocess.run(cluster.command(first), capture_output=True, text=True, timeout=WAIT_SECONDS, check=False)
    assert again.returncode != 0 and "formed a second cluster" in again.stderr and " is ready in " not in again.stderr, again


@case(made=SecureCluster, smoke=False)
def seeds_second_cluster_secure(cluster, is_short):
    """An emptied first node with generated certificates logs that nodes of another cluster contact it."""
    first = cluster.nodes[0]
    cluster.begin()
    cluster.lose(first)
    cluster.start(first)
    eventually(lambda: "is a node of another cluster" in first.log, what="the node reports the other cluster")


def run_dedicated(cluster):
    cluster.add()
    cluster.add()
    cluster.start()
    picture = cluster.picture()
    assert voters(cluster) == [1, 2, 3] and [broker["id"] for broker in picture["brokers"]] == [4, 5], picture
    write_records(cluster)
    leader = cluster.nodes[picture["controller"] - 1]
    assert f"{leader.port + 1}" in next(line for line in cluster.weir("cluster").splitlines() if "active controller" in line)
    cluster.stop(leader)
    cluster.weir("topic", "create", "later")
    cluster.start(leader)
    check_records(cluster)


@case(made=DedicatedCluster)
def seeds_dedicated_controllers(cluster, is_short):
    """Dedicated controllers vote, fail over and report their health, and only the brokers have partitions."""
    run_dedicated(cluster)
    eventually(lambda: [page(node, "/readyz")[0] for node in cluster.seeds], [200] * 3)
    active = "\nkafka_controller_kafkacontroller_activecontrollercount 1"
    eventually(lambda: sum(active in page(node, "/metrics")[1] for node in cluster.nodes), 1, what="one active controller")
    assert page(cluster.seeds[0], "/")[0] == 404
    stop_all(cluster)


@case(made=SecureDedicatedCluster, smoke=False)
def seeds_dedicated_secure(cluster, is_short):
    """Dedicated controllers work with TLS and a shared secret."""
    run_dedicated(cluster)
    stop_all(cluster)
