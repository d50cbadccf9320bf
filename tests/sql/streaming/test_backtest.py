"""BACKTEST ALERT, and the filters of the list of firings."""

import json
import random
import time
from datetime import UTC, datetime

from support.node import NodeTest
from support.waiting import Failure

SOURCE = "CREATE SOURCE readings (sensor text, celsius int, at timestamptz, WATERMARK FOR at AS at) WITH (topic = 'readings')"
LATEST = "CREATE MATERIALIZED VIEW latest AS SELECT DISTINCT ON (sensor) sensor, celsius FROM readings ORDER BY sensor, at DESC"
HOT = "SELECT sensor, celsius FROM latest WHERE celsius > 30 KEY (sensor)"
SILENT = "SELECT sensor FROM readings WHERE celsius > 0 GROUP BY sensor HAVING max(at) < now() - INTERVAL '40 seconds'"
MAIL = "NOTIFY email(to => '{}@plant.example', subject => '{{{{alert.title}}}} at {{{{alert.fired_at}}}}')"
ALERTS = {
    "delayed": f"{HOT} DELAY '10 seconds' COOLDOWN '1 minute' {MAIL.format('delayed')} SEND RESOLVED",
    "grouped": f"{HOT} {MAIL.format('grouped')} GROUP WAIT '45 seconds'",
    "limited": f"{HOT} {MAIL.format('limited')} LIMIT 3 PER HOUR",
    "silent": f"{SILENT} {MAIL.format('silent')}",
}
START = 1_577_836_800  # 2020-01-01
OLD = "SELECT sensor, celsius FROM readings WHERE celsius > 30 KEY (sensor) COOLDOWN '1 hour' NOTIFY email(to => 'a@b.example')"


def reading(sensor, celsius, at):
    return json.dumps({"sensor": sensor, "celsius": celsius, "at": datetime.fromtimestamp(at, UTC).isoformat()})


def backtest(node, text):
    """The row with the totals, the other rows, and the warning."""
    result = node.request("/sql", "BACKTEST ALERT " + text)["results"][0]
    names = [column["name"] for column in result["columns"]]
    rows = [dict(zip(names, row, strict=True)) for row in result["rows"]]
    return rows[0], rows[1:], result.get("warning") or ""


