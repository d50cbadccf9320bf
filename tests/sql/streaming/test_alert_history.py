"""Alerts over old records: the backtest of an uploaded file, and the option `history`."""

import json
import random
import time
from datetime import UTC, datetime, timedelta

from support.node import NodeTest
from support.waiting import Failure
from test_backtest import SOURCE, backtest, reading

MAIL = "NOTIFY email(to => 'a@b.example', subject => '{{alert.name}} {{sensor}}')"
LATEST = "SELECT * FROM (SELECT DISTINCT ON (sensor) * FROM readings ORDER BY sensor, at DESC) AS latest WHERE celsius > 30"


class AlertHistoryTest(NodeTest):
    def test_backtest_of_a_file(self):
        # Property: bulk-loaded records are replayed by their own times. Fails if the time of the upload, the order of
        # the file or the bounds of a batch matter, or if ORDER BY is ignored.
        node = self.start_node()
        start = datetime(2020, 1, 1, tzinfo=UTC)
        rows = [
            {"at": (start + timedelta(hours=i)).isoformat(), "checked": "2022-02-02", "celsius": 35 if i % 2000 in (5, 6) else 20}
            for i in range(5000)
        ]
        random.Random(1).shuffle(rows)
        node.request("/topics/file", "\n".join(map(json.dumps, rows)))

        def times(text):
            return [datetime.fromisoformat(row["time"]) - timedelta(seconds=1) for row in backtest(node, text)[1]]

        hot = "AS SELECT celsius FROM topics.file WHERE celsius > 30 COOLDOWN '1 day'"
        latest = "AS SELECT * FROM (SELECT celsius FROM topics.file ORDER BY at DESC LIMIT 1) AS latest WHERE celsius > 30"
        expected = [start + timedelta(hours=hours) for hours in (5, 2005, 4005)]
        self.assertEqual((times(hot), times(latest)), (expected, expected))
        self.assertEqual(times(f"SINCE '2020-02-01' UNTIL '2020-05-01' {hot}"), expected[1:2])
        self.assertEqual(times(f"ORDER BY checked WITH (time_zone = 'Asia/Tokyo') {hot}"), [datetime(2022, 2, 1, 15, tzinfo=UTC)])
        self.assertEqual([at.year > 2022 for at in times(f"ORDER BY _timestamp {hot}")], [True])
        node.sql("""CREATE SOURCE days (at text, checked text, celsius int) WITH (topic = 'file');
            CREATE MATERIALIZED VIEW yearly AS SELECT date_trunc('year', checked::date)::date, count(*) FROM days GROUP BY 1""")
        self.assertEqual(times("WITH (time_zone = 'Asia/Tokyo') AS SELECT * FROM yearly"), [datetime(2022, 2, 1, 15, tzinfo=UTC)])
        self.assertIn("by the times in column at", backtest(node, hot)[0]["subject"])
        node.sql("""CREATE MATERIALIZED VIEW daily WITH (ttl = '7 days') AS
            SELECT date_trunc('day', at::timestamptz) AS day, max(celsius) FROM days GROUP BY 1""")
        self.assertEqual(times("AS SELECT day FROM daily WHERE max > 30"), expected)
        with self.assertRaisesRegex(Failure, "cannot order the backtest"):
            times(f"ORDER BY celsius {hot}")

    def test_skipped_history(self):
        # Property: with history = 'skip', a new alert sends what holds now and what follows. Fails if a condition that has ended
        # or an old event is sent or starts a cooldown, or if a condition that began hours ago is missed.
        node = self.start_node()
        node.create_topic("readings")
        now = int(time.time())
        old = [("still", 35, 9000), ("ended", 35, 600), ("ended", 20, 300), ("fine", 20, 0)]
        node.produce_lines("readings", [reading(sensor, celsius, now - age) for sensor, celsius, age in old])
        clauses = f"KEY (sensor) COOLDOWN '1 hour' {MAIL}"
        node.sql(f"""{SOURCE}; CREATE ALERT state WITH (history = 'skip') AS {LATEST} {clauses};
            CREATE ALERT event WITH (history = 'skip') AS SELECT * FROM readings WHERE celsius > 30 {clauses}""")

        def subjects():
            return sorted(message["Subject"] for message in node.mail.messages)

        self.eventually(subjects, ["state still"])
        node.produce_lines("readings", [reading("ended", 36, time.time())])
        self.eventually(subjects, ["event ended", "state ended", "state still"])
        self.assertEqual(len(backtest(node, "state")[1]), 2)
        for option in ("history = 'none'", "query_time_zone = 'Mars'"):
            with self.subTest(option), self.assertRaisesRegex(Failure, "invalid value|not recognized"):
                node.sql(f"CREATE ALERT bad WITH ({option}) AS {LATEST}")
