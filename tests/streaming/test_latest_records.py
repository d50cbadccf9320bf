"""Queries find the latest records, and ranges of event time, without reading the whole topic."""

import test_scans
from test_scans import RECENT, RECORDS, START

TIMED = "CREATE SOURCE timed (n int, t bigint, at AS to_timestamp(t), WATERMARK FOR at AS at) WITH (topic = 'e')"


class LatestRecordsTest(test_scans.NodeTest):
    start, send, records_read = test_scans.ScanTest.start, test_scans.ScanTest.send, test_scans.ScanTest.records_read

    def test_limit(self):
        """Property: a descending limit has the rows of a full scan. Fails if it misses an old record with a late time or none."""
        node = self.start()
        latest = "SELECT n FROM v WHERE n % 100 = 0 ORDER BY at DESC NULLS LAST LIMIT 2 OFFSET 1"
        self.assertEqual(node.query(latest), ["11800", "11700"])
        self.assertLess(self.records_read(latest), 1000)
        for topic, stamp in ("late", (START + 2 * RECORDS) * 1000), ("untimed", -1):
            node.create_topic(topic)
            node.produce(topic, [{"value": {"n": -1}, "timestamp": stamp}])
            node.produce(topic, [{"timestamp": (START + n) * 1000, "value": {"n": n}} for n in range(RECORDS)])
            first = f"SELECT n FROM topics.{topic} ORDER BY _timestamp DESC LIMIT 2"
            for _ in range(2):
                self.assertEqual(node.query(first), ["-1", "11999"])
            self.assertLess(self.records_read(first), RECORDS / 2)

    def test_event_time(self):
        """Property: noted bounds hide no row. Fails if they are not used, or miss records that came later or were invalid."""
        node = self.start()
        node.query(TIMED, "SELECT count(*) FROM timed")
        recent = f"SELECT count(*) FROM timed WHERE at > {RECENT}"
        self.assertEqual(node.query(recent), ["89"])
        self.assertLess(self.records_read(recent), RECORDS / 2)
        node.produce("e", [{"partition": 0, "value": {"n": "x", "t": 5}}])
        self.send(range(RECORDS, RECORDS + 10))
        node.query("SELECT sum(n) FROM timed")
        self.assertEqual(node.query(recent, "SELECT count(*) FROM timed WHERE at = to_timestamp(5)"), ["98", "1"])
