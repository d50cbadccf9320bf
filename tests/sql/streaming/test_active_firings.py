"""What is firing now, annotations, the time zone of messages and concurrent edits, through the real program."""

import base64
import concurrent.futures
import datetime
import http.client
import json
import signal

from alert_receiver import HOT, AlertTest
from support.node import NodeTest
from support.secure_node import AuthenticatingNode
from support.waiting import Failure


def ms(time):
    return int(datetime.datetime.fromisoformat(f"2020-07-01T{time}Z").timestamp() * 1000)


class ActiveFiringsTest(AlertTest):
    def alert(self, name="hot", limit=100):
        return self.node.request(f"/api/active-firings?alert={name}&limit={limit}")["alerts"][0]

    def active(self):
        return {one["row"]["sensor"]: one["row"]["celsius"] for one in self.alert()["firings"]}

    def test_waiting_for_a_cooldown(self):
        # Fails if a key that waits for its cooldown cannot be told from one in its delay.
        for name, delay in (("hot", "1 second"), ("slow", "1 hour")):
            self.node.sql(f"CREATE ALERT {name} AS {HOT} DELAY '{delay}' COOLDOWN '1 hour'")
        for celsius, active in ((35, {"a": "35"}), (20, {}), (36, {})):
            self.measure(celsius, "a")
            self.eventually(self.active, active)
        self.eventually(lambda: ["cooldown_until" in one for one in self.alert()["waiting"]], [True])
        self.eventually(lambda: ["cooldown_until" in one for one in self.alert("slow")["waiting"]], [False])

    def test_keys(self):
        # Property: a key is listed for as long as it has a row, with one start time. Fails if a crash, an edit, a pause, a
        # cooldown or newer firings hide it or change that time.
        node = self.node
        node.sql(f"CREATE ALERT hot AS {HOT} COOLDOWN '1 hour'")
        node.sql(f"CREATE ALERT slow AS {HOT} DELAY '1 hour'")
        self.measure(35, "a")
        self.eventually(self.active, {"a": "35"})
        since = self.alert()["since"]
        self.measure(36, "a", "b", "c")
        self.eventually(self.active, {"a": "36", "b": "36", "c": "36"})
        self.assertEqual([self.alert(limit=1)[name] for name in ("count", "since", "truncated")], [3, since, True])
        self.eventually(lambda: [self.alert("slow")[name] for name in ("count", "waiting_count")], [0, 3])
        self.measure(20, "b", "c")
        self.eventually(self.active, {"a": "36"})
        self.measure(31, "b")
        self.eventually(self.active, {"a": "36", "b": "31"})
        node.restart(signal.SIGTERM)
        self.eventually(self.active, {"a": "36", "b": "31"})
        node.sql("CREATE OR REPLACE ALERT hot AS SELECT celsius, sensor FROM latest WHERE celsius > 32 KEY (sensor)")
        self.eventually(lambda: (self.active(), self.alert()["state"]), ({"a": "36"}, "up to date"))
        node.sql("ALTER ALERT hot PAUSE")
        node.restart()
        self.eventually(lambda: [self.alert()[name] for name in ("state", "count", "since")], ["paused", 1, since])
        self.measure(20, "a")
        node.sql("ALTER ALERT hot RESUME")
        self.eventually(self.active, {})

    def test_annotations(self):
        # Property: a chart gets the periods of the alerts on its data, at the times of the records. Fails if an alert over a
        # view is placed by the wall clock, or an edit loses or repeats a period.
        node = self.node
        readings = [("10:00", 20), ("10:10", 35), ("10:20", 20), ("11:30", 36)]
        node.produce(
            "r", [{"value": {"sensor": "a", "celsius": celsius, "at": f"2020-07-01T{at}:00Z"}} for at, celsius in readings]
        )
        state = """ALERT state WITH (history = 'fire') AS SELECT * FROM
            (SELECT DISTINCT ON (sensor) sensor, celsius FROM r ORDER BY sensor, at DESC)
            AS newest WHERE celsius > 30 KEY (sensor)"""
        node.sql(f"""CREATE SOURCE r (sensor text, celsius int, at timestamptz, WATERMARK FOR at AS at)
              WITH (topic = 'r', format = 'json');
            CREATE MATERIALIZED VIEW hourly AS SELECT date_trunc('hour', at) AS hour, max(celsius) AS peak FROM r GROUP BY 1;
            CREATE {state}; CREATE ALERT event AS SELECT celsius FROM r WHERE celsius = 35""")
        node.sql(f"""CREATE ALERT peak AS SELECT * FROM hourly WHERE peak > 35;
            CREATE ALERT hot AS {HOT}; CREATE ALERT other AS {HOT};
            CREATE DASHBOARD d (line 'A' AS SELECT * FROM hourly, line 'B' WITH (alert = 'hot') AS SELECT * FROM hourly,
              table 'C' AS SELECT * FROM hourly)""")

        def marks(query=""):
            alerts = node.request("/api/dashboards/d/annotations" + query)["alerts"]
            return {one["name"]: (one["panels"], [(mark["from"], mark["to"]) for mark in one["firings"]]) for one in alerts}

        expected = {
            "state": ([0], [(ms("11:30"), None), (ms("10:10"), ms("10:20"))]),
            "event": ([0], [(ms("10:10"), ms("10:10"))]),
            "peak": ([0], [(ms("11:00"), ms("11:00"))]),
            "hot": ([1], []),
        }
        self.eventually(marks, expected)
        self.assertEqual([self.alert("event")["count"], self.alert("event")["last_event"]["row"]], [0, {"celsius": "35"}])
        narrow = marks(f"?from={ms('10:12')}&to={ms('10:15')}")
        self.assertEqual([mark for _, some in narrow.values() for mark in some], [(ms("10:10"), ms("10:20"))])
        node.sql("CREATE OR REPLACE " + state.replace("30", "31"))
        self.eventually(lambda: self.alert("state")["state"], "up to date")
        self.assertEqual(marks(), expected)
        for query in ("?from=x", "?from=2&to=1", "?limit=10001", "?form=1"):
            self.assertRaisesRegex(Failure, ": 400", marks, query)

    def test_time_zone(self):
        # Property: texts for people have the alert's zone and exact figures. Fails if a payload for a program changes.
        node, url = self.node, self.receiver.url
        node.sql("CREATE TABLE checks (id int PRIMARY KEY, at timestamptz, up float8, total numeric(22, 2))")
        clauses = f"""AS SELECT * FROM checks WHERE up < 1 NOTIFY email(to => 'a@plant.example', subject => '{{{{at}}}}'),
            webhook(url => '{url}/',
              body => '{{"text": "{{{{alert.text}}}}", "at": "{{{{at}}}}", "rows": {{{{alert.rows}}}}}}') SEND RESOLVED"""
        node.sql(f"CREATE ALERT down {clauses}")
        node.sql(f"CREATE OR REPLACE ALERT down WITH (time_zone = 'asia/kolkata') {clauses}")
        node.sql("INSERT INTO checks VALUES (1, '2020-07-01 20:00Z', 0.9996, 12345678901234567890.10)")
        self.eventually(lambda: (len(node.mail.messages), len(self.receiver.bodies())), (1, 1))
        local, [mail], [body] = "2020-07-02 01:30:00+05:30", node.mail.messages, self.receiver.bodies()
        self.assertEqual(mail["Subject"], local)
        self.assertEqual(
            mail.get_payload(decode=True).decode().splitlines()[1:4],
            [f"at: {local}", "up: 0.9996", "total: 12345678901234567890.10"],
        )
        self.assertIn(local, body["text"])
        self.assertEqual((body["at"], body["rows"][0]["at"]), ("2020-07-01 20:00:00+00", "2020-07-01T20:00:00Z"))
        self.assertRegex(json.dumps(node.sql("TEST ALERT down RESOLVED")), r"Resolved at [-\d :.]+\+05:30")
        for zone in ("Mars/Olympus", "UTC+2", ""):
            self.assertRaisesRegex(Failure, "not recognized", node.sql, f"CREATE ALERT x WITH (time_zone = '{zone}') AS {HOT}")

    def test_concurrent_edits(self):
        # Property: of the edits of one version, exactly one is stored. Fails if the check is apart from the change.
        node = self.node
        node.sql(f"CREATE ALERT hot AS {HOT}")
        path = "/sql?if_version=" + node.request("/api/alerts/hot")["version"]
        edits = [f"CREATE OR REPLACE ALERT hot AS {HOT} DELAY '{n} hours'" for n in range(4)]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            errors = [one.exception() for one in [pool.submit(node.request, path, edit) for edit in edits]]
        self.assertEqual(sum(": 409" in str(error) for error in errors), 3, errors)
        self.assertEqual(node.request("/api/alerts/hot")["definition"]["delay"], f"{errors.index(None)} hours")
        for text in ("SELECT 1", "DROP ALERT hot"):
            self.assertRaisesRegex(Failure, "if_version requires", node.request, path, text)
        node.sql("DROP ALERT hot")
        self.assertRaisesRegex(Failure, ": 409.*was dropped", node.request, path, edits[0])


