"""Backfills that are large enough for all stages to run on worker threads."""

import json
import random
import signal
import subprocess
import unittest
from collections import Counter

from support.node import NodeTest

BIDS = 150_000
START_MS = 1_700_000_000_000
BUSY_BIDS = 9
OBJECTS = """
CREATE SOURCE bids (n int, auction int, price int, at timestamptz, WATERMARK FOR at AS at - INTERVAL '1 second')
  WITH (topic = 'bids', time_unit = 'milliseconds');
CREATE MATERIALIZED VIEW totals AS SELECT auction, count(*) AS bids, max(price) AS best FROM bids GROUP BY auction;
CREATE MATERIALIZED VIEW pairs AS SELECT b.n, t.bids FROM bids AS b JOIN totals AS t USING (auction);
CREATE SINK totals_out FROM totals;
CREATE SINK bids_out AS SELECT n FROM bids WHERE price < 100;
"""
ALERT = f"CREATE ALERT busy AS SELECT auction FROM bids GROUP BY auction HAVING count(*) >= {BUSY_BIDS}"


def make_bids():
    numbers = random.Random(1)
    return [
        {"n": n, "auction": n // 2 + numbers.randrange(2000), "price": numbers.randrange(1000), "at": START_MS + n}
        for n in range(BIDS)
    ]


class ThreadsTest(NodeTest):
    def backfill(self, threads, compression):
        node = self.start_node(f"weir.sql.threads={threads}")
        node.create_topic("bids", 2)  # the second stays empty
        bids = make_bids()
        command = [node.weir, "produce", "bids", "-p", "0", "--compression", compression, "-b", node.bootstrap]
        subprocess.run(command, input="\n".join(map(json.dumps, bids)), text=True, check=True, capture_output=True)
        node.sql(OBJECTS)
        # The first read takes back rows that may be lent. Both views must be at the same epoch.
        self.assertEqual(node.query("SELECT (SELECT coalesce(sum(bids), 0) FROM totals) - count(*) FROM pairs"), ["0"])
        node.query("REFRESH MATERIALIZED VIEW pairs")
        node.restart(signal.SIGKILL)
        node.query("REFRESH MATERIALIZED VIEW pairs")

        counts = Counter(bid["auction"] for bid in bids)
        self.assertEqual(node.query("SELECT count(*), sum(bids) FROM pairs"), [f"{BIDS}|{sum(n * n for n in counts.values())}"])

        def rows(topic):
            return [json.loads(value) for _, value in node.sink_records(topic)]

        self.eventually(lambda: {row["auction"]: row["bids"] for row in rows("totals_out")} == counts, True)
        cheap = [bid["n"] for bid in bids if bid["price"] < 100]
        self.eventually(lambda: [row["n"] for row in rows("bids_out")] == cheap, True)

    def test_views_and_sinks_do_not_depend_on_the_number_of_threads(self):
        """Property: each record counts once, and a sink writes in order. Fails if overlapping stages lose or reorder changes."""
        for threads, compression in ((1, "none"), (4, "zstd")):
            with self.subTest(threads=threads):
                self.backfill(threads, compression)

    def test_an_alert_that_runs_ahead_has_the_evidence_of_its_tick(self):
        """Property: a firing lists the records up to its own second. Fails if it shows those that the plan has read since."""
        node = self.start_node("weir.sql.threads=4")
        node.create_topic("bids")
        bids = make_bids()
        node.produce_lines("bids", map(json.dumps, bids))
        node.sql(OBJECTS.partition(";")[0])
        node.sql(ALERT)
        offsets = {}
        for bid in bids:
            offsets.setdefault(bid["auction"], []).append(bid["n"])
        expected = {
            auction: [n for n in numbers if n // 1000 <= numbers[BUSY_BIDS - 1] // 1000]
            for auction, numbers in offsets.items()
            if len(numbers) >= BUSY_BIDS
        }

        def evidence():
            found = [node.request(f"/api/firings/{one['id']}") for one in node.request("/api/firings?alert=busy")["firings"]]
            return {one["row"]["auction"]: [record["offset"] for record in one["records"]] for one in found}

        self.eventually(evidence, expected)


if __name__ == "__main__":
    unittest.main()
