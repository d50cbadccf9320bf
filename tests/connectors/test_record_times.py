"""A query for the latest records finds those whose timestamps are out of order or missing."""

import re

from kafka_support import produce
from support.node import NodeTest

RECORDS = 12_000


class RecordTimesTest(NodeTest):
    def test_first_record_is_latest(self):
        """Property: it is the first row, also when noted bounds are used. Fails if only the end of the topic is read."""
        node = self.start_node("log.retention.ms=-1")
        for topic, stamp in ("late", 2 * RECORDS), ("untimed", -1):
            node.create_topic(topic)
            produce(node, topic, [{"value": '{"n":-1}', "timestamp": stamp}])
            node.produce(topic, [{"timestamp": n, "value": {"n": n}} for n in range(RECORDS)])
            latest = f"SELECT n FROM topics.{topic} ORDER BY _timestamp DESC LIMIT 2"
            self.assertEqual(node.query(latest, latest), ["-1", "11999"] * 2)
            read = re.search(r"source .*rows in (\d+)", "\n".join(node.query(f"EXPLAIN ANALYZE {latest}")))
            self.assertLess(int(read[1]), RECORDS / 2)

    def test_nothing_left_to_read(self):
        """Property: a scan ends. Fails if it waits for a partition whose end it has skipped to, or that is empty."""
        node = self.start_node("log.retention.ms=-1")
        node.create_topic("e", 2)
        for first in range(0, 2 * RECORDS, 2000):
            node.produce("e", [{"partition": 0, "value": {"t": t}} for t in range(first, first + 2000)])
        node.query("CREATE SOURCE e (t bigint, at AS to_timestamp(t), WATERMARK FOR at AS at) WITH (topic = 'e')")
        early = "SELECT count(*) FROM e WHERE at < to_timestamp(10)"
        self.assertEqual(node.query("SET statement_timeout = '60s'", early, early, f"{early} AND _offset > 5"), ["10", "10", "4"])
