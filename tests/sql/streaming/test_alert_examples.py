"""Sends the Slack, Teams and PagerDuty examples of docs/alerts.md to a local receiver, and checks their payloads."""

import datetime
import json
import re
from pathlib import Path

from alert_receiver import HOT, AlertTest

PAGE = (Path(__file__).resolve().parents[3] / "docs/alerts.md").read_text()
AWKWARD = '<!channel> & "quotes" \\ \n' + "é" * 2000


class AlertExamplesTest(AlertTest):
    def check_slack(self, body):
        self.assertEqual(list(body), ["text"])
        self.assertLessEqual(len(body["text"]), 4000)
        self.assertNotRegex(body["text"], "[<>]|&(?!amp;|lt;|gt;)")
        self.assertIn("&lt;!channel&gt; &amp;", body["text"])

    def check_teams(self, body):
        self.assertLess(len(json.dumps(body)), 28_000)
        self.assertEqual(body["type"], "message")
        [attachment] = body["attachments"]
        self.assertEqual(attachment["contentType"], "application/vnd.microsoft.card.adaptive")
        self.assertIsNone(attachment["contentUrl"])
        card = attachment["content"]
        self.assertEqual((card["type"], card["version"]), ("AdaptiveCard", "1.4"))
        self.assertEqual([block["type"] for block in card["body"]], ["RichTextBlock"] * 2)
        for block in card["body"]:
            self.assertEqual(block["inlines"][0]["type"], "TextRun")
            self.assertIn('<!channel> & "quotes"', block["inlines"][0]["text"])

    def check_pagerduty(self, trigger, resolve):
        self.assertEqual((trigger["event_action"], resolve["event_action"]), ("trigger", "resolve"))
        for field in ("routing_key", "dedup_key"):
            self.assertEqual(trigger[field], resolve[field])
            self.assertIn(len(trigger[field]), range(1, 256))
        payload = trigger["payload"]
        self.assertIn(len(payload["summary"]), range(1, 1025))
        self.assertIn(payload["severity"], ("critical", "error", "warning", "info"))
        self.assertTrue(payload["source"])
        self.assertIsNotNone(datetime.datetime.fromisoformat(payload["timestamp"]).tzinfo)
        self.assertEqual(payload["custom_details"]["rows"], [{"room": "lab", "sensor": AWKWARD, "celsius": 35}])

    def test_examples(self):
        # Property: the examples send what the services require, whatever the values. Fails if a field is missing or too long, or
        # if a value can mention a Slack channel.
        for name, heading in (("slack", "Slack"), ("teams", "Microsoft Teams"), ("pagerduty", "PagerDuty")):
            example = re.search(f"### {heading}\n.*?```sql\n(.*?)```", PAGE, re.DOTALL)[1]
            local, replaced = re.subn("url => '[^']*'", f"url => '{self.receiver.url}/{name}'", example)
            self.assertEqual(replaced, 1)
            self.node.sql(f"CREATE ALERT {name} AS {HOT} {local}")
        self.measure(35, AWKWARD)
        self.eventually(lambda: len(self.receiver.requests), 3)
        self.measure(20, AWKWARD)
        self.eventually(lambda: len(self.receiver.requests), 4)
        self.assertEqual({headers["Content-Type"] for _, headers, _ in self.receiver.requests}, {"application/json"})
        self.check_slack(*self.receiver.bodies("/slack"))
        self.check_teams(*self.receiver.bodies("/teams"))
        self.check_pagerduty(*self.receiver.bodies("/pagerduty"))
