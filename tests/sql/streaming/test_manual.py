"""The examples of the SQL reference, executed in order on a real node. Their records and results are in manual_data.py."""

import http.server
import json
import re
import threading
import time
from datetime import UTC, datetime, timedelta
from pathlib import Path

import manual_data as data
from support.node import NodeTest
from test_subscribe import Client

DOCS = Path(__file__).resolve().parents[3] / "docs"
# The only change to the examples: this address is replaced by a receiver of the test. E-mails go to the node's mail server.
WEBHOOK = "https://crm.example/hesitant"


def manual_statements():
    """The streaming queries run before the second half of sql.md, whose checks produce more records and close all windows."""
    definitions, uses = (DOCS / "sql.md").read_text().split("\n### Queries\n")
    uses += (DOCS / "managing-objects.md").read_text()
    manual = definitions + (DOCS / "sql-streaming.md").read_text() + uses + (DOCS / "sql-functions.md").read_text()
    blocks = re.findall(r"^```sql\n(.*?)^```$", manual, re.MULTILINE | re.DOTALL)
    return [text.strip() for block in blocks for text in re.split(r"; *(?:--.*)?\n", block) if text.strip()]


class WebhookHandler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.calls.append((self.headers["X-Api-Key"], body["row"]))
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


class ManualTest(NodeTest):
    maxDiff = None

    def test_examples_return_the_expected_rows(self):
        """Property: each statement of the manual runs as written, and each view, sink, alert and query has the expected result.

        Fails if an example is rejected, if its result changes, or if it has no expected result in manual_data.py.
        """
        self.receiver = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), WebhookHandler))
        self.receiver.calls = []
        threading.Thread(target=self.receiver.serve_forever, daemon=True).start()
        self.addCleanup(self.receiver.shutdown)
        self.node = self.start_node("weir.outbound.allow=loopback")
        for topic, records in data.TOPICS.items():
            self.node.command(
                "topic", "create", topic, "--partitions", "1", "--config", f"cleanup.policy={data.policy_of(topic)}"
            )
            self.node.produce(topic, records)

        self.views, self.sinks, self.results = dict(data.VIEWS), dict(data.SINKS), dict(data.RESULTS)
        self.actions = {
            "CREATE INDEX customers_by_class": self.check_index,
            "SUBSCRIBE TO revenue": self.check_subscription,
            "CREATE ALERT hesitant_shopper": self.check_current_events,
        }
        for statement in manual_statements():
            self.assertNotIn("://", statement.replace(WEBHOOK, ""), "redirect this address to a server of the test")
            self.run_example(statement.replace(WEBHOOK, f"http://127.0.0.1:{self.receiver.server_port}/hesitant"))
        self.assertEqual([*self.views, *self.sinks, *self.results, *self.actions], [], "these examples are not in the manual")

    def run_example(self, statement):
        def take(checks):
            return next((checks.pop(start) for start in list(checks) if statement.startswith(start)), None)

        if action := take(self.actions):
            action(statement)
            return
        rows = self.node.query(statement)
        expected = take(self.results)
        if created := re.match(r"CREATE (MATERIALIZED VIEW|SINK) (\w+)", statement):
            self.check_object(*created.groups())
        elif isinstance(expected, data.Effect):
            self.expect_rows(expected.query, expected.rows)
        elif isinstance(expected, str):
            self.assertRegex("\n".join(rows), expected, statement)
        elif expected is not None:
            self.assertEqual(rows, expected, statement)
        else:
            self.assertRegex(
                statement, r"^(CREATE (SOURCE|TABLE|VIEW|FUNCTION)|DROP VIEW IF) ", "add its result to manual_data.py"
            )

    def expect_rows(self, query, rows):
        self.eventually(lambda: (query, sorted(self.node.query(query))), (query, sorted(rows)))

    def check_object(self, kind, name):
        self.assertIn(name, self.sinks if kind == "SINK" else self.views, "add its rows to manual_data.py")
        if kind == "SINK":
            topic, records = self.sinks.pop(name)
            self.eventually(lambda: topic in self.node.command("topic", "list").split(), True)
            self.eventually(lambda: sorted(self.node.sink_records(topic)), records)
        else:
            self.expect_rows(f"SELECT {data.COLUMNS.get(name, '*')} FROM {name}", self.views.pop(name))

    def check_index(self, statement):
        self.node.query(statement)
        lookup = "SELECT user_id FROM good_customers WHERE class = 'gold'"
        plan = "index lookup in view good_customers: customers_by_class (class)"
        self.eventually(lambda: plan in "".join(self.node.query(f"EXPLAIN {lookup}")), True)
        self.expect_rows(lookup, ["7"])

    def check_subscription(self, statement):
        shell = [self.node.weir, "sql", "--server", f"127.0.0.1:{self.node.port + 3}", "-c", statement]
        client = Client(self, shell, self.node.environment)
        self.assertCountEqual(client.changes(2), ["1 EUR 1630.00 3 1 2", "1 USD 200.00 1 0 1"])
        self.node.produce("payments", [data.LATER_PAYMENT])
        self.assertEqual(client.changes(2), ["-1 USD 200.00 1 0 1", "1 USD 230.00 2 0 1"])

    def check_current_events(self, statement):
        """Alerts do not send notifications for old records. Current ones also expire state, and close all earlier windows."""
        self.node.query(statement)
        now = datetime.fromtimestamp(int(time.time()), UTC)
        views = [data.event(now - timedelta(minutes=1), "view", user, "boots", 150) for user in (1, 2) for _ in range(5)]
        purchase = data.event(now - timedelta(seconds=55), "purchase", 1, "boots", 150)
        self.node.produce("shop.events", [*views, purchase, data.event(now, "view", 3, "hat", 20)])
        mails = self.node.mail.messages
        expected = [("shopper-2@shop.example", "Still thinking about the boots?")]
        self.eventually(lambda: [(mail["To"], mail["Subject"]) for mail in mails], expected)
        self.eventually(lambda: self.receiver.calls, [("secret", {"user_id": 2, "product": "boots", "views": 5})])
        self.expect_rows("SELECT * FROM active_users", ["3"])
        self.expect_rows("SELECT * FROM silent_users", data.VIEWS["silent_users"])
        self.expect_rows("SELECT user_id FROM recent_customers", ["1"])

        self.expect_rows("SELECT sum(sales) FROM sales_per_minute", ["4"])
        self.node.produce("shop.events", [data.event(data.at("09:25"), "purchase", 7, "hat", 20)])
        self.eventually(lambda: "skipped 1 late row" in self.node.psql("SELECT * FROM sales_per_minute").stderr, True)
        self.expect_rows("SELECT sum(sales) FROM sales_per_minute", ["4"])
