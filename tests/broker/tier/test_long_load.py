"""Nodes that are paused, killed, wiped and reconfigured while they upload. WEIR_TEST_SCALE multiplies the number of faults."""

import contextlib
import os
import random
import threading
from concurrent.futures import ThreadPoolExecutor

from numbered import (
    BATCH_RECORDS,
    KIB,
    SMALL_SEGMENTS,
    TOPIC,
    NumberedTest,
    append_segments,
    fetch,
    new_producer,
    replica_offset,
    send,
    wait_for_local_deletion,
)
from placement import FIXED_LEADERS, TwoDirectories, assign, wait_for_isr
from tiered import (
    EARLIEST,
    EARLIEST_PENDING,
    LATEST,
    alter_topic,
    create_tiered_topic,
    leader,
    metric,
    offset_at,
    retry,
    wait_until_tiered,
)

SCALE = float(os.environ.get("WEIR_TEST_SCALE", "1"))
FAST_POLL = (0.001, 0.001)


class UnderLoad(NumberedTest):
    acknowledged = 0

    @contextlib.contextmanager
    def producing(self, target):
        options = {"enable.idempotence": True, "socket.timeout.ms": 2000, "topic.metadata.refresh.interval.ms": 500}
        producer, stopped = new_producer(target, options), threading.Event()

        def produce():
            while not stopped.wait(0.02):
                send(producer, range(self.acknowledged, self.acknowledged + 4), 8 * KIB)
                self.acknowledged += 4

        with ThreadPoolExecutor() as pool:
            done = pool.submit(produce)
            try:
                yield
            finally:
                stopped.set()
                done.result()

    def files(self):
        return set(self.bucket.path.glob("*/*/0/*"))

    def wait_for_a_write(self):
        before = self.files()
        retry(lambda: self.files() - before, what="a write to the bucket", poll_seconds=FAST_POLL)


class OneNode(UnderLoad):
    def test_moves_between_log_directories(self):
        node, draw = self.start_node(*self.bucket.overrides, node_class=TwoDirectories), random.Random(1)
        create_tiered_topic(node, TOPIC, SMALL_SEGMENTS)
        with self.producing(node):
            for _ in range(round(50 * SCALE)):
                alter_topic(node, TOPIC, f"local.retention.bytes={draw.choice([0, 1, 500 * KIB])}")
                self.wait_for_a_write()
                node.move_replica()
                if draw.random() < 0.2:
                    node.restart()
                self.assertEqual(offset_at(node, TOPIC, EARLIEST), 0)
        self.assert_numbers(node, range(self.acknowledged))

    def test_disabling_and_deleting_during_transfers(self):
        node, draw = self.start_tiered_node(), random.Random(1)
        for _ in range(round(20 * SCALE)):
            create_tiered_topic(node, TOPIC, SMALL_SEGMENTS, "remote.log.delete.on.disable=true")
            end = 0
            for is_enabled in ("false", "true") * 2:
                end = append_segments(node, draw.randint(1, 4), end)
                alter_topic(node, TOPIC, f"remote.storage.enable={is_enabled}")
            end = append_segments(node, 4, end)
            wait_until_tiered(node, TOPIC)
            start = offset_at(node, TOPIC, EARLIEST)
            self.assertLessEqual(start, end - 4 * BATCH_RECORDS)
            append_segments(node, 3, end)
            for offset in (start, start + BATCH_RECORDS):  # starts the read-ahead
                self.assertEqual(fetch(node, offset), (0, list(range(offset, offset + BATCH_RECORDS))))
            node.command("topic", "delete", TOPIC)
        self.assertEqual(node.stop(), 0)


class ThreeNodes(UnderLoad):
    def setUp(self):
        super().setUp()
        self.cluster = self.start_tiered_cluster(3, FIXED_LEADERS)
        create_tiered_topic(self.cluster, TOPIC, SMALL_SEGMENTS, "min.insync.replicas=2")

    def assert_complete_without_orphans(self, start=0):
        wait_for_local_deletion(self.cluster, self.acknowledged)
        for index in range(3):
            assign(self.cluster, *self.cluster[index:], *self.cluster[:index])
            self.assert_numbers(self.cluster, range(start, self.acknowledged))

        def stored_bytes():
            """The size of an object's batches precedes its CRC."""
            return sum(int.from_bytes(path.read_bytes()[-12:-4]) for path in self.bucket.segments())

        listed = "kafka_server_brokertopicmetrics_remotelogsizebytes"
        retry(lambda: stored_bytes() - metric(self.cluster[2], listed), 0, what="no bytes outside the manifest")
        retry(lambda: [path.name for path in self.files() if path.suffix != ".segment"], ["manifest"])

    def test_paused_leader_changes_nothing_when_it_resumes(self):
        with self.producing(self.cluster):
            for _ in range(round(10 * SCALE)):
                paused = leader(self.cluster, TOPIC)
                self.wait_for_a_write()
                paused.pause()
                successor = leader(self.cluster, TOPIC)
                end = offset_at(successor, TOPIC, LATEST)
                # The paused process can hold the manifest's file lock.
                retry(
                    lambda node=successor, end=end: (
                        offset_at(self.cluster, TOPIC, EARLIEST_PENDING) > end or metric(node, "weir_tier_failing_partitions")
                    )
                )
                paused.resume()
                wait_for_isr(self.cluster, self.cluster)
        self.assert_complete_without_orphans()

    def test_kills_leave_no_orphans(self):
        draw, start = random.Random(1), 0
        with self.producing(self.cluster):
            for kill in range(round(100 * SCALE)):
                node = draw.choice([leader(self.cluster, TOPIC), *self.cluster])
                if kill % 10 == 5:
                    start = self.acknowledged // 3
                    retry(lambda start=start: self.cluster[0].run("topic", "delete-records", TOPIC, "--before", str(start)))
                for _ in range(draw.randint(1, 3)):
                    self.wait_for_a_write()
                node.kill()
                node.start()
                wait_for_isr(self.cluster, self.cluster)
        self.assert_complete_without_orphans(start)

    def test_wiped_node_copies_only_the_tail(self):
        cluster, wiped = self.cluster, self.cluster[2]
        tiered = append_segments(cluster, 50)
        wait_for_local_deletion(cluster, tiered)
        alter_topic(cluster, TOPIC, "remote.log.copy.disable=true", "local.retention.bytes=-2")
        wiped.stop()
        wiped.wipe()
        wait_for_isr(cluster, cluster[:2])
        end = append_segments(cluster, 2, tiered)
        cluster.start()
        assign(cluster, wiped, *cluster[:2])
        self.assertEqual((replica_offset(wiped, EARLIEST), replica_offset(wiped)), (0, tiered))
        self.assertEqual(metric(wiped, "kafka_server_brokertopicmetrics_remotefetchbytes_total"), 0)
        self.assert_numbers(cluster, range(end))

    def test_reassignments_and_outages(self):
        """A new follower must fetch before the leader has deleted its next segment."""
        draw = random.Random(1)
        with self.producing(self.cluster):
            for _ in range(round(20 * SCALE)):
                nodes = draw.sample(self.cluster.members, 2)
                assign(self.cluster, *nodes)
                self.wait_for_a_write()
                self.bucket.set_available(False)
                assign(self.cluster, *nodes[::-1])
                self.bucket.set_available(True)
            assign(self.cluster, *self.cluster)
        self.assert_complete_without_orphans()
