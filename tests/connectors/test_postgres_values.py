"""Edge values of PostgreSQL's types, through the source's snapshot and stream, views and the sink."""

import json
import signal
import subprocess

from postgres_source_support import PostgresSourceTest
from support.pins import require_pinned
from support.waiting import Failure

INFINITE = ["infinity", "-infinity"]
TIMESTAMPS = [*INFINITE, "4714-11-24 00:00 BC", "0001-01-01", "1969-12-31 23:59:59.999999", "10000-01-01", "294246-12-31 23:59"]
FLOATS = ["NaN", "Infinity", "-Infinity", "-0", "1e15", "1e-7", "16777217"]
# Each is also an element of an array.
EXACT = {
    "boolean": ["t", "f"],
    "smallint": ["-32768", "32767"],
    "integer": ["-2147483648", "2147483647"],
    "bigint": ["-9223372036854775808", "9223372036854775807"],
    "real": [*FLOATS, "1e-45", "3.4028235e38", "1.17549435e-38"],
    "float8": [*FLOATS, "5e-324", "1.7976931348623157e308", "9007199254740993", "1.2345678901234567e-30", "1e22"],
    "numeric": ["9" * 38, "-0." + "9" * 38, "1e-38", "0.00", "1.500"],
    "numeric(38,38)": ["0." + "9" * 38, "0"],
    "numeric(3,5)": ["0.00999"],
    "numeric(5,-2)": ["-9999900"],
    "text": ["", " ", "NULL", "null", '{a,"b"}\\', "\x01\t\r\n\x7f", "\u2028\ufeff\uffff\U0010ffff", "\\u0000", "it's"],
    "char(3)": ["  a", "a c"],
    "bytea": ["", "\\x00", "\\x5c78", "\\xfffefd"],
    "uuid": ["0" * 32, "f" * 32],
    "date": [*INFINITE, "4714-11-24 BC", "0001-12-31 BC", "0001-01-01", "0012-03-04", "10000-01-01", "5874897-12-31"],
    "time": ["00:00", "23:59:59.999999", "24:00"],
    "timetz": ["24:00-15:59"],
    "timestamp": TIMESTAMPS,
    "timestamptz": TIMESTAMPS,
    "interval": [
        *("0", "-0.000001", "1 mon -30 days", "-1 days +00:00:01", "2147483647 mons", "-2147483648 mons", "-2147483648 days"),
        *("9223372036854775807 us", "-9223372036854775807 us"),
    ],
    "jsonb": ["null", '"null"', '""', "[]", "[null]", '{"": {"a": null}}', "1e100", "1e-50", "1.0", '"\\u0001\\"\\ud83d\\ude00"'],
    "varbit": ["", "0010"],
    "inet": ["::ffff:1.2.3.4/100"],
    "tstzrange": ["empty", "[-infinity,)"],
    "point": ["(NaN,-0)"],
    "tsvector": ["", "a:1A"],
}
UNREADABLE = {
    "numeric": ["NaN", "Infinity", "1e38", "1e-39"],
    "numeric(10,2)": ["NaN"],
    "numeric(65,30)": ["123456789." + "1" * 30],
    "timestamp": ["294276-12-31", "294247-01-10 04:00:54.775807"],
    "interval": INFINITE,
    "text[]": ["{{a},{b}}", "[2:2]={a}"],
    "jsonb[]": ["{{1},{2}}"],
    "jsonb": ["[" * 200 + "]" * 200],
    "json": ['"\\ud800"'],
}


def literal(text):
    return "'" + text.replace("'", "''") + "'"


