"""Retention holds with real readers on three nodes, with MinIO, with Apache Kafka, and on a small disk, which needs root."""

import subprocess
import sys
import time
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[1] / folder) for folder in ("crash", "mirror")]

from apache import NEWEST, Kafka, java, output_of
from broker.crash.protocol import batch
from holding import FAST_RETENTION, SEGMENT, commit, create_held_topic, describe, expect_holds, holds, published
from machine import Disk, Skip, isolate_mounts
from numbered import (
    KIB,
    TopicPartition,
    append,
    append_segments,
    new_consumer,
    new_producer,
    read_to_end,
    replica_offset,
    value_of,
)
from support.cluster import ClusterTest
from support.node import temporary_directory
from support.postgres import running_postgres
from support.s3 import Minio
from tiered import EARLIEST, SHORT_INTERVALS, TOPIC, connect, leader, metric, retry, wait_until_tiered

SHARING = (
    "share.coordinator.state.topic.num.partitions=3",
    "group.share.min.heartbeat.interval.ms=500",
    "group.share.heartbeat.interval.ms=500",
)

isolate_mounts()


class StoppedReaders(ClusterTest):
    def read_shared(self, cluster, count):
        words = (Path(__file__).with_name("ShareReader.java"), cluster.bootstrap, "workers", TOPIC, count)
        lines = output_of(java("broker", *words, version=NEWEST)).splitlines()
        return [int(line.split()[1]) for line in lines if line.startswith("offset ")]

    def check_readers_get_every_record(self, cluster, *configs, while_held=lambda: None):
        """Fails if a reader that was stopped during leader changes lacks a record, or if the log does not shrink afterwards."""
        postgres = self.enterContext(running_postgres())
        cluster[0].command("config", "set", "group", "workers", "share.auto.offset.reset=earliest")
        create_held_topic(cluster, "billing,workers,weir-sql.*", "retention.ms=2000", *configs)
        target = f"connector = 'postgres', url = '{postgres.url()}', commit_interval = '50 ms'"
        cluster[0].query(
            f"CREATE SOURCE {TOPIC} (line text) WITH (topic = '{TOPIC}', format = 'text')",
            f"CREATE SINK copied AS SELECT trim(line)::int AS n FROM {TOPIC} WITH ({target})",
            "ALTER SINK copied PAUSE",
        )
        end = append_segments(cluster, 1)
        self.assertEqual(self.read_shared(cluster, SEGMENT), list(range(SEGMENT)))
        offsets = {"billing": None, "workers": SEGMENT, "weir-sql.copied": 0}
        for node in cluster.members:
            cluster.wait_for_replicas()
            end = append_segments(cluster, 1, end)
            node.kill()
            expect_holds(cluster, 0, offsets)
            cluster.start()
        while_held()
        cluster.wait_for_replicas()
        with new_consumer(cluster) as consumer:
            self.assertEqual(read_to_end(consumer), list(range(end)))
        commit(cluster, "billing", end)
        expect_holds(cluster, 0, offsets | {"billing": end})
        cluster[1].query("ALTER SINK copied RESUME")
        retry(lambda: postgres.query("SELECT count(*), count(DISTINCT n) FROM copied"), [f"{end}|{end}"], ignoring=Exception)
        expect_holds(cluster, SEGMENT, offsets | {"billing": end, "weir-sql.copied": end})
        self.assertEqual(self.read_shared(cluster, end - SEGMENT), list(range(SEGMENT, end)))
        retry(lambda: [replica_offset(node, EARLIEST) for node in cluster.members], [end] * 3)
        sizes = f"SELECT size_bytes FROM weir.partitions WHERE topic = '{TOPIC}'"
        retry(lambda: cluster[0].query(sizes), ["0"])
        retry(lambda: [path for path in cluster.work.glob(f"*/data/log/{TOPIC}-0/*.log") if path.stat().st_size], [])

    def test_local_topic(self):
        self.check_readers_get_every_record(self.start_cluster(3, *FAST_RETENTION, *SHARING))

    def test_disks_shrink_and_the_bucket_does_not(self):
        server = self.enterContext(Minio(self.enterContext(temporary_directory())))
        cluster = self.start_cluster(3, *server.tier_overrides(), *SHORT_INTERVALS, *FAST_RETENTION, *SHARING)

        def tiered_bytes():
            return sum(size for key, size in server.objects().items() if key.endswith(".segment"))

        def check_bucket():
            wait_until_tiered(cluster, TOPIC)
            retry(lambda: list(map(replica_offset, cluster.members)), [4 * SEGMENT] * 3)
            self.assertGreater(tiered_bytes(), 4 * SEGMENT * KIB)

        self.check_readers_get_every_record(cluster, "remote.storage.enable=true", while_held=check_bucket)
        retry(tiered_bytes, 0)


