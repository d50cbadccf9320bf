"""A mirror between two nodes has the source's batches at the source's offsets, or reports why it cannot."""

import signal

from clients import Producer
from mirrored import COMPACTED, FAST_CLEANUP, MirrorTest, compact, log_of, table_of, wait, write_every_kind


class CopyTest(MirrorTest):
    def test_batches_are_equal_after_kills(self):
        source, target = self.start_weir(), self.start_weir()
        for client in (source, target):
            client.create_topic("taken")
        source.append("taken", ["remote"])
        source.create_topic("events")
        write_every_kind(source, "events")
        mirror = self.create_mirror(source, target)
        for victim in (target, source):
            mirror.wait_until_equal("events")
            victim.server.restart()
            write_every_kind(source, "events")
        source.set_partition_count("events", 2)
        source.append("events", ["in a later partition"], 1)
        source.create_topic("later")
        source.append("later", ["in a later topic"])
        mirror.wait_until_equal("events", "later")
        self.assertEqual(target.describe("events")["TopicId"], source.describe("events")["TopicId"])
        wait(lambda: mirror.status()["lag"], 0)
        mirror.command("verify")

        self.assertRegex(self.assert_rejected(target.append, "events", ["local"]), r"\bold\b")
        self.assertRegex(self.assert_rejected(target.set_partition_count, "events", 3), r"\bold\b")
        self.assert_rejected(target.delete_records, "events", 1)
        wait(lambda: "taken" in [one["name"] for one in mirror.status()["skipped"]])
        self.assertEqual(target.append("taken", ["local"]), 0)

    def test_log_start_follows_the_source(self):
        """Fails if a response that begins before the log start or ends inside a batch is rejected."""
        source, target = self.start_weir("fetch.max.bytes=1024"), self.start_weir()
        for topic in ("inside", "empty", "overtaken"):
            source.create_topic(topic)
        for size in (30, 30, 30, 200, 30, 30, 30):
            source.append("inside", ["x" * size] * 10)
        source.delete_records("inside", 15)
        source.append("empty", [""] * 1000, codec="gzip")
        source.delete_records("empty", 1000)
        source.append("overtaken", range(123))
        mirror = self.create_mirror(source, target)
        mirror.wait_until_equal("inside", "empty", "overtaken")

        target.server.stop(signal.SIGKILL)
        source.append("overtaken", range(77))
        source.append("overtaken", ["retained"])
        source.delete_records("overtaken", 200)
        source.append("empty", ["first"])
        target.server.start()
        mirror.wait_until_equal("empty", "overtaken")
        mirror.wait_for_text("deleted offsets 123 to 199")

        # The log start must not move to the offset at which the new leader resumed.
        source.delete_records("inside", 25)
        mirror.wait_until_equal("inside")

    def test_compaction_during_a_pause(self):
        """Fails if the copy misses a tombstone, or an abort marker so that the next marker commits the aborted record."""
        source, target = self.start_weir(*FAST_CLEANUP), self.start_weir()
        source.create_topic("table", *COMPACTED, "delete.retention.ms=1000")
        source.append("table", [("kept", "1"), ("deleted", "1")])
        producer = Producer(source, "writer")
        producer.append("table", [("aborted", "1")])
        mirror = self.create_mirror(source, target)
        wait(lambda: target.end("table"), 3)
        mirror.pause()
        producer.abort()
        producer.append("table", [("committed", "1")])
        producer.commit()
        source.append("table", [("deleted", None)])

        def are_removed():
            has_marker = any(batch.base_offset == 3 and batch.count for batch in source.batches("table"))
            return not has_marker and all(record.key != "deleted" for record in source.records("table"))

        compact(source, "table", are_removed)
        self.assertEqual(target.end("table"), 3)
        mirror.command("resume")
        wait(lambda: table_of(target, "table"), {"kept": "1", "committed": "1", "filler": ""})

    def test_a_source_with_another_history_stops_the_partition(self):
        source, target = self.start_weir(), self.start_weir()
        changed = ("regrown", "recreated", "deleted")
        for topic in (*changed, "healthy"):
            source.create_topic(topic)
            source.append(topic, ["common"])
        source.server.save_logs()
        source.append("regrown", ["lost"])
        mirror = self.create_mirror(source, target)
        mirror.wait_until_equal(*changed)
        before = [log_of(target, topic) for topic in changed]

        target.server.stop()
        source.server.restore_logs()
        source.delete_topic("deleted")
        source.delete_topic("recreated")
        source.create_topic("recreated")
        for topic in ("regrown", "recreated", "healthy") * 2:
            source.append(topic, ["anew"])
        target.server.start()
        mirror.wait_until_equal("healthy")
        mirror.wait_for_error("regrown", "diverge")
        mirror.wait_for_error("recreated", "ID")
        wait(lambda: mirror.partition_status("deleted")["error"], None)
        self.assertEqual([log_of(target, topic) for topic in changed], before)
        self.assertEqual(mirror.run("verify", "--topic", "regrown").returncode, 1)
