"""CREATE TABLE AS, TRUNCATE, the topic of a recreated table, and tables with append_only = false."""

from support.node import NodeTest


def generated_topics(node):
    return [word for word in node.command("topic", "list").split() if word.startswith(("t-", "copy-"))]


class TablesTest(NodeTest):
    def test_create_table_as(self):
        """Property: the table has the query's types and all of its rows, or does not exist. Fails if an error leaves anything."""
        node = self.start_node()
        node.query("CREATE TABLE t (n int); CREATE MATERIALIZED VIEW total AS SELECT sum(n) AS n FROM t")
        node.query("INSERT INTO t SELECT generate_series(0, 2999)")
        self.assertIn("division by zero", node.psql("CREATE TABLE copy AS SELECT 1 / (n - 2999) AS n FROM t").stderr)
        self.assertIn("more than once", node.psql("CREATE TABLE copy AS SELECT 1, 2").stderr)
        self.assertIn("needs a new one", node.psql("CREATE TABLE copy WITH (topic = 't') AS SELECT 1 AS n").stderr)
        self.assertEqual((node.query("SHOW TABLES", "SELECT count(*) FROM t"), generated_topics(node)), (["t", "3000"], []))
        query = "SELECT n, 1.5::numeric(4,2) AS price, NULL AS nothing, ARRAY['a'] AS tags, interval '1 day' AS span FROM total"
        self.assertEqual(node.sql(f'CREATE TABLE copy ("Sum") AS ({query})')["tag"], "SELECT 1")
        node.query("CREATE TABLE IF NOT EXISTS copy AS SELECT 1 AS n; CREATE TABLE empty AS SELECT * FROM t WITH NO DATA")
        node.restart()
        self.assertEqual(node.query("SELECT * FROM copy", "SELECT count(*) FROM empty"), ["4498500|1.50||{a}|1 day", "0"])
        self.assertEqual(node.query("DESCRIBE copy")[:3], ["Sum bigint", "price numeric(4,2)", "nothing text"])
        self.assertEqual(len(generated_topics(node)), 1)
        node.query("DROP TABLE copy")
        self.eventually(lambda: generated_topics(node), [])

    def test_the_topic_of_a_recreated_table(self):
        """Property: a table stays in the topic of a dropped one, unless its name is qualified or it has row IDs.

        Fails if the topic loses its records, or the table gets the rows of a dropped or a renamed table.
        """
        node = self.start_node()
        node.query("CREATE TABLE t (n int)", "INSERT INTO t VALUES (1)", "DROP TABLE t")
        node.restart()
        again = node.psql("CREATE TABLE t (n int, m int)", "SELECT * FROM t", "DROP TABLE t")
        self.assertEqual(again.stdout, "")
        self.assertIn('table "t" starts empty', again.stderr)
        self.assertEqual(node.query("CREATE TABLE t (n int) WITH (append_only = false)", "SELECT * FROM t", "DROP TABLE t"), [])
        self.eventually(lambda: generated_topics(node), [])
        self.assertIn("is stored in the new topic", node.psql("CREATE TABLE public.t (n int)").stderr)
        node.query("INSERT INTO t VALUES (2)", "CREATE OR REPLACE TABLE t (n int, m int)")
        node.query("CREATE TABLE old (n int) WITH (topic = 't')")
        self.assertEqual(node.query("SELECT n FROM t", "SELECT n FROM old"), ["2", "1"])
        self.assertIn("cannot truncate", node.psql("CREATE TABLE x (n int) WITH (topic = 'named')", "TRUNCATE x").stderr)
        node.query("CREATE MATERIALIZED VIEW total AS SELECT count(*) AS n FROM t", "REFRESH MATERIALIZED VIEW total")
        (first,) = generated_topics(node)
        node.query("TRUNCATE t", "REFRESH MATERIALIZED VIEW total")
        self.assertEqual(node.query("SELECT n FROM t", "SELECT n FROM total"), ["0"])
        self.eventually(lambda: [topic == first for topic in generated_topics(node)], [False])
        node.query("CREATE TABLE u (n int)", "ALTER TABLE u RENAME TO v", "CREATE TABLE u (n int)", "INSERT INTO u VALUES (3)")
        self.assertEqual(node.query("SELECT count(*) FROM v"), ["0"])
        node.create_topic("theirs")
        node.produce_lines("theirs", ['{"n": 4}'])
        adopted = node.psql("CREATE TABLE theirs (n int)", "SELECT * FROM theirs")
        self.assertEqual((adopted.stdout, adopted.stderr.count("already has")), ("4\n", 1))

    def test_rows_without_a_key_can_change(self):
        """Property: UPDATE and DELETE affect each of several equal rows, and views and sinks follow. Fails if they merge."""
        node = self.start_node()
        node.query(
            "CREATE TABLE t (word text, n int DEFAULT 1) WITH (append_only = false)",
            "CREATE MATERIALIZED VIEW same AS SELECT * FROM t; CREATE SINK out FROM t",
            "INSERT INTO t (word) VALUES ('a'), ('a'), ('b'), (NULL)",
            "INSERT INTO t SELECT * FROM t WHERE word = 'b'",
        )
        changes = [
            "UPDATE t SET n = n + 1 WHERE word = 'a'",
            "DELETE FROM t WHERE word = 'b'",
            "UPDATE t SET word = 'c' WHERE word IS NULL",
        ]
        self.assertEqual([node.sql(change)["tag"] for change in changes], ["UPDATE 2", "DELETE 2", "UPDATE 1"])
        node.restart()
        node.query("DELETE FROM t WHERE _row_id = (SELECT max(_row_id) FROM t WHERE n = 1)", "REFRESH MATERIALIZED VIEW same")
        self.assertEqual(node.query("SELECT * FROM t", "SELECT * FROM same"), ["a|2"] * 4)
        self.eventually(lambda: [r"\"word\":\"a\",\"n\":2" in row for row in node.sink_rows("out")], [True] * 2)
        columns = "SELECT column_name FROM information_schema.columns WHERE table_name = 't' ORDER BY 1"
        self.assertEqual(node.query(columns, "SELECT count(*) FROM pg_constraint"), ["n", "word", "0"])
        self.assertEqual(node.sql("TRUNCATE t")["tag"], "TRUNCATE TABLE")
        self.eventually(lambda: node.sink_rows("out"), [])
        self.assertIn("cannot be append-only", node.psql("CREATE TABLE k (n int PRIMARY KEY) WITH (append_only = true)").stderr)
