"""weir.balance.auto: the controller moves replicas without a command."""

import os
import subprocess
import time

import load
from cases import case
from cases_health import DISK_BYTES, metrics, mount_small_disk
from cases_seeds import SecureDedicatedCluster, check_records, write_records
from cases_throttle import MIB, fill
from nodes import WeirCluster
from support.waiting import eventually

# The disk of the machine may be nearly full.
ENABLED = ("weir.balance.auto=true", "weir.balance.disk.percent=100")


def overrides(*settings):
    return tuple(f"--override={setting}" for setting in ("offsets.topic.num.partitions=2", *settings))


class Manual(WeirCluster):
    options = overrides()


class Automatic(WeirCluster):
    options = overrides(*ENABLED)


def configure(cluster, *settings):
    cluster.weir("config", "set", "broker", "", *settings)


def wait_for(read, expected, what):
    eventually(read, expected, what=what, ignoring=AssertionError, poll_seconds=(0.5, 2))


def replicas(cluster):
    return {broker["id"]: broker["replicas"] for broker in cluster.picture()["brokers"]}


def await_balance(cluster):
    def state():
        picture = cluster.picture()
        counts = [broker["replicas"] for broker in picture["brokers"]]
        return picture["balance_status"], len(counts), max(counts) - min(counts) <= 1, picture["not_in_sync"]

    wait_for(state, ("balanced", len(cluster.brokers()), True, []), "the cluster is balanced")


def throttles(cluster, topic):
    lines = cluster.weir("config", "get", "broker", "") + cluster.weir("config", "get", "topic", topic)
    return [line for line in lines.splitlines() if "throttled" in line]


def controller(cluster):
    active = eventually(cluster.picture, ignoring=AssertionError)["controller"]
    return next(node for node in cluster.nodes if node.id == active)


@case(made=Manual, seconds=20)
def auto_balance_fills_a_new_node(cluster, _):
    """A new node gets its share, the controller says why, and weir cluster remove can still empty the node."""
    cluster.start()
    load.make_topic(cluster.bootstrap(), "numbers", 8)
    write_records(cluster)
    assert cluster.picture()["balance_status"] is None
    configure(cluster, *ENABLED)
    added = cluster.add()
    cluster.start(added)
    await_balance(cluster)
    assert any(" for replica_count" in node.log for node in cluster.nodes)
    assert any(metrics(node)['weir_balance_moves_total{reason="replica_count"}'] != "0" for node in cluster.nodes)
    cluster.nodes.remove(added)
    cluster.weir("cluster", "remove", added.id, "--yes")
    wait_for(lambda: throttles(cluster, "numbers"), [], "no throttle remains")
    check_records(cluster)


@case(made=Automatic, smoke=False)
def auto_balance_survives_failures(cluster, _):
    """The controller dies during throttled moves. Its successor ends them, and replaces its replicas after the down time."""
    cluster.start()
    configure(cluster, "weir.balance.throttle.bytes=1024", "weir.balance.replicas.min=1")
    writing = load.begin_writing(cluster, 8)
    cluster.weir("topic", "create", "large", "--partitions", 1, "--replicas", 2)
    fill(cluster.bootstrap(), "large", 30 * MIB)
    configure(cluster, "weir.balance.replicas.min=3")
    wait_for(lambda: len(throttles(cluster, "large")) >= 4, True, "the throttle is set")
    wait_for(lambda: "large" in [one["topic"] for one in cluster.picture()["not_in_sync"]], True, "the copy has begun")
    cluster.start(cluster.add())
    shown = cluster.weir("cluster")
    assert "automatic balancing: moving" in shown and "replication_factor" in shown, shown
    victim = controller(cluster)
    cluster.kill(victim)
    wait_for(lambda: configure(cluster, f"weir.balance.throttle.bytes={50 * MIB}", "weir.balance.down.ms=3000"), None, "a quorum")
    wait_for(lambda: replicas(cluster)[victim.id], 0, "the replicas are replaced")
    assert any(" for node_down" in node.log for node in cluster.nodes)
    cluster.start(victim)
    await_balance(cluster)
    wait_for(lambda: throttles(cluster, "large") + throttles(cluster, "numbers"), [], "no throttle remains")
    writing.finish()


class FourSmallDisks(WeirCluster):
    options = overrides("weir.balance.auto=true", "weir.balance.disk.percent=70", "log.segment.delete.delay.ms=0")

    def __init__(self, folder, is_short):
        super().__init__(folder, is_short)
        self.add()
        for node in self.nodes:
            mount_small_disk(node.data)

    def end(self):
        super().end()
        for node in self.nodes:
            subprocess.run(["umount", "--lazy", node.data], check=True)


@case(made=FourSmallDisks, smoke=False)
def auto_balance_frees_a_filling_disk(cluster, _):
    """Replicas leave a disk that is above the threshold."""
    cluster.start()
    for number in range(8):
        load.make_topic(cluster.bootstrap(), f"large{number}", 1)
        fill(cluster.bootstrap(), f"large{number}", 3 * MIB)
    await_balance(cluster)
    data = cluster.nodes[3].data

    def used():
        space = os.statvfs(data)
        return 1 - space.f_bavail / space.f_blocks

    with open(os.path.join(data, "other"), "wb") as file:
        file.write(bytes(int((0.73 - used()) * DISK_BYTES)))
    wait_for(lambda: used() < 0.7, True, "the disk is below the threshold")
    assert any(" for disk_usage" in node.log for node in cluster.nodes)


@case(made=SecureDedicatedCluster, smoke=False)
def auto_balance_with_secure_dedicated_controllers(cluster, _):
    """A topic from a single broker gains replicas, with TLS, authentication and dedicated controllers."""
    cluster.add()
    cluster.start()
    write_records(cluster)
    configure(cluster, "weir.balance.auto=true", "weir.balance.disk.percent=99")  # requires disk reports
    cluster.start(cluster.add(), cluster.add())
    await_balance(cluster)
    wait_for(lambda: cluster.picture()["topics_with_fewer"], [], "every topic has three replicas")
    check_records(cluster)


class Thirty(Automatic):
    nodes_max = 30


@case(made=Thirty, smoke=False)
def auto_balance_from_3_to_30_nodes(cluster, _):
    """The cluster grows to 30 nodes under load while brokers and the controller are killed. No record is lost."""
    cluster.start()
    writing = load.begin_writing(cluster, 60, **{"linger.ms": 500})
    for step in range(3):
        added = [cluster.add() for _ in range(9)]
        cluster.start(*added)
        joined = time.monotonic()
        wait_for(lambda added=added: replicas(cluster)[added[-1].id] > 0, True, "a new node gets replicas")
        print(f"    {len(cluster.nodes)} nodes: replicas are assigned after {time.monotonic() - joined:.0f} s", flush=True)
        victim = controller(cluster) if step == 1 else added[-1]
        cluster.kill(victim)
        writing.await_progress()
        cluster.start(victim)
    await_balance(cluster)
    wait_for(lambda: throttles(cluster, "numbers"), [], "no throttle remains")
    print(f"    replicas per node: {sorted(set(replicas(cluster).values()))}")
    writing.finish()