class Values(PostgresSourceTest):
    major = 18
    maxDiff = None

    def capture(self, cells):
        """Table t gets a column for each type, and a row for each value: once from the snapshot and once from the stream."""
        self.pg(f"""CREATE TABLE t (id serial PRIMARY KEY, {", ".join(f'"{name}" {name}' for name in cells)})""")
        insert = ";".join(f'INSERT INTO t ("{name}") VALUES ({value})' for name, values in cells.items() for value in values)
        self.pg(insert)
        self.create_source("t")
        self.wait_for_state("running")
        self.pg(insert)
        self.assert_same("SELECT count(id) FROM {}t")

    def create_sink(self, relation):
        self.node.query(
            f"CREATE SINK copied FROM {relation} WITH (connector = 'postgres', url = '{self.server.url(self.database)}')"
        )

    def test_edge_values(self):
        # Property: each value has the same text in the origin, a view and the sink's table. Fails if one is changed or skipped.
        cells = {name: list(map(literal, values)) for name, values in EXACT.items()}
        cells |= {f"{name}[]": ["'{}'", f"ARRAY[NULL, {', '.join(values)}]::{name}[]"] for name, values in cells.items()}
        self.capture(cells)
        self.node.query("CREATE MATERIALIZED VIEW v AS SELECT * FROM db.t")
        self.create_sink("v")
        select = "SELECT * FROM {} ORDER BY id"
        nulls = "\\pset null ~"
        expected = self.pg(nulls, select.format("t"))
        self.assertEqual(self.node.query(select.format("db.t")), self.pg(select.format("t")))
        self.eventually(lambda: self.pg("SELECT count(*) FROM copied"), self.pg("SELECT count(*) FROM t"), ignoring=(Failure,))
        self.assertEqual(self.pg(nulls, select.format("copied")), expected)

    def test_unreadable_values(self):
        # Property: a value that Weir cannot hold is reported. Fails if it becomes NULL or another value.
        self.capture({name: list(map(literal, values)) for name, values in UNREADABLE.items()})
        select = "SELECT * FROM db.t"
        self.assertEqual(self.node.query(select), [])
        self.assertIn(f"skipped {2 * sum(map(len, UNREADABLE.values()))} records", self.node.psql(select).stderr)

    def test_equal_values_with_other_text(self):
        # Property: zeros at the end of a fraction do not make a value or a sum too long, and money and json keep their value.
        self.capture(
            {
                "numeric(65,30)": ["123456789.5", "-1e20", "99999999.25", "0"],
                "numeric(80,50)[]": ["'{0,100,-0.5}'"],
                "money": ["'-92233720368547758.08'", "'92233720368547758.07'"],
                "json": [literal(text) for text in (" null ", '\r\n{"a":1,\t"a":2}\n', "-0", "1E+2")],
                "json[]": ["ARRAY[' null', NULL, '1']::json[]"],
            }
        )
        self.assert_same('SELECT id, "numeric(65,30)"::numeric(30,4), money::numeric, "json"::jsonb, "json[]"::jsonb[] FROM {}t')
        self.assert_same('SELECT unnest("numeric(80,50)[]")::numeric(9,4) FROM {}t')
        self.assert_same('SELECT sum("numeric(65,30)")::numeric(30,4), avg("numeric(65,30)")::numeric(30,4) FROM {}t')

    def test_padding_is_removed(self):
        # Property: char(n) behaves like its cast to text, in the snapshot, the stream and keys, and after a restart.
        self.pg(
            "CREATE DOMAIN code AS char(4); CREATE TABLE t (k char(4) PRIMARY KEY, d code, a char(3)[], s text)",
            "INSERT INTO t VALUES ('', ' a', '{a,NULL,\" \"}', ''), ('a', E'a\\t', '{}', 'a'), ('b', 'b', NULL, 'b ')",
        )
        self.create_source("t", ", snapshot_chunk_rows = 1")
        for change in ("INSERT INTO t VALUES ('c', 'c', '{c}', 'c')", "UPDATE t SET k = 'd' WHERE k = 'a'"):
            self.wait_for_state("running")
            self.pg(change)
            self.assert_same("SELECT k::text, length(k), d || '.', a::text[], k = 'b', k = s FROM {}t")
            self.assert_same("SELECT x.k::text, y.s FROM {0}t x JOIN {0}t y ON x.k = y.s")
            self.node.restart()

    def test_padding_of_older_source(self):
        # Property: a source that planner version 6 has started keeps the padding after an edit. Fails if a row gets a second key.
        self.pg("CREATE TABLE t (k char(4) PRIMARY KEY, n int); INSERT INTO t VALUES ('a', 1), ('b', 1)")
        sleepers = "FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND datname = current_database()"
        # An open transaction delays the slot, and thus the first position.
        with self.background("psql", "-c", "SELECT txid_current(), pg_sleep(600)"):
            self.eventually(lambda: self.pg(f"SELECT count(backend_xid) {sleepers}"), ["1"])
            self.create_source("t")
            self.node.stop(signal.SIGTERM)
            self.pg(f"SELECT pg_terminate_backend(pid) {sleepers}")
        (path,) = self.node.work.glob("data/**/sql/objects")
        catalog = json.loads(path.read_text())
        for entry in catalog["objects"]:
            entry["planner"] = 6
        path.write_text(json.dumps(catalog))
        self.node.start()
        self.assert_same("SELECT * FROM {}t")
        self.create_source("t", ", snapshot_chunk_rows = 7", verb="CREATE OR REPLACE")
        self.assertIn('"planner":8', path.read_text())
        self.pg("UPDATE t SET n = 2 WHERE k = 'a'; DELETE FROM t WHERE k = 'b'")
        self.assert_same("SELECT * FROM {}t")

    def test_infinity_in_views(self):
        # Property: infinite times work as keys, in comparisons with the clock and in binary results, and do not move a watermark.
        require_pinned("psycopg")
        import psycopg

        self.pg(
            "CREATE TABLE t (day date PRIMARY KEY, at timestamptz)",
            "INSERT INTO t VALUES ('-infinity', '-infinity'), ('2020-01-01', '2020-01-01'), ('infinity', 'infinity')",
        )
        self.create_source("t", ", snapshot_chunk_rows = 1, watermark_columns = 't.at'")
        conditions = ["at >= now()", "at + INTERVAL '1 day' < now()", "day >= now()", "day < now()"]
        select = " UNION ALL ".join(f"SELECT {i} AS n, * FROM {{0}}t WHERE {condition}" for i, condition in enumerate(conditions))
        self.node.query(f"CREATE MATERIALIZED VIEW v AS {select.format('db.')}")
        self.node.query(
            "CREATE MATERIALIZED VIEW w AS SELECT window_start, count(*) FROM TUMBLE(db.t, at, INTERVAL '1 day') GROUP BY 1"
        )
        self.create_sink("db.t")
        for change in (
            "SELECT 1",
            "UPDATE t SET at = '2020-01-01' WHERE day = 'infinity'",
            "DELETE FROM t WHERE day = '-infinity'; INSERT INTO t VALUES ('2021-01-01', '-infinity')",
        ):
            self.pg(change)
            self.eventually(lambda: sorted(self.node.query("SELECT * FROM v")), sorted(self.pg(select.format(""))))
            self.eventually(lambda: self.pg("TABLE copied ORDER BY 1"), self.pg("TABLE t ORDER BY 1"), ignoring=(Failure,))
        self.eventually(lambda: self.node.query("SELECT * FROM w"), ["2020-01-01 00:00:00+00|2"])
        with psycopg.connect(host="127.0.0.1", port=self.node.port + 3, dbname="weir", autocommit=True) as connection:
            result = connection.execute("SELECT max(day), min(at) FROM db.t", binary=True).pgresult
            self.assertEqual([result.get_value(0, i).hex() for i in (0, 1)], ["7fffffff", "8000000000000000"])

    def test_tables(self):
        # Property: a table reads back JSON null in an array and infinity, or rejects what its format cannot store.
        self.node.query(
            "CREATE TABLE j (id int PRIMARY KEY, a jsonb[], d date)", """INSERT INTO j VALUES (1, '{"null",NULL}', 'infinity')"""
        )
        self.assertEqual(self.node.query("SELECT * FROM j"), ['1|{"null",NULL}|infinity'])
        self.node.query("CREATE TABLE a (d date) WITH (format = 'avro')")
        self.assertRaisesRegex(Failure, "Avro has no date", self.node.query, "INSERT INTO a VALUES ('-infinity')")

    def test_large_values_of_deleted_rows(self):
        # Property: the topic has every change of a row that is gone when the source reads it, and readers get neither the
        # placeholder nor a warning. Fails if such an update is omitted.
        self.pg(
            "CREATE TABLE t (id int PRIMARY KEY, n int, large text); ALTER TABLE t ALTER large SET STORAGE EXTERNAL",
            "INSERT INTO t SELECT i, 0, repeat(i::text, 9000) FROM generate_series(1, 3) i",
        )
        self.create_source("t")
        self.assert_same("SELECT * FROM {}t")
        self.node.query("ALTER SOURCE db PAUSE")
        self.eventually(lambda: self.slots("active"), ["f"])
        self.pg("UPDATE t SET n = 1", "UPDATE t SET id = 4 WHERE id = 2", "DELETE FROM t WHERE id <> 3")
        self.node.query("ALTER SOURCE db RESUME")
        self.assert_same("SELECT * FROM {}t")
        self.assertEqual(self.node.psql("SELECT * FROM db.t").stderr, "")
        records = [(key, value) for key, value in self.node.sink_records("db.public.t") if value and '"after":{' in value]
        events = [json.loads(value) for _, value in records]
        self.assertCountEqual(
            [(event["op"], event["after"]["id"], event["source"]["toast"]) for event in events if event["op"] != "r"],
            [("u", 1, "unavailable"), ("u", 2, "unavailable"), ("u", 3, "reread"), ("c", 4, "unavailable")],
        )
        # Without the deletes, a reader shows the state in between.
        self.node.create_topic("between")
        lines = "".join(f"{key}|{value}\n" for key, value in records)
        subprocess.run(
            ["kcat", "-P", "-b", f"127.0.0.1:{self.node.port}", "-t", "between", "-K|"], input=lines, text=True, check=True
        )
        self.node.query("CREATE SOURCE b (id int PRIMARY KEY, n int, large text) WITH (topic = 'between', format = 'debezium')")
        self.assertEqual(self.node.query("SELECT id, n, left(large, 2) FROM b ORDER BY id"), ["1|1|11", "2|1|22", "3|1|33"])
