"""Readers see captured tables only between transactions, and only with complete columns."""

import contextlib
import json
import re
import signal
import time

from kafka_support import produce
from postgres_source_support import PostgresSourceTest
from support.waiting import Failure

CHECKPOINTS = "__weir_source.db"
TRANSFERS = """DO $$ BEGIN FOR i IN 1..150 LOOP
  UPDATE debit SET n = n + i WHERE id = i % 40; UPDATE credit SET n = n - i WHERE id = i % 40; COMMIT; PERFORM pg_sleep(0.01);
END LOOP; END $$"""


class CutTest(PostgresSourceTest):
    def create_books(self, options=""):
        self.pg(
            "CREATE TABLE debit (id int PRIMARY KEY, n int); CREATE TABLE credit (LIKE debit INCLUDING ALL)",
            "INSERT INTO debit SELECT i, i FROM generate_series(0, 39) i; INSERT INTO credit SELECT id, -n FROM debit",
        )
        self.create_source("debit, credit", options)

    def to_postgres(self, options=""):
        return f"WITH (connector = 'postgres', url = '{self.server.url(self.database)}'{options})"

    def expect(self, select, rows):
        self.eventually(lambda: self.node.query(select), rows)

    def expect_in_postgres(self, select, rows):
        self.eventually(lambda: self.pg(select), rows, ignoring=(Failure,))

    def checkpoints(self):
        return [value for _, value in self.node.sink_records(CHECKPOINTS)]

    def cuts(self):
        """For each checkpoint, the end offset and the number of complete columns of each table, which is 0 if it lacks rows."""
        texts = [json.loads(value.partition("\n")[0])["cut"] for value in self.checkpoints()]
        cuts = [[table.split(" ") for table in text.split(";")[1:]] for text in texts]
        return [[(int(end), int(has_rows) * len(columns) // 5) for _, _, end, has_rows, columns, _ in cut] for cut in cuts]

    def expect_complete_columns(self, *counts):
        self.eventually(lambda: [tuple(columns for _, columns in cut) for cut in self.cuts()[-1:]], [counts])

    @contextlib.contextmanager
    def blocked_snapshots(self):
        """A snapshot waits for the transactions that were open at its start."""
        sleeper = "FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
        with self.background("psql", "-c", "SELECT pg_current_xact_id(), pg_sleep(600)"):
            self.expect_in_postgres(f"SELECT count(*) {sleeper}", ["1"])
            try:
                yield
            finally:
                self.pg(f"SELECT pg_terminate_backend(pid, 60000) {sleeper}")


class Checkpoints(CutTest):
    def records(self, table):
        lines = self.node.command("consume", f"db.public.{table}", "--read-committed", "--json").splitlines()
        return [json.loads(line) for line in lines]

    def pause_with_old_checkpoint(self):
        self.node.query("ALTER SOURCE db PAUSE")
        produce(
            self.node, CHECKPOINTS, [{"key": "db", "value": re.sub(r',"(cut|definition)":[^}]*', "", self.checkpoints()[-1])}]
        )

    def test_every_cut_is_a_commit(self):
        # Property: the books balance at each complete cut. Fails if a cut is inside a transaction or TRUNCATE, or counts as
        # complete during a first snapshot, after a lost slot, or after a rewrite that has no events.
        self.create_books(", snapshot_chunk_rows = 2")
        self.pg(TRANSFERS)
        self.expect_complete_columns(2, 2)
        self.node.query("ALTER SOURCE db SNAPSHOT debit")
        for change in (
            TRANSFERS,
            "ALTER TABLE debit ALTER n TYPE int USING n * 2; UPDATE credit SET n = n * 2",
            "TRUNCATE credit; INSERT INTO credit SELECT id + 1, -n FROM debit",
        ):
            self.pg(change)
            self.assert_same("SELECT * FROM {}credit")
            self.expect_complete_columns(2, 2)
        self.node.stop(signal.SIGKILL)
        self.eventually(lambda: self.slots("active"), ["f"])
        self.slots("pg_drop_replication_slot(slot_name)")
        self.pg("DELETE FROM debit WHERE id < 9; DELETE FROM credit WHERE id < 10")
        self.node.start()
        self.assert_same("SELECT * FROM {}credit")
        self.expect_complete_columns(2, 2)

        cuts, topics = self.cuts(), [self.records("debit"), self.records("credit")]
        self.assertEqual(cuts[0], [(0, 0), (0, 0)])
        self.assertTrue(all(records[-1]["offset"] < end for records, (end, _) in zip(topics, cuts[-1], strict=True)))
        for cut in (cut for cut in cuts if all(columns == 2 for _, columns in cut)):
            total = 0
            for records, (end, _) in zip(topics, cut, strict=True):
                rows = {str(record["key"]): record["value"] for record in records if record["offset"] < end}
                total += sum(json.loads(value)["after"]["n"] for value in rows.values() if value)
            self.assertEqual(total, 0, cut)

    def test_changes_without_a_snapshot(self):
        # Property: a constraint, a longer limit, VACUUM FULL and an empty partition leave everything complete, unlike a
        # partition with rows. Fails if routine maintenance holds the readers, or rows are missing from a complete table.
        self.pg(
            "CREATE TABLE t (id int PRIMARY KEY, a varchar(5)); CREATE TABLE p (id int PRIMARY KEY) PARTITION BY LIST (id)",
            "CREATE TABLE p2 (id int PRIMARY KEY); INSERT INTO p2 VALUES (2)",
        )
        self.create_source("t, p")
        self.expect_complete_columns(2, 1)
        changes = ["ALTER TABLE t ALTER a SET NOT NULL", "ALTER TABLE t ALTER a TYPE text", "VACUUM FULL t"]
        with self.blocked_snapshots():
            for i, change in enumerate([*changes, "CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1)"]):
                self.pg(change, f"INSERT INTO t VALUES ({i}, 'x')")
                self.assert_same("SELECT * FROM {}t")
                self.expect_complete_columns(2, 1)
            self.pg("ALTER TABLE p ATTACH PARTITION p2 FOR VALUES IN (2)", "DELETE FROM t")
            self.expect_complete_columns(2, 0)
        self.expect_complete_columns(2, 1)

    def test_old_checkpoint_and_lost_topic(self):
        # Property: an idle source adds a cut to a checkpoint of version 0.3.0 without a snapshot, and a recreated topic is
        # incomplete until it has been filled. Fails if readers would wait for ever, or take the empty topic for the table.
        self.create_books()
        self.expect_complete_columns(2, 2)
        self.pause_with_old_checkpoint()
        self.node.command("topic", "delete", "db.public.credit")
        with self.blocked_snapshots():
            self.node.query("ALTER SOURCE db RESUME")
            self.eventually(lambda: '"cut"' in self.checkpoints()[-1])
            self.assertRegex(self.checkpoints()[-1], r"debit \S+ 4\d 1 \S{10} ;db.public.credit \S+ 0 0 ")
        self.assert_same("SELECT * FROM {}credit")

    def test_a_job_waits_for_the_first_cut(self):
        # Property: a job that starts at a checkpoint of version 0.3.0 shows no part of a transaction while its source connects,
        # for at least 10 seconds. Fails if it reads without cuts at once.
        self.create_books()
        self.node.command("topic", "create", "gaps", "--config", "message.timestamp.type=LogAppendTime")
        self.node.query(
            "CREATE SINK gaps AS SELECT sum(n) AS gap FROM (SELECT n FROM db.debit UNION ALL SELECT n FROM db.credit) u "
            "WITH (topic = 'gaps')"
        )
        self.eventually(lambda: self.node.sink_records("gaps"))
        self.node.query("ALTER SINK gaps PAUSE")
        self.pause_with_old_checkpoint()
        delete = [{"key": self.node.sink_records("db.public.debit")[5][0], "value": None}]
        produce(self.node, "db.public.debit", delete)
        wait_ends_ms = time.time() * 1000 + 10_000
        self.node.query("ALTER SINK gaps RESUME")
        # A job that starts later has read the first half.
        self.node.query("CREATE SOURCE raw (op text) WITH (topic = 'db.public.debit')")
        self.node.query("CREATE MATERIALIZED VIEW later AS SELECT count(*) FROM raw", "REFRESH MATERIALIZED VIEW later")
        self.expect("SELECT count(*) FROM db.debit", ["39"])
        produce(self.node, "db.public.credit", delete)
        self.pg("UPDATE debit SET n = 1000 WHERE id = 0; UPDATE credit SET n = 0 WHERE id = 0")
        self.node.query("ALTER SOURCE db RESUME")
        self.eventually(lambda: self.node.sink_records("gaps")[-1][1], '{"gap":1000}')
        *earlier, _ = map(json.loads, self.node.command("consume", "gaps", "--read-committed", "--json").splitlines())
        self.assertEqual([record["value"] for record in earlier if record["timestamp"] < wait_ends_ms], ['{"gap":0}'])

    def test_backup(self):
        # Property: restored tables can be read while their source is paused, and follow it afterwards. Fails if a cut keeps the
        # IDs or offsets of the original topics.
        self.create_books(", snapshot_chunk_rows = 10")
        self.node.query("CREATE MATERIALIZED VIEW saved AS SELECT count(*) FROM db.debit")
        self.expect_complete_columns(2, 2)
        backup = self.node.work / "backup"
        self.node.command("backup", backup)
        self.node.stop(signal.SIGTERM)
        self.node = self.start_node()
        self.node.command("restore", backup, "--no-sql")
        self.node.command("restore", backup, "--resume")
        self.assertEqual(self.cuts()[-1], [(40, 2), (40, 2)])
        self.eventually(lambda: self.node.query("SELECT * FROM saved"), ["40"], ignoring=(Failure,))
        self.node.query("CREATE MATERIALIZED VIEW added AS SELECT count(*) FROM db.credit")
        self.expect("SELECT * FROM added", ["40"])
        self.pg("DELETE FROM debit WHERE id = 0; DELETE FROM credit WHERE id = 0")
        self.node.query("ALTER SOURCE db RESUME")
        self.expect("SELECT * FROM saved, added", ["39|39"])


class Readers(CutTest):
    def test_transfers(self):
        # Property: balanced transfers never show a gap in a sink, an alert, or a sink over two views. Fails if a reader sees one
        # table ahead of the other, also during the snapshot.
        self.create_books(", snapshot_chunk_rows = 4")
        gap = "SELECT sum(n) AS gap FROM (SELECT n FROM {} UNION ALL SELECT n FROM {}) u HAVING sum(n) <> 0"
        self.node.query(
            f"CREATE SINK direct AS {gap.format('db.debit', 'db.credit')} WITH (topic = 'direct', transactional = true)",
            f"CREATE ALERT unbalanced AS {gap.format('db.debit', 'db.credit')} KEY (gap)",
            "CREATE MATERIALIZED VIEW debits AS SELECT sum(n) AS n FROM db.debit",
            "CREATE MATERIALIZED VIEW credits AS SELECT sum(n) AS n FROM db.credit",
            f"CREATE MATERIALIZED VIEW gaps AS {gap.format('debits', 'credits')}",
            "CREATE SINK chained FROM gaps WITH (topic = 'chained', transactional = true)",
        )
        self.pg(TRANSFERS, TRANSFERS, "INSERT INTO debit VALUES (-1, 1000000)")
        for topic in ("direct", "chained"):
            records = self.eventually(lambda topic=topic: self.node.sink_records(topic))
            self.assertEqual([value for _, value in records], ['{"gap":1000000}'])
        firings = self.eventually(lambda: self.node.firings("unbalanced"))
        self.assertEqual(["1000000" in firing for firing in firings], [True])

    def test_large_transaction(self):
        # Property: a transaction of many batches reaches a target, a topic and an alert as a whole, also across a kill. Fails if
        # the end of a Kafka transaction is taken for a cut.
        self.pg("CREATE TABLE t (id int PRIMARY KEY, filler text); INSERT INTO t VALUES (0)")
        self.pg("CREATE TABLE copied (id int PRIMARY KEY, xid xid8 DEFAULT pg_current_xact_id())")
        self.create_source("t")
        self.node.query(
            f"CREATE SINK copied AS SELECT id FROM db.t {self.to_postgres()}",
            "CREATE SINK counts AS SELECT count(*) AS n FROM db.t WITH (topic = 'counts', transactional = true)",
            "CREATE ALERT counted AS SELECT count(*) AS n FROM db.t HAVING count(*) > 1 KEY (n)",
        )
        self.expect_in_postgres("SELECT count(*) FROM copied", ["1"])
        self.eventually(lambda: self.node.sink_records("counts"))
        self.pg("INSERT INTO t SELECT i, repeat('x', 1000) FROM generate_series(1, 20000) i")
        self.eventually(lambda: self.status()["records"] > 1, poll_seconds=(0.01, 0.01))
        self.node.restart()
        self.expect_in_postgres("SELECT count(*), count(DISTINCT xid) FROM copied", ["20001|2"])
        self.eventually(lambda: [json.loads(value)["n"] for _, value in self.node.sink_records("counts")], [1, 20001])
        self.eventually(lambda: ["20001" in firing for firing in self.node.firings("counted")], [True])
        self.assertEqual(["20001" in row for row in self.node.query("BACKTEST ALERT counted")[1:]], [True])

    def test_migration_during_blocked_snapshots(self):
        # Property: a target gets no delete and no NULL from a first snapshot, a rename or a new type, and readers of other
        # columns continue. Fails if the end of a topic is taken for the end of a snapshot.
        self.pg(
            "CREATE TABLE t (id int PRIMARY KEY, a int); INSERT INTO t VALUES (1, 1), (2, 2)",
            "CREATE TABLE copied (id int PRIMARY KEY, v text NOT NULL, note text); CREATE TABLE u (id int PRIMARY KEY)",
            "INSERT INTO copied SELECT id, a, 'kept' FROM t",
        )
        self.create_source("u")
        self.wait_for_state("running")
        target = self.to_postgres(", existing_rows = 'delete', on_error = 'stop'")
        sink = "CREATE OR REPLACE SINK copied AS SELECT id, {}::text AS v FROM db.t " + target
        with self.blocked_snapshots():
            self.create_source("u, t", verb="CREATE OR REPLACE")
            self.node.query(sink.format("a"), "CREATE MATERIALIZED VIEW ids AS SELECT max(id) FROM db.t")
            self.pg("INSERT INTO t VALUES (3, 3)")
            self.wait_for_warning("earlier transactions")
        self.expect_in_postgres("SELECT count(*), count(note) FROM copied", ["3|2"])
        for row, change in ((4, "RENAME a TO b"), (5, "ALTER b TYPE text USING 'x' || b")):
            with self.blocked_snapshots():
                self.pg(f"ALTER TABLE t {change}", f"INSERT INTO t VALUES ({row}, '0')")
                self.wait_for_warning("has stopped")
                self.node.query(f"ALTER SOURCE db REFRESH; {sink.format('b')}")
                self.expect("SELECT * FROM ids", [str(row)])
                self.assertEqual(self.pg("SELECT count(*) FROM copied"), [str(row - 1)])
            self.expect_in_postgres("SELECT id, v FROM copied ORDER BY 1", self.pg("SELECT * FROM t ORDER BY 1"))
        self.assertEqual(self.pg("SELECT count(note) FROM copied"), ["2"])

    def test_warn(self):
        # Property: with on_schema_change = 'warn', a view continues with a warning until the snapshot. Fails if it is held, or
        # is outdated in silence.
        self.create_books(", on_schema_change = 'warn'")
        self.node.query("CREATE MATERIALIZED VIEW v AS SELECT sum(n) FROM db.debit")
        self.expect("SELECT * FROM v", ["780"])
        self.pg("ALTER TABLE debit ALTER n TYPE int USING 0", "INSERT INTO debit VALUES (-1, 1)")
        self.expect("SELECT * FROM v", ["781"])
        for relation in ("v", "db.debit"):
            self.assertIn("ALTER SOURCE db SNAPSHOT debit", self.node.psql(f"SELECT * FROM {relation}").stderr)
        self.node.query("ALTER SOURCE db SNAPSHOT debit")
        self.expect("SELECT * FROM v", ["1"])
        self.eventually(lambda: self.node.psql("SELECT * FROM v").stderr, "")

    def test_unreadable_rows_are_not_replaced(self):
        # Property: sinks that replace their target's rows delete none while the newest record of a key is unreadable, also
        # through a view and after a restart. Fails if a skipped record is taken for a deleted row.
        self.pg("CREATE TABLE copied (id int PRIMARY KEY, n int); INSERT INTO copied VALUES (1, 0), (2, 0), (3, 0), (4, 0)")
        self.node.create_topic("t")
        self.node.produce("t", [{"key": i, "value": value} for i, value in ((1, {"n": 1}), (2, {"n": "x"}), (3, "{"))])
        self.node.query(
            "CREATE SOURCE t (id int PRIMARY KEY, n int) WITH (topic = 't', format = 'json')",
            "CREATE SINK ids AS SELECT id, 0 AS n FROM t WITH (topic = 'ids')",
            "CREATE MATERIALIZED VIEW v AS SELECT * FROM t",
            "CREATE SINK copied FROM v " + self.to_postgres(", existing_rows = 'delete'"),
        )
        self.eventually(lambda: len(self.node.sink_rows("ids")), 2)
        self.node.query("CREATE OR REPLACE SINK ids AS SELECT id, n FROM t WITH (topic = 'ids')")
        self.eventually(lambda: len(self.node.sink_records("ids")), 3)
        self.node.restart(signal.SIGTERM)
        self.eventually(lambda: "does not replace the rows" in self.node.psql("SHOW CONNECTORS").stderr)
        self.assertIn("leaves 2 rows outdated or missing", self.node.psql("SELECT * FROM v").stderr)
        self.assertEqual(self.pg("SELECT count(*) FROM copied"), ["4"])
        self.assertEqual(len(self.node.sink_rows("ids")), 2)
        self.node.produce("t", [{"key": 2, "value": None}, {"key": 3, "value": {"n": 3}}])
        self.expect_in_postgres("SELECT * FROM copied ORDER BY 1", ["1|1", "3|3"])
        self.eventually(lambda: [row[1] for row in self.node.sink_rows("ids")], ["1", "3"])
