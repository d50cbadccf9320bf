"""Sinks with connector = 'postgres', against a real server."""

import itertools
import json
import re
import shutil
import signal
import subprocess
import unittest
from pathlib import Path

from postgres_sink_support import PostgresSinkTest

MANUAL = Path(__file__).resolve().parents[2] / "docs/postgres-sink.md"


class SinkTest(PostgresSinkTest):
    def constraints(self, table):
        """The lock keeps the sink from dropping a constraint while it is being described."""
        query = f"SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = $${table}$$::regclass AND contype <> 'n'"
        return self.target("BEGIN", f"LOCK {table} IN ACCESS SHARE MODE", query)

    def test_expired_windows(self, constraint=""):
        """Property: a trigger sees each result of a backfill. Fails if they are netted, or if a statement has a key twice."""
        self.target(
            f"CREATE TABLE sizes (count bigint PRIMARY KEY, n bigint {constraint}); CREATE TABLE seen (id serial, n bigint)",
            "CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql"
            " AS 'BEGIN INSERT INTO seen (n) VALUES (new.n); RETURN NULL; END'",
            "CREATE TRIGGER note AFTER INSERT OR UPDATE OR DELETE ON sizes FOR EACH ROW EXECUTE FUNCTION note()",
        )
        self.execute(
            self.start_node(),
            "CREATE TABLE visits (at timestamptz, WATERMARK FOR at AS at - INTERVAL '1 second') WITH (partitions = 1)",
            "INSERT INTO visits VALUES ('2020-01-01'), ('2020-01-02'), ('2020-01-20')",
            """CREATE MATERIALIZED VIEW days WITH (ttl = '5 days') AS
               SELECT window_start, count(*) FROM TUMBLE(visits, at, INTERVAL '1 day') GROUP BY window_start""",
            f"CREATE SINK sizes AS SELECT count, count(*) AS n FROM days GROUP BY count {self.options()}",
        )
        self.wait_for_rows("seen", ["1|1", "2|2", "3|1", "4|", "5|1"])
        self.wait_for_rows("sizes", ["1|1"])

    def test_expired_windows_with_a_constraint(self):
        """Property: the same holds if the sink postpones its changes. Fails if it applies several results together."""
        self.test_expired_windows("UNIQUE")

    def test_manual_example(self):
        """Property: the example works as written. Fails if the table, its key or the secret reference does not."""
        node = self.start_node()
        self.target("GRANT CREATE ON SCHEMA public TO etl")
        (node.work / "dw.properties").write_text("password=right\n")
        example = re.search(r"```sql\n(.*?)```", MANUAL.read_text(), re.DOTALL).group(1)
        example = example.replace("dw:5432/reports", f"127.0.0.1:{self.server.port}/{self.database}")
        statements = example.replace("/etc/weir", str(node.work)).strip(";\n").split(";\n")
        self.assertEqual(self.execute(node, *statements), "")
        self.wait_for_rows("revenue", ["DE|11.75", "FR|4.00"])
        self.assertEqual(self.constraints("revenue"), ["PRIMARY KEY (country)"])

    def test_every_shape_of_result(self):
        """Property: each table follows its result. Fails if NULL keys, duplicates, single rows or odd names are mishandled."""
        node = self.start_node()
        self.target('CREATE SCHEMA "My.Schema"')
        odd = '"My.Schema"."a ""b""; c"'
        queries = {
            "keyed": "SELECT * FROM t",
            "grouped": "SELECT a, b, count(*) AS n FROM t GROUP BY a, b",
            "keys_only": "SELECT DISTINCT a FROM t",
            "keyless": "SELECT a, b FROM t",
            "single": "SELECT count(*) AS n, max(a) AS top FROM t",
            odd: 'SELECT id AS "Order", a AS "x"" $1", b AS excluded FROM t',
        }
        node.query("CREATE TABLE t (id int PRIMARY KEY, a text, b int)")
        for number, (table, query) in enumerate(queries.items()):
            node.query(f"CREATE SINK s{number} AS {query} " + self.options(f"table = '{table}'"))
        for change in (
            "INSERT INTO t VALUES (1, 'x', 1), (2, 'x', 1), (3, 'x', 1), (4, 'y', 2)",
            "INSERT INTO t VALUES (5, NULL, 1), (6, 'x', NULL), (7, NULL, NULL), (8, NULL, NULL)",
            "UPDATE t SET a = NULL WHERE id IN (1, 4, 6)",
            "DELETE FROM t WHERE id IN (2, 5, 7)",
            "DELETE FROM t",
        ):
            node.query(change)
            for table, query in queries.items():
                self.wait_for_rows(table, node.query(query))
        self.assertEqual(self.constraints("keyed"), ["PRIMARY KEY (id)"])
        self.assertEqual(self.constraints("grouped"), ["UNIQUE NULLS NOT DISTINCT (a, b)"])

    def test_types(self):
        """Property: edge values of each type arrive unchanged, and can be deleted by value. Fails if any is altered."""
        columns = {
            "boolean": ["true", "false"],
            "smallint": ["-32768", "32767"],
            "integer": ["-2147483648", "2147483647"],
            "bigint": ["-9223372036854775808", "9223372036854775807"],
            "numeric": ["9" * 38, "-0.000000000000000000100"],
            "numeric(10,2)": ["-99999999.99", "0"],
            "real": ["0.1", "3.4028235e38", "NaN"],
            "double precision": ["5e-324", "-Infinity", "0.30000000000000004"],
            "text": ["", "NULL", 'a "b" \\ {c}, \t\u00e9\U0001f600 '],
            "bytea": ["\\x", "\\x00ff5c22"],
            "uuid": ["ffffffff-0000-4000-8000-00000000000a"],
            "date": ["0001-01-01", "9999-12-31"],
            "time": ["00:00:00", "23:59:59.999999"],
            "timestamp": ["0001-01-01 00:00:00", "2026-03-29 02:30:00.000001"],
            "timestamptz": ["1969-12-31 23:59:59.999999+00", "2026-10-25 02:30:00+02"],
            "interval": ["-1 year 2 days -00:00:00.000001", "-1 day +02:00:00"],
            "jsonb": ['{"a": [1.50, null, "\\"\\\\"]}', "null"],
            "text[]": ['{"a,b",NULL,"NULL","\\"\\\\",""}', "{}"],
            "bigint[]": ["{1,NULL,-1}"],
        }
        declared = ", ".join(f"c{number} {kind}" for number, kind in enumerate(columns))
        rows = [", ".join(f"'{values[row % len(values)]}'" for values in columns.values()) for row in range(3)]
        rows.append(", ".join("NULL" for _ in columns))
        fill = "INSERT INTO t VALUES " + ", ".join(f"({number}, {row})" for number, row in enumerate(rows))
        create = f"CREATE TABLE t (id int PRIMARY KEY, {declared})"
        self.target(create, fill)
        expected = self.target("SELECT * FROM t")
        for setting in (
            "timezone = 'Asia/Tokyo'",
            "intervalstyle = sql_standard",
            "extra_float_digits = 0",
            "datestyle = German",
            "array_nulls = off",
        ):
            self.target(f"ALTER ROLE reader IN DATABASE {self.database} SET {setting}")
        self.target("GRANT CREATE ON SCHEMA public TO reader")
        node = self.start_node()
        values = ", ".join(f"c{number}" for number in range(len(columns)))
        node.query(create, fill, f"CREATE SINK keyed FROM t {self.options(user='reader')}")
        node.query(f"CREATE SINK keyless AS SELECT {values} FROM t {self.options(user='reader')}")
        self.wait_for_rows("keyed", expected)
        self.wait_for_rows("keyless", self.target(f"SELECT {values} FROM t"))
        types = "SELECT format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = '{}'::regclass ORDER BY attnum"
        self.assertEqual(self.target(types.format("keyed")), self.target(types.format("t")))
        node.query("DELETE FROM t")
        self.wait_for_rows("keyless", [])

    def test_mistakes_fail_at_create(self):
        """Property: CREATE SINK reports each mistake and leaves nothing behind. Fails if one is accepted or unexplained."""
        node = self.start_node()
        node.query("CREATE TABLE t (id int PRIMARY KEY, at timestamptz)")
        (node.work / "wrong").write_text("password=incorrect\n")
        self.target(
            "CREATE TABLE no_key (id int, at timestamptz)",
            "CREATE TABLE narrow (id int PRIMARY KEY, at date)",
            "CREATE TABLE required (id int PRIMARY KEY, other int NOT NULL)",
            "CREATE VIEW v AS SELECT 1 AS id",
            "CREATE TABLE deferred (id int PRIMARY KEY DEFERRABLE)",
            "CREATE SCHEMA own AUTHORIZATION reader CREATE TABLE secured (id int PRIMARY KEY)",
            "ALTER TABLE own.secured ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY",
        )
        for options, message in (
            ("WITH (connector = 'mysql')", "supported sink connectors: "),
            ("WITH (connector = 'postgres')", '"url" is required'),
            (self.options("tabel = 'x'"), '"table"'),
            (self.options("topic = 'x'"), 'unrecognized parameter "topic"'),
            (self.options("on_error = 'skip'"), "expected retry, dead_letter or stop"),
            (self.options("commit_interval = 'soon'"), "expected an interval"),
            (self.options("password = 'incorrect'"), "must be a reference"),
            (self.options(f"password = '${{file:{node.work}/wrong:password}}'", "etl"), "password authentication failed"),
            (self.options(user="reader"), "permission denied for schema public"),
            (self.options("table = 'nowhere.t'"), 'schema "nowhere" does not exist'),
            (self.options("table = 'v'"), "public.v is not a table"),
            (self.options("table = 'no_key'"), 'CREATE UNIQUE INDEX ON "public"."no_key" ("id")'),
            (self.options("table = 'deferred'"), '"deferred_pkey" of table public.deferred is deferrable'),
            (self.options("table = 'own.secured'", "reader"), "row-level security"),
            (self.options("table = 'narrow'"), "is of type date, but the sink writes timestamp with time zone"),
            (self.options("table = 'required'"), 'column "other" of table public.required is NOT NULL'),
        ):
            with self.subTest(options):
                done = node.psql(f"CREATE SINK s FROM t {options}")
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(message, done.stderr)
                self.assertNotIn("incorrect", done.stderr)
        self.assertNotIn("s", node.objects())
        self.assertEqual(self.target("SELECT to_regclass('weir_progress'), to_regclass('s')"), ["|"])

    def test_rejected_rows(self):
        """Property: a rejected row is a dead letter or stops the sink, as chosen. Fails if it affects other rows or is lost."""
        node = self.start_node()
        for table in ("lenient", "strict"):
            self.target(f"CREATE TABLE {table} (id int CONSTRAINT lucky CHECK (id <> 1313), note varchar(4))")
        node.create_topic("events")
        notes = {5000: "too long", 5001: "a\0"}
        node.produce_lines("events", (json.dumps({"id": id, "note": notes.get(id, "ok")}) for id in range(5002)))
        node.query("CREATE SOURCE events (id int, note text) WITH (topic = 'events')")
        lenient = self.options("on_error = 'dead_letter'")
        node.query(f"CREATE SINK lenient FROM events {lenient}")
        strict = "SINK strict AS SELECT * FROM events WHERE id < 5001 "
        node.query(f"CREATE {strict}" + self.options("on_error = 'stop'"))
        self.wait_for_rows("lenient", ["4999|4999"], "count(*), count(DISTINCT id)")
        self.eventually(lambda: node.objects()["lenient"]["dead_letters"], 3)
        letters = node.command("consume", "lenient.dead", "--json")
        self.assertEqual([json.loads(json.loads(line)["value"])["id"] for line in letters.splitlines()], [1313, 5000, 5001])
        self.assertIn("lucky", letters)

        self.assertIn("lucky", self.wait_for_state(node, "strict", "failed")["last_error"])
        self.target("ALTER TABLE strict DROP CONSTRAINT lucky")
        node.query("ALTER SINK strict RESUME")
        self.eventually(lambda: "too long" in (self.status(node, "strict")["last_error"] or ""), True)
        node.query(f"CREATE OR REPLACE {strict}{lenient}")
        self.wait_for_rows("strict", ["5000|5000"], "count(*), count(DISTINCT id)")

    def test_rebuild(self):
        """Property: a rebuilt sink deletes what it lacks, in its own table only. Fails if stale rows stay or others go."""
        node = self.start_node()
        self.target(
            "CREATE TABLE shared (id int PRIMARY KEY, a text, mine int)", "INSERT INTO shared VALUES (1, 'old', 7), (9, 'z', 8)"
        )
        node.query("CREATE TABLE t (id int PRIMARY KEY, a text)", "INSERT INTO t VALUES (1, 'a'), (2, 'b'), (3, 'c')")
        node.query(f"CREATE SINK own FROM t {self.options()}", f"CREATE SINK bag AS SELECT a FROM t {self.options()}")
        self.assertIn("its rows are kept", self.execute(node, f"CREATE SINK shared FROM t {self.options()}"))
        self.wait_for_rows("shared", ["1|a|7", "2|b|", "3|c|", "9|z|8"])
        self.wait_for_rows("own", ["1|a", "2|b", "3|c"])
        self.wait_for_rows("bag", ["a", "b", "c"])

        query = "AS SELECT id, a, id * 2 AS twice FROM t WHERE id < 3"
        self.assertIn("will be deleted", self.execute(node, f"CREATE OR REPLACE SINK own {query} {self.options()}"))
        self.assertIn("its rows are kept", self.execute(node, f"CREATE OR REPLACE SINK shared {query} {self.options()}"))
        self.wait_for_rows("own", ["1|a|2", "2|b|4"])
        self.wait_for_rows("shared", ["1|a|7|2", "2|b||4", "3|c||", "9|z|8|"])

        node.query("DROP SINK shared", "DROP SINK bag", "DELETE FROM t WHERE id = 2")
        node.query(f"CREATE SINK shared {query} " + self.options("existing_rows = 'delete'"))
        node.query(f"CREATE SINK bag AS SELECT a FROM t {self.options()}")
        self.wait_for_rows("shared", ["1|a|7|2"])
        self.wait_for_rows("bag", ["a", "c"])

    def test_rows_that_no_sink_wrote(self):
        """Property: a sink does not take the user's rows for those of its predecessor. Fails if it deletes the rows of another
        table with the same name, or those that were added while its predecessor had read nothing."""
        node = self.start_node()
        node.query("CREATE TABLE t (id int PRIMARY KEY)", "INSERT INTO t VALUES (1)", "CREATE TABLE log (id int)")
        sinks = (f"CREATE SINK keyed FROM t {self.options()}", f"CREATE SINK copy FROM log {self.options()}")
        node.query(*sinks)
        for sink in ("keyed", "copy"):
            self.wait_for_state(node, sink, "running")
        node.query("DROP SINK keyed", "DROP SINK copy", "INSERT INTO log VALUES (1)")
        self.target("DROP TABLE keyed", "CREATE TABLE keyed (id int PRIMARY KEY)")
        self.target("INSERT INTO keyed VALUES (9)", "INSERT INTO copy VALUES (9)")
        node.query(*sinks)
        for table in ("keyed", "copy"):
            self.wait_for_rows(table, ["1", "9"])
        self.assertIn('sink "copy" is rebuilt: it keeps the rows', self.execute(node, "TRUNCATE log"))

    def test_replaced_table(self):
        """Property: a sink stops if its table is exchanged, and the remedy in its error works. Numbers are rounded for integer
        columns, and a column that is no longer written is reported. Fails if it continued into a table without its rows."""
        node = self.start_node()
        self.target("CREATE TABLE s (id int PRIMARY KEY, a bigint, b int)")
        node.query("CREATE TABLE t (id int PRIMARY KEY, a numeric(10,2), b float8)", "INSERT INTO t VALUES (1, 3, 1.75)")
        node.query(f"CREATE SINK s FROM t {self.options()}")
        self.wait_for_rows("s", ["1|3|2"])
        self.target("ALTER TABLE s RENAME TO old", "CREATE TABLE s (LIKE old INCLUDING ALL)")
        node.query("INSERT INTO t VALUES (2, 0, 0)")
        error = self.wait_for_state(node, "s", "failed")["last_error"]
        self.target("INSERT INTO s TABLE old", re.search("UPDATE .*(?=, and then)", error)[0])
        node.query("ALTER SINK s RESUME")
        self.wait_for_rows("s", ["1|3|2", "2|0|0"])
        warnings = self.execute(node, f"CREATE OR REPLACE SINK s AS SELECT id, a::text FROM t {self.options()}")
        self.assertRegex(warnings, '"a" is of type bigint, and rejects other text.*"b" is not written')

    def test_key_changes_with_the_query(self):
        """Property: a replaced sink gives its table the new key. Fails if the old key remains and rejects rows."""
        node = self.start_node()
        node.query("CREATE TABLE t (id int PRIMARY KEY, a int, b int)", "INSERT INTO t VALUES (1, 1, 1), (2, 1, NULL), (3, 1, 1)")
        for columns, rest, constraints in (
            ("a", "GROUP BY a", ["PRIMARY KEY (a)"]),
            ("a, b", "GROUP BY a, b", ["UNIQUE NULLS NOT DISTINCT (a, b)"]),
            ("a", "", []),
            ("id", "", ["PRIMARY KEY (id)"]),
        ):
            query = f"SELECT {columns} FROM t {rest}"
            node.query(f"CREATE OR REPLACE SINK s AS {query} {self.options()}")
            self.eventually(lambda: self.target("SELECT 1 FROM pg_tables WHERE tablename = 's'"), ["1"])
            self.eventually(lambda: self.constraints("s"), constraints)
            self.wait_for_rows("s", node.query(query), columns)
        done = node.psql("CREATE OR REPLACE SINK s AS SELECT a FROM t " + self.options("existing_rows = 'keep'"))
        self.assertIn("has the key of an earlier query", done.stderr)

    def test_tables_of_the_user(self):
        """Property: a table may have other types, partitions and an identity key. Fails if a row is not written or deleted."""
        node = self.start_node()
        columns = "mood mood, code char(4), price numeric(6,1), extra json, seen timestamptz DEFAULT now()"
        self.target(
            "CREATE TYPE mood AS ENUM ('good', 'bad')",
            f"CREATE TABLE keyed (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, {columns})",
            f"CREATE TABLE keyless ({columns}) PARTITION BY LIST (mood)",
            "CREATE TABLE good PARTITION OF keyless FOR VALUES IN ('good')",
            "CREATE TABLE bad PARTITION OF keyless FOR VALUES IN ('bad')",
        )
        node.query(
            "CREATE TABLE t (id int PRIMARY KEY, mood text, code text, price numeric, extra jsonb)",
            f"CREATE SINK keyed FROM t {self.options()}",
            "CREATE SINK keyless AS SELECT mood, code, price, extra FROM t " + self.options("on_error = 'dead_letter'"),
            "INSERT INTO t VALUES (1, 'good', 'a', 1.26, '[1]'), (2, 'good', 'a', 1.31, '[1]'), (3, 'bad', 'b', 2, NULL)",
            "INSERT INTO t VALUES (4, 'unknown', 'c', 0, NULL), (5, 'bad', 'too long', 0, NULL)",
        )
        for table in ("keyed", "keyless"):
            self.wait_for_rows(table, ["good|a   |1.3|[1]"] * 2 + ["bad|b   |2.0|"], "mood, code, price, extra")
        node.query("DELETE FROM t WHERE id <> 3")
        for table in ("keyed", "keyless"):
            self.wait_for_rows(table, ["bad"], "mood")

        self.target("ALTER TABLE keyed DROP COLUMN price", "DROP TABLE keyless")
        node.query("UPDATE t SET price = 7")
        for sink in ("keyed", "keyless"):
            self.eventually(lambda sink=sink: "exist" in (self.status(node, sink)["last_error"] or ""))
        self.target("ALTER TABLE keyed ADD COLUMN price numeric")
        self.wait_for_rows("keyed", ["7"], "price")
        self.eventually(lambda: "no longer exists" in self.wait_for_state(node, "keyless", "retrying")["last_error"])

    def test_replaced_view(self):
        """Property: the table follows a view that is replaced. Fails if it keeps the rows or columns of the old query."""
        node = self.start_node()
        node.query("CREATE TABLE t (id int)", "INSERT INTO t VALUES (1), (2), (2), (3)")
        node.query("CREATE MATERIALIZED VIEW v AS SELECT id FROM t", f"CREATE SINK s FROM v {self.options()}")
        self.wait_for_rows("s", ["1", "2", "2", "3"])
        node.query("CREATE OR REPLACE MATERIALIZED VIEW v AS SELECT id FROM t WHERE id <> 2")
        self.wait_for_rows("s", ["1", "3"])
        warnings = self.execute(node, "CREATE OR REPLACE MATERIALIZED VIEW v AS SELECT id, -id AS negated FROM t WHERE id > 1")
        self.assertIn('sink "s" is rebuilt: table public.s has the rows of an earlier sink', warnings)
        self.wait_for_rows("s", ["2|-2", "2|-2", "3|-3"])
        self.assertIn("sink to postgres", "".join(node.query("SHOW STATISTICS FOR s")))

    def test_append_only_sink_resumes(self):
        """Property: each record is one row across PAUSE, DROP, a rebuild and a kill. Fails if one is lost or repeated."""
        node = self.start_node()
        node.create_topic("events", 3)
        numbers = itertools.count()

        def produce(count):
            node.produce("events", [{"key": str(id), "value": {"id": id}} for id in itertools.islice(numbers, count)])

        def wait_until_waiting(count):
            self.eventually(lambda: self.status(node, "log")["lag_records"], count)

        options = self.options("commit_interval = '1 hour'")
        node.query("CREATE SOURCE events (id int) WITH (topic = 'events')", f"CREATE SINK log FROM events {options}")
        self.wait_for_state(node, "log", "running")
        produce(10)
        wait_until_waiting(10)
        node.restart()
        wait_until_waiting(10)
        self.assertEqual(self.target("SELECT count(*) FROM log"), ["0"])
        node.query("ALTER SINK log PAUSE")
        self.assertEqual(self.target("SELECT count(*) FROM log"), ["10"])
        self.wait_for_state(node, "log", "paused")
        produce(10)
        node.query("ALTER SINK log RESUME")
        wait_until_waiting(10)
        node.query("DROP SINK log")
        self.assertEqual(self.target("SELECT count(*) FROM log"), ["20"])
        produce(10)
        warning = self.execute(node, f"CREATE SINK log AS SELECT id, 1 AS new FROM events {options}")
        self.assertRegex(warning, 'continues after.*column "new" in earlier rows.*existing_rows')
        self.wait_for_rows("log", ["30|30|10"], "count(*), count(DISTINCT id), count(new)")

        node.stop(signal.SIGKILL)
        logs = [path for job in (node.work / "data").rglob("job-*") for path in job.iterdir() if path.is_file()]
        self.assertTrue(logs)
        for path in logs:
            path.unlink()
        node.start()
        self.wait_for_state(node, "log", "running")
        produce(5)
        wait_until_waiting(5)
        node.query("DROP SINK log")
        self.assertEqual(self.target("SELECT count(*), count(DISTINCT id) FROM log"), ["35|35"])

    def test_second_writer_stops_the_first(self):
        """Property: of two nodes with the same state, only the one that commits first continues. Fails if both write."""
        first, second = self.start_node(), self.start_node()
        first.query("CREATE TABLE t (id int)", "INSERT INTO t VALUES (1)", f"CREATE SINK s FROM t {self.options()}")
        self.wait_for_rows("s", ["1"])
        for node in (first, second):
            node.stop(signal.SIGTERM)
        shutil.rmtree(second.work / "data")
        shutil.copytree(first.work / "data", second.work / "data")
        for node in (first, second):
            node.start()
            self.wait_for_state(node, "s", "running")
        second.query("INSERT INTO t VALUES (2)")
        self.wait_for_rows("s", ["1", "2"])
        first.query("INSERT INTO t VALUES (20)")
        self.assertIn("another writer", self.wait_for_state(first, "s", "failed")["last_error"])
        second.query("INSERT INTO t VALUES (3)")
        self.wait_for_rows("s", ["1", "2", "3"])

        self.assertIn("does not have: 1", self.execute(first, "DROP SINK s FORCE"))
        first.query("CREATE SINK s FROM t " + self.options("existing_rows = 'delete'"))
        self.wait_for_rows("s", ["1", "20"])
        second.query("INSERT INTO t VALUES (4)")
        self.wait_for_state(second, "s", "failed")
        self.wait_for_rows("s", ["1", "20"])

    def test_writer_suspended_in_a_transaction(self):
        """Property: a second node takes over from one that is suspended inside a commit. Fails if that commit is also applied,
        or if the second node waits for the server to end it.
        """
        first, second = self.start_node(), self.start_node()
        first.query("CREATE TABLE t (id int)", "INSERT INTO t VALUES (1)", f"CREATE SINK s FROM t {self.options()}")
        self.wait_for_rows("s", ["1"])
        waiting = "SELECT pid FROM pg_locks WHERE NOT granted AND relation = 's'::regclass"
        with subprocess.Popen(self.server.command("psql", "-XAtq", self.database), stdin=subprocess.PIPE, text=True) as locker:
            print("BEGIN; LOCK s;", file=locker.stdin, flush=True)
            self.eventually(lambda: self.target("SELECT count(*) FROM pg_locks WHERE relation = 's'::regclass"), ["1"])
            first.query("INSERT INTO t VALUES (2)")
            self.eventually(lambda: len(self.target(waiting)), 1)
            [backend] = self.target(waiting)
            first.pause(first.children())
        try:
            second.query("CREATE TABLE t (id int)", "INSERT INTO t VALUES (1), (2), (3)")
            second.query("CREATE SINK s FROM t " + self.options("existing_rows = 'delete'"))
            self.wait_for_rows("s", ["1", "2", "3"])
            self.assertIn(f"[{backend}] FATAL:  terminating connection due to administrator command", self.server.log)
        finally:
            first.resume()
        self.assertIn("another writer", self.wait_for_state(first, "s", "failed")["last_error"])
        self.assertEqual(self.target("SELECT id FROM s ORDER BY id"), ["1", "2", "3"])

    def test_target_down_and_back(self):
        """Property: while the target is down, sinks retry, views continue, and a backlog above the memory limit survives a kill.

        Fails if rows are lost or repeated, or if a sink stops.
        """
        node = self.start_node("weir.sql.memory.max=16000000")
        node.create_topic("events")
        node.query("CREATE SOURCE events (id int, text text) WITH (topic = 'events')")
        node.query(f"CREATE SINK early FROM events {self.options()}")
        self.wait_for_state(node, "early", "running")
        self.server.stop()
        try:
            warnings = self.execute(
                node,
                "CREATE MATERIALIZED VIEW total AS SELECT count(*) AS n FROM events;"
                f"CREATE SINK late FROM events {self.options()};"
                "CREATE SINK keyed AS SELECT id, lpad(max(id)::text, 1000, '0') AS text FROM events GROUP BY id "
                + self.options(),
            )
            self.assertIn("cannot validate its target", warnings)
            node.produce_lines("events", (json.dumps({"id": id, "text": f"{id:01000}"}) for id in range(20_000)))
            self.eventually(lambda: node.query("SELECT n FROM total"), ["20000"])
            for sink in ("early", "late", "keyed"):
                self.wait_for_state(node, sink, "retrying")
            node.stop(signal.SIGKILL)
        finally:
            self.server.start()
        node.start()
        for sink in ("early", "late", "keyed"):
            self.wait_for_rows(sink, ["20000|20000|t"], "count(*), count(DISTINCT id), bool_and(text::numeric = id)")
            self.wait_for_state(node, sink, "running")


if __name__ == "__main__":
    unittest.main()
