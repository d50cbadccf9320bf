"""Sources of Debezium's events: whole transactions, retention, tables without a key, flattened events and older sources."""

import json
import signal
import time

from support.node import NodeTest
from test_source_formats import decimal_bytes, field

TOTAL = "SELECT n + balance AS money, balance FROM (SELECT sum(balance) AS n FROM checking) AS c, savings"
SOURCE = {"version": "3.7", "connector": "mysql"}


class EventsTest(NodeTest):
    def setUp(self):
        self.node = self.start_node()
        self.lsn = 0

    def assert_rows(self, relation, expected):
        self.eventually(lambda: self.node.query(f"SELECT * FROM {relation} ORDER BY 1"), expected)

    def assert_says(self, relation, text):
        self.eventually(lambda: text in self.node.psql(f"SELECT * FROM {relation}").stderr)

    def create(self, table, columns="(id int PRIMARY KEY, balance int)", options="", verb="CREATE"):
        self.node.query(f"{verb} SOURCE {table} {columns} WITH (topic = 'db.bank.{table}', format = 'debezium'{options})")

    def transaction_id(self, number):
        """As in PostgreSQL, each record has another LSN."""
        self.lsn += 1
        return f"{number}:{self.lsn}"

    def change(self, table, key, balance, number=None, order=1, partition=0):
        transaction = number and {"id": self.transaction_id(number), "total_order": order}
        value = {"op": "u" if number else "r", "after": {"id": key, "balance": balance}, "transaction": transaction}
        self.node.produce(f"db.bank.{table}", [{"key": {"id": key}, "value": value, "partition": partition}])

    def mark(self, status, number, timestamp=None, **counts):
        collections = [{"data_collection": f"bank.{table}", "event_count": count} for table, count in counts.items()]
        value = {"status": status, "id": self.transaction_id(number), "data_collections": collections}
        self.node.produce("db.transaction", [{"value": value, **({"timestamp": timestamp} if timestamp else {})}])

    def create_bank(self):
        self.node.create_topic("db.transaction")
        self.node.create_topic("db.bank.checking", 2)
        self.node.create_topic("db.bank.savings")
        self.change("checking", 1, 100)
        self.change("checking", 2, 100, partition=1)
        self.change("savings", 1, 100)
        self.create("checking")
        self.create("savings")
        self.node.query(f"CREATE MATERIALIZED VIEW total AS {TOTAL}")
        self.assert_rows("total", ["300|100"])


