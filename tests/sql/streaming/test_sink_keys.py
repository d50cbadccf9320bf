"""Append-only sinks that name their record key."""

import json

from support.node import NodeTest
from support.waiting import Failure

ROWS = "SELECT * FROM e"
TOTALS = "SELECT k, sum(n) OVER (PARTITION BY k ORDER BY at) AS total FROM e"


class SinkKeysTest(NodeTest):
    def test_running_totals(self):
        """Property: each row is one record with the named key, in the order of event time, also across a restart.

        Fails if rows of one key replace each other, lose their key in a transaction, or are sent before they are final.
        """
        node = self.start_node()
        node.create_topic("e")
        node.query(
            "CREATE SOURCE e (k text, n int, at timestamptz, WATERMARK FOR at AS at - INTERVAL '1 day') WITH (topic = 'e')",
            f"CREATE SINK plain AS {TOTALS} EMIT ON WINDOW CLOSE WITH (key = 'k', partitions = 3)",
            f"CREATE SINK atomic AS {TOTALS} EMIT ON WINDOW CLOSE WITH (key = 'k', partitions = 3, transactional = true)",
        )

        def produce(key, day, *seconds):
            node.produce("e", [{"key": "x", "value": {"k": key, "n": -n, "at": f"2020-01-{day} 00:00:0{n}"}} for n in seconds])

        def totals(topic):
            return [json.loads(value)["total"] for key, value in node.sink_records(topic) if key == "a"]

        produce("a", 10, 4, 2)
        node.restart()
        produce("a", 10, 3, 1)
        produce("b", 20, 1)
        self.eventually(lambda: [totals("plain"), totals("atomic")], [[-1, -3, -6, -10]] * 2)
        self.assertNotIn("compact", node.command("topic", "describe", "plain"))
        for query, key, error in ((TOTALS, "k", "append-only query"), (ROWS, "k, m", '"m"'), (ROWS, "k,k", "twice")):
            self.assertRaisesRegex(Failure, error, node.query, f"CREATE SINK bad AS {query} WITH (key = '{key}')")