class BacktestTest(NodeTest):
    def start_with_old_records(self):
        """Sensor a is too hot once in every 40 minutes of four hours in 2020."""
        node = self.start_node()
        node.create_topic("readings")
        node.produce_lines("readings", [reading("a", 20 if i % 2 else 35, START + 1200 * i) for i in range(12)])
        node.query(SOURCE, LATEST)
        return node

    def test_equals_the_live_alert(self):
        # Property: a backtest lists exactly the messages that a live alert has sent for the same records. Fails if it treats
        # a delay, a cooldown, now(), a resolution, a group or the hourly limit differently, or sends anything itself.
        node = self.start_node()
        node.create_topic("readings", 3)
        generator = random.Random(31)
        begin = int(time.time()) - 1200
        lines = [reading(generator.choice("abcd"), generator.randrange(20, 40), begin + 5 * i) for i in range(120)]
        # Event time then passes every timer, and no further timer can expire while the test runs.
        lines += [reading(sensor, 20, begin + 600) for sensor in "abcd"] + [reading(None, None, begin + 900)]
        node.produce_lines("readings", lines)
        alerts = [f"CREATE ALERT {name} WITH (history = 'fire') AS {text}" for name, text in ALERTS.items()]
        node.sql(";".join([SOURCE, LATEST, *alerts]))

        expected = []
        for name, text in ALERTS.items():
            totals, rows, warning = backtest(node, name)
            self.assertEqual((backtest(node, f"{name} AS {text}")[1], warning), (rows, ""))
            sent = [(row["recipient"], row["subject"]) for row in rows if row["state"] == "sent"]
            self.assertGreater(len(sent), 3, name)
            self.assertTrue(totals["subject"].startswith(f"{len(sent)} e-mails would have been sent between"), totals)
            expected += sent
        self.assertEqual([row["kind"] for row in backtest(node, "limited")[1] if row["recipient"]], ["firing"] * 3 + ["summary"])

        def received():
            return sorted((message["To"], " ".join(message["Subject"].split())) for message in node.mail.messages)

        self.eventually(received, sorted(expected))

    def test_period_and_limit(self):
        # Property: old records count, state from before SINCE applies, and a short list says so. Fails if old firings are missed,
        # a cooldown is forgotten at SINCE, LIMIT changes the totals, or anything is stored or sent.
        node = self.start_with_old_records()

        def minutes(text):
            return [(datetime.fromisoformat(row["time"]).timestamp() - START) // 60 for row in backtest(node, text)[1]]

        self.assertEqual(minutes(f"AS {OLD}"), [0, 80, 160])
        self.assertEqual(minutes(f"SINCE '2020-01-01 00:30+00' UNTIL '2020-01-01 02:00+00' AS {OLD}"), [80])
        self.assertEqual(minutes(f"AS {HOT} DELAY '10 minutes'"), [10, 50, 90, 130, 170, 210])
        self.assertEqual(len(minutes("AS SELECT sensor FROM topics.readings GROUP BY sensor")), 1)
        totals, rows, warning = backtest(node, f"LIMIT 1 AS {OLD}")
        self.assertEqual((totals["row"]["emails"], len(rows), rows[0]["key"]), (3, 1, {"sensor": "a"}))
        self.assertIn("only the first 1 of 3 rows", warning)
        self.assertIn("the period has no records", backtest(node, f"SINCE now() - INTERVAL '7 days' AS {OLD}")[2])
        lines = node.query("SET default_transaction_read_only = on", f"BACKTEST ALERT AS {OLD}")
        self.assertIn("3 e-mails would have been sent between 2020-01-01 00:00:00+00 and 2020-01-01 03:4", lines[0])
        self.assertEqual((sorted(node.objects()), node.mail.messages), (["latest", "readings"], []))

    def test_deleted_records_and_errors(self):
        # Property: a backtest never passes off missing history as a quiet period. Fails if it is silent about deleted records,
        # or accepts a relation without history or an impossible period.
        node = self.start_with_old_records()
        node.command("topic", "delete-records", "readings", "--before", "4")
        self.assertIn('retention has removed records of topic "readings"', backtest(node, f"AS {OLD}")[2])
        for text, error in {
            "AS SELECT node_id FROM weir.nodes WHERE NOT is_up": "has no history",
            "nothing": "does not exist",
            "latest": "not an alert",
            f"SINCE now() + INTERVAL '1 day' AS {OLD}": "must not be in the future",
            f"SINCE 'soon' AS {OLD}": "invalid input syntax",
            f"LIMIT -1 AS {OLD}": "between 0 and",
        }.items():
            with self.subTest(text), self.assertRaisesRegex(Failure, error):
                backtest(node, text)

    def test_firings_are_filtered_before_the_limit(self):
        # Property: the pages of a filtered list contain each matching firing once. Fails if newer firings in another state hide
        # them, or if paging skips or repeats firings of the same second.
        node = self.start_node()
        node.create_topic("readings")
        query = "SELECT sensor FROM readings GROUP BY sensor HAVING max(celsius)"
        node.sql(f"""{SOURCE}; CREATE ALERT hot AS {query} > 30 NOTIFY email(to => 'a@b.example, c@d.example');
                     CREATE ALERT cold AS {query} < 5 DELAY '1 hour' NOTIFY email(to => 'e@f.example')""")
        now = int(time.time())
        hot = [reading(f"h{i}", 35, now - 60) for i in range(7)]
        node.produce_lines("readings", hot + [reading(f"c{i}", 1, now - 30) for i in range(20)] + [reading("x", 20, now)])
        self.eventually(lambda: len(node.request("/api/firings?state=waiting,sent")["firings"]), 27)
        found, after = [], ""
        while after is not None:
            page = node.request("/api/firings?messages=email&kind=firing&limit=3" + after)
            found += [(firing["row"]["sensor"], len(firing["messages"])) for firing in page["firings"]]
            after = page.get("next") and "&after=" + page["next"]
        self.assertEqual(sorted(found), [(f"h{i}", 2) for i in range(7)])
        self.assertEqual(node.request("/api/firings?messages=webhook")["firings"], [])
