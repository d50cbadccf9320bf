"""Alerts whose rows appear because time passes."""

import json

from support.node import NodeTest

READINGS = "(SELECT * FROM readings WHERE sensor = 1)"
ACKNOWLEDGEMENTS = "(SELECT * FROM readings WHERE sensor = 2)"
GROUPED = "SELECT sensor, count(*) FROM {} WHERE sensor = 1 GROUP BY sensor, window_end EMIT ON WINDOW CLOSE"
# The query of each alert, and the minute in which its first row appears. Sensor 1 reports once, at 00:00:30.
ALERTS = {
    "silent": ("SELECT sensor FROM readings WHERE sensor = 1 GROUP BY sensor HAVING max(at) < now() - INTERVAL '10 minutes'", 10),
    "tumbling": (GROUPED.format("TUMBLE(readings, at, INTERVAL '2 minutes')"), 2),
    "hopping": (GROUPED.format("HOP(readings, at, INTERVAL '3 minutes', INTERVAL '6 minutes')"), 3),
    "session": (GROUPED.format("SESSION(readings, at, INTERVAL '4 minutes')"), 4),
    "unmatched": (
        f"""SELECT r.sensor FROM {READINGS} AS r LEFT JOIN {ACKNOWLEDGEMENTS} AS a
              ON a.at BETWEEN r.at AND r.at + INTERVAL '5 minutes'
            WHERE a.sensor IS NULL EMIT ON WINDOW CLOSE""",
        5,
    ),
}
START_MS = 1_577_836_800_000  # 2020-01-01


class AlertTimersTest(NodeTest):
    def test_rows_appear_at_their_event_time(self):
        # Property: an alert sees a row as soon as its condition or window is due. Fails if it waits for the next record.
        node = self.start_node()
        node.create_topic("readings")
        times = ((1, "2020-01-01 00:00:30"), (3, "2020-01-01 01:00:00"))
        node.produce_lines("readings", [json.dumps({"sensor": sensor, "at": at}) for sensor, at in times])
        node.query("CREATE SOURCE readings (sensor int, at timestamptz, WATERMARK FOR at AS at) WITH (topic = 'readings')")
        for name, (query, _) in ALERTS.items():
            node.query(f"CREATE ALERT {name} AS {query} KEY (sensor) NOTIFY email(to => 'a@b.example', subject => 'x')")

        def first_minute(name):
            firings = node.request(f"/api/firings?alert={name}")["firings"]
            return min(((firing["triggered_at"] - START_MS) // 60_000 for firing in firings), default=None)

        for name, (_, minute) in ALERTS.items():
            self.eventually(lambda name=name: first_minute(name), minute)
