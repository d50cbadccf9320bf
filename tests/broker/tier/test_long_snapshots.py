"""Declared snapshots, and snapshots of several nodes."""

import signal
import subprocess

import test_snapshots
from numbered import NO_ROLL, TOPIC, NumberedTest, append, append_objects
from restoring import RestoreTest
from support.waiting import Failure, eventually
from tiered import LATEST, create_tiered_topic, metric, offset_at, wait_for_finding, wait_until_tiered


class Declared(test_snapshots.SnapshotTest, RestoreTest):
    def test_uploads_begin_when_the_recovery_is_finished(self):
        """Fails if the copy writes before that, or is then fenced by the later epochs and metadata of its original."""
        original, copy = self.original, self.copy
        for first in (10, 20, 30):
            original.start()
            append_objects(original, 1, first)
            original.create_topic(f"later{first}", 100)
            self.wait_until_saved()
            original.stop(signal.SIGKILL)  # the next start has a new leader epoch
        before = self.contents()
        begin = [copy.weir, "recovery", "begin", "--data-dir", copy.work / "data"]
        subprocess.run(begin, env=copy.environment, capture_output=True, check=True)
        copy.start()
        eventually(lambda: offset_at(copy, TOPIC, LATEST), 30)  # the later records have a later leader epoch than the copy
        eventually(lambda: "snapshot" in copy.command("recovery", "status"))
        append(copy, [99])
        copy.restart()
        self.assert_numbers(copy, [*range(30), 99])
        self.assertEqual(self.contents(), before)
        with self.assertRaisesRegex(Failure, "add --discard-tiered"):
            copy.command("recovery", "finish")
        copy.command("recovery", "finish", "--discard-tiered")
        wait_until_tiered(copy, TOPIC)
        eventually(lambda: metric(copy, "weir_tier_cluster_writes_total"))
        self.wait_for_objects([0, 10, 20, 30])
        copy.restart()
        self.assert_numbers(copy, [*range(30), 99])


class Superseded(RestoreTest, NumberedTest):
    def test_restored_node_takes_over_from_a_running_original(self):
        """Fails if the marker of the earlier generation keeps the restored cluster read-only."""
        original = self.start_tiered_node(NO_ROLL)
        create_tiered_topic(original, TOPIC)
        append_objects(original, 1)
        self.wait_until_saved()
        original.stop(signal.SIGKILL)
        node, _ = self.restore()
        original.start()
        wait_for_finding(original, "has given the objects to another cluster")
        node.start()
        append_objects(node, 1, first=10)
        self.assert_numbers(node, range(20))


class Cluster(NumberedTest):
    def test_copy_of_a_stopped_broker_waits_for_the_others(self):
        """Fails if a broker takes its closed marker although another broker of the original is running."""
        node = self.start_tiered_node(NO_ROLL)
        create_tiered_topic(node, TOPIC)
        append_objects(node, 1)
        node.stop()
        other = self.new_node(*self.bucket.overrides, "node.id=2", "remote.log.manager.task.interval.ms=1000")
        [markers] = self.bucket.path.glob("*/brokers")
        format_ = [other.weir, "format", f"--cluster-id={markers.parent.name}", "--data-dir", other.work / "data"]
        subprocess.run([*format_, "--override", "node.id=2"], env=other.environment, capture_output=True, check=True)
        other.start()
        eventually((markers / "2").exists)
        node.start()
        append(node, [10])
        wait_for_finding(node, f"broker 2 {test_snapshots.IN_USE}")
        self.assertEqual(len(self.bucket.segments()), 1)
        other.stop(signal.SIGKILL)
        wait_until_tiered(node, TOPIC)
