"""Mirrored partitions with lost ranges, throttles, local compaction, tiered storage and views."""

import re
import shutil
import time
import urllib.request

from clients import Producer, wire
from mirrored import COMPACTED, FAST_CLEANUP, MirrorTest, compact, table_of, wait
from support.node import temporary_directory

TIERED = ("remote.storage.enable=true", "local.retention.bytes=0")


def metric(client, name):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(client.server.url + "/metrics") as response:
        return sum(map(int, re.findall(rf"^{name}{{.*}} (\d+)$", response.read().decode(), re.MULTILINE)))


def wait_until_tiered(client, topic):
    folder = client.server.work / f"data/log/{topic}-0"
    wait(lambda: min(int(path.stem) for path in folder.glob("*.log")), client.end(topic))


class StorageTest(MirrorTest):
    def start_tiered(self):
        url = f"weir.tier.url=file://{self.enterContext(temporary_directory())}"
        return self.start_weir(url, "remote.log.manager.task.interval.ms=100", "weir.tier.roll.ms=100")

    def test_a_lost_range_is_reported_after_a_restart(self):
        """Also fails if a transaction whose marker was lost stays open."""
        source, target = self.start_weir(), self.start_weir()
        source.create_topic("events")
        producer = Producer(source, "lost")
        producer.append("events", ["copied"])
        mirror = self.create_mirror(source, target)
        mirror.wait_until_equal("events")
        mirror.pause()
        producer.commit()
        source.append("events", range(10))
        source.delete_records("events", 5)
        wait(lambda: metric(target, "weir_mirror_lag"), 11)
        mirror.command("resume")
        mirror.wait_until_equal("events")
        target.server.restart()
        mirror.wait_for_text("offsets 1 to 4")
        self.assertEqual(metric(target, "weir_mirror_lost_offsets"), 4)

    def test_local_limits_and_another_cluster(self):
        """Size, timestamp and retention limits do not apply to the copy. Nothing is copied from a new cluster at the address."""
        source, target = self.start_weir("log.initial.task.delay.ms=86400000"), self.start_weir(*FAST_CLEANUP)
        source.create_topic("events")
        source.append("events", ["x" * 5000], first_timestamp=wire.now_ms() - 86_400_000)
        source.alter("events", "max.message.bytes=100", "message.timestamp.before.max.ms=1", "retention.ms=1")
        mirror = self.create_mirror(source, target)
        mirror.wait_until_equal("events")
        target.create_topic("expiring", "retention.ms=1")
        target.append("expiring", ["old"])
        wait(lambda: target.start("expiring"), 1)
        source.server.stop()
        shutil.rmtree(source.server.work / "data")
        source.server.start()
        mirror.wait_for_error("events", "cluster ID")
        self.assertEqual(target.values("events"), ["x" * 5000])

    def test_copying_waits_for_min_insync_replicas(self):
        source, target = self.start_weir(), self.start_weir(nodes=3)
        source.create_topic("events")
        mirror = self.create_mirror(source, target)
        target.alter("events", "min.insync.replicas=3")
        target.server[2].stop()
        mirror.wait_for_error("events", "min.insync.replicas")
        source.append("events", ["held"])
        wait(lambda: mirror.status()["lag"], 1)
        self.assertFalse(any(b"held" in path.read_bytes() for path in target.server.work.glob("*/data/log/events-0/*.log")))
        target.server.start()
        mirror.wait_until_equal("events")

    def test_throttle(self):
        source, target = self.start_weir(), self.start_weir()
        source.create_topic("events", partitions=2)
        for index in range(40):
            source.append("events", ["x" * 10240], index % 2)
        began = time.monotonic()
        self.create_mirror(source, target, "--throttle", "100k").wait_until_equal("events")
        self.assertGreater(time.monotonic() - began, 3.5)

    def test_local_compaction_is_no_divergence(self):
        source, target = self.start_weir("log.cleaner.enable=false"), self.start_weir(*FAST_CLEANUP)
        source.create_topic("table", *COMPACTED, "min.compaction.lag.ms=0")
        source.append("table", [("a", "old"), ("b", "kept"), ("a", "new")])
        self.create_mirror(source, target)
        compact(source, "table", lambda: target.values("table")[:2] == ["kept", "new"])
        target.server.restart()
        source.append("table", [("c", "later")])
        wait(lambda: table_of(target, "table"), table_of(source, "table"))

    def test_tiered_copy_and_failback(self):
        """Fails if the last batch must be local, if truncated records return from tiered storage, or if a view reads on."""
        a, b = self.start_tiered(), self.start_tiered()
        a.create_topic("events", *TIERED)
        a.server.sql("""CREATE SOURCE s (n int) WITH (topic = 'events');
                        CREATE MATERIALIZED VIEW total AS SELECT sum(n) AS n FROM s""")
        a.append("events", ['{"n": 1}'])
        forth = self.create_mirror(a, b)
        forth.wait_until_equal("events")
        b.alter("events", *TIERED)
        wait_until_tiered(b, "events")
        b.server.restart()
        a.append("events", ['{"n": 2}'])
        forth.wait_until_equal("events")
        forth.promote("--force")
        a.append("events", ['{"n": 100}'] * 3)
        wait_until_tiered(a, "events")
        wait(lambda: a.server.rows("total"), ["[303]"])
        b.append("events", ['{"n": 10}'] * 5)

        back = self.create_mirror(b, a, "--truncate", name="back")
        back.wait_until_equal("events")
        wait_until_tiered(a, "events")
        wait(lambda: "was truncated" in str(a.server.objects()), what="the error of the view")
        a.server.restart()
        b.append("events", ['{"n": 0}'])
        back.wait_until_equal("events")
