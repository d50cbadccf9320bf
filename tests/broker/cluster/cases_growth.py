"""Adding, removing and replacing nodes."""

import glob
import os
import subprocess
import tarfile

import load
from cases import case
from nodes import WeirCluster
from support.server import ROOT, weir_program
from support.waiting import eventually

PARTITIONS = 6


def writing_to(cluster):
    load.make_topic(cluster.bootstrap(), "numbers", PARTITIONS)
    writing = load.Load(cluster.bootstrap(), "numbers", PARTITIONS)
    writing.start()
    writing.await_progress()
    writing.begin_pause()
    return writing


def join(cluster, count):
    """Starts new nodes simultaneously and returns when they are unfenced."""
    new = [cluster.add() for _ in range(count)]
    cluster.start(*new)
    ids = {node.id for node in new}
    assert len(ids) == count, ids
    return new


def held(cluster, node_id):
    return next(broker["replicas"] for broker in cluster.picture()["brokers"] if broker["id"] == node_id)


def voters(cluster):
    return sorted(voter["id"] for voter in cluster.picture()["voters"])


def check(cluster, writing):
    """Checks that every record exists and no partition is under-replicated."""
    writing.await_progress()
    load.await_copies(cluster.bootstrap(), "numbers")
    writing.finish()


@case(made=WeirCluster, seconds=15)
def grow_and_shrink(cluster, is_short):
    """Two nodes join at once and receive replicas, and the active controller is removed, without affecting producers."""
    cluster.start()
    writing = writing_to(cluster)
    join(cluster, 2)
    assert sorted(node.id for node in cluster.nodes) == [1, 2, 3, 4, 5]
    writing.report("two nodes joined")
    cluster.weir("cluster", "balance", "--yes")
    writing.report("balanced")

    def shares():
        return [held(cluster, node.id) for node in cluster.nodes]

    eventually(lambda: max(now := shares()) - min(now) <= 1, what=lambda: f"equal numbers of replicas: {shares()}")
    leader = cluster.picture()["controller"]
    removed = next(node for node in cluster.nodes if node.id == leader)
    cluster.weir("cluster", "remove", leader, "--yes")
    writing.report("the leading controller was removed")
    cluster.stop(removed)
    cluster.nodes.remove(removed)
    eventually(lambda: len(now := voters(cluster)) == 3 and leader not in now, what="another node is a voter")
    check(cluster, writing)


@case(made=WeirCluster, seconds=10)
def a_voter_lost_for_good(cluster, is_short):
    """A node is lost with its disk and replaced. The cluster then survives the failure of another node."""
    cluster.start()
    writing = writing_to(cluster)
    lost = cluster.nodes[0] if is_short else cluster.nodes[1]
    lost_id = lost.id
    cluster.lose(lost)
    cluster.nodes.remove(lost)
    writing.await_progress()
    writing.report("a node was lost")
    (new,) = join(cluster, 1)
    cluster.weir("cluster", "remove", lost_id, "--yes")
    eventually(lambda: new.id in voters(cluster), what="the new node is a voter")
    load.await_copies(cluster.bootstrap(), "numbers")
    writing.report("another one took its place")
    killed = cluster.nodes[0]
    cluster.kill(killed)
    writing.await_progress()
    writing.report("another node was killed")
    cluster.start(killed)
    check(cluster, writing)


def facts(cluster):
    """Reads from a running node what tests/release/released expects in a data directory's topics."""
    node = next(node for node in cluster.nodes if node.is_alive())
    line = [os.path.join(ROOT, "tests", "release", "released", "run"), weir_program(), "--facts", str(node.port)]
    return subprocess.run(line, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, check=True).stdout


@case(made=WeirCluster, seconds=10)
def old_directory_grows(cluster, is_short):
    """A single-node directory from an earlier version grows to three replicas, each with every record."""
    archive = sorted(glob.glob(os.path.join(ROOT, "tests", "release", "released", "*-unclean.tar.gz")))[0]
    first, *others = cluster.nodes
    cluster.options = ("--override", "offsets.retention.minutes=2147483647")  # the committed offsets are old
    with tarfile.open(archive) as file:
        file.extractall(first.data, filter="data")
    cluster.start(first)
    written = facts(cluster)
    with open(archive.replace("-unclean.tar.gz", ".facts"), encoding="utf-8") as file:
        assert file.read().startswith(written), "the directory opened with missing data"
    cluster.start(*others)
    eventually(lambda: len(voters(cluster)) == 3, what="three nodes are voters")
    eventually(
        lambda: "__consumer_offsets" not in str(cluster.picture()["topics_with_fewer"]),
        what="the internal topics have three replicas",
    )
    cluster.weir("cluster", "balance", "--yes")
    eventually(
        lambda: not (now := cluster.picture())["topics_with_fewer"] and not now["not_in_sync"],
        what="all replicas exist and are in sync",
    )
    cluster.lose(first)
    eventually(
        lambda: all(broker["fenced"] or broker["leads"] for broker in cluster.picture()["brokers"]),
        what="the other nodes lead partitions",
    )
    assert facts(cluster) == written
