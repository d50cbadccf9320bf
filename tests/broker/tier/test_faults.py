"""One node whose bucket is unavailable or corrupt, or whose local log is lost."""

import os
import shutil
import signal

from broker.crash.protocol import STORAGE_ERROR
from numbered import (
    BATCH_RECORDS,
    KIB,
    NO_ROLL,
    SMALL_SEGMENTS,
    TOPIC,
    NumberedTest,
    append,
    append_objects,
    append_segments,
    fetch,
    new_consumer,
    read_to_end,
)
from support.waiting import eventually
from tiered import (
    EARLIEST,
    LATEST,
    alter_topic,
    connect,
    create_tiered_topic,
    list_offset,
    metric,
    offset_at,
    retry,
    wait_until_tiered,
)


def flip_bit(content, position):
    changed = bytearray(content)
    changed[position] ^= 1
    return changed


class Faults(NumberedTest):
    def setUp(self):
        super().setUp()
        self.node = self.start_tiered_node(NO_ROLL)
        create_tiered_topic(self.node, TOPIC, SMALL_SEGMENTS)
        append_objects(self.node, 3)
        self.manifest = self.bucket.segments()[0].with_name("manifest")

    def wait_for_failure(self):
        retry(lambda: metric(self.node, "weir_tier_failing_partitions"), 1)

    def test_producers_continue_and_consumers_wait_during_an_outage(self):
        node = self.node
        self.bucket.set_available(False)
        with new_consumer(node, 0) as consumer:
            end = 30
            for how in (signal.SIGTERM, signal.SIGKILL):
                end = append_segments(node, 2, end)
                self.assertEqual(fetch(node, 0), (STORAGE_ERROR, []))
                self.assertEqual(list_offset(node, TOPIC, 0), (STORAGE_ERROR, -1))
                self.wait_for_failure()
                node.restart(how)
            self.assertEqual(offset_at(node, TOPIC, EARLIEST), 0)
            self.assert_numbers(node, range(30, end), start=30)
            self.bucket.set_available(True)
            self.assertEqual(read_to_end(consumer), list(range(end)))
        wait_until_tiered(node, TOPIC)
        self.assert_numbers(node, range(end))

    def test_retention_limits_the_disk_during_an_outage(self):
        self.bucket.set_available(False)
        self.node.restart()
        end = append_segments(self.node, 4, 30)
        alter_topic(self.node, TOPIC, f"retention.bytes={2 * BATCH_RECORDS * KIB}")
        start = end - 2 * BATCH_RECORDS
        eventually(lambda: offset_at(self.node, TOPIC, EARLIEST), start)
        self.bucket.set_available(True)
        self.wait_for_objects(range(start, end, BATCH_RECORDS))
        self.assert_numbers(self.node, range(start, end))

    def test_start_offset_is_durable_before_objects_are_deleted(self):
        alter_topic(self.node, TOPIC, "retention.bytes=0")
        self.wait_for_objects([])
        self.node.stop(signal.SIGKILL)
        self.bucket.set_available(False)
        self.node.start()
        self.assertEqual(offset_at(self.node, TOPIC, EARLIEST), 30)

    def test_directory_that_hangs_blocks_neither_clients_nor_the_shutdown(self):
        """Opening a FIFO blocks like a network mount without its server."""
        path = self.bucket.segments()[0]
        path.unlink()
        os.mkfifo(path)
        with connect(self.node) as connection:
            error, _, content = connection.fetch(TOPIC, {0: 0})[0]
        self.assertFalse(error or content)
        append_objects(self.node, 1, first=30)
        self.assert_numbers(self.node, range(10, 40), start=10)
        self.assertEqual(self.node.stop(), 0)

    def test_bucket_that_rejects_writes_is_readable_after_a_restart(self):
        self.node.stop()
        locks = self.bucket.path / ".locks"
        shutil.rmtree(locks)
        locks.symlink_to(locks)
        self.node.start()
        append(self.node, [30])
        self.wait_for_failure()
        self.assertEqual(fetch(self.node, 0), (0, list(range(10))))
        self.assert_numbers(self.node, range(31))

    def test_corrupt_or_missing_object_is_an_error(self):
        path = self.bucket.segments()[1]
        intact = path.read_bytes()
        faults = {
            "base offset, which no batch CRC covers": flip_bit(intact, 7),
            "record": flip_bit(intact, 70),
            "footer": flip_bit(intact, -20),
            "truncated": intact[:100],
            "another object": self.bucket.segments()[2].read_bytes(),
            "missing": None,
        }
        for name, content in faults.items():
            with self.subTest(name):
                path.unlink()
                if content:
                    path.write_bytes(content)
                self.node.restart()  # empties the cache
                offset_at(self.node, TOPIC, LATEST)
                self.assertEqual(fetch(self.node, 10), (STORAGE_ERROR, []))
                self.assertEqual(fetch(self.node, 20), (0, list(range(20, 30))))
        path.write_bytes(intact)
        self.assert_numbers(self.node, range(30))

    def test_corrupt_missing_or_old_manifest_deletes_nothing(self):
        old = self.manifest.read_bytes()
        append_objects(self.node, 2, first=30)
        intact, objects = self.manifest.read_bytes(), self.bucket.segments()
        for number, content in enumerate([flip_bit(intact, 20), old, None], 50):
            self.node.stop()
            self.manifest.unlink()
            if content:
                self.manifest.write_bytes(content)
            self.node.start()
            append(self.node, [number])
            self.wait_for_failure()
            self.assertEqual(fetch(self.node, 30), (STORAGE_ERROR, []))
            self.assertEqual(self.bucket.segments(), objects)
        self.manifest.write_bytes(intact)
        wait_until_tiered(self.node, TOPIC)
        self.assert_numbers(self.node, range(53))

    def test_files_of_interrupted_writes_are_deleted(self):
        self.node.stop()
        self.manifest.with_name("manifest.backup").touch()
        expected = set(self.manifest.parent.iterdir())
        for name in (f"{30:020}-1-7.segment", f"{30:020}-1-8.segment.{1:016x}.tmp", f"manifest.{1:016x}.tmp"):
            self.manifest.with_name(name).touch()
        self.node.start()
        eventually(lambda: set(self.manifest.parent.iterdir()) ^ expected, set())

    def test_loss_of_the_only_replica_loses_only_the_tail(self):
        """The empty log accepts nothing until it has read the manifest, even after another restart."""
        node = self.node
        self.bucket.set_available(False)
        append(node, [99])
        node.stop(signal.SIGKILL)
        shutil.rmtree(node.work / f"data/log/{TOPIC}-0")
        for _ in range(2):
            node.restart()
            self.wait_for_failure()
            eventually(lambda: list_offset(node, TOPIC, LATEST), (STORAGE_ERROR, -1))
        self.bucket.set_available(True)
        self.assertEqual(append(node, [30]), 30)
        wait_until_tiered(node, TOPIC)
        self.assert_numbers(node, range(31))