class PermissionsTest(NodeTest):
    def test_viewer(self):
        # Property: periods need READ on their alert. Fails if a viewer learns of another alert, or of its rows.
        node = self.start_node(node_class=AuthenticatingNode)
        (node.work / "password").write_text("a long password")
        node.command("user", "add", "bob", "--password-file", node.work / "password")
        alerts = "".join(f"CREATE ALERT {name} AS SELECT * FROM t;" for name in ("open_alert", "listed", "hidden"))
        node.query(
            f"CREATE TABLE t (n int PRIMARY KEY, at timestamptz); {alerts}"
            "CREATE DASHBOARD open_board (line 'A' AS SELECT at, count(*) FROM t GROUP BY at)"
        )
        node.query("INSERT INTO t VALUES (1, now())")
        node.command("acl", "allow", "bob", "read", "topic", "open_*")
        node.command("acl", "allow", "bob", "describe", "topic", "listed")
        connection = http.client.HTTPConnection(node.url.removeprefix("http://"))
        self.addCleanup(connection.close)

        def seen(path):
            connection.request(
                "GET", path, headers={"Authorization": "Basic " + base64.b64encode(b"bob:a long password").decode()}
            )
            return {one["name"]: (one["state"], len(one["firings"])) for one in json.load(connection.getresponse())["alerts"]}

        self.eventually(lambda: seen("/api/active-firings"), {"open_alert": ("up to date", 1), "listed": ("unavailable", 0)})
        self.eventually(lambda: seen("/api/dashboards/open_board/annotations"), {"open_alert": ("up to date", 1)})
