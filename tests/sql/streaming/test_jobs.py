"""Views in separate jobs: shared reading, worker threads and start offsets."""

import json
import signal
import unittest

from support.node import NodeTest

SOURCE = "CREATE SOURCE e (i bigint, k int, note text) WITH (topic = 'e', format = 'json')"


def events(first, end, k=None):
    return [json.dumps({"i": i, "k": i % 12 if k is None else k, "note": "x" * 60}) for i in range(first, end)]


class JobsTest(NodeTest):
    def test_views_created_one_by_one_count_exactly_across_restarts(self):
        """Property: each view counts every record once, whenever it joins the shared reader and however the node stops.

        Fails if a view skips or repeats records when readers merge, or if deferred stores lose positions.
        """
        node = self.start_node("weir.sql.threads=2")
        node.create_topic("e", 3)
        node.query(SOURCE)
        total = 0
        for group, how in enumerate([signal.SIGKILL, signal.SIGTERM, signal.SIGKILL]):
            for k in range(4 * group, 4 * group + 4):
                node.query(f"CREATE MATERIALIZED VIEW v{k} AS SELECT count(*) AS n, sum(i) AS s FROM e WHERE k = {k}")
                node.produce_lines("e", events(total, total + 1200))
                total += 1200
            node.restart(how)
        node.produce_lines("e", events(total, total + 12_000))
        total += 12_000
        expected = [f"{total // 12}|{sum(range(k, total, 12))}" for k in range(12)]
        self.eventually(lambda: node.query(*(f"SELECT n, s FROM v{k}" for k in range(12))), expected)

    def test_an_alert_fires_while_a_heavy_view_is_behind(self):
        """Property: an alert reads past a view of the same source that needs billions of steps for the same records.

        Fails if the shared reader waits for the view, or if the view occupies the engine's thread.
        """
        records = 80_000
        node = self.start_node("weir.sql.threads=1")
        node.create_topic("e")
        node.query(
            SOURCE,
            "CREATE ALERT last AS SELECT i FROM e WHERE k = 1 KEY (i) NOTIFY email(to => 'a@shop.example', subject => '{{i}}')",
            "CREATE MATERIALIZED VIEW heavy AS SELECT count(*) FROM e a JOIN e b ON a.k = b.k WHERE (a.i + b.i) % 7 = 0",
        )
        node.produce_lines("e", events(0, 1, k=0))
        self.eventually(lambda: node.query("SELECT * FROM heavy"), ["1"])
        node.produce_lines("e", events(1, records, k=0) + events(records, records + 1, k=1))
        self.eventually(lambda: [mail["Subject"] for mail in node.mail.messages], [str(records)])
        self.assertLess(int(node.query("SELECT * FROM heavy")[0]), (records // 2) ** 2 // 7)

    def test_a_view_from_the_latest_offsets_skips_nothing_after_its_creation(self):
        """Property: the start offsets are durable when CREATE returns. Fails if a restart determines them again."""
        node = self.start_node()
        node.create_topic("e", 2)
        node.produce_lines("e", events(0, 100))
        node.query(
            "CREATE SOURCE recent (i bigint) WITH (topic = 'e', format = 'json', start = 'latest')",
            "CREATE MATERIALIZED VIEW v AS SELECT count(*) AS n, min(i) AS first FROM recent",
        )
        node.produce_lines("e", events(100, 150))
        node.restart()
        self.eventually(lambda: node.query("SELECT * FROM v"), ["50|100"])


if __name__ == "__main__":
    unittest.main()
