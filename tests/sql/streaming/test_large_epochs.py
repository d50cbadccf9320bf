"""One epoch changes more rows than fit into memory. Each test fails if an object stops, or if a part of the epoch is visible."""

import json
import unittest

from support.large_epochs import MEMORY, NOTE_BYTES, ROWS, SLOW_POLL_SECONDS, expect_change, expect_running, expect_transactions
from support.node import NodeTest


class LargeEpochs(NodeTest):
    def setUp(self):
        self.node = self.start_node(MEMORY)
        self.node.create_topic("items")
        self.node.query(
            "CREATE SOURCE items (id int, kind int, note text, at timestamptz, WATERMARK FOR at AS at) "
            "WITH (topic = 'items', idle_timeout = 'never')"
        )
        self.produce(range(ROWS), "2024-01-01T00:00:00Z")

    def produce(self, ids, at):
        self.node.produce_lines("items", (json.dumps({"id": n, "kind": 1, "note": f"{n:0{NOTE_BYTES}}", "at": at}) for n in ids))

    def test_a_window_closes(self):
        """Property: all groups of a window appear at once, also in a view over them."""
        self.node.sql("""
            CREATE MATERIALIZED VIEW closed AS SELECT window_start, id, max(note) AS note
              FROM TUMBLE(items, at, INTERVAL '1 hour') GROUP BY window_start, id EMIT ON WINDOW CLOSE;
            CREATE MATERIALIZED VIEW total AS SELECT count(*) AS n FROM closed""")
        self.node.query("REFRESH MATERIALIZED VIEW total")
        self.produce([0], "2024-01-01T02:00:00Z")
        expect_change(self.node, "SELECT count(*), (SELECT n FROM total) FROM closed", ["0|0"], [f"{ROWS}|{ROWS}"])

    def test_one_change_rewrites_a_join(self):
        """Property: an update and a delete reach every row of a join, its index and groups over a join, also after kill -9."""
        self.node.query("CREATE TABLE kinds (kind int PRIMARY KEY, price int)", "INSERT INTO kinds VALUES (1, 1)")
        self.node.sql("""
            CREATE MATERIALIZED VIEW priced AS SELECT id, note, price FROM items LEFT JOIN kinds USING (kind);
            CREATE MATERIALIZED VIEW grouped AS SELECT note, sum(price) AS price FROM items JOIN kinds USING (kind) GROUP BY note;
            CREATE MATERIALIZED VIEW total AS SELECT count(*) AS n, sum(price) AS price FROM grouped""")
        self.node.query("CREATE INDEX ON priced (id)", "REFRESH MATERIALIZED VIEW total")
        query = "SELECT *, (SELECT sum(price) FROM priced) FROM total"
        doubled = [f"{ROWS}|{2 * ROWS}|{2 * ROWS}"]
        self.node.query("UPDATE kinds SET price = 2")
        expect_change(self.node, query, [f"{ROWS}|{ROWS}|{ROWS}"], doubled)
        self.assertEqual(self.node.query("SELECT price FROM priced WHERE id = 7"), ["2"])
        self.node.restart()
        self.node.query("REFRESH MATERIALIZED VIEW total", "DELETE FROM kinds")
        expect_change(self.node, query, doubled, ["0||"])
        self.assertEqual(self.node.query("SELECT count(*) FROM priced"), [str(ROWS)])

    def test_ranges_of_a_spilled_view(self):
        """Property: a spilled view gets the order of its key once a query needs it, and keeps it when all rows change."""
        self.node.query("CREATE MATERIALIZED VIEW counts AS SELECT id, count(*) AS n, max(note) AS note FROM items GROUP BY id")
        self.node.query("REFRESH MATERIALIZED VIEW counts")
        query = "SELECT id, n FROM counts WHERE id < 100 ORDER BY id DESC LIMIT 2"

        def stops_early():
            return "up to the limit" in "".join(self.node.query(f"EXPLAIN ANALYZE {query}"))

        self.assertFalse(stops_early())
        self.assertEqual(self.node.query(query), ["99|1", "98|1"])
        self.eventually(stops_early, True, poll_seconds=SLOW_POLL_SECONDS)
        self.produce(range(ROWS), "2024-01-01T00:00:00Z")
        self.node.query("REFRESH MATERIALIZED VIEW counts")
        self.assertTrue(stops_early())
        self.assertEqual(self.node.query(query), ["99|2", "98|2"])
        self.assertEqual(self.node.query("SELECT sum(n) FROM counts WHERE id >= 0"), [str(2 * ROWS)])

    def test_sinks_start_over_a_view(self):
        """Property: a new sink writes each row of an existing view once, and a transactional one in a single transaction."""
        self.node.query("CREATE MATERIALIZED VIEW notes AS SELECT id, max(note) AS note FROM items GROUP BY id")
        self.node.create_topic("atomic")
        self.node.query("REFRESH MATERIALIZED VIEW notes")
        self.node.sql("CREATE SINK plain FROM notes; CREATE SINK atomic FROM notes WITH (transactional = true)")
        expect_transactions(self.node, "atomic", [ROWS])

        def keys():
            expect_running(self.node)
            return sorted(int(key) for key, _ in self.node.sink_records("plain"))

        self.eventually(keys, list(range(ROWS)), poll_seconds=SLOW_POLL_SECONDS)


if __name__ == "__main__":
    unittest.main()