class SmallDisk(ClusterTest):
    def put_on_small_disk(self, node):
        try:
            disk = Disk(self.enterContext(temporary_directory()), 128)
        except Skip as reason:
            self.skipTest(str(reason))
        self.addCleanup(disk.destroy)
        self.addCleanup(node.stop)
        return disk

    def produce_more_than_the_disk(self, target):
        """Writes 180 MiB at up to 6 MiB a second. append() fails on the first error."""
        for number in range(300):
            append(target, range(number * SEGMENT, (number + 1) * SEGMENT), KIB)
            time.sleep(0.1)

    def test_abandoned_reader_never_stops_a_producer(self):
        """Retention checks are five minutes apart, as by default. Also fails if the smaller hold is broken."""
        node = self.new_node("offsets.topic.num.partitions=1")
        (node.work / "data").symlink_to(self.put_on_small_disk(node).place)
        node.start()
        create_held_topic(node, "gone")
        create_held_topic(node, "slow", topic="small")
        with connect(leader(node, "small")) as connection:
            connection.produce("small", [(0, batch([value_of(0)]))])
        self.produce_more_than_the_disk(node)
        self.assertIn("the disk was nearly full", holds(node)["gone"]["last_loss"])
        self.assertGreater(holds(node)["gone"]["held_bytes"], 20 << 20)
        self.assertEqual(describe(node, "small")["start"], 0)
        self.assertNotIn("rejecting writes", node.log)

    def test_follower_gives_up_its_copy(self):
        cluster = self.start_cluster(2, *FAST_RETENTION)
        small = cluster[1]
        small.stop()
        disk = self.put_on_small_disk(small)
        output_of(["cp", "-a", f"{small.work}/data/.", disk.place])
        small.wipe()
        (small.work / "data").symlink_to(disk.place)
        cluster.start()
        create_held_topic(cluster, "gone", "min.insync.replicas=2")
        if leader(cluster, TOPIC) is small:
            small.stop()
            cluster.start()
        retry(lambda: (describe(cluster)["leader"], len(describe(cluster)["isr"])), (1, 2))
        self.produce_more_than_the_disk(cluster)
        self.assertEqual(describe(cluster)["start"], 0)
        self.assertGreater(metric(small, "weir_retention_broken_holds_total"), 0)
        self.assertIn("the retention hold of gone is broken on this follower", small.log)


class Elsewhere(ClusterTest):
    def test_held_offsets_do_not_expire(self):
        node = self.start_node(*FAST_RETENTION, "offsets.retention.minutes=1", "offsets.retention.check.interval.ms=100")
        create_held_topic(node, "ship-*")
        for group in "ship-a", "other":
            commit(node, group, 1)
        append_segments(node, 1)
        retry(lambda: "other" in node.command("group", "list"), False)
        self.assertIn("ship-a", node.command("group", "list"))
        expect_holds(node, 0, {"ship-a": 1})

    def test_undecided_and_outdated_offsets_do_not_count(self):
        """Fails if an offset counts while its transaction is open, or for a new topic of the same name."""
        node = self.start_node(*FAST_RETENTION, "transaction.state.log.num.partitions=1")
        create_held_topic(node, "billing,weir-sql.total")
        node.query(f"CREATE SOURCE s (line text) WITH (topic = '{TOPIC}', format = 'text')")
        node.query("CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM s")
        end = append_segments(node, 2)
        producer = new_producer(node, {"transactional.id": "billing"})
        producer.init_transactions()
        producer.begin_transaction()
        with new_consumer(node, options={"group.id": "billing"}) as consumer:
            producer.send_offsets_to_transaction([TopicPartition(TOPIC, 0, SEGMENT)], consumer.consumer_group_metadata())
        end = append_segments(node, 1, end)
        expect_holds(node, 0, {"billing": None, "weir-sql.total": end})
        producer.commit_transaction()
        expect_holds(node, SEGMENT, {"billing": SEGMENT, "weir-sql.total": end})
        node.query("ALTER MATERIALIZED VIEW total PAUSE")
        node.command("topic", "delete", TOPIC)
        create_held_topic(node, "billing,weir-sql.total")
        append_segments(node, 1)
        expect_holds(node, 0, {"billing": None, "weir-sql.total": 0})

    def test_lower_version_of_a_view_counts(self):
        """Fails if the offsets of the version that serves reads hide those of a rebuild that has not begun."""
        node = self.start_node(*FAST_RETENTION)
        node.create_topic(TOPIC)
        node.query(f"CREATE SOURCE s (n int) WITH (topic = '{TOPIC}')", "CREATE MATERIALIZED VIEW v AS SELECT count(*) FROM s")
        node.produce_lines(TOPIC, ['{"n":1}'] * 3)
        retry(lambda: published(node), {"v": 3})
        node.query("CREATE OR REPLACE MATERIALIZED VIEW v AS SELECT sum(n) FROM s; ALTER MATERIALIZED VIEW v PAUSE")
        node.query("CREATE MATERIALIZED VIEW w AS SELECT max(n) FROM s")  # published after v in each round
        retry(lambda: published(node), {"v": 0, "w": 3})
        node.query("ALTER MATERIALIZED VIEW v RESUME")
        retry(lambda: published(node), {"v": 3, "w": 3})

    def test_undo_of_an_adoption_names_held_topics(self):
        node = self.start_node()
        create_held_topic(node, "billing")
        node.stop()
        output_of([node.weir, "adopt", node.work / "data/log"])
        undo = subprocess.run([node.weir, "adopt", "--undo", node.work / "data/log"], capture_output=True, text=True, check=True)
        self.assertIn(f"even if they are unread: {TOPIC}", undo.stderr)

    def test_kafka_shows_the_lag_of_a_view(self):
        kafka = self.enterContext(Kafka()).create()
        kafka.command("topic", "create", TOPIC, "--partitions", "2")
        values = kafka.work / "values"
        values.write_text('{"n":1}\n' * 5)
        kafka.command("produce", TOPIC, values)
        file = kafka.work / "objects.sql"
        file.write_text(
            f"CREATE SOURCE s (n int) WITH (topic = '{TOPIC}'); CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM s"
        )
        runner = self.start_sql_runner(file, kafka.bootstrap)
        retry(lambda: published(runner), {"total": 5})
        tool = ("org.apache.kafka.tools.consumer.group.ConsumerGroupCommand", "--bootstrap-server", kafka.bootstrap)
        self.assertRegex(
            output_of(java("broker", *tool, "--describe", "--all-groups", version=NEWEST)), r"weir-sql\.total +events +1 "
        )
        runner.query("DROP MATERIALIZED VIEW total")
        self.assertNotIn("weir-sql.total", kafka.command("group", "list"))
