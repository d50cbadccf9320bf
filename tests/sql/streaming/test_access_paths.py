"""The number of rows that queries read, in the schema of docs/serving.md. tests/sql/queries/access_paths checks their results."""

import re
from pathlib import Path

from support.node import NodeTest

PAGE = (Path(__file__).resolve().parents[3] / "docs/serving.md").read_text()
ROWS = 12_000
ROWS_READ = {
    "SELECT * FROM products WHERE id IN (7, 7, NULL, 7.5, 5000000000)": 1,
    "SELECT * FROM products WHERE id > 7.5 AND id < 10.0": 2,
    "SELECT * FROM products WHERE id > 5000000000": 0,
    "SELECT * FROM products WHERE id < 5 OR id BETWEEN 3 AND 6 OR name = 'item 2'": 6,
    "SELECT * FROM interests LIMIT 3 OFFSET 2": 5,
    "SELECT max(product_id) FROM interests WHERE user_id = 7": 1,
    "SELECT * FROM products WHERE id IN (SELECT product_id FROM interests WHERE user_id = 7)": 20,
    "SELECT * FROM products JOIN unnest(ARRAY[7, 8]) AS u(i) ON id = i": 2,
    "SELECT (SELECT sum(clicks) FROM interests WHERE user_id = id) FROM products WHERE id = 7": 11,
    "SELECT * FROM interests LEFT JOIN products ON id = product_id ORDER BY user_id, product_id LIMIT 4": 8,
    "SELECT * FROM interests WHERE user_id = 7 ORDER BY clicks DESC, product_id DESC LIMIT 2": 2,
    # Too many combinations: only the first column is used.
    f"SELECT * FROM interests WHERE user_id IN {tuple(range(1, 201))} AND product_id IN {tuple(range(200))}": 2000,
    # The normal form would have 2^40 terms.
    "SELECT * FROM interests WHERE user_id = 7" + "".join(f" AND (clicks > -{i} OR product_id > {i})" for i in range(40)): 10,
    # The first relation has too many join keys.
    "SELECT count(*) FROM interests JOIN products ON id = product_id WHERE user_id < 1100": 10_999 + ROWS,
}


class AccessPathTest(NodeTest):
    def analyze(self, query):
        """The names of the paths, and the number of rows that they returned."""
        plan = "\n".join(self.node.query(f"EXPLAIN ANALYZE {query}"))
        leaves = re.findall(r"^ *(?:view|table|source) .*rows in (\d+)", plan, re.MULTILINE)
        self.assertTrue(leaves, plan)
        return " and ".join(re.findall(r"^((?:key|index) [a-z ]+) in ", plan, re.MULTILINE)) or "full scan", sum(map(int, leaves))

    def test_queries_read_few_rows(self):
        """Property: each query takes the documented path. Fails if it reads rows outside its intervals or beyond its limit."""
        node = self.node = self.start_node()
        node.query(re.search(r"```sql\n(.*?)```", PAGE, re.DOTALL)[1])
        node.query(f"INSERT INTO products SELECT i, 'item ' || i FROM generate_series(1, {ROWS}) AS i")
        node.query(f"INSERT INTO clicks SELECT i / 10, i FROM generate_series(1, {ROWS}) AS i")
        node.query("REFRESH MATERIALIZED VIEW interests")
        explain, shown = re.search(r"```sql\nEXPLAIN (.*?)```\n\n(.*?)\n\n", PAGE, re.DOTALL).groups()
        notes = {line.strip() for line in shown.splitlines()}
        self.assertLessEqual(notes, set(node.query(f"EXPLAIN {explain}")))
        self.eventually(lambda: notes - set(node.query(f"EXPLAIN ANALYZE {explain}")), set())
        self.eventually(lambda: self.analyze("SELECT * FROM products WHERE name = 'item 7'"), ("index lookup", 1))

        examples = re.findall(r"^\| `(products|interests)` \| `(.*)` \| (.*) \|$", PAGE, re.MULTILINE)
        self.assertTrue(examples)
        for relation, clauses, expected in examples:
            path, rows = self.analyze(f"SELECT * FROM {relation} {clauses}")
            self.assertEqual((path, rows > 10), (expected, expected == "full scan"), clauses)
        for query, expected in ROWS_READ.items():
            self.assertEqual(self.analyze(query)[1], expected, query)

        node.query("CREATE TABLE days (day date PRIMARY KEY)")
        recent = "EXPLAIN SELECT * FROM days WHERE day > now() - INTERVAL '3 days'"
        self.assertIn("key range scan in table days (day)", node.query("SET TIME ZONE 'Asia/Tokyo'", recent))

        # HTTP sorts equal rows by the key, even if it reads an index backward.
        rows = node.request("/views/interests?user_id=7&order=-clicks&limit=2")["rows"]
        self.assertEqual([row["product_id"] for row in rows], [70, 71])

    def test_cached_orders_equal_a_sort(self):
        """Property: a limit returns the beginning of the whole result, while the rows change.

        Fails if cached rows are stale, belong to another condition, or end a query that needs more of them.
        """
        node = self.node = self.start_node()
        node.query("CREATE TABLE t (id int PRIMARY KEY, n int, tag text)", "CREATE MATERIALIZED VIEW v AS SELECT * FROM t")
        for write in (
            "INSERT INTO t SELECT i, nullif(i * 37 % 101, 5), nullif(i % 3, 2)::text FROM generate_series(1, 900) AS i",
            "UPDATE t SET n = 110 - n, tag = '1' WHERE id % 7 = 0",
            "DELETE FROM t WHERE n > 70 OR n < 2",
        ):
            node.query(write, "REFRESH MATERIALIZED VIEW v")
            queries = [
                f"SELECT id, n FROM {relation} WHERE {condition} ORDER BY {order}"
                for relation, order in (("t", "n DESC, id"), ("v", "tag NULLS FIRST, n, id DESC"))
                for condition in ("true", "tag = '0'", "tag = '1'", "tag IS NULL", "id % 50 = 0", "tag = '1' AND id % 20 = 0")
            ]
            for query in queries:
                self.assertEqual(node.query(*[f"{query} LIMIT 7 OFFSET 1"] * 3), node.query(query)[1:8] * 3, query)
        self.assertEqual(self.analyze("SELECT * FROM v WHERE tag = '1' ORDER BY n DESC LIMIT 7"), ("full scan", 7))
