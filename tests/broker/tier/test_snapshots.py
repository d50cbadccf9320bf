"""Nodes that start from a snapshot of a disk, with the bucket of their original."""

import shutil
import signal

from numbered import NO_ROLL, TOPIC, NumberedTest, append, append_objects
from support.waiting import eventually
from tiered import EARLIEST, LATEST, create_tiered_topic, offset_at, wait_for_finding, wait_until_tiered

IN_USE = "of another copy of this cluster is using"


class SnapshotTest(NumberedTest):
    def setUp(self):
        super().setUp()
        self.original = self.start_tiered_node(NO_ROLL)
        create_tiered_topic(self.original, TOPIC)
        append_objects(self.original, 1)
        self.original.stop()
        self.copy = self.new_node(*self.bucket.overrides, NO_ROLL)
        shutil.copytree(self.original.work / "data", self.copy.work / "data")


class Undeclared(SnapshotTest):
    def test_reused_producer_id(self):
        """Fails if the batch counts as a duplicate of the one that the original has received after the snapshot."""
        self.original.start()
        self.assertNotIn("has not closed", self.original.log)
        append(self.original, [10], producer=(7, 0), sequence=0)
        wait_until_tiered(self.original, TOPIC)
        self.original.stop(signal.SIGKILL)
        self.copy.start()
        eventually(lambda: offset_at(self.copy, TOPIC, LATEST), 11)
        self.assertEqual(append(self.copy, [11], producer=(7, 0), sequence=0), 11)
        wait_until_tiered(self.copy, TOPIC)
        self.assert_numbers(self.copy, range(12))

    def test_running_original_keeps_its_objects(self):
        """Fails if the copy deletes or uploads objects, or takes the bucket while the original restarts."""
        original, copy = self.original, self.copy
        # With a short interval, a busy machine could make the original seem to have stopped.
        original.overrides.append("remote.log.manager.task.interval.ms=1000")
        original.start()
        append_objects(original, 1, first=10)
        objects = self.bucket.segments()
        copy.start()
        eventually(lambda: offset_at(copy, TOPIC, LATEST), 20)
        self.assert_numbers(copy, range(20))
        copy.command("topic", "delete-records", TOPIC, "--before", "20")
        append(copy, [99])
        self.assertEqual(wait_for_finding(copy, IN_USE)["severity"], "error")
        wait_for_finding(copy, "cannot update the cluster object")
        original.stop()
        copy.command("topic", "delete", TOPIC)
        original.overrides.pop()
        original.start()
        append_objects(original, 1, first=20)
        self.assertEqual(self.bucket.segments()[:-1], objects)
        self.assertEqual(offset_at(original, TOPIC, EARLIEST), 0)
        self.assert_numbers(original, range(30))
