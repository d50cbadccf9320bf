"""SELECT ... AS OF replays tables, sources and views, or fails if records are gone."""

from support.node import NodeTest

NEW_YEAR_MS = 1_767_225_600_000  # 2026-01-01
SETUP = """
CREATE TABLE stock (item text PRIMARY KEY, n int);
CREATE SOURCE log (item text, n int) WITH (topic = 'stock');
CREATE MATERIALIZED VIEW total AS SELECT sum(n) AS n FROM stock;
CREATE MATERIALIZED VIEW doubled AS SELECT 2 * n AS n FROM total;
CREATE MATERIALIZED VIEW recent AS SELECT n FROM log WHERE _timestamp > now() - INTERVAL '90 seconds'
"""


def change(minute, item, n):
    value = None if n is None else {"item": item, "n": n}
    return {"key": item, "value": value, "timestamp": NEW_YEAR_MS + minute * 60_000}


def at(minute):
    return f"AS OF '2026-01-01 00:{minute:02}:00'"


class AsOfTest(NodeTest):
    def start(self, *overrides):
        node = self.start_node(*overrides)
        node.query(SETUP)
        node.produce("stock", [change(1, "a", 1), change(2, "b", 10), change(3, "a", 2), change(4, "b", None)])
        return node

    def test_replay(self):
        """Property: a relation is as its records up to that time left it. Fails if a later update or tombstone is applied."""
        node = self.start()
        for query, expected in [
            (f"SELECT * FROM stock {at(0)}", []),
            (f"SELECT * FROM stock {at(2)} ORDER BY item", ["a|1", "b|10"]),
            (f"SELECT * FROM stock {at(3)} ORDER BY item", ["a|2", "b|10"]),
            (f"SELECT * FROM stock {at(4)}", ["a|2"]),
            (f"SELECT count(*) FROM log {at(2)}", ["2"]),
            (f"SELECT n FROM topics.stock {at(1)}", ["1"]),
            (f"SELECT * FROM doubled {at(3)}", ["24"]),
            (f"SELECT n FROM recent {at(3)} ORDER BY n", ["2", "10"]),
            (f"SELECT a.n, b.n, c.n FROM total {at(1)} a, total {at(2)} b, stock c", ["1|11|2"]),
        ]:
            self.assertEqual(node.query(query), expected, query)

    def test_deleted_records(self):
        """Property: a replay fails after records were deleted, instead of returning the rest."""
        node = self.start_node()
        node.query("CREATE TABLE notes (n int)", "INSERT INTO notes VALUES (1), (2)")
        self.assertEqual(node.query("SELECT count(*) FROM notes AS OF now() + INTERVAL '1 hour'"), ["2"])
        node.command("topic", "delete-records", "notes", "--before", "1")
        self.assertIn("before offset 1 of partition 0 have been deleted", node.psql("SELECT * FROM notes AS OF now()").stderr)

    def test_compaction(self):
        """Property: after compaction, a table can be replayed only to a time after its last record, and its log not at all."""
        node = self.start("log.cleaner.backoff.ms=100")
        settings = ["min.compaction.lag.ms=0", "segment.ms=1000", "min.cleanable.dirty.ratio=0.01"]
        node.command("config", "set", "topic", "stock", *settings)
        node.produce("stock", [change(9, "c", 5)])
        self.eventually(lambda: node.query("SELECT count(*) FROM log WHERE n = 1"), ["0"])
        self.assertIn("compaction has removed records", node.psql(f"SELECT * FROM total {at(2)}").stderr)
        self.assertIn("compaction has removed records", node.psql(f"SELECT * FROM log {at(10)}").stderr)
        self.assertEqual(node.query(f"SELECT * FROM total {at(10)}"), ["7"])

    def test_transaction_markers(self):
        """Property: the offsets of transaction markers are not mistaken for compacted records."""
        node = self.start()
        node.query("CREATE SINK copied AS SELECT n FROM log WITH (transactional = true)")
        node.query("CREATE SOURCE copies (n int) WITH (topic = 'copied')")
        self.eventually(lambda: node.query("SELECT count(*) FROM copies"), ["3"])
        node.produce("stock", [change(5, "c", 5)])
        self.eventually(lambda: node.query("SELECT count(*) FROM copies AS OF '2100-01-01'"), ["4"])
