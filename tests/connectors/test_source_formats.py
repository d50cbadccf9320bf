"""Sources and tables read text, CSV and Debezium's JSON, and views read topics.NAME."""

import base64
import json
import re
from pathlib import Path

from support.node import NodeTest

UNAVAILABLE = "__debezium_unavailable_value"


def event(op, key, after=None, before=None):
    return {"key": None if key is None else {"id": key}, "value": {"before": before, "after": after, "op": op}}


def field(name, kind, logical=None, **parameters):
    return {"field": name, "type": kind, **({"name": logical, "parameters": parameters} if logical else {})}


def decimal_bytes(unscaled):
    return base64.b64encode(unscaled.to_bytes(3, signed=True)).decode()


class SourceFormats(NodeTest):
    def setUp(self):
        self.node = self.start_node()

    def assert_rows(self, relation, expected):
        self.eventually(lambda: self.node.query(f"SELECT * FROM {relation} ORDER BY 1"), expected)

    def test_text_and_csv(self):
        """Property: the examples of the manual work, and keys have formats too. Fails if a field moves, or a bad row is kept."""
        page = (Path(__file__).resolve().parents[2] / "docs/data-formats.md").read_text()
        for topic in ("weblog", "prices", "notes"):
            self.node.create_topic(topic)
        self.node.produce_lines("weblog", ['10.0.0.1 "GET /a" 200', '10.0.0.2 "GET /b" 404'])
        rows = ["\ufeffsku;price;tags", 'tea;1.5;"{a,b}"\r\n', '"a;""b""";;', "few;1", "bad;x;", " "]
        self.node.produce("prices", [{"value": row} for row in rows])
        self.node.query(*re.findall(r"^CREATE SOURCE (?:weblog|prices) .*?;$", page, re.M | re.S))
        self.assertEqual(self.node.query("SELECT status FROM weblog ORDER BY 1"), ["200", "404"])
        done = self.node.psql("SELECT * FROM prices ORDER BY 1")
        self.assertEqual(done.stdout.splitlines(), ['a;"b"||', "tea|1.50|{a,b}"])
        self.assertIn("skipped 2 records", done.stderr)
        self.node.query(
            "CREATE TABLE notes (a int, b text, note text, PRIMARY KEY (a, b)) WITH (format = 'text', key_format = 'csv')"
        )
        notes = [("1,x", "old"), ("2,y", "gone"), ("1,x", "new"), ("2,y", None)]
        self.node.produce("notes", [{"key": key, "value": value} for key, value in notes])
        self.assertEqual(self.node.query("SELECT * FROM notes"), ["1|x|new"])

    def test_csv_as_people_save_it(self):
        """Property: each form gives the clean row, or a warning with its cause. Fails if one is read as other values."""
        clean = ["a|b c|1234.5"]
        cases = [
            ("header = true", ["sep=,", "\ufeffOrigin, Last Stop, FARE", "a, b c, 1234.5", ",,", " , ,"], clean, ""),
            ("delimiter = ';', decimal = 'comma'", ["a;b c;1.234,5"], clean, ""),
            ("decimal = 'point'", ['a,b c,"1,234.5"'], clean, ""),
            ("null = ''", ["a, b,1"], ["a| b|1"], ""),
            ("delimiter = ';', decimal = 'comma'", ["a;b;1.5"], [], "set decimal = 'point'"),
            ("delimiter = ';'", ["a;b;1,5"], [], "set decimal = 'comma'"),
            ("header = true", ["origin;last_stop;fare", '"a";"b";1'], [], "set delimiter = ';'"),
            ("header = true", ["a\tb\t1"], [], "set delimiter = 'tab'"),
            ("header = false", ["origin,last_stop,fare"], [], "set header = true"),
            ("header = true", ["last_stop,origin,fare", "b,a,1"], ["b|a|1"], 'field 1 is "last_stop", but the source has'),
        ]
        columns = "origin text, last_stop text, fare numeric"
        for i, (options, lines, rows, warning) in enumerate(cases):
            with self.subTest(lines):
                self.node.create_topic(f"t{i}")
                self.node.produce(f"t{i}", [{"value": line} for line in lines])
                self.node.query(f"CREATE SOURCE t{i} ({columns}) WITH (topic = 't{i}', format = 'csv', {options})")
                done = self.node.psql(f"SELECT * FROM t{i}")
                self.assertEqual(done.stdout.splitlines(), rows)
                self.assertRegex(done.stderr, warning or "^$")

    def test_written_values_are_read_back(self):
        """Property: a sink or table writes what a reader takes for the same row. Fails if JSON null becomes NULL, or -0 is 0."""
        self.node.query("CREATE TABLE t (id int PRIMARY KEY, j jsonb, r real)", "INSERT INTO t VALUES (1, 'null', '-0')")
        for name, row in (("json", "1||-0"), ("debezium", "1|null|-0")):  # a JSON sink writes both kinds of null as null
            self.node.query(
                f"CREATE SINK out_{name} FROM t WITH (format = '{name}')",
                f"CREATE SOURCE in_{name} (id int PRIMARY KEY, j jsonb, r real) WITH (topic = 'out_{name}', format = '{name}')",
            )
            self.assert_rows(f"in_{name}", [row])
        self.node.query(
            "CREATE TABLE c (a text, b numeric) WITH (format = 'csv', decimal = 'comma')",
            "INSERT INTO c VALUES (' x', 1.234), ('a', NULL)",
        )
        self.assertCountEqual(self.node.query("SELECT * FROM c"), [" x|1.234", "a|"])
        self.assertIn("set the option null", self.node.psql("INSERT INTO c VALUES (NULL, NULL)").stderr)

    def test_debezium_events(self):
        """Property: a view equals the table after each kind of event, also across a crash.

        Fails if a deleted row stays, or if the placeholder of a TOAST value is stored or lost without a warning.
        """
        self.node.create_topic("orders")
        self.node.query(
            "CREATE SOURCE orders (id int PRIMARY KEY, note text, doc jsonb, tags int[], total numeric(10,2), day date,"
            " at timestamp) WITH (topic = 'orders', format = 'debezium')",
            "CREATE MATERIALIZED VIEW copy AS SELECT * FROM orders",
        )
        row = {"note": "long", "doc": '{"a":1}', "tags": [1], "total": decimal_bytes(-12345), "day": 1, "at": 1767225600000001}
        rest = "-123.45|1970-01-02|2026-01-01 00:00:00.000001"
        self.node.produce(
            "orders", [event("r", 9, {"id": 9}), event("t", None), *(event("c", i, {"id": i, **row}) for i in (1, 2, 3))]
        )
        self.assert_rows("copy", [f'{i}|long|{{"a": 1}}|{{1}}|{rest}' for i in (1, 2, 3)])
        self.node.restart()
        omitted = {**row, "note": UNAVAILABLE, "doc": UNAVAILABLE, "tags": list(UNAVAILABLE.encode()), "day": 2}
        changes = [
            event("u", 1, {"id": 1, **omitted}),
            event("d", None, before={"id": 2}),
            {"key": {"id": 3}, "value": None},
            event("u", 4, {"id": 4, "note": UNAVAILABLE}, before={"id": 4, "note": "before"}),
            event("u", 5, {"id": 5, "note": UNAVAILABLE}),
        ]
        self.node.produce("orders", changes)
        self.assert_rows("copy", [f'1|long|{{"a": 1}}|{{1}}|{rest.replace("01-02", "01-03")}', "4|before|||||", "5||||||"])
        self.assertIn("REPLICA IDENTITY FULL", self.node.psql("SELECT * FROM copy").stderr)
        self.node.produce("orders", [event("t", None), event("c", 6, {"id": 6, "at": 1767225600000})])
        self.assert_rows("copy", [])
        self.eventually(lambda: "set time_unit" in self.node.psql("SELECT * FROM copy").stderr, True)

    def test_debezium_truncate_across_partitions(self):
        """Property: TRUNCATE deletes the earlier rows of every partition. Fails if the order of reading decides."""
        self.node.create_topic("t", 3)
        self.node.query("CREATE SOURCE t (id int PRIMARY KEY) WITH (topic = 't', format = 'debezium')")
        self.node.query("CREATE MATERIALIZED VIEW early AS SELECT * FROM t")
        rows = [{**event("c", i, {"id": i}), "partition": i % 3, "timestamp": 1000 * i} for i in (1, 2, 3, 5, 6, 7)]
        self.node.produce("t", [*rows[:3], {**event("t", None), "partition": 1, "timestamp": 4000}, *rows[3:]])
        self.assert_rows("early", ["5", "6", "7"])
        self.assert_rows("t", ["5", "6", "7"])

    def test_debezium_schema(self):
        """Property: Connect's envelope gives the columns, the key and the encodings. Fails if a value stays encoded."""
        fields = [
            field("ID", "int64"),
            field("total", "bytes", "org.apache.kafka.connect.data.Decimal", scale="2", **{"connect.decimal.precision": "8"}),
            field("exact", "struct", "io.debezium.data.VariableScaleDecimal"),
            field("at", "int64", "io.debezium.time.Timestamp"),
            field("opens", "int64", "io.debezium.time.MicroTime"),
            field("doc", "string", "io.debezium.data.Json"),
        ]
        after = {"ID": 1, "total": decimal_bytes(1990), "exact": {"scale": 3, "value": decimal_bytes(5)}, "at": 1000, "opens": 60}
        schema = {"type": "struct", "fields": [{"field": "after", "type": "struct", "fields": fields}]}
        value = {"schema": schema, "payload": {"op": "c", "after": {**after, "doc": "[1]"}}}
        key = {"schema": {"type": "struct", "fields": fields[:1]}, "payload": {"ID": 1}}
        self.node.create_topic("orders")
        create = "CREATE SOURCE orders WITH (topic = 'orders', format = 'debezium')"
        self.assertIn("no change event with a schema", self.node.psql(create).stderr)
        self.node.produce("orders", [{"key": key, "value": value}] * 2)
        self.node.query(create)
        self.assertEqual(
            self.node.query("SELECT * FROM orders WHERE id = 1"), ["1|19.90|0.005|1970-01-01 00:00:01|00:00:00.00006|[1]"]
        )

    def test_debezium_stops_at_unknown_values(self):
        """Fails if a renamed column becomes NULL, if MySQL's TIME gets a guessed unit, or if an added column stops the source."""

        def change(key, **after):
            value = {"op": "c", "after": {"id": key, **after}, "source": {"version": "3.7", "connector": "mysql"}}
            self.node.produce("db.fees", [{"key": {"id": key}, "value": value}])

        self.node.command("topic", "create", "db.fees", "--partitions", "1", "--config", "retention.ms=86400000")
        change(1)
        change(2, fee=10, lap=0)
        options = "topic = 'db.fees', format = 'debezium', time_unit = 'milliseconds'"
        warnings = self.node.psql(f"CREATE SOURCE fees (id int PRIMARY KEY, fee int, later int) WITH ({options})").stderr
        self.assertRegex(warnings, "cleanup.policy=compact")
        self.node.query("CREATE MATERIALIZED VIEW total AS SELECT count(*) AS n, sum(fee) AS fee FROM fees")
        change(3, fee=None, lap=30_000_000)
        self.assert_rows("total", ["3|10"])
        self.node.query(f"CREATE SOURCE laps (id int PRIMARY KEY, lap time) WITH ({options})")
        self.assertRegex(self.node.psql("SELECT * FROM laps").stderr, "ERROR.*offset 2.*milliseconds or microseconds")
        self.node.query(f"CREATE OR REPLACE SOURCE laps (id int PRIMARY KEY, lap interval) WITH ({options})")
        self.assert_rows("laps WHERE id = 3", ["3|00:00:30"])
        change(4, cents=5)
        self.node.restart()
        self.eventually(lambda: "renamed or dropped" in self.node.psql("SELECT * FROM total").stderr)
        self.assert_rows("total", ["3|10"])
        skipping = f"{options}, skip_offsets = '0:3'"
        self.node.query(f"CREATE OR REPLACE SOURCE fees (id int PRIMARY KEY, fee int, later int) WITH ({skipping})")
        change(5, cents=6)
        self.eventually(lambda: "offset 4: field fee" in self.node.psql("SELECT * FROM total").stderr)
        self.assert_rows("total", ["3|10"])
        self.node.query("ALTER SOURCE fees REFRESH")
        self.assert_rows("total", ["4|10"])

    def test_connect_schemas_in_plain_records(self):
        """Fails if a decimal, a date or a timestamp stays encoded, with or without a key, also among records without schemas."""
        logical = "org.apache.kafka.connect.data."
        fields = [field("total", "bytes", logical + "Decimal", scale="2"), field("due", "int32", logical + "Date")]
        fields += [field("sent", "int64", logical + "Timestamp"), field("note", "string")]
        payload = {"total": decimal_bytes(1999), "due": 1, "sent": 1000, "note": "[1]"}
        values = [{"schema": {"type": "struct", "fields": fields}, "payload": payload}, {"total": 5}]
        self.node.create_topic("invoices")
        self.node.produce("invoices", [{"key": str(n), "value": value} for n, value in enumerate(values * 2)])
        columns = "total numeric(10,2), due date, sent timestamp, note jsonb"
        self.node.query(f"CREATE SOURCE plain ({columns}) WITH (topic = 'invoices')")
        self.node.query(f"CREATE SOURCE keyed (id int PRIMARY KEY, {columns}) WITH (topic = 'invoices')")
        rows = ['19.99|1970-01-02|1970-01-01 00:00:01|"[1]"', "5.00|||"] * 2
        self.assertEqual(self.node.query("SELECT * FROM plain ORDER BY _offset"), rows)
        self.assertEqual(self.node.query("SELECT due FROM plain ORDER BY _offset"), ["1970-01-02", ""] * 2)
        self.assert_rows("keyed", [f"{n}|{row}" for n, row in enumerate(rows)])

    def test_view_of_a_topic(self):
        """Property: each object keeps the columns that it inferred. Fails if a restart or a reload infers them again."""
        self.node.create_topic("shop.events")
        self.assertIn("no records", self.node.psql("CREATE VIEW v AS SELECT * FROM topics.shop.events").stderr)
        self.node.produce_lines("shop.events", ['{"a":1}'])
        file = self.node.work / "shop.sql"
        file.write_text(
            "CREATE VIEW plain AS SELECT * FROM topics.shop.events; CREATE MATERIALIZED VIEW old AS SELECT * FROM plain;"
        )
        self.node.command("sql", "load", file)
        self.node.produce_lines("shop.events", [json.dumps({"a": 2, "b": "x"})])
        self.node.query("CREATE MATERIALIZED VIEW new AS SELECT * FROM topics.shop.events")
        self.node.restart()
        self.node.command("sql", "load", file)
        self.node.produce_lines("shop.events", ['{"a":3}'])
        self.assert_rows("old", ["1", "2", "3"])
        self.assert_rows("plain", ["1", "2", "3"])
        self.assert_rows("new", ["1|", "2|x", "3|"])
        self.assertIn("topics.shop.events", self.node.psql("CREATE SINK s FROM old WITH (topic = 'shop.events')").stderr)

    def test_view_of_a_declared_topic(self):
        """Property: a view of topics.NAME has the rows of the same query. Fails if it ignores the format, or stops."""
        self.node.query("CREATE TABLE t (id int PRIMARY KEY, day date) WITH (format = 'csv', delimiter = ';', on_error = 'stop')")
        self.node.query("INSERT INTO t VALUES (1, '2026-01-01'), (1, '2026-01-02')", "DELETE FROM t")
        self.node.produce("t", [{"key": "2", "value": "bad"}, {"key": "3", "value": "3;"}])
        rows = ["1|2026-01-01", "1|2026-01-02", "3|"]
        self.assertEqual(sorted(self.node.query("SELECT * FROM topics.t")), rows)
        self.node.query("CREATE MATERIALIZED VIEW v AS SELECT * FROM topics.t", "DROP TABLE t")
        self.node.restart()
        self.eventually(lambda: sorted(self.node.query("SELECT * FROM v")), rows)
