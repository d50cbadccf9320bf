"""Followers and elections of a tiered partition."""

from numbered import (
    BATCH_RECORDS,
    KIB,
    NO_ROLL,
    TOPIC,
    NumberedTest,
    append,
    append_objects,
    append_segments,
    replica_offset,
    wait_for_local_deletion,
)
from placement import FIXED_LEADERS, assign, wait_for_isr
from support.cluster import Cluster
from tiered import (
    EARLIEST,
    EARLIEST_PENDING,
    LATEST,
    alter_topic,
    create_tiered_topic,
    list_offset,
    marks,
    metric,
    offset_at,
    retry,
    wait_until_tiered,
)

DOWNLOADED = "kafka_server_brokertopicmetrics_remotefetchbytes_total"
RACK_AWARE = "replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector"


class Followers(NumberedTest):
    def start_nodes(self, *overrides):
        """One node for each override."""
        cluster = self.manage(Cluster((*self.bucket.overrides, FIXED_LEADERS, RACK_AWARE)))
        for override in overrides:
            cluster.add().overrides.append(override)
            cluster[-1].start()
        return cluster.grow(0)

    def test_new_follower_takes_its_history_from_the_bucket(self):
        """As the leader, it has the same log start offset and recognizes a duplicate."""
        cluster = self.start_tiered_cluster(1, FIXED_LEADERS)
        create_tiered_topic(cluster, TOPIC)
        append_objects(cluster, 2)
        append(cluster, [20], producer=(7, 0), sequence=0)
        cluster[0].restart()
        append_objects(cluster, 1, first=21)
        cluster[0].command("topic", "delete-records", TOPIC, "--before", "5")
        alter_topic(cluster, TOPIC, "local.retention.bytes=-2")
        old, new = cluster.grow(1)
        assign(cluster, old, new)
        retry(lambda: (replica_offset(new, EARLIEST), replica_offset(new)), (5, 31))
        new.restart()
        assign(cluster, new)
        self.assertEqual(append(cluster, [20], producer=(7, 0), sequence=0), 20)
        append(cluster, [31])
        retry(lambda: marks(cluster, TOPIC), (5, 31, 31, 32, 32))
        self.assert_numbers(cluster, range(5, 32))

    def test_follower_serves_tiered_records_until_tiering_is_disabled(self):
        cluster = self.start_nodes("broker.rack=a", "broker.rack=b")
        create_tiered_topic(cluster, TOPIC)
        assign(cluster, *cluster)
        append_objects(cluster, 3)
        wait_for_local_deletion(cluster, 30)
        self.assert_numbers(cluster, range(30), options={"client.rack": "b"})
        self.assertEqual([metric(node, DOWNLOADED) > 0 for node in cluster], [False, True])
        alter_topic(cluster, TOPIC, "remote.storage.enable=false", "remote.log.delete.on.disable=true")
        self.wait_for_objects([])
        append(cluster, [30])
        assign(cluster, cluster[1], cluster[0])
        retry(lambda: offset_at(cluster, TOPIC, EARLIEST), 30)
        self.assert_numbers(cluster, [30])

    def test_new_leader_just_under_retention_bytes(self):
        """Its only segment overlaps all objects, so it uploads a part of that segment."""
        cluster = self.start_nodes("weir.tier.roll.ms=100", NO_ROLL)
        create_tiered_topic(cluster, TOPIC, "local.retention.bytes=-2", f"retention.bytes={4 * BATCH_RECORDS * KIB}")
        assign(cluster, *cluster)
        end = 0
        for _ in range(3):
            end = append_segments(cluster, 1, end)
            wait_until_tiered(cluster, TOPIC, mark=EARLIEST_PENDING)
        self.bucket.set_available(False)
        assign(cluster, cluster[1], cluster[0])
        append(cluster, [end])
        retry(lambda: metric(cluster[1], "weir_tier_failing_partitions"), 1)
        self.bucket.set_available(True)
        self.assertEqual(offset_at(cluster, TOPIC, EARLIEST_PENDING), end)
        alter_topic(cluster, TOPIC, "local.retention.bytes=0")
        wait_for_local_deletion(cluster, end + 1)
        self.wait_for_objects(range(0, end + 1, BATCH_RECORDS))
        self.assert_numbers(cluster, range(end + 1))

    def test_unshared_directory_deletes_nothing(self):
        cluster = self.start_nodes(f"weir.tier.url={self.bucket.url}", f"weir.tier.url={self.new_bucket().url}")
        create_tiered_topic(cluster, TOPIC)
        for number, nodes in enumerate([cluster.members, cluster.members[::-1]]):
            assign(cluster, *nodes)
            append(cluster, [number])
            wait_until_tiered(cluster, TOPIC, mark=EARLIEST_PENDING)
            retry(lambda leader=nodes[0]: "all brokers must share" in leader.log)
        self.assertEqual([replica_offset(node) for node in cluster], [0, 0])
        self.assert_numbers(cluster, range(2))


class UncleanElection(NumberedTest):
    def setUp(self):
        """`stale` has 10 of the 30 tiered records. `lost` has them all, and one more."""
        super().setUp()
        self.cluster = cluster = self.start_tiered_cluster(3, FIXED_LEADERS, NO_ROLL)
        _, self.lost, self.stale = cluster
        create_tiered_topic(cluster, TOPIC, "min.insync.replicas=1", replicas=2)
        assign(cluster, self.lost, self.stale)
        append_objects(cluster, 1)
        retry(lambda: replica_offset(self.stale), 10)
        self.stale.stop()
        wait_for_isr(cluster, [self.lost])
        append_objects(cluster, 2, first=10)
        self.bucket.set_available(False)
        append(cluster, [30])
        self.lost.stop()

    def elect_and_append(self, numbers):
        self.stale.start()

        def elect():
            self.stale.command("cluster", "elect", "--topic", TOPIC, "--yes")
            return list_offset(self.stale, TOPIC, LATEST)[0] == 0

        retry(elect, what="the unclean election")
        return append(self.cluster, numbers)

    def assert_both_replicas_have(self, numbers):
        wait_until_tiered(self.cluster, TOPIC)
        self.assert_numbers(self.cluster, numbers)
        self.cluster.start()
        assign(self.cluster, self.lost, self.stale)
        self.assert_numbers(self.cluster, numbers)

    def test_leader_continues_after_the_tiered_records(self):
        self.bucket.set_available(True)
        self.assertEqual(self.elect_and_append([100]), 30)
        self.assert_both_replicas_have([*range(30), 100])

    def test_manifest_is_truncated_if_the_bucket_was_unavailable(self):
        self.assertEqual(self.elect_and_append(range(100, 115)), 10)
        self.bucket.set_available(True)
        self.assert_both_replicas_have([*range(10), *range(100, 115)])
        self.wait_for_objects([0, 10])
