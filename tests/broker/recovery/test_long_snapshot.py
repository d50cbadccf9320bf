"""Declared snapshots of a cluster, of a tiered topic, and without eligible leader replicas."""

import signal
import struct

from broker.tier.tiered import LATEST_TIERED, compact_string, connect, offset_at
from support.cluster import ClusterTest, retry
from test_snapshot import begin, forks, has_marker, produce, recoveries, return_to_snapshot, take_snapshot


class Snapshots(ClusterTest):
    def test_three_nodes(self):
        """Property: the nodes store one record, whose forks precede the records that clients write while a node is missing.
        Fails if each node stores its own, or if a fork is the end of its log at that time."""
        cluster = self.start_cluster(3)
        cluster[0].command("topic", "create", "events", "--partitions", "3", "--replicas", "3")
        cluster[0].command("topic", "create", "single", "--partitions", "3", "--replicas", "1")
        for partition in range(3):
            for topic in ("events", "single"):
                produce(cluster[0], topic, range(5 + partition), partition)
        for node in cluster.members:
            node.pause()
        for node in cluster.members:
            node.kill()
            self.assertEqual(begin(node).returncode, 0)
        for node in cluster.members[:2]:
            node.launch()
        for partition in range(3):
            retry(lambda partition=partition: produce(cluster[0], "events", [100], partition) or True)
        self.assertTrue(has_marker(cluster[0]))
        cluster.start()
        self.expect(lambda: any(map(has_marker, cluster.members)), False)
        (recovery,) = recoveries(cluster[2])
        self.assertEqual([forks(recovery, "events"), forks(recovery, "single")], [[5, 6, 7]] * 2)

    def test_tiered_topic(self):
        """Property: a partition forks after the later records of the bucket.
        Fails if the fork is read before the leader has them, or from an epoch that the original has used too."""
        node = self.new_node("remote.log.manager.task.interval.ms=200", "weir.tier.roll.ms=200")
        (node.work / "bucket").mkdir()
        node.overrides.append(f"weir.tier.url=file://{node.work}/bucket")
        node.start()
        node.command("topic", "create", "events", "--partitions", "1", "--config", "remote.storage.enable=true")
        produce(node, "events", range(10))
        node.stop(signal.SIGTERM)
        take_snapshot(node)
        node.start()
        retry(lambda: produce(node, "events", range(10, 15)) or True)
        self.expect(lambda: offset_at(node, "events", LATEST_TIERED), 14)
        return_to_snapshot(node)
        begin(node)
        node.start()
        self.assertEqual(forks(retry(lambda: recoveries(node))[0], "events"), [15])

    def test_without_eligible_leader_replicas(self):
        """Property: the snapshot of a node that was shut down is recorded. Fails if its start keeps the leader epochs."""
        node = self.start_node()
        downgrade = struct.pack(">xib", 10_000, 2) + compact_string("eligible.leader.replicas.version")
        with connect(node) as connection:  # UpdateFeatures
            self.assertEqual(connection.call(57, 2, downgrade + struct.pack(">hbx?x", 0, 2, False)).take("5xh"), 0)
        node.create_topic("events")
        produce(node, "events", range(3))
        node.stop(signal.SIGTERM)
        begin(node)
        node.start()
        self.assertEqual(forks(retry(lambda: recoveries(node))[0], "events"), [3])
