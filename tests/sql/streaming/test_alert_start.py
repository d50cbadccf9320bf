"""How a new alert starts: joined tables, the count of its first messages, and the option `notify_existing`."""

import json
import random
import time
from datetime import UTC, datetime

from support.node import IS_LONG, NodeTest
from support.waiting import Failure
from test_backtest import backtest

SOURCE = "CREATE SOURCE {0} (id int, product text, at timestamptz, WATERMARK FOR at AS at) WITH (topic = '{0}')"
TABLE = "CREATE TABLE {} (id int PRIMARY KEY, email text)"
LOAD = "INSERT INTO {} SELECT i, 'u' || i || '@shop.example' FROM generate_series(1, 5000) AS i"
INTEREST = "SELECT id, email, product FROM {} JOIN {} USING (id) GROUP BY 1, 2, 3 HAVING count(*) >= 3"
MAIL = "NOTIFY email(to => 'a@shop.example', subject => '{{alert.name}} {{id}}')"
SENT, WAITING, MISSED = 5400, 1800, 3 * 86400  # ages of views in seconds, by their outcome with a delay of an hour


def produce_views(node, topic, ages):
    """Three views by each shopper in `ages`."""
    now = time.time()
    views = [
        json.dumps({"id": shopper, "product": "hat", "at": datetime.fromtimestamp(now - ages[shopper], UTC).isoformat()})
        for shopper in sorted(ages, key=ages.get, reverse=True)
        for _ in range(3)
    ]
    node.request(f"/topics/{topic}", "\n".join(views))


def mailed(node, alert):
    subjects = [message["Subject"].split() for message in node.mail.messages]
    return sorted(int(shopper) for name, shopper in subjects if name == alert)


def shoppers(node, alert, state):
    firings = node.request(f"/api/firings?alert={alert}&limit=1000")["firings"]
    return sorted(firing["row"]["id"] for firing in firings if firing["state"] == state)


def dry_run(node, text):
    return node.request("/sql?dry_run=true", text)["changes"][-1]


class AlertStartTest(NodeTest):
    def start_shop(self, ages):
        node = self.start_node()
        produce_views(node, "views", ages)
        node.sql(f"{SOURCE.format('views')}; {TABLE.format('users')}")
        node.sql(LOAD.format("users"))
        return node

    def test_backtest_notice_and_mails_agree(self):
        # Property: all three follow the times of the views, in whichever order the views, the table and the alert come.
        # Fails if the load of the table dates a firing, also after an edit, or if a later change of the table is backdated.
        seeded = random.Random(7)
        ages = {shopper: seeded.choice([SENT, WAITING, MISSED]) for shopper in seeded.sample(range(1, 5001), 30)}
        sent, waiting, missed = (sorted(one for one in ages if ages[one] == age) for age in (SENT, WAITING, MISSED))
        node = self.start_shop(ages | {9000: MISSED})

        def definition(views="views", users="users", delay=60):
            return f"AS {INTEREST.format(views, users)} KEY (id) DELAY '{delay} minutes' COOLDOWN '7 days' {MAIL}"

        def backtested(period):
            return sorted(int(row["subject"].split()[1]) for row in backtest(node, f"{period} {definition()}")[1])

        def outcome(alert):
            return mailed(node, alert), shoppers(node, alert, "waiting"), shoppers(node, alert, "missed")

        node.create_topic("late_views")
        node.sql(f"{SOURCE.format('late_views')}; CREATE ALERT views_last {definition(views='late_views')}")
        node.sql(f"{TABLE.format('late_users')}; CREATE ALERT table_last {definition(users='late_users')}")
        self.assertEqual(backtested("SINCE now() - INTERVAL '1 hour'"), sent)
        self.assertEqual(backtested("UNTIL now() - INTERVAL '1 hour'"), missed)
        create = f"CREATE ALERT alert_last {definition()}"
        self.assertEqual(dry_run(node, create)["messages_at_once"], len(sent))
        self.assertIn(f"sends {len(sent)} messages at once; {len(waiting)} existing rows", node.sql(create)["notice"])
        self.eventually(lambda: outcome("alert_last"), (sent, waiting, missed))

        node.sql(LOAD.format("late_users"))
        produce_views(node, "late_views", ages)
        if IS_LONG:
            node.sql("INSERT INTO users VALUES (9000, 'new@shop.example')")
            self.eventually(lambda: shoppers(node, "alert_last", "waiting"), [*waiting, 9000])
            node.sql(f"CREATE OR REPLACE ALERT alert_last {definition(delay=10)}")
            self.eventually(lambda: outcome("alert_last"), (sorted(sent + waiting), [9000], missed))
        for alert in ("table_last", "views_last"):
            self.eventually(lambda alert=alert: outcome(alert), (sent, waiting, missed))

    def test_existing_rows(self):
        # Property: for each kind of input, the dry run counts the old rows that are sent, and with notify_existing = false only
        # new rows are. Fails if an old row is sent, also after an edit or a crash, or if it starts a cooldown.
        node = self.start_shop({1: 600, 2: 0, 3: 0})
        node.sql(f"{TABLE.format('vips')}; CREATE MATERIALIZED VIEW seen AS SELECT id, count(*) FROM views GROUP BY id")
        node.sql("INSERT INTO vips (id) VALUES (1), (2), (3)")
        inputs = {"source": "views", "table": "vips", "view": "seen", "both": "seen JOIN users USING (id)"}

        def create(name, relation, notifies, condition="id <> 3"):
            return f"""CREATE OR REPLACE ALERT "{name}" WITH (notify_existing = {notifies}) AS
                SELECT id FROM {relation} WHERE {condition} KEY (id) COOLDOWN '1 day' {MAIL}"""

        def add_shopper(shopper, expected):
            produce_views(node, "views", {1: 0, shopper: 0})
            node.sql(f"INSERT INTO vips (id) VALUES ({shopper})")
            expected = dict.fromkeys(inputs, expected) | {"source": [1, *expected]}
            self.eventually(lambda: {name: mailed(node, name) for name in inputs}, expected)

        for name, relation in inputs.items():
            self.assertEqual(dry_run(node, create(name, relation, "true"))["messages_at_once"], 2, name)
            self.assertEqual(dry_run(node, create(name, relation, "false"))["messages_at_once"], 0, name)
            node.sql(create(name, relation, "false"))
            node.sql(create(f"all_{name}", relation, "true"))
        self.eventually(lambda: [mailed(node, f"all_{name}") for name in inputs], [[1, 2]] * len(inputs))
        self.eventually(lambda: [shoppers(node, name, "missed") for name in inputs], [[1, 2]] * len(inputs))
        add_shopper(4, [4])
        with self.assertRaisesRegex(Failure, "invalid value"):
            node.sql(create("bad", "views", "maybe"))
        uncounted = dry_run(node, f"{TABLE.format('later')}; {create('early', 'views JOIN later USING (id)', 'true')}")
        self.assertEqual((uncounted["messages_at_once"], uncounted["start"][:15]), (None, "could not count"))
        for name, relation in inputs.items():
            node.sql(create(name, relation, "false", "id > 0"))
        self.eventually(lambda: shoppers(node, "view", "missed"), [1, 2, 3])
        if IS_LONG:
            self.eventually(lambda: [shoppers(node, name, "missed") for name in ("table", "both")], [[1, 2, 3]] * 2)
            node.restart()
            add_shopper(5, [4, 5])