class ChangeEvents(EventsTest):
    def test_whole_transactions(self):
        """Property: every reader sees only commits, in whatever order their records arrive.

        Fails if an END marker suffices, if a repeated event counts twice, or if a restart or a second job shows a part.
        """
        self.create_bank()
        self.node.query("CREATE MATERIALIZED VIEW spent AS SELECT sum(balance) AS n FROM checking")
        saved = "(SELECT sum(balance) AS balance FROM savings) AS s"
        self.node.query(f"CREATE MATERIALIZED VIEW mixed AS SELECT n + balance AS money, balance FROM spent, {saved}")
        self.node.query("CREATE SINK history FROM mixed")
        self.eventually(lambda: len(self.node.sink_records("history")), 1)

        def assert_saved(saved):
            self.assertEqual(self.node.query(TOTAL), [f"300|{saved}"])
            for view in ("total", "mixed"):
                self.assert_rows(view, [f"300|{saved}"])

        self.mark("BEGIN", 1)
        self.change("checking", 1, 90, 1, order=1)
        self.change("checking", 1, 90, 1, order=1)
        self.change("savings", 1, 130, 1, order=3)
        assert_saved(100)
        self.mark("END", 1, timestamp=int(time.time() * 1000) - 300_000, checking=2, savings=1, other=5)
        assert_saved(100)
        self.node.restart()
        assert_saved(100)
        self.change("savings", 1, 150, 2, order=2)
        self.change("checking", 2, 80, 1, order=2, partition=1)
        assert_saved(130)
        self.change("checking", 1, 70, 2, order=1)
        self.mark("BEGIN", 2)
        self.mark("END", 2, checking=1, savings=1)
        assert_saved(150)
        # A restarted connector repeats its records.
        self.mark("BEGIN", 1)
        self.change("savings", 1, 130, 1, order=3)
        assert_saved(150)
        self.node.restart()
        assert_saved(150)
        self.mark("END", 1, checking=2, savings=1)
        self.mark("END", 2, checking=1, savings=1)
        assert_saved(150)
        self.change("savings", 1, 150, 2, order=2)
        self.mark("END", 2, checking=1, savings=1)
        self.change("checking", 1, 60, 3, order=1)
        self.change("savings", 1, 160, 3, order=2)
        self.mark("END", 3, checking=1, savings=1)
        assert_saved(160)
        self.eventually(lambda: "160" in str(self.node.sink_rows("history")))
        self.assertEqual({json.loads(row)["money"] for _, row in self.node.sink_records("history") if row}, {300})

    def test_first_transaction_after_create(self):
        """Fails if a source that is older than the transaction topic shows a part, or if a bad option is accepted."""
        self.node.create_topic("db.bank.savings")
        self.change("savings", 1, 100)
        self.create("savings")
        self.node.query("CREATE MATERIALIZED VIEW total AS SELECT sum(balance) FROM savings")
        self.assert_rows("total", ["100"])
        self.node.create_topic("db.transaction")
        self.change("savings", 1, 70, 1)
        self.assert_says("total", "now have transaction metadata")
        self.node.query("ALTER SOURCE savings REFRESH")
        self.assertEqual(self.node.query("SELECT * FROM total", "SELECT balance FROM savings"), ["100", "100"])
        self.mark("END", 1, savings=1)
        self.assert_rows("total", ["70"])
        self.node.create_topic("wide", 2)
        for options, error in (
            ("transaction_topic = 't'", "requires Debezium's change events"),
            ("format = 'debezium', transaction_topic = 'a b'", "expected a topic name"),
            ("format = 'debezium', transaction_topic = 'db.bank.savings'", "must differ"),
            ("format = 'debezium', transaction_topic = 'wide'", "no order in several partitions"),
        ):
            create = f"CREATE SOURCE s (id int PRIMARY KEY) WITH (topic = 'db.bank.savings', {options})"
            self.assertIn(error, self.node.psql(create, "SELECT * FROM s").stderr)

    def test_deleted_events(self):
        """Property: no reader lacks the rows whose events were deleted. Fails if one starts at the log start offset."""
        self.node.create_topic("db.bank.savings")
        self.change("savings", 1, 1)
        self.change("savings", 2, 2)
        self.create("savings")
        self.node.query("CREATE MATERIALIZED VIEW early AS SELECT id FROM savings")
        self.assert_rows("early", ["1", "2"])
        self.node.stop(signal.SIGTERM)
        self.node.start()
        self.node.command("topic", "delete-records", "db.bank.savings", "--before", "1")
        self.assertRegex(self.node.psql("SELECT * FROM savings").stderr, "ERROR.*rows would be missing")
        self.node.psql("CREATE MATERIALIZED VIEW late AS SELECT id FROM savings")
        self.assert_says("late", "rows would be missing")
        self.node.restart()
        self.assert_says("late", "rows would be missing")
        self.change("savings", 3, 3)
        self.assert_rows("early", ["1", "2", "3"])
        self.assert_rows("late", [])
        self.create("savings", options=", start = 'earliest'", verb="CREATE OR REPLACE")
        self.assert_rows("savings", ["2|2", "3|3"])
        self.assert_rows("early", ["1", "2", "3"])

    def test_table_without_a_key(self):
        """Property: the source has each row as often as the table. Fails if duplicates collapse, or an old row stays."""
        fields = [field("page", "string"), field("price", "bytes", "org.apache.kafka.connect.data.Decimal", scale="2")]
        schema = {
            "type": "struct",
            "fields": [{"field": name, "type": "struct", "fields": fields} for name in ("before", "after")],
        }

        def change(op, before=None, after=None, partition=0, **more):
            rows = [page and {"page": page, "price": None if page == "c" else decimal_bytes(150)} for page in (before, after)]
            value = {"schema": schema, "payload": {"op": op, "before": rows[0], "after": rows[1]}}
            self.node.produce("db.bank.visits", [{"value": value, "partition": partition, **more}])

        self.node.create_topic("db.bank.visits", 2)
        for page in "aaacc":
            change("c", after=page)
        self.create("visits", columns="")
        self.node.query("CREATE MATERIALIZED VIEW pages AS SELECT page, count(*) FROM visits GROUP BY page")
        change("u", "a", "b", partition=1)
        change("d", "c")
        self.assert_rows("visits", ["a|1.50", "a|1.50", "b|1.50", "c|"])
        self.node.restart()
        change("d", "b")
        self.assert_rows("pages", ["a|2", "c|1"])
        skipped = []
        for offset, (event, reason) in enumerate(
            (
                ({"op": "d"}, "REPLICA IDENTITY FULL"),
                ({"op": "t"}, "TRUNCATE"),
                ({"op": "c", "after": "a", "key": 1}, "PRIMARY KEY"),
            ),
            7,
        ):
            change(**event)
            self.assert_says("pages", reason)
            skipped.append(f"0:{offset}")
            self.create("visits", "", f", skip_offsets = '{','.join(skipped)}'", "CREATE OR REPLACE")
        self.assert_rows("pages", ["a|2", "c|1"])
        create = "CREATE SOURCE s ({}) WITH (topic = '{}', format = 'debezium')"
        self.assertIn("requires a primary key", self.node.psql(create.format("page text", "db.bank.visits")).stderr)
        self.assertNotIn("before", self.node.psql("DESCRIBE visits").stdout)
        self.assertIn("computed columns", self.node.psql(create.format("a int, b AS a + 1", "absent")).stderr)

    def test_flattened_events(self):
        """Fails if a row with __deleted, __op or a tombstone stays, if a value stays encoded, or a renamed column is NULL."""
        fields = [field("id", "int32"), field("op", "string"), field("day", "int32", "io.debezium.time.Date")]

        def change(key, row):
            value = row and {"schema": {"type": "struct", "fields": [*fields, field("__deleted", "string")]}, "payload": row}
            key = {"schema": {"type": "struct", "fields": fields[:1]}, "payload": {"id": key}}
            self.node.produce("db.bank.jobs", [{"key": key, "value": value}])

        self.node.create_topic("db.bank.jobs")
        for key in range(1, 5):
            change(key, {"id": key, "op": "d", "day": 1, "__deleted": "false"})
        self.create("jobs", columns="")
        self.node.query("CREATE MATERIALIZED VIEW copy AS SELECT * FROM jobs")
        change(1, {"id": 1, "__deleted": "true"})
        change(2, {"id": 2, "__op": "d"})
        change(3, None)
        self.assert_rows("copy", ["4|d|1970-01-02"])
        change(5, {"id": 5, "op": "c", "due": 1})
        self.assert_says("copy", "renamed or dropped")
        self.assert_rows("copy", ["4|d|1970-01-02"])

    def test_older_sources_report(self):
        """Property: a source of planner version 6 keeps its rows. Fails if it stops, or its readers are not told once."""

        def change(key, transaction=None, **after):
            value = {"op": "c", "after": {"id": key, **after}, "source": SOURCE, "transaction": transaction}
            self.node.produce("db.bank.fees", [{"key": {"id": key}, "value": value}])

        def warnings(relation):
            return self.node.psql(f"SELECT * FROM {relation}").stderr

        self.node.create_topic("db.bank.fees")
        self.create("fees", "(id int PRIMARY KEY, fee int, lap time)", ", time_unit = 'milliseconds'")
        self.node.stop(signal.SIGTERM)
        (path,) = self.node.work.glob("data/**/sql/objects")
        catalog = json.loads(path.read_text())
        catalog["objects"][0]["planner"] = 6
        path.write_text(json.dumps(catalog))
        self.node.start()
        for column in ("id", "fee", "lap"):
            self.node.query(f"CREATE MATERIALIZED VIEW {column}s_seen AS SELECT count({column}) FROM fees")
        change(1, lap=None)
        change(2, fee=5, lap=None)
        self.assert_rows("fees_seen", ["1"])
        self.assertNotIn("fail a check", warnings("fees_seen") + warnings("fees"))
        change(3, cents=5, lap=None)
        change(4, cents=5, lap=None)
        self.assert_rows("ids_seen", ["4"])
        self.assert_says("fees_seen", "field fee: the event lacks it")
        self.assertEqual([warnings(name).count("fail a check") for name in ("fees_seen", "fees", "ids_seen")], [1, 1, 0])
        self.node.stop(signal.SIGTERM)
        self.node.start()
        self.assert_says("fees_seen", "field fee: the event lacks it")
        change(5, {"id": "t"}, fee=5, lap=None)
        self.assert_says("ids_seen", "a part of a transaction")
        change(6, fee=5, lap=1000)
        self.assert_says("laps_seen", "milliseconds or microseconds")
        self.assert_rows("ids_seen", ["6"])
        options = ", time_unit = 'milliseconds', transaction_topic = 'db.transaction'"
        self.node.query("DROP MATERIALIZED VIEW laps_seen")
        self.create("fees", "(id int PRIMARY KEY, fee int, lap interval)", options, "CREATE OR REPLACE")
        self.node.create_topic("db.transaction")
        self.node.produce("db.transaction", [{"value": {"status": "END", "id": "t"}}])
        change(7, fee=5, lap=None)
        self.assert_rows("ids_seen", ["7"])
        self.assertEqual(warnings("ids_seen"), "")
