"""Silences, pauses, test messages, resolutions, groups and HTML mails, through the real program."""

import datetime
import email.header
import json

from alert_receiver import HOT, AlertTest
from support.waiting import Failure


class AlertNotificationsTest(AlertTest):
    def events(self):
        return [(body["status"], body["row"]["sensor"]) for body in self.receiver.bodies()]

    def test_silence(self):
        # Property: a silence survives a crash and an edit, and only a condition that outlasts it is notified. Fails if a
        # silenced firing is sent early, or is lost.
        node, notify = self.node, f"NOTIFY webhook(url => '{self.receiver.url}/') SEND RESOLVED"
        node.request("/sql?unit=plant", f"CREATE ALERT hot AS {HOT} {notify}")
        node.query("ALTER ALERT hot SILENCE FOR '1 hour' WHERE sensor IN ('b', 'a') COMMENT 'repair'")
        self.measure(35, "a", "b", "c")
        self.eventually(self.states, [("a", "silenced"), ("b", "silenced"), ("c", "sent")])
        node.restart()
        node.request("/sql?unit=plant", f"CREATE ALERT hot AS {HOT.replace('30', '31')} {notify}")
        [silence] = node.request("/api/alerts/hot")["silences"]
        self.assertEqual((silence["where"], silence["comment"]), ("sensor IN ('a', 'b')", "repair"))
        self.measure(20, "b", "c")
        self.eventually(self.events, [("firing", "c"), ("resolved", "c")])
        node.query(f"ALTER ALERT hot UNSILENCE WHERE {silence['where']}")
        self.eventually(self.states, [("a", "sent"), ("b", "silenced"), ("c", "sent")])

        node.query("ALTER ALERT hot SILENCE FOR '1 hour'")
        self.measure(35, "d")
        self.eventually(lambda: self.states()[-1], ("d", "silenced"))
        node.query("ALTER ALERT hot SILENCE FOR '1 second'")
        self.eventually(lambda: self.events()[2:], [("firing", "a"), ("firing", "d")])

        node.query("ALTER ALERT hot PAUSE")
        self.measure(35, "e")
        self.assertTrue(node.request("/api/alerts")["alerts"][0]["paused"])
        node.query("ALTER ALERT hot RESUME")
        self.eventually(lambda: self.events()[4:], [("firing", "e")])

    def test_resolution_follows_its_firing(self):
        # Property: a receiver gets the messages of a key in order, across retries and a crash. Fails if a resolution overtakes.
        self.receiver.status = 503
        self.node.sql(f"CREATE ALERT hot AS {HOT} NOTIFY webhook(url => '{self.receiver.url}/') SEND RESOLVED")
        self.measure(35, "a")
        self.eventually(lambda: bool(self.receiver.rejected), True)
        self.measure(20, "a")
        self.eventually(lambda: len(self.entries("resolution")), 1)
        self.assertEqual({body["status"] for _, _, body in self.receiver.rejected}, {"firing"})
        self.node.restart()
        self.receiver.status = 202
        self.eventually(self.events, [("firing", "a"), ("resolved", "a")])
        self.assertEqual(len({body["dedup_key"] for body in self.receiver.bodies()}), 1)

    def test_groups_and_html(self):
        # Property: each group gets one mail that lists its rows, with escaped HTML, and firings above the limit are suppressed.
        # Fails if a mail lists another receiver's rows, or a value becomes markup.
        self.node.sql(
            f"""CREATE ALERT hot AS {HOT}
                NOTIFY email(to => '{{{{room}}}}@plant.example', subject => 'Hot', html => '<b>{{{{sensor}}}}</b>')
                GROUP BY (room) WAIT '1 second' LIMIT 2 PER HOUR"""
        )
        self.node.sql("INSERT INTO temperatures VALUES ('<a>', 'lab', 35), ('b', 'lab', 36), ('c', 'hall', 37)")
        self.eventually(self.states, [("<a>", "sent"), ("b", "grouped"), ("c", "sent")])
        [mail] = [mail for mail in self.node.mail.messages if mail["To"] == "lab@plant.example"]
        self.assertEqual(str(email.header.make_header(email.header.decode_header(mail["Subject"]))), "Hot (and 1 more)")
        self.assertEqual(mail.get_content_type(), "multipart/alternative")
        self.assertEqual([part.get_content_type() for part in mail.get_payload()], ["text/plain", "text/html"])
        text, html = (part.get_payload(decode=True).decode() for part in mail.get_payload())
        self.assertEqual(text.splitlines(), ["room=lab, sensor=<a>, celsius=35", "room=lab, sensor=b, celsius=36"])
        self.assertIn("<b>&#60;a&#62;</b>", html)
        self.assertNotIn("<a>", html)
        self.measure(35, "d")
        self.eventually(lambda: self.states()[-1], ("d", "suppressed"))
        definition = self.node.request("/api/alerts/hot")["definition"]
        self.assertEqual(definition["query"] + " KEY (sensor)", HOT)
        self.assertEqual([definition[name] for name in ("group_by", "group_wait", "limit_per_hour")], [["room"], "1 second", 2])

    def test_storm_sends_one_summary(self):
        # Property: the limit and the count of suppressed firings survive a crash, and one summary reports them. Fails if a
        # restart allows more messages, or if the summary reaches an address that depends on a row.
        node = self.node
        start = datetime.datetime.now(datetime.UTC) - datetime.timedelta(minutes=50)

        def produce(sensors, celsius, minutes):
            at = (start + datetime.timedelta(minutes=minutes)).isoformat()
            node.produce_lines("readings", [json.dumps({"sensor": sensor, "celsius": celsius, "at": at}) for sensor in sensors])

        node.create_topic("readings")
        node.sql(
            """CREATE SOURCE readings (sensor int, celsius int, at timestamptz, WATERMARK FOR at AS at) WITH (topic = 'readings');
               CREATE ALERT hot AS SELECT sensor FROM readings WHERE celsius > 30
                 NOTIFY email(to => 'ops@plant.example, {{sensor}}@plant.example') LIMIT 2 PER HOUR"""
        )
        produce(range(40), 35, 0)
        self.eventually(lambda: sorted(state for _, state in self.states()), ["sent"] * 2 + ["suppressed"] * 38)
        node.restart()
        produce([0], 20, 10)
        self.eventually(lambda: [(entry["state"], entry["count"]) for entry in self.entries("summary")], [("sent", 38)])
        mails = {mail["Message-ID"]: mail for mail in node.mail.messages}.values()
        self.assertEqual(len(mails), 5)
        [summary] = [mail for mail in mails if mail["Subject"] == "hot: 38 firings suppressed"]
        self.assertEqual(summary["To"], "ops@plant.example")
        self.assertIn("and 28 more", summary.get_payload())
        produce([100], 35, 20)
        self.eventually(lambda: self.states()[-1], (100, "suppressed"))

    def test_test_messages(self):
        # Property: a test reports the result of each receiver, is marked, and changes no object. Fails if it takes an address
        # from a firing, or is allowed in a read-only transaction.
        node = self.node
        clauses = f"""AS {HOT} NOTIFY email(to => '{{{{room}}}}@plant.example', subject => '{{{{sensor}}}} {{{{celsius}}}}'),
                      webhook(url => '{self.receiver.url}/')"""
        self.receiver.status = 404
        rows = [line.split("|") for line in node.query(f"TEST ALERT hot USING (celsius = -3) {clauses}") if "|" in line]
        self.assertEqual(rows[0][:3] + rows[0][5:6], ["email", "example@plant.example", "sent", "[TEST] example -3"])
        self.assertEqual(rows[-1][2], "failed")
        self.assertIn("404", rows[-1][3])
        self.assertEqual(self.receiver.rejected[0][1]["Weir-Test"], "true")
        self.assertEqual(node.request("/api/alerts"), {"alerts": []})
        [listed] = self.entries("test")
        self.assertEqual(len(node.request(f"/api/firings/{listed['id']}")["messages"]), 2)

        self.receiver.status = 202
        node.sql(f"CREATE ALERT hot {clauses}")
        self.measure(35, "a")
        self.eventually(self.states, [("a", "sent")])
        node.sql("TEST ALERT hot")
        self.assertEqual([node.mail.messages[-1][name] for name in ("To", "Subject")], ["example@plant.example", "[TEST] a 35"])
        with self.assertRaisesRegex(Failure, "read-only"):
            node.query("BEGIN READ ONLY", "TEST ALERT hot")

    def test_invalid_statements(self):
        # Property: a clause that cannot be honored is rejected. Fails if one of these statements succeeds.
        self.node.sql(f"CREATE ALERT hot AS {HOT}")
        self.node.sql("CREATE TABLE events (sensor text)")
        create, mail = f"CREATE ALERT a AS {HOT} NOTIFY", "email(to => 'a@b.example')"
        hook = f"webhook(url => '{self.receiver.url}/', body => '{{\"s\": {{{{sensor}}}}}}')"
        for statement, error in (
            (f"CREATE ALERT a AS SELECT sensor FROM events NOTIFY {mail} SEND RESOLVED", "rows can disappear"),
            (f"{create} email(to => '{{{{room}}}}@b.example') GROUP WAIT '1 second'", "not in GROUP BY"),
            (f"{create} email(to => 'a@b.example', resolved_body => 'x')", "requires SEND RESOLVED"),
            (f"{create} email(to => 'a@b.example', body => '{{{{alert.nme}}}}')", "built-in value"),
            (f"{create} {mail} LIMIT 0 PER HOUR", "between 1 and"),
            (f"{create} {hook} SEND RESOLVED", "has resolved"),
            (f"{create} {hook} LIMIT 5 PER HOUR", "the summary"),
            ("ALTER ALERT hot SILENCE UNTIL '2020-01-01'", "in the future"),
            ("ALTER ALERT hot SILENCE UNTIL 'infinity'", "10 years|infinity"),
            ("ALTER ALERT hot SILENCE FOR '1 hour' WHERE celsius = 'warm'", "invalid input"),
            ("ALTER ALERT latest SILENCE FOR '1 hour'", "not an alert"),
            ("TEST ALERT hot", "no NOTIFY"),
        ):
            with self.subTest(statement), self.assertRaisesRegex(Failure, error):
                self.node.sql(statement)
