"""Values that planner version 7 reads or compares differently, and random UUIDs in tables."""

import json
import shutil
import signal
import subprocess

from support.node import NodeTest

# Three values: the last two spellings equal 10, and the others 1e40 or -2.5e-50.
NUMBERS = ("1e40", "10E+39", "1" + "0" * 40, "-2.5e-50", "-0.25e-49", "10", "1." + "0" * 40 + "e1")
DOCUMENTS = "CREATE TABLE t (id int PRIMARY KEY, j jsonb)"
# Each query, with its result by value and by spelling.
COUNTS = {
    "SELECT count(*) AS n FROM (SELECT j FROM t GROUP BY j) AS s": (3, 7),
    "SELECT count(*) AS n FROM (SELECT DISTINCT ARRAY[jsonb_build_object('a', j)] FROM t) AS s": (3, 7),
    "SELECT count(DISTINCT j) AS n FROM t": (3, 7),
    "SELECT cardinality(array_agg(DISTINCT j)) AS n FROM t": (3, 7),
    "SELECT count(*) AS n FROM t a JOIN t b USING (j)": (17, 7),
    "SELECT count(*) AS n FROM t WHERE j IN (SELECT j FROM t WHERE id = 1)": (3, 1),
    "SELECT count(*) AS n FROM t WHERE j = '100e38'": (3, 0),
    "SELECT count(*) AS n FROM t WHERE j = ANY ('{1e40,2}')": (3, 1),
    "SELECT count(*) AS n FROM t WHERE j >= '1e40' AND j <= '1e40'": (3, 1),
    "SELECT count(*) AS n FROM t WHERE jsonb_build_array(j) @> '[1e40]'": (3, 1),
    "SELECT max(r) AS n FROM (SELECT dense_rank() OVER (ORDER BY j) AS r FROM t) AS s": (3, 7),
    "SELECT count(*) AS n FROM (SELECT row_number() OVER (PARTITION BY j ORDER BY id) AS r FROM t) AS s WHERE r = 1": (3, 7),
}


def use_planner_6(node, is_old):
    """Also removes the state of all views, because it belongs to their plans."""
    node.stop(signal.SIGTERM)
    (path,) = node.work.glob("data/**/sql/objects")
    catalog = json.loads(path.read_text())
    for entry in catalog["objects"]:
        if is_old(entry["name"]):
            entry["planner"] = 6
    path.write_text(json.dumps(catalog))
    for state in path.parent.glob("job-*"):
        shutil.rmtree(state)
    node.start()


def insert_numbers(node):
    node.query("INSERT INTO t VALUES " + ", ".join(f"({i}, '{number}')" for i, number in enumerate(NUMBERS)))


