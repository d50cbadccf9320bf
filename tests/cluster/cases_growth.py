"""Adding, removing and replacing nodes."""

import glob
import os
import subprocess
import tarfile

import load
from cases import case
from harness import ROOT, weir_program
from nodes import WeirCluster

from tools import until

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
    until(
        "the new nodes are unfenced",
        lambda: ids <= {broker["id"] for broker in cluster.picture()["brokers"] if not broker["fenced"]},
    )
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


@case(made=WeirCluster)
def grow_and_shrink(cluster, is_short):
    """Two nodes join at once and receive replicas, and the active controller is removed, without affecting producers."""
    cluster.start()
    writing = writing_to(cluster)
    join(cluster, 2)
    assert sorted(node.id for node in cluster.nodes) == [1, 2, 3, 4, 5]
    writing.report("two nodes joined")
    cluster.weir("cluster", "balance", "--yes")
    writing.report("balanced")
    shares = [held(cluster, node.id) for node in cluster.nodes]
    assert max(shares) - min(shares) <= 1, shares
    leader = cluster.picture()["controller"]
    removed = next(node for node in cluster.nodes if node.id == leader)
    cluster.weir("cluster", "remove", leader, "--yes")
    writing.report("the leading controller was removed")
    cluster.stop(removed)
    cluster.nodes.remove(removed)
    until("another node is a voter", lambda: len(now := voters(cluster)) == 3 and leader not in now)
    check(cluster, writing)


@case(made=WeirCluster)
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
    until("the new node is a voter", lambda: new.id in voters(cluster))
    load.await_copies(cluster.bootstrap(), "numbers")
    writing.report("another one took its place")
    killed = cluster.nodes[0]
    cluster.kill(killed)
    writing.await_progress()
    writing.report("another node was killed")
    cluster.start(killed)
    check(cluster, writing)


def facts(cluster):
    """Reads from a running node what tests/released expects in a data directory's topics."""
    node = next(node for node in cluster.nodes if node.is_alive())
    line = [os.path.join(ROOT, "tests", "released", "run"), weir_program(), "--facts", str(node.port)]
    return subprocess.run(line, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, check=True).stdout


@case(made=WeirCluster)
def old_directory_grows(cluster, is_short):
    """A single-node directory from an earlier version grows to three replicas, each with every record."""
    archive = sorted(glob.glob(os.path.join(ROOT, "tests", "released", "*-unclean.tar.gz")))[0]
    first, *others = cluster.nodes
    cluster.options = ("--override", "offsets.retention.minutes=2147483647")  # the committed offsets are old
    with tarfile.open(archive) as file:
        file.extractall(first.data, filter="data")
    cluster.start(first)
    written = facts(cluster)
    with open(archive.replace("-unclean.tar.gz", ".facts"), encoding="utf-8") as file:
        assert file.read().startswith(written), "the directory opened with missing data"
    cluster.start(*others)
    until("three nodes are voters", lambda: len(voters(cluster)) == 3)
    until(
        "the internal topics have three replicas", lambda: "__consumer_offsets" not in str(cluster.picture()["topics_with_fewer"])
    )
    cluster.weir("cluster", "balance", "--yes")
    picture = cluster.picture()
    assert not picture["topics_with_fewer"] and not picture["not_in_sync"], picture
    cluster.lose(first)
    until(
        "the other nodes lead partitions",
        lambda: all(broker["fenced"] or broker["leads"] for broker in cluster.picture()["brokers"]),
    )
    assert facts(cluster) == written
