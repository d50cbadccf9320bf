"""Edits of an alert whose waiting rows come from records that have been deleted."""

import json

from alert_receiver import AlertTest
from support.waiting import Failure

BY_ROOM = "SELECT room, sensor FROM readings GROUP BY room, sensor HAVING sum(n) > 0 KEY (room)"
EVENTS = "SELECT room, sensor FROM readings KEY (room, sensor)"


class AlertEditsTest(AlertTest):
    def setUp(self):
        super().setUp()
        self.node.create_topic("readings")
        self.node.sql("CREATE SOURCE readings (room text, sensor text, n int) WITH (topic = 'readings')")

    def statement(self, query, options="on_resolve = 'withdraw'"):
        return f"CREATE OR REPLACE ALERT hot WITH ({options}) AS {query} NOTIFY webhook(url => '{self.receiver.url}/')"

    def edit(self, *arguments):
        (change,) = self.node.request("/sql", self.statement(*arguments))["changes"]
        return change["action"], change["loses_records"]

    def report(self, sensor, n=1):
        self.node.produce_lines("readings", [json.dumps({"room": "lab", "sensor": sensor, "n": n})])

    def await_states(self, **states):
        self.eventually(self.states, sorted(states.items()))

    def delete_records(self):
        self.node.command("topic", "delete-records", "readings", "--before", "end")

    def test_delay_and_cooldown_continue(self):
        """Fails if such an edit reads the topic again, which loses the waiting rows and withdraws the pending message."""
        self.receiver.status = 503
        self.node.sql(self.statement(f"{BY_ROOM} DELAY '1 day' COOLDOWN '7 days'"))
        self.report("a")
        self.await_states(a="waiting")
        self.report("b")
        self.assertEqual(self.edit(f"{BY_ROOM} DELAY '2 days' COOLDOWN '7 days'"), ("continued", False))
        sooner = f"{BY_ROOM} DELAY '1 second' COOLDOWN '7 days'"
        self.assertRaisesRegex(Failure, "may send", self.node.request, "/sql?strict=true", self.statement(sooner))
        self.edit(sooner)
        self.await_states(a="pending", b="waiting")
        self.report("b", -1)
        self.report("c")
        self.await_states(a="pending", b="cancelled", c="waiting")
        self.delete_records()
        self.assertEqual(self.edit(f"{BY_ROOM} COOLDOWN '1 second'"), ("continued", False))
        self.node.restart()
        self.receiver.status = 202
        self.await_states(a="sent", b="cancelled", c="sent")
        self.assertCountEqual([body["row"]["sensor"] for body in self.receiver.bodies()], "ac")

    def test_adding_notify_existing_keeps_new_rows(self):
        """Fails if the option takes the time of the edit for that of the creation."""
        self.node.sql(self.statement(f"{BY_ROOM} DELAY '1 day'"))
        self.report("a")
        self.await_states(a="waiting")
        self.edit(f"{BY_ROOM} DELAY '1 second'", "notify_existing = false")
        self.eventually(lambda: self.states()[0][1] not in ("waiting", "pending"))
        self.await_states(a="sent")

    def test_a_notification_waits_before_it_loses_rows(self):
        """Fails if a new query discards waiting messages without ACCEPT, or the previous one does not undo the edit."""
        kind = "kind = 'notification'"
        self.node.sql(self.statement(f"{EVENTS} DELAY '1 day'", kind))
        self.report("a")
        self.await_states(a="waiting")
        self.delete_records()
        filtered = EVENTS.replace("readings", "readings WHERE n > 0")
        self.assertEqual(self.edit(f"{filtered} DELAY '1 day'", kind), ("waiting", True))
        self.assertEqual(self.edit(f"{EVENTS} DELAY '1 second'", kind), ("continued", False))
        self.await_states(a="sent")
        self.assertEqual(self.edit(f"{filtered} DELAY '1 day'", kind), ("waiting", True))
        self.node.sql("ALTER ALERT hot ACCEPT")
        self.report("b", -1)
        self.report("c")
        self.await_states(a="sent", c="waiting")

    def test_an_incident_alert_loses_no_rows_unasked(self):
        kind = "kind = 'incident'"
        self.node.sql(self.statement(f"{EVENTS} DELAY '1 day'", kind))
        self.report("a")
        self.await_states(a="waiting")
        self.delete_records()
        filtered = self.statement(EVENTS.replace("readings", "readings WHERE n > 0") + " DELAY '1 day'", kind)
        self.assertRaisesRegex(Failure, "ALTER ALERT hot ACCEPT", self.node.sql, filtered)
        self.await_states(a="waiting")
        self.node.sql(f"{filtered}; ALTER ALERT hot ACCEPT")
        self.report("b")
        self.eventually(lambda: ("b", "waiting") in self.states())

    def test_a_notification_is_withdrawn_by_default(self):
        self.receiver.status = 503
        self.node.sql(self.statement(BY_ROOM, "kind = 'notification'"))
        self.report("a")
        self.await_states(a="pending")
        self.report("a", -1)
        self.await_states(a="withdrawn")