class ValueRulesTest(NodeTest):
    def test_dates_with_offset(self):
        """Property: only sources and tables of planner version 7 read a date with an offset, even if they share a topic."""
        node = self.start_node()
        node.create_topic("days")
        columns = "(d date, t timestamp, z timestamptz) WITH (topic = 'days')"
        for name, kind in (("old", "SOURCE"), ("new", "SOURCE"), ("new_table", "TABLE")):
            node.query(f"CREATE {kind} {name} {columns}", f"CREATE MATERIALIZED VIEW {name}_view AS SELECT * FROM {name}")
        use_planner_6(node, lambda name: name.startswith("old"))
        texts = ("2000-01-01Z", "2000-01-02 +02", "2000-02-30Z", "01/02/2000Z", "2000-01-03")
        node.produce_lines("days", [json.dumps(dict.fromkeys("dtz", text)) for text in texts])
        last = "2000-01-03|2000-01-03 00:00:00|2000-01-03 00:00:00+00"
        rows = ["2000-01-01|2000-01-01 00:00:00|2000-01-01 00:00:00+00", "2000-01-02|2000-01-02 00:00:00|2000-01-01 22:00:00+00"]
        for name, expected in (("old", [last]), ("new", [*rows, last]), ("new_table", [*rows, last])):
            for relation in (name, f"{name}_view"):
                self.eventually(lambda relation=relation: node.query(f"SELECT * FROM {relation} ORDER BY d"), expected)

    def test_wide_json_numbers(self):
        """Property: queries and new views compare jsonb numbers by value and old views by spelling, also when they retract."""
        node = self.start_node()
        node.query(DOCUMENTS, "CREATE MATERIALIZED VIEW old_groups AS SELECT j, count(*) AS n FROM t GROUP BY j")
        for age in ("old", "new"):
            node.query(*(f"CREATE MATERIALIZED VIEW {age}_{i} AS {query}" for i, query in enumerate(COUNTS)))
        use_planner_6(node, lambda name: not name.startswith("new"))
        node.query(
            "CREATE MATERIALIZED VIEW mixed AS SELECT t.id, g.n FROM t JOIN old_groups g USING (j)",
            "CREATE MATERIALIZED VIEW pairs AS SELECT j FROM old_groups a FULL JOIN old_groups b USING (j)",
        )
        insert_numbers(node)

        def results(age):
            return node.query(*(f"SELECT coalesce(n, 0) FROM {age}_{i}" for i in range(len(COUNTS))))

        by_value, by_spelling = ([str(count) for count in counts] for counts in zip(*COUNTS.values(), strict=True))
        self.assertEqual(node.query(*COUNTS), by_value)
        self.assertEqual(node.query("SELECT id FROM t ORDER BY j DESC, id LIMIT 3"), ["0", "1", "2"])
        self.eventually(lambda: (results("new"), results("old")), (by_value, by_spelling))
        self.eventually(lambda: node.query("SELECT count(*) FROM mixed", "SELECT count(*) FROM pairs"), ["17", "17"])
        self.assertEqual(len(node.query("SELECT DISTINCT j FROM old_groups")), 3)
        self.assertEqual(node.query("SELECT count(*) FROM old_groups WHERE j = '1e40'"), ["3"])
        node.restart(signal.SIGTERM)
        for deleted in ("id % 2 = 0", "true"):
            node.query(f"DELETE FROM t WHERE {deleted}")
            self.eventually(lambda: results("new"), [line or "0" for line in node.query(*COUNTS)])
        self.eventually(lambda: results("old"), ["0"] * len(COUNTS))

    def test_edit_of_json_keys(self):
        """Property: after an edit, a retraction finds the group and the Top-N row of a wide number."""
        node = self.start_node()
        groups = "CREATE OR REPLACE MATERIALIZED VIEW groups AS SELECT j, count(*) AS n FROM t {} GROUP BY j"
        top = """CREATE OR REPLACE MATERIALIZED VIEW top AS
                 SELECT id {} FROM (SELECT *, row_number() OVER (PARTITION BY j ORDER BY id) AS r FROM t) AS s WHERE r = 1"""
        node.query(DOCUMENTS, groups.format(""), top.format(", j"))
        use_planner_6(node, lambda name: name == "groups")
        insert_numbers(node)
        self.eventually(lambda: node.query("SELECT count(*) FROM groups"), ["7"])
        for condition in ("WHERE j <> 'true'", "WHERE j <> 'true' AND j <> '10'"):
            node.query(groups.format(condition))
        node.query(top.format(""), "DELETE FROM t WHERE id IN (0, 3)")
        self.eventually(lambda: node.query("SELECT n FROM groups ORDER BY j", "SELECT id FROM top ORDER BY id"), list("12145"))

    def test_random_uuids(self):
        """Property: each way to write a row draws its own UUID, and no stored query can draw one."""
        node = self.start_node()
        node.query(
            "CREATE TABLE t (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), n int, s text DEFAULT 'x' || gen_random_uuid())"
        )
        node.restart(signal.SIGTERM)
        returned = node.query(
            "INSERT INTO t (n) VALUES (1), (2) RETURNING id",
            "INSERT INTO t VALUES (gen_random_uuid(), 3, DEFAULT), (DEFAULT, 4, gen_random_uuid()) RETURNING id",
            "INSERT INTO t (n) SELECT generate_series(5, 6) RETURNING id",
            "INSERT INTO t SELECT gen_random_uuid(), generate_series(7, 7) FROM generate_series(1, 2) RETURNING id",
        )
        self.assertEqual(sorted(node.query("SELECT id FROM t")), sorted(returned))
        subprocess.run(node.psql_command("-q", "-c", "COPY t (n) FROM STDIN"), input="9\n10\n", text=True, check=True)
        seen = set(node.query("SELECT s FROM t"))
        for value in ("DEFAULT", "gen_random_uuid()"):
            seen.update(node.query(f"UPDATE t SET s = {value}", "SELECT s FROM t"))
        self.assertEqual(len(seen), 30)
        for statement in ("CREATE MATERIALIZED VIEW v AS", "CREATE VIEW v AS", "SUBSCRIBE"):
            error = node.psql(f"{statement} SELECT gen_random_uuid() FROM t").stderr
            self.assertIn("gen_random_uuid() can only be used in ad hoc queries", error)
        add = "ALTER TABLE t ADD u uuid DEFAULT gen_random_uuid()"
        self.assertIn("existing rows cannot get a random default", node.psql(add).stderr)
        node.query(f"{add} WHEN MISSING NULL", "UPDATE t SET u = DEFAULT WHERE n > 2")
        self.assertEqual(node.query("SELECT count(DISTINCT u) FROM t"), ["8"])
