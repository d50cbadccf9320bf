"""PostgreSQL sinks into tables whose constraints depend on the order of writes, or whose types differ from the sink's."""

import os
import re
import subprocess
from pathlib import Path
from unittest import mock

from postgres_sink_support import PostgresSinkTest
from support.node import temporary_directory

# More than one batch.
MANY = 2100


class TargetTest(PostgresSinkTest):
    def setUp(self):
        super().setUp()
        self.node = self.start_node()

    def follow(self, query, *steps):
        """The table s must equal the query for each step in turn. The query reads `step`, so each is one commit."""
        self.node.query("CREATE TABLE state (one int PRIMARY KEY, step int)", "CREATE TABLE numbers (n int PRIMARY KEY, one int)")
        self.node.query("INSERT INTO numbers VALUES " + ", ".join(f"({n}, 1)" for n in range(1, MANY + 1)))
        self.node.query(f"CREATE MATERIALIZED VIEW v AS {query.format('FROM numbers JOIN state USING (one)')}")
        self.node.wait_for_views()
        self.query = query
        warnings = self.execute(self.node, f"CREATE SINK s FROM v {self.options()}")
        for step in steps:
            self.set_step(step)
            self.wait_for_rows("s", self.expected(step), "id, a")
        return warnings

    def set_step(self, step):
        self.node.query(f"INSERT INTO state VALUES (1, {step})")

    def expected(self, step):
        return self.target(self.query.format(f"FROM generate_series(1, {MANY}) n, (SELECT {step} AS step) state"))

    def rejected(self, count):
        """The keys of the rows that are pending, which become dead letters on request."""
        self.eventually(lambda: [self.status(self.node, "s")[name] for name in ("state", "lag_records")], ["retrying", count])
        self.node.query(
            self.node.objects()["s"]["sql"].replace("CREATE", "CREATE OR REPLACE", 1)[:-1] + ", on_error = 'dead_letter')"
        )
        self.node.query("ALTER SINK s RESEND")

        def keys():  # a row that was to blame before RESEND has two letters
            return list(dict.fromkeys(int(key) for key, _ in self.node.sink_records("s.dead")))

        self.eventually(lambda: len(keys()), count)
        return keys()

    def respell_keys(self, key_type):
        self.target(f"CREATE TABLE s (id {key_type} PRIMARY KEY, a int, mine serial)")
        query = "SELECT CASE WHEN n <= step THEN 'K' ELSE 'k' END || n AS id, max(n) AS a {} GROUP BY 1"
        self.assertIn('column "id" treats different strings as equal', self.follow(query, 0, MANY, 0, 1))
        self.assertEqual(self.target("SELECT max(mine) FROM s"), [str(MANY)])

    def test_citext_key(self):
        """Property: a key that changes its case keeps its row. Fails if the deletion of the old key removes it."""
        self.target("CREATE EXTENSION citext")
        self.respell_keys("citext")

    def test_key_with_a_collation(self):
        """Property: the same holds for a collation that ignores case, in a domain. Fails if only the type is examined."""
        self.target("CREATE COLLATION folded (provider = icu, locale = 'und-u-ks-level2', deterministic = false)")
        self.target("CREATE DOMAIN code AS text COLLATE folded NOT NULL")
        self.respell_keys("code")

    def test_exchanged_unique_values(self):
        """Property: rows may shift and exchange unique values, under an index that was added later. Fails if one is rejected, or
        loses its other columns or the rows that refer to it."""
        self.target("CREATE TABLE s (id int PRIMARY KEY, a int, mine serial, twice int GENERATED ALWAYS AS (a * 2) STORED)")
        self.follow(f"SELECT n AS id, max(CASE step WHEN 2 THEN {MANY} - n ELSE n + step END) AS a {{}} GROUP BY 1", 0)
        self.target("CREATE UNIQUE INDEX ON s (a)", "CREATE TABLE other (id int REFERENCES s)", "INSERT INTO other VALUES (7)")
        kept = self.target("SELECT id, mine FROM s")
        for step in (1, 0, 2):
            self.set_step(step)
            self.wait_for_rows("s", self.expected(step), "id, a")
        self.wait_for_rows("s", kept, "id, mine")

    def test_unique_values_under_a_cascade(self):
        """Property: if a deletion would cascade, a chain of updates is ordered, and an exchange is rejected. Fails if the rows of
        the other table are deleted."""
        self.target("CREATE TABLE s (id int PRIMARY KEY, a int UNIQUE)")
        value = "CASE WHEN step = 2 AND n < 3 THEN (3 - n) * 3 % 7 + 1 ELSE n * 3 % 7 + least(step, 1) END"
        self.follow(f"SELECT n AS id, max({value}) AS a {{}} WHERE n < 7 GROUP BY 1", 0)
        self.target("CREATE TABLE other (id int REFERENCES s ON DELETE CASCADE)", "INSERT INTO other SELECT id FROM s")
        self.set_step(1)
        self.wait_for_rows("s", self.expected(1), "id, a")
        self.set_step(2)
        self.assertEqual(self.rejected(2), [1, 2])
        self.assertEqual(self.target("SELECT count(*) FROM other"), ["6"])

    def test_exchange_under_an_update_action(self):
        """Property: an exchange of values that would cascade is rejected. Fails if the children get other parents."""
        self.target("CREATE TABLE s (id int PRIMARY KEY, a int UNIQUE)")
        self.copy_table()
        self.target("CREATE TABLE other (id int, a int REFERENCES s (a) ON UPDATE CASCADE)", "INSERT INTO other TABLE s")
        self.node.query("UPDATE t SET a = 3 - a")
        self.assertEqual(self.rejected(2), [1, 2])
        self.wait_for_rows("s NATURAL JOIN other", ["1|1", "2|2"])

    def copy_table(self, options=""):
        self.node.query("CREATE TABLE t (id int PRIMARY KEY, a int)", "INSERT INTO t VALUES (1, 1), (2, 2)")
        self.node.query(f"CREATE SINK s FROM t {self.options(options)}")
        self.wait_for_rows("ONLY s", ["1|1", "2|2"])

    def add_trigger(self, table, events, body):
        self.target(
            f"CREATE FUNCTION {table}_f() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN {body}; END$$",
            f"CREATE TRIGGER f BEFORE {events} ON {table} FOR EACH ROW EXECUTE FUNCTION {table}_f()",
        )

    def warnings(self, sink):
        return " ".join(self.status(self.node, sink)["warnings"])

    def test_inheritance(self):
        """Property: a child loses only the rows that a trigger routed to it. Fails if it loses its own, or keeps those."""
        self.target("CREATE TABLE s (id int PRIMARY KEY, a int)", "CREATE TABLE child () INHERITS (s)")
        self.target("INSERT INTO s VALUES (9, 9)", "INSERT INTO child VALUES (1, 0), (2, 0), (9, 0)")
        self.copy_table("existing_rows = 'delete'")
        self.node.query("DELETE FROM t WHERE id = 1")
        self.wait_for_rows("s", ["1|0", "2|0", "9|0", "2|2"])
        self.add_trigger("s", "INSERT", "INSERT INTO child SELECT NEW.*; RETURN NULL")
        self.node.query("INSERT INTO t VALUES (3, 3)")
        self.wait_for_rows("child WHERE id = 3", ["3|3"])
        self.node.query("DELETE FROM t")
        self.wait_for_rows("s", ["1|0", "2|0", "9|0"])
        self.assertIn("may route rows", self.warnings("s"))
        self.assertNotIn("suppressed", self.warnings("s"))

    def test_suppressed_changes(self):
        """Property: the status counts the changes that a trigger suppresses. Fails if an altered or redundant row counts."""
        tables = {"s": ("PRIMARY KEY", ""), "ordered": ("PRIMARY KEY", "UNIQUE"), "bag": ("", ""), "ordered_bag": ("", "UNIQUE")}
        body = "IF NEW.a < 0 OR TG_OP = 'DELETE' OR NEW = OLD THEN RETURN NULL; END IF; NEW.a = least(NEW.a, 5); RETURN NEW"
        self.node.query("CREATE TABLE t (id int PRIMARY KEY, a int)", "INSERT INTO t VALUES (1, 1), (2, -2), (3, 9)")
        for name, (key, unique) in tables.items():
            self.target(f"CREATE TABLE {name} (id int {key}, a int {unique})")
            if key:
                self.target(f"INSERT INTO {name} VALUES (1, 1)")
            self.add_trigger(name, "INSERT OR UPDATE OR DELETE", body)
            self.node.query(f"CREATE SINK {name} AS SELECT {'id' if key else 'id + 0'} AS id, a FROM t {self.options()}")
        for count in ("1", "2"):
            for name in tables:
                self.eventually(lambda name=name: self.warnings(name).split("redirected them: ")[-1], count)
            self.node.query("DELETE FROM t WHERE id = 1")
        self.node.stop()
        self.node.start()
        self.eventually(lambda: self.warnings("s").split("redirected them: ")[-1], "2")

    def test_key_loses_trailing_spaces(self):
        """Property: a deletion finds a key whose spaces were cut. Fails if the row remains."""
        self.target("CREATE TABLE s (id varchar(2) PRIMARY KEY)")
        self.node.query("CREATE TABLE t (id text PRIMARY KEY)", "INSERT INTO t VALUES ('ab  ')")
        self.assertIn("trailing spaces", self.execute(self.node, f"CREATE SINK s FROM t {self.options()}"))
        self.wait_for_rows("s", ["ab"])
        self.node.query("DELETE FROM t")
        self.wait_for_rows("s", [])

    def test_index_of_a_partitioned_table(self):
        """Property: the suggested index can be created and used. Fails if it lacks the partition key."""
        self.target("CREATE TABLE s (id int, a int) PARTITION BY LIST (a)")
        error = self.node.psql("CREATE TABLE t (id int PRIMARY KEY, a int)", f"CREATE SINK s FROM t {self.options()}").stderr
        self.assertIn('add "a" to', error)
        self.target(re.search(r"CREATE UNIQUE.*?\)", error)[0])
        self.node.query(f"CREATE SINK s AS SELECT id, a FROM t GROUP BY id, a {self.options()}")

    def test_loop_is_reported(self):
        """Property: only a sink that reads its own table is warned. Fails if it is advised to delete the table's rows."""
        self.target("CREATE TABLE s (id int PRIMARY KEY)", "CREATE TABLE other (id int PRIMARY KEY)", "INSERT INTO s VALUES (1)")
        self.node.query(
            "CREATE SOURCE db " + self.options("tables = 's, other'"), "CREATE MATERIALIZED VIEW v AS SELECT * FROM db.s"
        )
        self.assertNotIn("endless loop", self.execute(self.node, f"CREATE SINK other FROM v {self.options()}"))
        created = self.execute(self.node, f"CREATE SINK s FROM v {self.options()}")
        self.assertIn("endless loop", created)
        self.assertNotIn("existing_rows", created)
        self.eventually(lambda: "endless loop" in self.warnings("s"))
        self.assertIn("endless loop", self.execute(self.node, "SHOW CONNECTORS"))

    def test_captured_partition_is_reported(self):
        """Fails if only the name of the target is compared with those of the captured tables."""
        self.target("CREATE TABLE p (id int PRIMARY KEY) PARTITION BY LIST (id)", "CREATE TABLE s PARTITION OF p DEFAULT")
        self.node.query("CREATE SOURCE db " + self.options("tables = 'p'"))
        self.wait_for_rows("pg_publication_rel", ["p"], "prrelid::regclass")
        self.assertIn("it loops", self.execute(self.node, f"CREATE SINK s FROM db.p {self.options()}"))

    def test_references_in_a_cycle(self):
        """Property: rows may refer to later batches, with or without a key. Fails if references are checked for each batch."""
        self.target(*(f"CREATE TABLE {name} (id int PRIMARY KEY, a int REFERENCES {name})" for name in ("s", "keyless")))
        self.follow("SELECT n AS id, max(n % step + 1) AS a {} WHERE n <= step GROUP BY 1", MANY)
        self.node.query(f"CREATE SINK keyless AS SELECT id + 0 AS id, a FROM v {self.options()}")
        for step in (MANY, 3):
            self.set_step(step)
            for table in ("s", "keyless"):
                self.wait_for_rows(table, self.expected(step))

    def test_parent_is_replaced(self):
        """Property: a parent is deleted only after its child has moved. Fails if the deletion cascades to the grandchildren."""
        self.target("CREATE TABLE s (id int PRIMARY KEY, a int REFERENCES s ON DELETE CASCADE CHECK (a <> 12))")
        parent = "CASE WHEN n = 1 THEN step WHEN n < 5 THEN 1 END"
        self.follow(f"SELECT n AS id, max({parent}) AS a {{}} WHERE n < 5 OR n = step GROUP BY 1", 10, 11)
        self.set_step(12)
        self.assertEqual(self.rejected(2), [1, 11])
        self.wait_for_rows("s", [*self.expected(11), "12|"])

    def test_invalid_rows_among_dependent_ones(self):
        """Property: only invalid rows become dead letters, in whichever batch. Fails if a valid row or the wrong row does."""
        self.target("CREATE TABLE s (id smallint PRIMARY KEY CHECK (id <> 5), a int REFERENCES s)")
        parent = "CASE n WHEN 7 THEN 2090 WHEN 2070 THEN -1 END"
        self.follow(f"SELECT CASE n WHEN 9 THEN 99999 ELSE n END AS id, max({parent}) AS a {{}} GROUP BY 1")
        self.set_step(0)
        self.assertCountEqual(self.rejected(3), [5, 2070, 99999])
        self.wait_for_rows("s", [f"{MANY - 3}|2090"], "count(*), max(a)")

    def test_replaced_rows_release_their_values(self):
        """Property: a new row may take the unique value of a row that the sink deletes. Fails if that row is deleted last."""
        self.target("CREATE TABLE s (id int PRIMARY KEY, a int UNIQUE, mine int)", "INSERT INTO s VALUES (1, 1, 1), (2, 2, 2)")
        self.node.query("CREATE TABLE t (id int PRIMARY KEY, a int)", "INSERT INTO t VALUES (2, 2), (3, 1), (4, 1)")
        self.node.query("CREATE SINK s FROM t " + self.options("existing_rows = 'delete'"))
        self.wait_for_rows("s", ["2|2|2", "3|1|"])

    def test_rebuild_keeps_rejected_rows(self):
        """Property: a sink that replaces its rows keeps the old version of a rejected one, also if it stages its changes.
        Fails if it deletes that row, because a cascade then takes its children for good."""
        self.node.query("CREATE TABLE t (id int PRIMARY KEY, a int)", "INSERT INTO t VALUES (1, 1), (2, 2), (3, 3)")
        for name, unique in ("plain", ""), ("staged", "UNIQUE"):
            self.target(f"CREATE TABLE {name} (id int PRIMARY KEY, a int {unique} CHECK (a > 0))")
            self.node.query(f"CREATE SINK {name} FROM t {self.options()}")
            self.wait_for_rows(name, ["1|1", "2|2", "3|3"])
        self.node.query("UPDATE t SET a = -1 WHERE id = 1")
        for name in ("plain", "staged"):
            self.wait_for_state(self.node, name, "retrying")
            self.node.query(f"CREATE OR REPLACE SINK {name} AS SELECT * FROM t WHERE id < 3 {self.options()}")
            self.wait_for_rows(name, ["1|1", "2|2"])

    def test_identity_columns(self):
        """Property: an identity column gets the sink's value, or the row is rejected with a remedy. Fails if it keeps another."""
        identity = "int GENERATED ALWAYS AS IDENTITY"
        self.target(f"CREATE TABLE s (id int PRIMARY KEY, a {identity}, mine {identity})")
        self.follow("SELECT n AS id, max(step) AS a {} WHERE n = 1 GROUP BY 1", 5, 6)
        self.target("CREATE TABLE other (id int REFERENCES s ON DELETE CASCADE)")
        self.set_step(7)
        self.assertEqual(self.rejected(1), [1])
        self.assertIn("SET GENERATED BY DEFAULT", self.node.command("consume", "s.dead", "--json"))
        self.wait_for_rows("s", ["1|6|1"])

    def test_without_temporary_tables(self):
        """Property: a user who cannot create temporary tables is warned, and can write. Fails if a rejected row stops it."""
        self.target(f"REVOKE TEMPORARY ON DATABASE {self.database} FROM PUBLIC", "GRANT CREATE ON SCHEMA public TO reader")
        self.target("SET ROLE reader", "CREATE TABLE s (id int PRIMARY KEY, a int UNIQUE)")
        self.node.query("CREATE TABLE t (id int PRIMARY KEY, a int)", "INSERT INTO t VALUES (1, 1), (2, 1)")
        self.assertIn("grant TEMPORARY", self.execute(self.node, f"CREATE SINK s FROM t {self.options(user='reader')}"))
        self.wait_for_rows("s", ["1"], "a")

    def test_money(self):
        """Property: amounts do not depend on lc_monetary. Fails if a decimal point is read as a thousands separator."""
        locales = Path(self.enterContext(temporary_directory()))
        locales.chmod(0o755)
        subprocess.run(["localedef", "-i", "de_DE", "-f", "ISO-8859-1", locales / "de_DE"], check=True)
        with mock.patch.dict(os.environ, LOCPATH=f"{locales}:/usr/lib/locale"):
            self.server, self.database = self.start_postgres("lc_monetary=de_DE"), "postgres"
        self.target("CREATE TABLE s (id money PRIMARY KEY, a money, b money[], c money, d money)")
        [formatted] = self.target("SELECT 1234.5::money")
        self.node.query(
            "CREATE TABLE t (id numeric(10,2) PRIMARY KEY, a float8, b numeric[], c text, d text)",
            f"INSERT INTO t VALUES (12.34, 0.5, '{{-1.25}}', '7.5', '{formatted}')",
            f"CREATE SINK s FROM t {self.options()}",
        )
        self.wait_for_rows(
            "s", ["12.34|0.50|{-1.25}|7.50|1234.50"], "id::numeric, a::numeric, b::numeric[], c::numeric, d::numeric"
        )
        self.node.query("DELETE FROM t")
        self.wait_for_rows("s", [])

    def test_own_columns_are_widened(self):
        """Property: a rebuilt sink widens its columns, but not one that the user has altered or that a view uses. Fails if a
        value is rounded or rejected without a warning."""
        columns = {
            "a": ("1", "5000000000"),
            "b": ("1.5::numeric(4,1)", "1.255::numeric(4,3)"),
            "c": ("1.5::real", "0.123456789012::float8"),
            "d": ("date '2026-01-01'", "timestamp '2026-01-01 12:00'"),
            "e": ("ARRAY[1]", "ARRAY[1.5]"),
            "f": ("true", "'maybe'::text"),
            "altered": ("1", "2.25"),
            "viewed": ("1", "2.25"),
        }
        old, new = (", ".join(f"{values[i]} AS {name}" for name, values in columns.items()) for i in (0, 1))
        self.node.query("CREATE TABLE t (id int PRIMARY KEY)", "INSERT INTO t VALUES (1)")
        self.node.query(f"CREATE SINK s AS SELECT {old} FROM t {self.options()}")
        self.wait_for_rows("s", ["1"], "a")
        self.target("ALTER TABLE s ALTER altered TYPE smallint", "CREATE VIEW report AS SELECT viewed FROM s")
        warnings = self.execute(self.node, f"CREATE OR REPLACE SINK s AS SELECT {new} FROM t {self.options()}")
        self.assertEqual(re.findall(r'olumn "(\w+)"', warnings), ["altered", "viewed"])
        self.wait_for_rows("s", ["5000000000|1.255|0.123456789012|2026-01-01 12:00:00|{1.5}|maybe|2|2"])

    def test_lossy_table_is_reported(self):
        """Property: CREATE SINK and the status name exactly the columns that round, and an UNLOGGED table, until the statements
        in the warning are run. Fails if one is missing, or if an exact column is named."""
        lossy = [("numeric", "int"), ("numeric(9,3)", "cents"), ("numeric[]", "cents[]"), ("int", "numeric(9,-1)")]
        lossy += [("float8", "real"), ("bigint", "float8"), ("numeric(9,3)", "money"), ("timestamptz", "timestamptz(3)")]
        lossy += [("time", "time(0)"), ("interval", "interval day"), ("text", "name"), ("text", "date")]
        lossy += [("text", "varchar(3)"), ("text", "char(3)"), ("text[]", "varchar(3)[]")]
        exact = [("numeric(9,2)", "cents"), ("numeric(9,2)", "money"), ("int", "float8"), ("bigint", "int"), ("real", "numeric")]
        exact += [("timestamp", "timestamp(6)"), ("interval", "interval(6)"), ("text", "varchar"), ("date", "timestamp(0)")]
        written, stored = (", ".join(f"c{n} {pair[i]}" for n, pair in enumerate(lossy + exact)) for i in (0, 1))
        self.target("CREATE DOMAIN amount AS numeric(9,2); CREATE DOMAIN cents AS amount", f"CREATE UNLOGGED TABLE s ({stored})")
        created = self.execute(self.node, f"CREATE TABLE t ({written})", f"CREATE SINK s FROM t {self.options()}")
        [reported] = self.eventually(lambda: self.status(self.node, "s")["warnings"])
        for warning in (created, reported):
            self.assertEqual(re.findall(r'olumn "c(\d+)"', warning), [str(n) for n in range(len(lossy))])
            self.assertIn("UNLOGGED", warning)
        self.target(*re.findall(r"run (ALTER .*?)(?:\. |$)", reported))
        self.node.query("INSERT INTO t (c0) VALUES (1.5)")
        self.wait_for_rows("s", ["1.5"], "c0")
        self.eventually(lambda: self.status(self.node, "s")["warnings"], [])
