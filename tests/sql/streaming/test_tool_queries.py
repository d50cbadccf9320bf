"""The query forms of planner version 7 in stored objects. tests/sql/queries compares their results with PostgreSQL's."""

import json

from support.node import SHARES_SQL, NodeTest

NEW_FORMS = (
    "SELECT int8(id) AS n FROM t",
    "SELECT n FROM t GROUP BY id",
    "SELECT a.id FROM t a JOIN t b ON b.id = (SELECT max(id) FROM t)",
    "SELECT id FROM t WHERE EXISTS (SELECT FROM t a JOIN t b ON a.id = b.id AND b.id = t.id)",
    "SELECT id FROM t WHERE id >= ALL (SELECT id FROM t)",
    "SELECT id FROM t WHERE id::text LIKE ANY ('{1}')",
    "SELECT id FROM t WHERE (at, at) OVERLAPS (at, at)",
    "SELECT sum((SELECT max(id) FROM t)) FROM t",
    "SELECT to_jsonb(id)::json FROM t",
    "SELECT to_number(id::text, '9') FROM t",
    "SELECT id FROM t INTERSECT ALL SELECT id FROM t",
    "SELECT a FROM t, unnest(ARRAY[id], ARRAY[id]) AS u (a, b)",
    "SELECT id FROM TUMBLE((SELECT * FROM t), at, INTERVAL '1 hour')",
)
TABLE = "CREATE TABLE t (id int PRIMARY KEY, n numeric, at timestamptz, WATERMARK FOR at AS at)"
ROW = "INSERT INTO t VALUES (1, 1.0, '2026-01-01')"


class ToolQueriesTest(NodeTest):
    if not SHARES_SQL:  # it edits the file `objects`

        def test_version_6(self):
            """Property: objects of planner version 6 keep their results and functions, and that version rejects the new forms."""
            node = self.start_node()
            node.query(
                TABLE,
                ROW,
                "CREATE FUNCTION renamed(a int) RETURNS int RETURN a + 1",
                "CREATE VIEW caller AS SELECT renamed(id) AS n FROM t",
                "CREATE VIEW sets AS SELECT id AS a, id AS b FROM t GROUP BY a, ROLLUP (b)",
                "CREATE VIEW firsts AS SELECT DISTINCT ON (id) generate_series(1, 2) AS n FROM t ORDER BY id",
                *(f"CREATE VIEW form_{number} AS {form}" for number, form in enumerate(NEW_FORMS)),
            )
            counts = "SELECT (SELECT count(b) FROM sets), (SELECT count(*) FROM firsts)"
            self.assertEqual(node.query(counts), ["1|2"])
            node.stop()
            (path,) = node.work.glob("data/**/sql/objects")
            catalog = json.loads(path.read_text().replace("renamed", "date"))
            for entry in catalog["objects"]:
                entry["planner"] = 6
            path.write_text(json.dumps(catalog))
            node.start()
            self.assertEqual(node.query(counts, "SELECT n, date(2) FROM caller"), ["2|1", "2|3"])
            for name in ("date", "to_number", "gen_random_uuid"):  # a file of that version loads again
                node.query(f"CREATE OR REPLACE FUNCTION {name}(a int) RETURNS int RETURN a + 1")
                self.assertEqual(node.query(f"SELECT {name}(2)"), ["3"])
            for number, form in enumerate(NEW_FORMS):
                with self.subTest(form):
                    self.assertIn("could not be loaded", node.psql(f"SELECT * FROM form_{number}").stderr)

    def test_dependent_column_and_clock(self):
        """Property: a view that groups by a primary key follows the other columns, and only a plain view may call age(x)."""
        node = self.start_node()
        node.query(TABLE, ROW, "CREATE MATERIALIZED VIEW v AS SELECT id, n, count(*) FROM t GROUP BY id")
        for value in ("1.0", "1.00", "2"):
            node.query(f"UPDATE t SET n = {value}")
            self.eventually(lambda: node.query("SELECT * FROM v WHERE id = 1"), [f"1|{value}|1"])
        node.query("CREATE VIEW ages AS SELECT at, age(at) FROM t")
        self.assertEqual(node.query("SELECT age = age(current_date, at) FROM ages"), ["t"])
        self.assertIn("not allowed in views", node.psql("CREATE MATERIALIZED VIEW m AS SELECT age(at) FROM t").stderr)

    def test_writes_with_joins(self):
        """Property: a row with several matches is changed, counted and returned once, with or without a primary key."""
        node = self.start_node()
        node.query(
            "CREATE TABLE keyed (id int PRIMARY KEY, n int); CREATE TABLE loose (id int, n int) WITH (append_only = false)"
        )
        matches = "(VALUES (1, 10), (1, 10), (2, 20)) AS v (id, n)"
        for table in ("keyed", "loose"):
            node.query(f"INSERT INTO {table} VALUES (1, 1), (2, 2), (3, 3)")
            update = f"UPDATE {table} SET n = {table}.n + v.n FROM {matches} WHERE v.id = {table}.id RETURNING {table}.n"
            self.assertEqual(sorted(node.query(update)), ["11", "22"])
            self.assertEqual(node.sql(f"DELETE FROM {table} t USING {matches} WHERE t.id = v.id AND v.n = 10")["tag"], "DELETE 1")
            self.assertEqual(node.query(f"SELECT * FROM {table} ORDER BY id"), ["2|22", "3|3"])
        self.assertEqual(node.query("SELECT pg_postmaster_start_time() BETWEEN '2020-01-01' AND now()"), ["t"])
