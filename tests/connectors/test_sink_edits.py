"""Edits of sinks and alerts, which neither lose nor repeat output."""

import json

from support.http_target import HttpTarget
from support.node import NodeTest
from support.waiting import Failure

REPEATS = "would write rows again"


class SinkEdits(NodeTest):
    def setUp(self):
        self.target = self.enterContext(HttpTarget())
        self.node = self.start_node()
        self.node.query("CREATE TABLE events (n int) WITH (partitions = 1)")

    def sink(self, body="FROM events", options=""):
        return f"CREATE OR REPLACE SINK out {body} WITH (connector = 'http', url = '{self.target.url}/in'{options})"

    def insert(self, *numbers):
        self.node.query("INSERT INTO events VALUES " + ", ".join(f"({n})" for n in numbers))

    def expect(self, *numbers):
        self.eventually(lambda: [item["n"] for item in self.target.items()], list(numbers))

    def copied(self):
        """A tombstone counts as -1."""
        return sorted(json.loads(value)["n"] if value else -1 for _, value in self.node.sink_records("copy"))

    def move_service(self):
        """Returns the old one, which responds with 404 from now on."""
        old, self.target = self.target, self.enterContext(HttpTarget())
        old.respond = lambda _: (404, {})
        return old

    def test_a_corrected_url_gets_the_backlog(self):
        """Fails if the new URL misses rows whose records are gone, or gets those that the old one has accepted."""
        self.node.query(self.sink())
        self.insert(1)
        self.expect(1)
        old = self.move_service()
        self.insert(2, 3)
        self.eventually(lambda: old.requests[-1][-1], 404)
        self.node.command("topic", "delete-records", "events", "--before", "3")
        self.node.query(self.sink())
        self.insert(4)
        self.expect(2, 3, 4)

    def test_another_url_does_not_lower_a_total(self):
        total = "AS SELECT n > 0 AS k, sum(n) AS n FROM events GROUP BY 1"
        self.insert(100)
        self.node.query(self.sink(total))
        self.eventually(lambda: self.target.items()[-1:], [{"_op": "upsert", "k": True, "n": 100}])
        self.node.command("topic", "delete-records", "events", "--before", "end")
        self.assertRaisesRegex(Failure, "lacks offsets 0 to 0", self.node.query, "ALTER SINK out REBUILD")
        self.move_service()
        with self.assertRaisesRegex(Failure, "keep_history"):
            self.node.query(self.sink(total))
        self.node.query(self.sink(total, ", on_change = 'keep_history'"))
        self.insert(7)
        self.eventually(self.target.items, [{"_op": "upsert", "k": True, "n": 107}])
        second = self.sink(total).replace("SINK out", "SINK second").replace("/in'", "/in?second'")
        self.assertRaisesRegex(Failure, "rows of an earlier sink", self.node.query, second)
        self.node.query("DROP SINK out")
        for statement in (self.sink(total), self.sink(total).replace("127.0.0.1", "localhost")):
            self.assertRaisesRegex(Failure, "rows of an earlier sink", self.node.query, statement)

    def test_a_new_sink_does_not_lower_a_total(self):
        """Fails if a sink overwrites the topic of a dropped one from fewer records, or is rejected although it has them all."""
        total = "CREATE SINK {} AS SELECT n > 0 AS k, sum(n) AS n FROM events GROUP BY 1 WITH (topic = 'copy')"
        self.insert(100)
        self.node.query(total.format("a"))
        self.eventually(self.copied, [100])
        self.node.query("DROP SINK a", total.format("b"), "DROP SINK b")
        self.node.command("topic", "delete-records", "events", "--before", "end")
        self.insert(7)
        self.assertRaisesRegex(Failure, "lacks offsets 0 to 0", self.node.query, total.format("c"))
        self.node.query("DROP TABLE events", "CREATE TABLE public.events (n int)")
        self.assertRaisesRegex(Failure, "rows of an earlier sink", self.node.query, total.format("c"))
        self.node.command("topic", "delete", "copy")
        self.node.query(total.format("c"))

    def test_a_stopped_sink_does_not_lower_a_total(self):
        """Fails if a sink follows a view that was rebuilt with loss while FORCE had stopped the sink."""
        view = "CREATE MATERIALIZED VIEW total AS SELECT n > 0 AS k, sum(n) AS n FROM events GROUP BY 1"
        drop, resume = "DROP MATERIALIZED VIEW total FORCE", "ALTER SINK copy RESUME"
        self.insert(100)
        self.node.query(view, "CREATE SINK copy FROM total")
        self.eventually(self.copied, [100])
        self.node.query(drop, view, resume)
        self.node.command("topic", "delete-records", "events", "--before", "end")
        edited = view.replace("n > 0", "n > 1")
        self.assertRaisesRegex(Failure, "cannot compute again", self.node.sql, f"{drop}; {edited}; {resume}")
        self.node.query(drop, view)
        self.insert(7)
        for statement in (resume, "CREATE OR REPLACE SINK copy FROM total", "DROP SINK copy; CREATE SINK copy FROM total"):
            self.assertRaisesRegex(Failure, "cannot compute", self.node.sql, statement)
        self.assertNotIn(7, self.copied())
        self.node.query("ALTER SINK copy ACCEPT", resume)
        self.eventually(lambda: 7 in self.copied())

    def test_a_stopped_sink_resumes_from_its_own_state(self):
        self.insert(100)
        self.node.query("CREATE SINK copy AS SELECT n > 0 AS k, sum(n) AS n FROM events GROUP BY 1")
        self.eventually(self.copied, [100])
        self.node.command("topic", "delete-records", "events", "--before", "end")
        self.node.query(
            "DROP TABLE events FORCE", "CREATE TABLE events (n int) WITH (topic = 'events')", "ALTER SINK copy RESUME"
        )
        self.insert(7)
        self.eventually(self.copied, [100, 107])

    def test_one_request_that_drops_and_creates_a_sink_accepts_no_loss(self):
        view = "CREATE OR REPLACE MATERIALIZED VIEW total AS SELECT n > {} AS k, sum(n) AS n FROM events GROUP BY 1"
        self.insert(100)
        self.node.query(view.format(0), "CREATE SINK copy FROM total")
        self.eventually(self.copied, [100])
        self.node.command("topic", "delete-records", "events", "--before", "end")
        again = "DROP SINK copy; CREATE SINK copy FROM total"
        self.node.query(again, view.format(1))
        self.assertRaisesRegex(Failure, "cannot compute", self.node.sql, again)

    def test_the_input_of_a_waiting_sink_is_not_dropped_unnoticed(self):
        """Fails if a sink freezes while it reports that it runs, or then takes its new input without ACCEPT."""
        view = "CREATE MATERIALIZED VIEW {} AS SELECT n > 0 AS k, sum(n) AS n FROM events GROUP BY 1"
        self.insert(100)
        self.node.query(view.format("total"), self.sink("FROM total"))
        self.eventually(lambda: self.target.items()[-1:], [{"_op": "upsert", "k": True, "n": 100}])
        self.node.command("topic", "delete-records", "events", "--before", "end")
        self.insert(7)
        self.node.query(view.format("recent"), self.sink("FROM recent"))
        self.assertRaisesRegex(Failure, "until an edit is accepted", self.node.query, "DROP MATERIALIZED VIEW total")
        self.node.query("DROP MATERIALIZED VIEW total FORCE")
        self.eventually(lambda: self.node.objects()["out"]["state"], "stopped")
        self.assertRaisesRegex(Failure, "cannot compute", self.node.query, self.sink("FROM recent"))
        self.node.query(view.format("total"))
        self.assertRaisesRegex(Failure, "cannot compute", self.node.query, self.sink("FROM total"))
        self.node.query("ALTER SINK out ACCEPT", "ALTER SINK out RESUME")
        self.eventually(lambda: self.target.items()[-1:], [{"_op": "upsert", "k": True, "n": 7}])

    def test_a_new_sink_keeps_the_rows_from_after_a_backup(self):
        sink = self.sink("AS SELECT n, count(*) FROM events GROUP BY 1")
        self.node.query(sink)
        backup, restored = self.node.work / "backup", self.start_node()
        self.node.command("backup", "--to", str(backup))
        self.insert(1)
        self.eventually(lambda: self.target.items()[-1:], [{"_op": "upsert", "n": 1, "count": 1}])
        restored.command("restore", str(backup))
        (change,) = restored.request("/sql", sink.replace("count(*)", "count(*), max(n)"))["changes"]
        self.assertEqual(change["action"], "waiting")
        restored.query(sink, sink.replace("/in'", "/elsewhere'"))
        self.assertRaisesRegex(Failure, "before a recovery", restored.query, sink)
        restored.query("DROP SINK out FORCE")
        self.assertRaisesRegex(Failure, "before a recovery", restored.query, sink)

    def test_a_table_that_starts_empty_does_not_empty_a_target(self):
        """Fails if the rows count as computable because the topic of the dropped table still has their records."""
        sink = self.sink("AS SELECT n, count(*) FROM events GROUP BY 1")
        self.insert(1)
        self.node.query(sink)
        self.eventually(lambda: self.target.items()[-1:], [{"_op": "upsert", "n": 1, "count": 1}])
        for table in ("CREATE TABLE events (n int, note text)", "CREATE TABLE public.events (n int)"):
            self.node.query("DROP TABLE events CASCADE", table)
            self.assertEqual(self.node.query("SELECT count(*) FROM events"), ["0"])
            self.assertRaisesRegex(Failure, "rows of an earlier sink", self.node.query, sink)

    def test_two_sinks_do_not_void_each_other(self):
        first = self.sink("AS SELECT n, count(*) FROM events WHERE n = 1 GROUP BY 1")
        second = first.replace("SINK out", "SINK second").replace("n = 1", "n = 2")
        self.assertRaisesRegex(Failure, "another sink at its URL", self.node.sql, f"{first}; {second}")
        self.node.query(first)
        self.assertRaisesRegex(Failure, "another sink at its URL", self.node.sql, second)
        self.node.query(second.replace("/in'", "/in?part=2'"), "ALTER SINK out REBUILD")

    def test_a_restore_keeps_what_dropped_sinks_have_read(self):
        """Fails if the renumbered offsets hide a loss, or a restore of all records counts as one."""
        self.node.query("CREATE TABLE whole (n int)", "INSERT INTO whole VALUES (1)")
        self.insert(100)
        lossy, whole = (f"CREATE SINK of_{t} AS SELECT n, count(*) FROM {t} GROUP BY 1" for t in ("events", "whole"))
        self.node.query(lossy, whole)
        for sink in ("of_events", "of_whole"):
            self.eventually(lambda sink=sink: len(self.node.sink_records(sink)), 1)
        self.node.query("DROP SINK of_events", "DROP SINK of_whole")
        self.node.command("topic", "delete-records", "events", "--before", "end")
        self.insert(7)
        backup, restored = self.node.work / "backup", self.start_node()
        self.node.command("backup", "--to", str(backup))
        restored.command("restore", str(backup))
        self.assertRaisesRegex(Failure, "recreated or restored", restored.query, lossy)
        restored.query(whole)

    def test_a_new_sink_finds_the_history_in_a_view(self):
        self.insert(100)
        self.node.query("CREATE MATERIALIZED VIEW total AS SELECT n > 0 AS k, sum(n) AS n FROM events GROUP BY 1")
        self.node.query(self.sink("FROM total"))
        self.eventually(lambda: self.target.items()[-1:], [{"_op": "upsert", "k": True, "n": 100}])
        self.node.command("topic", "delete-records", "events", "--before", "end")
        self.node.query("DROP SINK out", self.sink("FROM total"), "DROP SINK out")
        self.node.query("ALTER MATERIALIZED VIEW total REBUILD")
        self.assertRaisesRegex(Failure, "has not read the older records", self.node.query, self.sink("FROM total"))

    def test_an_edited_query_applies_to_new_records(self):
        self.insert(1, 2)
        self.node.query(self.sink(), "CREATE SINK copy FROM events")
        self.expect(1, 2)
        self.eventually(self.copied, [1, 2])
        edited = "AS SELECT n FROM events WHERE n <> 3"
        self.node.query(self.sink(edited), f"CREATE OR REPLACE SINK copy {edited}")
        self.insert(3, 4)
        self.expect(1, 2, 4)
        self.eventually(self.copied, [1, 2, 4])

    def test_only_a_rebuild_repeats_rows(self):
        self.insert(1)
        self.node.query(self.sink())
        self.expect(1)
        wider = self.sink("AS SELECT n, 'a' AS label FROM events")
        for sql in (wider, "ALTER TABLE events ALTER n TYPE int USING n + 1", "ALTER TABLE events ADD PRIMARY KEY (n)"):
            with self.assertRaisesRegex(Failure, REPEATS):
                self.node.query(sql)
        self.insert(2)
        self.expect(1, 2)
        self.node.query(f"{wider}; ALTER SINK out REBUILD")
        self.expect(1, 2, 1, 2)

    def test_no_edit_of_a_view_repeats_rows(self):
        view = "CREATE OR REPLACE MATERIALIZED VIEW shown {} AS SELECT {} AS n FROM events"
        self.insert(1)
        self.node.query(view.format("", "n"), self.sink("FROM shown"))
        self.expect(1)
        for edited in ("n * 10", "_offset::int + 20"):
            with self.assertRaisesRegex(Failure, REPEATS):
                self.node.query(view.format("", edited))
        self.node.query(view.format("WITH (on_change = 'keep_history')", "n * 10"))
        self.insert(2)
        self.expect(1, 20)

    def test_no_edit_repeats_the_rows_of_deleted_records(self):
        view = "CREATE OR REPLACE MATERIALIZED VIEW v AS SELECT {} AS n FROM events"
        self.node.query(view.format("n"), self.sink("FROM v"))
        self.insert(1, 2)
        self.expect(1, 2)
        self.node.command("topic", "delete-records", "events", "--before", "end")
        self.assertRaisesRegex(Failure, REPEATS, self.node.query, view.format("n + 1"))

    def test_a_rebuild_discards_no_backlog_without_records(self):
        self.target.respond = lambda _: (503, {})
        self.node.query(self.sink())
        self.insert(1)
        self.eventually(lambda: self.node.query("SELECT state FROM weir.connectors"), ["retrying"])
        self.node.command("topic", "delete-records", "events", "--before", "end")
        self.assertRaisesRegex(Failure, "cannot compute all", self.node.query, "ALTER SINK out REBUILD")
        self.target.respond = lambda _: None
        self.expect(1)

    def test_a_wider_column_keeps_the_backlog(self):
        """Fails if a delivered row is repeated, a waiting one is misread, or a value of the new type is skipped."""
        self.node.query(self.sink())
        self.insert(1)
        self.expect(1)
        self.target.respond = lambda _: (503, {})
        self.insert(-2, 3)
        self.eventually(lambda: self.target.requests[-1][-1], 503)
        self.node.query("ALTER TABLE events ALTER n TYPE bigint")
        self.insert(2**40)
        self.target.respond = lambda _: None
        self.expect(1, -2, 3, 2**40)

    def test_a_drop_discards_a_backlog_only_with_force(self):
        self.target.respond = lambda _: (503, {})
        file = self.node.work / "alerts.sql"
        alert = f"CREATE ALERT {{}} AS SELECT n FROM events NOTIFY WEBHOOK (url => '{self.target.url}')"
        file.write_text(alert.format("seen"))
        self.node.command("sql", "load", file)
        self.node.query(self.sink())
        self.insert(1)
        self.eventually(lambda: self.node.query("SELECT state FROM weir.connectors"), ["retrying"])
        self.eventually(lambda: self.node.query("SELECT attempts > 0 FROM weir.deliveries"), ["t"])
        replacements = (f"DROP SINK out; {self.sink()}", "CREATE OR REPLACE SINK out FROM events")
        for sql in ("DROP SINK out", "DROP ALERT seen", "DROP TABLE events CASCADE", *replacements):
            with self.assertRaisesRegex(Failure, "has yet to accept|may not have delivered"):
                self.node.query(sql)
        file.write_text("CREATE ALERT seen AS SELECT n FROM events")
        self.node.command("sql", "load", file)
        file.write_text("CREATE VIEW one AS SELECT 1")
        with self.assertRaisesRegex(Failure, "has yet to accept"):
            self.node.command("sql", "load", file)
        self.node.query("DROP SINK out FORCE", "DROP ALERT seen FORCE", "DROP TABLE events")

    def test_a_drop_discards_no_failed_message(self):
        self.target.respond = lambda _: (410, {})
        self.node.query(f"CREATE ALERT seen AS SELECT n FROM events NOTIFY WEBHOOK (url => '{self.target.url}')")
        self.insert(1)
        self.eventually(lambda: self.node.query("SELECT state FROM weir.deliveries"), ["failed"])
        self.assertRaisesRegex(Failure, "has yet to accept", self.node.query, "DROP ALERT seen")
        self.node.query("ALTER ALERT seen WITHDRAW")
        self.eventually(lambda: self.node.psql("DROP ALERT seen").returncode, 0)

    def test_a_dropped_column_discards_no_backlog(self):
        self.target.respond = lambda _: (503, {})
        self.node.query("ALTER TABLE events ADD m int", self.sink())
        self.insert(1)
        self.eventually(lambda: self.node.query("SELECT state FROM weir.connectors"), ["retrying"])
        with self.assertRaisesRegex(Failure, "has yet to accept"):
            self.node.query("ALTER TABLE events DROP m CASCADE")

    def test_a_dropped_table_loses_no_unread_row(self):
        self.target.respond = lambda _: (503, {})
        self.node.query(self.sink())
        for first in ("SELECT 1", "ALTER SINK out PAUSE"):
            with self.assertRaisesRegex(Failure, "may not have delivered"):
                self.node.query(first, "INSERT INTO events VALUES (1)", "DROP TABLE events CASCADE")
        self.target.respond = lambda _: None
        self.node.query("ALTER SINK out RESUME", "DROP TABLE events CASCADE")
        self.assertEqual(self.target.items(), [{"n": 1}] * 2)

    def test_another_name_repeats_nothing(self):
        file = self.node.work / "outputs.sql"
        alert = f"CREATE ALERT out AS SELECT n FROM events NOTIFY WEBHOOK (url => '{self.target.url}')"
        self.insert(1)
        for output in (self.sink(), alert):
            file.write_text(output)
            self.node.command("sql", "load", file, "--yes")
            file.write_text(output.replace(" out ", " renamed "))
            with self.assertRaisesRegex(Failure, "would send rows again"):
                self.node.command("sql", "load", file)
        with self.assertRaisesRegex(Failure, "converted rows again"):
            self.node.query("ALTER TABLE events ALTER n TYPE numeric(10, 2)")

    def test_another_topic_waits_for_unread_rows(self):
        """Fails if a sink is rebuilt on the new topic before it has delivered the rows of the old one."""
        replace = "CREATE OR REPLACE TABLE events (n int) WITH (topic = 'other')"
        self.node.query(self.sink(options=", commit_interval = '1 hour'"), "ALTER SINK out PAUSE")
        self.insert(1, 2)
        with self.assertRaisesRegex(Failure, '"out" may not have delivered'):
            self.node.query(replace)
        self.node.query("ALTER SINK out RESUME", replace)
        self.expect(1, 2)

    def test_a_new_sink_gets_no_deleted_row(self):
        """Fails if the backfill of a table that takes several epochs passes on rows that were deleted before the sink existed."""
        self.node.query("CREATE TABLE people (n int PRIMARY KEY, pad text) WITH (partitions = 1)")
        self.node.query("INSERT INTO people SELECT g, repeat('x', 200) FROM generate_series(1, 300000) g")
        self.node.query("DELETE FROM people WHERE n > 1")
        self.node.query("CREATE SINK copy AS SELECT n FROM people", "INSERT INTO people VALUES (0, '')")
        self.eventually(self.copied, [0, 1])
