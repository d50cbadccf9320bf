"""The times of an alert that joins a table of rooms with an existing view, or with events whose watermark is far behind."""

import signal
import time
from datetime import UTC, datetime

from alert_receiver import AlertTest


class AlertTablesTest(AlertTest):
    def setUp(self):
        super().setUp()
        self.node.command("topic", "create", "rooms", "--partitions", "1", "--config", "cleanup.policy=compact")
        two_hours_ago = int(time.time() - 7200) * 1000
        rooms = [
            {"key": {"room": room}, "value": {"room": room, "watched": True}, "timestamp": two_hours_ago}
            for room in ("lab", "hall")
        ]
        self.node.produce("rooms", rooms)
        self.node.sql("CREATE TABLE rooms (room text PRIMARY KEY, watched boolean) WITH (topic = 'rooms')")

    def define(self, query, options="kind = 'notification'"):
        return self.node.sql(
            f"CREATE OR REPLACE ALERT hot WITH ({options}) AS {query} NOTIFY webhook(url => '{self.receiver.url}/')"
        )

    def await_states(self, **states):
        self.eventually(self.states, sorted(states.items()))

    def test_rows_of_a_view_are_not_as_old_as_the_table(self):
        """Fails if they appear at the table's first record, and so are missed or skip their delay, or if an edit repeats one."""
        query = "SELECT room, sensor FROM latest JOIN rooms USING (room) WHERE celsius > {} KEY (room) DELAY '{}'"
        self.measure(35, "a")
        self.assertIn("sends 0 messages at once; 1 existing row is waiting", self.define(query.format(30, "1 hour"))["notice"])
        self.await_states(a="waiting")
        self.define(query.format(30, "1 second"))
        self.await_states(a="sent")
        self.measure(25, "b")
        self.node.sql("ALTER ALERT hot PAUSE")
        self.define(query.format(20, "1 hour"))
        self.measure(35, "c", room="hall")
        self.node.sql("ALTER ALERT hot RESUME")
        self.await_states(a="sent", b="waiting", c="waiting")
        self.measure(0, "b")
        self.await_states(a="sent", b="cancelled", c="waiting")
        self.define(query.format(10, "2 hours"))
        self.node.restart(signal.SIGTERM)  # after a crash, the view could have the removed row again for a moment
        self.define(query.format(10, "1 second"))
        self.eventually(lambda: sorted(body["row"]["sensor"] for body in self.receiver.bodies()), ["a", "c"])

    def test_paused_edit_of_an_alert_for_new_rows(self):
        """Fails if the edit applies unasked, and so takes the rows of the pause for existing ones."""
        query = "SELECT room, sensor FROM latest JOIN rooms USING (room) WHERE celsius > {}"
        self.measure(35, "a")
        self.define(query.format(30), "notify_existing = false")
        self.await_states(a="missed")
        self.node.sql("ALTER ALERT hot PAUSE")
        self.assertIn("resume it first", self.define(query.format(20), "notify_existing = false")["warning"])
        self.measure(35, "b")
        self.node.sql("ALTER ALERT hot RESUME")
        self.await_states(a="missed", b="sent")

    def test_a_table_change_does_not_wait_for_the_watermark(self):
        """Fails if a message is created or stays pending until event time has reached the UPDATE that removes its row."""
        self.receiver.status = 503
        self.node.create_topic("readings")
        self.node.sql(
            "CREATE SOURCE readings (room text, sensor text, at timestamptz, WATERMARK FOR at AS at - INTERVAL '10 minutes')"
            " WITH (topic = 'readings')"
        )

        def report(room, sensor="a", age_seconds=0):
            at = datetime.fromtimestamp(time.time() - age_seconds, UTC).isoformat()
            self.node.produce("readings", [{"value": {"room": room, "sensor": sensor, "at": at}}])
            return self.states()

        self.define("SELECT DISTINCT room, sensor FROM readings JOIN rooms USING (room) WHERE watched", "on_resolve = 'withdraw'")
        self.node.sql("UPDATE rooms SET watched = false WHERE room = 'hall'")
        report("hall", "b", 598)
        report("lab", "a", 597)
        self.eventually(lambda: report("elsewhere"), [("a", "pending")])
        self.node.sql("UPDATE rooms SET watched = false WHERE room = 'lab'")
        self.eventually(lambda: report("elsewhere"), [("a", "withdrawn")])
