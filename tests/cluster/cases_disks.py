"""One of a node's disks fails while it is running."""

import os

import load
from cases import case
from power import PoweredCluster
from support.waiting import eventually

PARTITIONS = 12


class TwoDirectories(PoweredCluster):
    """The last node stores its metadata outside the disk that will fail."""

    def command(self, node):
        line = super().command(node)
        if node is self.nodes[2]:
            at = line.index("--data-dir")  # it would take precedence over log.dirs
            line[at : at + 2] = ["--override", f"log.dirs={os.path.join(node.folder, 'first')},{node.data}"]
        return line


def leads(cluster, node_id):
    return next(broker["leads"] for broker in cluster.picture()["brokers"] if broker["id"] == node_id)


@case(made=TwoDirectories, smoke=False)
def one_of_two_disks_fails(cluster, is_short):
    """The partitions of the failed disk fail over to other nodes, and no acknowledged record is lost."""
    cluster.start()
    load.make_topic(cluster.bootstrap(), "numbers", PARTITIONS)
    load.await_copies(cluster.bootstrap(), "numbers")
    writing = load.Load(cluster.bootstrap(), "numbers", PARTITIONS)
    writing.start()
    writing.await_progress()
    node = cluster.nodes[2]
    node_id = node.id
    before = leads(cluster, node_id)
    cluster.disks[node].cut_power()
    eventually(lambda: leads(cluster, node_id) < before, what="the disk's partitions fail over")
    assert node.is_alive(), f"the node exited after one of its two disks failed: {node.log_tail()}"
    writing.await_progress()
    writing.finish()
