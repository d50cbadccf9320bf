"""The watermarks of sources, and the firings that wait for them, in SQL, HTTP and the command line."""

import json
import subprocess

from support.node import NodeTest

OBJECTS = """
CREATE SOURCE events (k int, at timestamptz, WATERMARK FOR at AS at) WITH (topic = 'events', idle_timeout = '1 hour');
CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM events;
CREATE ALERT slow AS SELECT k FROM events WHERE k > 0 KEY (k) DELAY INTERVAL '10 minutes'
"""
HOLDER = 'partition 1 of source "events" holds the watermark at 2024-01-10T12:01:00Z'


def send(node, partition, k, minute):
    node.produce("events", [{"partition": partition, "value": {"k": k, "at": f"2024-01-10 12:{minute:02}"}}])


class WatermarkStatusTest(NodeTest):
    maxDiff = None

    def test_a_slow_partition_is_named(self):
        """Property: every interface names the partition that holds back a watermark, a DELAY and an alert's input.

        Fails if a wait is invisible, or is still listed after the partition has advanced.
        """
        node = self.start_node()
        node.create_topic("events", 2)
        for record in ((0, 1, 0), (0, 2, 30), (1, 0, 1)):
            send(node, *record)
        node.query(OBJECTS, "CREATE MATERIALIZED VIEW above AS SELECT * FROM total")
        rows = [f"{name}|events|2024-01-10 12:01:00+00|f|1|00:29:00" for name in ("above", "slow", "total")]
        self.eventually(lambda: node.query("SHOW WATERMARKS"), rows)
        self.assertEqual(node.query("SELECT * FROM weir.watermarks ORDER BY 1"), [row + "|f" for row in rows])
        query = "SELECT watermark, watermark_source, watermark_partition FROM weir.views WHERE name = 'above'"
        node.query(f"CREATE MATERIALIZED VIEW stored AS {query}")
        self.eventually(lambda: node.query(query, "SELECT * FROM stored"), ["2024-01-10 12:01:00+00|events|1"] * 2)

        delay = f"DELAY lasts until event time 2024-01-10T12:10:01Z; {HOLDER}"
        unread = f"1 input row waits until event time 2024-01-10T12:30:01Z; {HOLDER}"
        (firing,) = node.request("/api/firings")["firings"]
        self.assertEqual([firing[f"waiting_{name}"] for name in ("reason", "source", "partition")], [delay, "events", 1])
        self.assertEqual(
            node.query("SHOW WAITING FIRINGS"),
            [
                f"slow|||2024-01-10 12:30:01+00|events|1|{unread}",
                f'slow|{firing["id"]}|{{"k":1}}|2024-01-10 12:10:01+00|events|1|{delay}',
            ],
        )

        def alert_command(*words):
            return subprocess.check_output([node.weir, "alert", *words, "--url", node.url], text=True, env=node.environment)

        self.assertIn(f"{firing['id']}: {delay}\nslow: {unread}\n", alert_command("list"))
        self.assertIn(delay, alert_command("show", firing["id"]))
        self.assertEqual(json.loads(alert_command("list", "--json"))["waiting_input"][0]["waiting_reason"], unread)
        node.query("ALTER ALERT slow PAUSE")
        self.assertEqual(alert_command("list").count("the alert is not running"), 2)
        node.query("ALTER ALERT slow RESUME")
        for partition in (0, 1):
            send(node, partition, 0, 50)
        self.eventually(lambda: node.query("SHOW WAITING FIRINGS"), [])

    def test_an_open_window_is_listed(self):
        """Property: an alert is listed while a partition keeps its window, or that of its view, open.

        Fails if only unevaluated input is listed, or if the timer of a time filter is taken for a window.
        """
        node = self.start_node()
        node.create_topic("events", 2)
        for record in ((0, 1, 0), (0, 0, 30), (1, 0, 1)):
            send(node, *record)
        windows = "SELECT window_end, count(*) FROM TUMBLE(positive, at, INTERVAL '10 minutes') GROUP BY 1 EMIT ON WINDOW CLOSE"
        node.query(
            OBJECTS.split(";", maxsplit=1)[0],
            "CREATE VIEW positive AS SELECT * FROM events WHERE k > 0",
            f"CREATE MATERIALIZED VIEW windows AS {windows}",
            f"CREATE ALERT direct AS {windows}",
            "CREATE ALERT indirect AS SELECT * FROM windows",
            "CREATE ALERT recent AS SELECT k FROM positive WHERE at > now() - INTERVAL '1 hour'",
        )
        reason = f"rows wait in an open window until event time 2024-01-10T12:10:00Z; {HOLDER}"
        rows = [
            f"direct|||2024-01-10 12:10:00+00|events|1|{reason}",
            f"indirect||||events|1|open windows wait for the watermark; {HOLDER}",
        ]
        self.eventually(lambda: node.query("SHOW WAITING FIRINGS"), rows)
        send(node, 1, 0, 30)
        self.eventually(lambda: [len(node.firings(name)) for name in ("direct", "indirect")], [1, 1])
        self.assertEqual([row.split("|")[0] for row in node.query("SHOW WAITING FIRINGS")], ["indirect"])

    def test_readers_are_warned_of_a_stalled_watermark(self):
        """Fails if a view whose rows wait for the watermark does not warn, or if another view does."""
        node = self.start_node()
        node.create_topic("events", 2)
        send(node, 1, 0, 0)
        node.produce("events", [{"partition": 0, "value": {"k": 1, "at": "2024-01-10 14:00"}}])
        queries = {
            "pairs": "SELECT * FROM events MATCH_RECOGNIZE (PARTITION BY k ORDER BY at MEASURES b.at AS last "
            "PATTERN (a b) WITHIN INTERVAL '1 minute' DEFINE b AS b.k = a.k)",
            "above": "SELECT count(*) FROM pairs",
            "joined": "SELECT a.k, b.at FROM events a ASOF JOIN events b ON a.k = b.k AND a.at > b.at",
        }
        node.query(OBJECTS, *(f"CREATE MATERIALIZED VIEW {name} AS {query}" for name, query in queries.items()))
        self.eventually(
            lambda: [name for name in queries if "held back by 2 hours" not in node.psql(f"SELECT * FROM {name}").stderr], []
        )
        self.assertEqual(node.psql("SELECT * FROM total").stderr, "")
