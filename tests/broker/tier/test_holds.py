"""Retention that waits for named readers, on one node."""

import json

from holding import (
    FAST_RETENTION,
    ONE_HOUR,
    SEGMENT,
    commit,
    create_held_topic,
    describe,
    expect_holds,
    holds,
    published,
    sql_groups,
)
from numbered import append_segments
from support.node import NodeTest, temporary_directory
from support.waiting import Failure, eventually
from tiered import TOPIC, Bucket, alter_topic, doctor, metric, wait_until_tiered

SOURCE = f"CREATE SOURCE {TOPIC} (n int) WITH (topic = '{TOPIC}')"
COUNT = f"SELECT count(*) AS records FROM {TOPIC}"


def numbers(count):
    return [f'{{"n":{number}}}' for number in range(count)]


class Holds(NodeTest):
    def test_slowest_named_reader_holds(self):
        """Fails if a named reader is overtaken, or if another group, or a reader that has passed the records, holds them."""
        node = self.start_node(*FAST_RETENTION)
        create_held_topic(node, "billing, ship-*")
        end = append_segments(node, 4)
        expect_holds(node, 0, {"billing": None})
        for group, offset in ("other", 0), ("ship-a", SEGMENT + 1), ("billing", 3 * SEGMENT):
            commit(node, group, offset)
        expect_holds(node, SEGMENT, {"billing": 3 * SEGMENT, "ship-a": SEGMENT + 1})
        held = {name: hold["held_bytes"] for name, hold in holds(node).items()}
        self.assertAlmostEqual(held["ship-a"] / held["billing"], 3, places=2)
        self.assertEqual(metric(node, "weir_retention_held_bytes"), sum(held.values()))
        query = "SELECT reader, held_bytes FROM weir.retention_holds WHERE remaining_time > INTERVAL '30 minutes'"
        self.assertEqual(dict(node.sql(query)["rows"]), held)
        self.assertEqual(len(node.request(f"/api/topics/{TOPIC}/partitions")["partitions"][0]["holds"]), 2)
        self.assertRegex(node.command("topic", "describe", TOPIC), r"0 +ship-a +601 +1\.8 MiB +5\d min")
        overtaken = [one for one in doctor(node) if "retention" in str(one) and "group " in str(one)]
        self.assertEqual(["group other" in str(one) for one in overtaken], [True], overtaken)
        node.restart()
        expect_holds(node, SEGMENT, {"billing": 3 * SEGMENT, "ship-a": SEGMENT + 1})
        node.command("group", "delete", "ship-a")
        commit(node, "billing", end)
        eventually(lambda: describe(node)["start"], end)
        self.assertEqual(metric(node, "weir_retention_broken_holds_total"), 0)

    def test_limits_break_a_hold_and_are_reported(self):
        node = self.start_node(*FAST_RETENTION)
        create_held_topic(node, "billing")
        end = append_segments(node, 4)
        commit(node, "billing", 5)
        alter_topic(node, TOPIC, "weir.retention.hold.max.bytes=1500000")
        eventually(lambda: describe(node)["start"], SEGMENT)
        loss = "offsets 5 to 599 were deleted before it read them, because weir.retention.hold.max.bytes was reached"
        self.assertEqual(holds(node)["billing"]["last_loss"], loss)
        self.assertIn(f"the retention hold of billing is broken: {loss}", node.log)
        alter_topic(node, TOPIC, "weir.retention.hold.max.ms=1")
        eventually(lambda: holds(node)["billing"]["lost_records"], end - 5)
        self.assertEqual(metric(node, "weir_retention_broken_holds_total"), 2)

    def test_invalid_options_are_rejected(self):
        node = self.start_node()
        node.create_topic(TOPIC)
        many = ",".join(f"g{number}" for number in range(101))
        for error, readers, limits in (
            ("requires a limit", "a", []),
            ("only at the end", "a*b", [ONE_HOUR]),
            ("more than 100", many, [ONE_HOUR]),
        ):
            with self.assertRaisesRegex(Failure, error):
                alter_topic(node, TOPIC, f"weir.retention.readers={readers}", *limits)
        with self.assertRaisesRegex(Failure, "requires a limit"):
            create_held_topic(node, "a", "weir.retention.hold.max.ms=-1", topic="new")

    def test_hold_applies_to_the_bucket(self):
        bucket = Bucket(self.enterContext(temporary_directory()))
        node = self.start_node(*bucket.overrides, *FAST_RETENTION)
        create_held_topic(node, "billing", "remote.storage.enable=true")
        append_segments(node, 3)
        wait_until_tiered(node, TOPIC)
        expect_holds(node, 0, {"billing": None})
        self.assertEqual(len(bucket.segments()), 3)
        commit(node, "billing", 2 * SEGMENT)
        eventually(lambda: len(bucket.segments()), 1)


