"""Alerts whose keys have several rows, the withdrawal of messages, and reminders."""

from alert_receiver import HOT, AlertTest
from support.waiting import Failure

BY_ROOM = "SELECT room, sensor, celsius FROM latest WHERE celsius > 30 KEY (room) COOLDOWN '7 days'"


class AlertRowsTest(AlertTest):
    def define(self, query, options="", clauses=""):
        options = f"WITH ({options})" if options else ""
        return self.node.sql(
            f"CREATE OR REPLACE ALERT hot {options} AS {query} NOTIFY webhook(url => '{self.receiver.url}/') {clauses}"
        )

    def await_states(self, **states):
        self.eventually(self.states, sorted(states.items()))

    def received(self):
        return [body["row"]["sensor"] for body in self.receiver.bodies()]

    def test_withdrawal_on_resolve(self):
        """Property: a message goes with its row, also after an edit and a crash, and leaves its cooldown to the next row."""
        self.receiver.status = 503
        self.define(BY_ROOM, "on_resolve = 'withdraw'")
        self.measure(35, "a")
        self.await_states(a="pending")
        self.measure(35, "b")
        self.await_states(a="pending", b="waiting")
        self.define(BY_ROOM.replace("30", "31"), "on_resolve = 'withdraw'")
        self.await_states(a="pending", b="waiting")
        self.node.restart()
        self.measure(20, "a")
        self.await_states(a="withdrawn", b="pending")
        self.receiver.status = 202
        self.await_states(a="withdrawn", b="sent")
        self.assertEqual(self.received(), ["b"])

    def test_row_disappears_during_pause(self):
        """Property: a resumed alert catches up before it sends what was pending, and a withdrawn firing has no resolution."""
        self.receiver.status = 503
        self.define(HOT.replace("latest", "temperatures"), "on_resolve = 'withdraw'", "SEND RESOLVED")
        self.measure(35, "a", "b")
        self.await_states(a="pending", b="pending")
        self.node.sql("ALTER ALERT hot PAUSE")
        self.receiver.status = 202
        self.measure(20, "a")
        self.node.sql("ALTER ALERT hot RESUME")
        self.await_states(a="withdrawn", b="sent")
        self.assertEqual((self.received(), self.entries("resolution")), (["b"], []))

    def test_rows_that_disappeared_before_the_start(self):
        """Property: a new alert neither counts nor sends a row whose removal is the last record of its input."""
        self.node.sql("CREATE TABLE changes (sensor text, n int, at timestamptz, WATERMARK FOR at AS at - INTERVAL '2 seconds')")
        self.node.sql(
            "INSERT INTO changes SELECT s, n, now() - m * INTERVAL '1 minute'"
            " FROM (VALUES ('a', 1, 30), ('b', 1, 25), ('a', -1, 20)) AS v (s, n, m) ORDER BY m DESC"
        )
        result = self.define("SELECT sensor FROM changes GROUP BY 1 HAVING sum(n) > 0", "on_resolve = 'withdraw'")
        self.assertIn("sends 1 message at once", result["notice"])
        self.await_states(b="sent")

    def test_withdraw_statement(self):
        """Property: it removes the matching messages that are pending, and no later one."""
        self.receiver.status = 503
        self.define(HOT)
        self.measure(35, "a", "b", "c")
        self.await_states(a="pending", b="pending", c="pending")
        self.node.sql("ALTER ALERT hot WITHDRAW WHERE sensor IN ('a', 'd')")
        self.await_states(a="withdrawn", b="pending", c="pending")
        self.measure(35, "d")
        self.await_states(a="withdrawn", b="pending", c="pending", d="pending")
        firing = next(entry["id"] for entry in self.entries() if entry["row"]["sensor"] == "b")
        self.node.sql(f"ALTER ALERT hot PAUSE; ALTER ALERT hot WITHDRAW FIRING '{firing}'")
        self.node.restart()
        self.receiver.status = 202
        self.node.sql("ALTER ALERT hot RESUME")
        self.await_states(a="withdrawn", b="withdrawn", c="sent", d="sent")
        self.assertCountEqual(self.received(), "cd")
        self.assertRaisesRegex(Failure, "invalid ID", self.node.sql, "ALTER ALERT hot WITHDRAW FIRING 'b'")
        self.assertRaisesRegex(Failure, "has no firing", self.node.sql, f"ALTER ALERT hot WITHDRAW FIRING '{0:016x}'")
        sent = next(entry["id"] for entry in self.entries() if entry["state"] == "sent")
        self.assertRaisesRegex(Failure, "its state is sent", self.node.sql, f"ALTER ALERT hot WITHDRAW FIRING '{sent}'")

    def test_silence_starts_no_cooldown(self):
        """Property: the next row is sent at once, and the silenced one then waits for the cooldown of that message."""
        self.define(BY_ROOM)
        self.node.sql("ALTER ALERT hot SILENCE FOR '1 hour' WHERE sensor = 'a'")
        self.measure(35, "a")
        self.await_states(a="silenced")
        self.measure(35, "b")
        self.await_states(a="silenced", b="sent")
        self.node.sql("ALTER ALERT hot UNSILENCE")
        self.await_states(a="waiting", b="sent")
        self.measure(20, "a")
        self.await_states(a="cancelled", b="sent")

    def test_reminders(self):
        """Property: they have the current row and the key of their firing, and continue after a crash."""
        self.define(HOT, "remind_every = '1 second'", "SEND RESOLVED")
        self.measure(35, "a")
        self.await_states(a="sent")
        self.node.restart()
        self.measure(40, "a")
        self.eventually(lambda: any(body.get("reminder") and body["row"]["celsius"] == 40 for body in self.receiver.bodies()))
        self.measure(20, "a")
        self.eventually(lambda: self.receiver.bodies()[-1]["status"], "resolved")
        self.assertEqual(len({body["dedup_key"] for body in self.receiver.bodies()}), 1)
