"""Where a source starts, and what replacing its computed columns does to a view."""

import json

from support.node import NodeTest

WITH = "WITH (topic = 'e', format = 'json'"


class SourceOptions(NodeTest):
    def test_start(self):
        """Property: a view reads exactly the records from the source's start on, also after a restart."""
        node = self.start_node()
        node.create_topic("e")
        node.produce_lines("e", [json.dumps({"n": 1})])
        (between,) = node.query("SELECT max(_timestamp) + INTERVAL '1 millisecond' FROM topics.e")
        node.produce_lines("e", [json.dumps({"n": 2})])
        for name, start in (("early", "earliest"), ("timed", between), ("late", "latest"), ("future", "2999-01-01")):
            node.query(
                f"CREATE SOURCE {name} (n int) {WITH}, start = '{start}');"
                f"CREATE MATERIALIZED VIEW {name}_sum AS SELECT coalesce(sum(n), 0) AS n FROM {name}"
            )

        def sums():
            return node.query("SELECT * FROM early_sum, timed_sum, late_sum, future_sum")

        self.eventually(sums, ["3|2|0|0"])
        node.produce_lines("e", [json.dumps({"n": 4})])
        self.eventually(sums, ["7|6|4|0"])
        node.restart()
        node.produce_lines("e", [json.dumps({"n": 8})])
        self.eventually(sums, ["15|14|12|0"])
        ad_hoc = ["timed", "timed WHERE _offset >= 0", "late", "topics.e"]
        self.assertEqual(node.query(*(f"SELECT sum(n) FROM {relation}" for relation in ad_hoc)), ["14", "14", "15", "15"])
        rebuilt = node.psql("CREATE OR REPLACE MATERIALIZED VIEW late_sum AS SELECT max(n) AS n FROM late")
        self.assertIn("has start = 'latest'", rebuilt.stderr)
        self.assertIn("ambiguous", node.psql(f"CREATE SOURCE dotted (n int) {WITH}, start = '04.03.2026')").stderr)

    def test_replaced_expression(self):
        """Property: a view is rebuilt when a computed column that it reads changes. Fails if the signature omits it."""
        node = self.start_node()
        node.create_topic("e")
        node.produce_lines("e", [json.dumps({"bid": {"price": 5}})])
        source = "CREATE OR REPLACE SOURCE s (bid ROW(price int), worth AS bid.price * {}) " + WITH + ")"
        node.query(source.format(2), "CREATE MATERIALIZED VIEW v AS SELECT sum(worth) FROM s")
        self.eventually(lambda: node.query("SELECT * FROM v"), ["10"])
        node.query(source.format(3))
        self.eventually(lambda: node.query("SELECT * FROM v"), ["15"])
        self.assertEqual(node.query("SELECT * FROM s", "SELECT * FROM topics.e"), ['{"price": 5}|15'] * 2)
        columns = "SELECT column_name FROM information_schema.columns WHERE table_name = 's' ORDER BY ordinal_position"
        self.assertEqual(node.query(columns), ["bid", "worth"])