class Objects(NodeTest):
    def test_group_follows_its_object(self):
        """Fails if a group is missing or remains after a statement has returned, or if a paused view loses records."""
        node = self.start_node(*FAST_RETENTION)
        create_held_topic(node, "weir-sql.*")
        node.query(SOURCE, f"CREATE MATERIALIZED VIEW total AS {COUNT}", "CREATE MATERIALIZED VIEW copy AS SELECT * FROM total")
        self.assertEqual(sql_groups(node), ["total"])
        node.produce_lines(TOPIC, numbers(3))
        eventually(lambda: describe(node)["start"], 3)
        node.query("ALTER MATERIALIZED VIEW total PAUSE")
        node.produce_lines(TOPIC, numbers(4))
        node.query("ALTER MATERIALIZED VIEW total RENAME TO renamed")
        self.assertEqual(sql_groups(node), ["renamed"])
        expect_holds(node, 3, {"weir-sql.renamed": 3})
        with self.assertRaisesRegex(Failure, "INVALID_GROUP_ID"):
            node.command("group", "reset", "weir-sql.renamed", "--to-latest", "--execute")
        node.query("ALTER MATERIALIZED VIEW renamed RESUME")
        eventually(lambda: node.query("SELECT * FROM copy"), ["7"])
        node.query("DROP MATERIALIZED VIEW renamed CASCADE")
        self.assertEqual(sql_groups(node), [])

    def test_hold_survives_a_restore(self):
        """Fails if retention deletes the restored records before the object has published its offsets."""
        node = self.start_node(*FAST_RETENTION)
        create_held_topic(node, "weir-sql.copy*")
        node.query(SOURCE, f"CREATE MATERIALIZED VIEW total AS {COUNT}")
        node.query(f"CREATE SINK copy AS SELECT n FROM {TOPIC} WITH (topic = 'out'); ALTER SINK copy PAUSE")
        node.produce_lines(TOPIC, numbers(5))
        node.command("backup", "--to", node.work / "backup")
        saved = json.loads((node.work / "backup/backup.json").read_text())["groups"]
        self.assertEqual([group["name"] for group in saved], ["weir-sql.copy"])
        restored = self.start_node(*FAST_RETENTION, "log.retention.check.interval.ms=1")
        restored.command("restore", node.work / "backup")
        expect_holds(restored, 0, {"weir-sql.copy": 0})
        restored.command("recovery", "finish")
        restored.query("ALTER SINK copy RESUME")
        eventually(lambda: [value for _, value in restored.sink_records("out")], numbers(5))

    def test_object_that_has_never_run_reports_its_gap(self):
        """Fails if a sink without stored positions continues at the log start in silence."""
        node = self.start_node(*FAST_RETENTION)
        node.create_topic(TOPIC, 3)
        node.query(SOURCE, f"CREATE SINK copy AS SELECT n FROM {TOPIC} WITH (topic = 'out'); ALTER SINK copy PAUSE")
        values = node.work / "values"
        values.write_text("\n".join(numbers(5)))
        node.command("produce", TOPIC, values, "--partition", "2")
        node.command("topic", "delete-records", TOPIC, "--partition", "2", "--before", "2")
        gap = "partition 2: offsets 0 to 1 were deleted before they were read"
        self.assertIn(gap, node.psql("ALTER SINK copy RESUME").stderr)
        eventually(lambda: [value for _, value in node.sink_records("out")], numbers(5)[2:])
        self.assertIn(gap, str(node.objects()["copy"]))

    def test_deployments_keep_their_groups_apart(self):
        """Fails if an object overwrites or deletes the group of another with the same name."""
        node = self.start_node(*FAST_RETENTION)
        node.create_topic(TOPIC)
        node.query(SOURCE, f"CREATE MATERIALIZED VIEW total AS {COUNT}", "ALTER MATERIALIZED VIEW total PAUSE")
        node.produce_lines(TOPIC, numbers(3))
        file = node.work / "objects.sql"
        file.write_text(f"{SOURCE}; CREATE MATERIALIZED VIEW total AS {COUNT}")
        runner = self.start_sql_runner(file, node.bootstrap)
        other = "total@" + next(runner.work.glob("data/**/member")).read_text().split()[0]
        eventually(lambda: published(node), {"total": 0, other: 3})
        runner.query("DROP MATERIALIZED VIEW total")
        self.assertEqual(sql_groups(node), ["total"])
