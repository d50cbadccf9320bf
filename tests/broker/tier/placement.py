"""Places the replicas and the leader of the first partition of TOPIC."""

import struct

from broker.crash.protocol import array, string
from support.node import Node
from support.server import serve_command
from tiered import LATEST, TOPIC, compact_string, connect, list_offset, retry

FIXED_LEADERS = "auto.leader.rebalance.enable=false"


class TwoDirectories(Node):
    def command_line(self):
        overrides = [*self.default_overrides, *self.overrides, f"log.dirs={self.work}/one,{self.work}/two"]
        return serve_command(self.port, overrides=overrides, weir=self.weir)

    def move_replica(self):
        [source] = self.work.glob(f"*/{TOPIC}-0")
        target = self.work / ("two" if source.parent.name == "one" else "one")
        with connect(self) as connection:
            connection.call(34, 1, array([string(str(target)) + array([string(TOPIC) + array([bytes(4)])])]))
        retry(lambda: [path.parent for path in self.work.glob(f"*/{TOPIC}-0")], [target], what="the move")


def wait_for_isr(cluster, nodes):
    query = f"SELECT isr FROM weir.partitions WHERE topic = '{TOPIC}' AND partition = 0"
    expected = [[sorted(int(node.name) for node in nodes)]] * len(cluster.all_live())
    retry(lambda: [[sorted(isr) for [isr] in node.sql(query)["rows"]] for node in cluster.all_live()], expected, what="the ISR")


def request_assignment(topic, nodes):
    brokers = bytes([len(nodes) + 1]) + b"".join(struct.pack(">i", int(node.name)) for node in nodes)
    request = struct.pack(">xib", 60000, 2) + compact_string(topic) + struct.pack(">bi", 2, 0) + brokers + bytes(3)
    with connect(nodes[0]) as connection:
        retry(lambda: connection.call(45, 0, request).take("5xh"), 0, what="AlterPartitionReassignments")


def assign(cluster, *nodes):
    """Returns when the nodes are the in-sync replicas, and the first one leads."""
    request_assignment(TOPIC, nodes)
    wait_for_isr(cluster, nodes)
    with connect(nodes[0]) as connection:

        def elect():
            connection.call(43, 0, array([string(TOPIC) + array([bytes(4)])]) + struct.pack(">i", 60000))
            return list_offset(nodes[0], TOPIC, LATEST)[0] == 0 and all(
                list_offset(node, TOPIC, LATEST)[0] for node in cluster.all_live() if node is not nodes[0]
            )

        retry(elect, what="the preferred leader")
