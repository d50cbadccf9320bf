"""A mirror follows what happens to its source: deleted topics and groups, new partitions, tiering, and lost brokers."""

import json
import signal

from clients import wire
from mirrored import FAST_CLEANUP, Mirror, MirrorTest, recoveries, run_weir, wait
from support.node import temporary_directory


def start_offset(client, group):
    groups = [{"GroupId": group, "Topics": [{"TopicName": "events", "Partitions": [0]}]}]
    return client.call("DescribeShareGroupOffsets", Groups=groups)["Groups"][0]["Topics"][0]["Partitions"][0]["StartOffset"]


def group_names(client):
    return sorted(json.loads(line)["group"] for line in client.server.command("group", "list", "--json").splitlines())


class UpkeepTest(MirrorTest):
    def start_tiered(self):
        url = f"weir.tier.url=file://{self.enterContext(temporary_directory())}"
        return self.start_weir(url, "remote.log.manager.task.interval.ms=100", "weir.tier.roll.ms=100")

    def test_deleted_topics(self):
        source, target = self.start_weir("log.initial.task.delay.ms=86400000"), self.start_weir(*FAST_CLEANUP)
        for topic in ("expiring", "recreated"):
            source.create_topic(topic, "retention.ms=3600000")
        source.append("expiring", ["old"], first_timestamp=wire.now_ms() - 86_400_000)
        source.append("recreated", ["first"])
        mirror = self.create_mirror(source, target)
        mirror.wait_until_equal("expiring", "recreated")
        source.delete_topic("expiring")
        wait(lambda: target.start("expiring"), 1)
        self.assertEqual((mirror.status()["state"], mirror.partition_status("expiring")["state"]), ("mirroring", "orphaned"))

        source.delete_topic("recreated")
        source.create_topic("recreated")
        source.append("recreated", ["second"])
        mirror.wait_for_text(": error", "delete the copy")
        self.assertEqual(target.values("recreated"), ["first"])
        wait(lambda: run_weir(target, "topic", "delete", "recreated").returncode, 0)
        wait(lambda: target.values("recreated"), ["second"])
        self.assertEqual(mirror.promote()["topics"], ["expiring", "recreated"])

    def test_tiering(self):
        """A copy is tiered like its source, and its local options keep neither partitions nor a shorter retention from it."""
        source, target, without_bucket = self.start_tiered(), self.start_tiered(), self.start_weir()
        source.create_topic("events", "remote.storage.enable=true", "retention.ms=-1", "local.retention.ms=86400000")
        source.create_topic("plain")
        mirror = self.create_mirror(source, target)
        self.create_mirror(source, without_bucket).wait_for_text("no tiered storage")
        self.assertIn("remote.storage.enable", run_weir(without_bucket, "doctor").stdout)
        names = ("remote.storage.enable", "retention.ms", "local.retention.ms")
        wait(lambda: [target.config("events")[name] for name in names], ["true", "-1", "86400000"])
        source.alter("events", "retention.ms=3600000", "local.retention.ms=1000")
        wait(lambda: [target.config("events")[name] for name in names], ["true", "3600000", "3600000"])

        target.alter("plain", "remote.storage.enable=true")
        source.alter("plain", "cleanup.policy=compact")
        source.set_partition_count("plain", 2)
        source.append("plain", [("key", "new")], 1)
        wait(lambda: target.values("plain", 1), ["new"])
        mirror.wait_for_text(": error", "not supported for compacted topics")

    def test_the_first_broker_is_lost(self):
        source, target = self.start_weir(nodes=3), self.start_weir()
        source.create_topic("events")
        mirror = self.create_mirror(source, target, address=source.server[0].bootstrap)
        source.server.wait_for_replicas()
        target.server.stop()
        source.server[0].stop()
        target.server.start()
        source.create_topic("later", replicas=2)
        for topic in ("events", "later"):
            source.append(topic, ["record"])
        mirror.wait_until_equal("events", "later")

    def test_share_groups_and_deleted_groups(self):
        a, b = (self.start_weir("share.coordinator.state.topic.num.partitions=1") for _ in range(2))
        a.create_topic("events")
        a.append("events", range(5))

        def reset(client, group, offset):
            topics = [{"TopicName": "events", "Partitions": [{"PartitionIndex": 0, "StartOffset": offset}]}]
            client.call_coordinator(group, "AlterShareGroupOffsets", GroupId=group, Topics=topics)

        for group in ("deleted", "used"):
            a.commit(group, "events", 1)
        for group in ("workers", "deleted-workers", "used-workers"):
            reset(a, group, 2)
        mirror = self.create_mirror(a, b)
        wait(lambda: group_names(b), group_names(a))
        wait(lambda: start_offset(b, "used-workers"), 2)
        b.commit("used", "events", 2)
        b.server.command("consume", "events", "--share-group", "used-workers", "-n", "3")
        wait(lambda: start_offset(b, "used-workers"), 5)
        a.server.command("group", "delete", "deleted", "used", "deleted-workers")
        reset(a, "workers", 4)
        wait(lambda: (group_names(b), start_offset(b, "workers")), (["used", "used-workers", "workers"], 4))
        mirror.promote("--force")
        self.assertEqual(start_offset(b, "used-workers"), 5)

        a.append("events", range(3))
        reset(a, "only-here", 8)
        self.create_mirror(b, a, "--truncate", name="back")
        wait(lambda: start_offset(a, "only-here"), 5)

    def test_each_promotion_has_a_record(self):
        """A partition that only the source has forks at 0, and another mirror passes the records on."""
        a, b, c = self.start_weir(), self.start_weir(), self.start_weir()
        for topic in ("early", "late"):
            a.create_topic(topic)
            a.append(topic, range(3))
        mirror = self.create_mirror(a, b)
        mirror.promote("--topics", "early")
        mirror.pause()
        a.append("late", range(2))
        a.set_partition_count("late", 2)
        a.append("late", ["only here"], 1)
        mirror.create("--replace")  # which waits for a round
        mirror.promote("--force")
        self.assertEqual(
            [(one.kind, one.has_sql, one.forks) for one in recoveries(b)],
            [("clean", False, {"early": [(3, 3)]}), ("forced", False, {"late": [(3, 5), (0, 1)]})],
        )
        self.create_mirror(b, c)
        wait(lambda: recoveries(c), recoveries(b))

    def test_objects_that_a_mirror_without_sql_affects(self):
        a, b = self.start_weir(), self.start_weir()
        table = "CREATE TABLE recipients (address text)"
        a.create_topic("events")
        a.server.query(
            table,
            "CREATE SOURCE s (n int) WITH (topic = 'events')",
            "CREATE VIEW large AS SELECT n FROM s WHERE n > 10",
            "CREATE SINK \"Copies\" AS SELECT n FROM large WITH (topic = 'copies')",
        )
        forth = self.create_mirror(a, b)
        b.server.query(table)
        a.server.query("TRUNCATE recipients")
        wait(lambda: b.topics(), a.topics())
        [moved] = [topic for topic in a.topics() if topic.startswith("recipients-")]
        self.assertIn(f"WITH (topic = '{moved}')", forth.run("promote", "--force").stderr)

        a.server.restart(signal.SIGTERM)
        b.append("events", ['{"n": 11}'])
        back = self.show_log_on_failure(Mirror(b, a, "back"))
        self.assertIn('ALTER SINK "Copies" PAUSE;', back.run("create", "--from", b.server.bootstrap).stderr)
        wait(lambda: back.status()["lag"], 1)
        self.assertEqual((back.status()["state"], a.end("events")), ("paused", 0))
        a.server.query('ALTER SINK "Copies" PAUSE')
        back.command("resume")
        back.wait_until_equal("events")
