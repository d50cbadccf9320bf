"""Dashboards as SQL objects, their live results, and the permissions of their viewers."""

import base64
import json
import urllib.parse
import urllib.request

from support.node import NodeTest
from support.secure_node import AuthenticatingNode
from support.waiting import WAIT_SECONDS, Failure, eventually

VIEWS = """
CREATE TABLE readings (at timestamptz, sensor int, room text, celsius float8);
CREATE MATERIALIZED VIEW latest AS SELECT sensor, max(at) AS at, max(room) AS room, max(celsius) AS celsius
  FROM readings GROUP BY sensor;
CREATE MATERIALIZED VIEW per_minute AS SELECT date_trunc('minute', at) AS window_start, room, avg(celsius) AS avg_celsius
  FROM readings GROUP BY 1, 2;
"""
PLANT = """
CREATE DASHBOARD plant (
  number 'Sensors online' AS SELECT count(*) FROM latest WHERE at > now() - INTERVAL '1 minute',
  line   'Temperature'    AS SELECT window_start, room, avg_celsius FROM per_minute,
  table  'Hottest'        AS SELECT sensor, celsius FROM latest ORDER BY celsius DESC LIMIT 10
);
"""
OLD_READINGS = """INSERT INTO readings VALUES
  ('2020-01-01 00:02Z', 1, 'lab', 20), ('2020-01-01 00:00Z', 2, 'hall', 30), ('2020-01-01 00:01Z', 3, 'it''s', 25)"""
NEW_YEAR_MS = 1_577_836_800_000


class Viewer:
    """Follows a dashboard in GET /api/live."""

    def __init__(self, test, node, name, parameters=None, login=None):
        source = "~dashboard;" + urllib.parse.urlencode({"name": name, **(parameters or {})}).replace("&", ";")
        request = urllib.request.Request(f"{node.url}/api/live?" + urllib.parse.urlencode({"panel": f"d={source}"}))
        if login:
            request.add_header("Authorization", "Basic " + base64.b64encode(login.encode()).decode())
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        self.stream = test.enterContext(opener.open(request, timeout=WAIT_SECONDS))
        self.definition, self.status, self.results, self.rows_sent = None, None, {}, 0
        self.event = {}

    def apply(self, change):
        if "definition" in change or "error" in change:
            self.definition, self.status, self.results = change.get("definition"), change.get("status"), {}
        for key, result in change["results"].items():
            rows = [] if "columns" in result else self.results[key]["rows"]
            for edits in result["edits"]:
                self.rows_sent += sum(isinstance(edit, list) for edit in edits)
                parts = [[edit] if isinstance(edit, list) else rows[edit["from"] :][: edit["count"]] for edit in edits]
                rows = [row for part in parts for row in part]
            self.results[key] = {**result, "rows": rows}

    def until(self, holds):
        def holds_before_heartbeat():
            while not holds():
                line = self.stream.readline().decode()
                if not line:
                    raise Failure(f"the stream ended after {self.status} {str(self.results)[:2000]}")
                if line == ":\n":
                    return False
                if line.startswith("data: "):
                    self.event = json.loads(line[6:])
                    if change := self.event["panels"].get("d"):
                        self.apply(change)
            return True

        eventually(holds_before_heartbeat, what=lambda: f"a change after {self.status} {str(self.results)[:2000]}")

    def shows(self, key, rows):
        self.until(lambda: self.results.get(key, {}).get("rows") == rows and not self.results[key]["error"])

    def result(self, key):
        self.until(lambda: key in self.results)
        return self.results[key]


class DashboardsTest(NodeTest):
    def start(self, text):
        node = self.start_node()
        self.file = node.work / "plant.sql"
        self.file.write_text(text)
        node.command("sql", "load", self.file)
        node.sql(OLD_READINGS)
        self.eventually(lambda: len(node.rows("per_minute")), 3)
        return node

    def test_watermark(self):
        """Property: a dashboard has the earliest watermark of its own views. Fails if it has that of an unrelated view."""
        node = self.start_node()
        for name, year in ("a", 2019), ("b", 2021), ("c", 2020):
            node.request(f"/topics/{name}", json.dumps({"at": f"{year}-01-01T00:00:00Z"}))
            node.query(
                f"CREATE SOURCE {name} (at timestamptz, WATERMARK FOR at AS at) WITH (topic = '{name}', idle_timeout = '1 day')",
                f"CREATE MATERIALIZED VIEW {name}_count AS SELECT count(*) FROM {name}",
            )
            self.eventually(lambda name=name: node.query(f"SELECT * FROM {name}_count"), ["1"])
        node.query(
            "CREATE VIEW plain AS SELECT * FROM c_count",
            "CREATE DASHBOARD d (number 'B' AS SELECT * FROM b_count, number 'C' AS SELECT * FROM plain)",
        )
        viewer = Viewer(self, node, "d")
        viewer.until(lambda: viewer.event.get("watermark"))
        self.assertEqual(viewer.event["watermark"], NEW_YEAR_MS)

    def test_life_cycle(self):
        """Property: a dashboard follows the rules of a view. Fails if it loses its unit, or outlives a view that it reads."""
        node = self.start(VIEWS + PLANT)
        self.assertEqual(node.objects()["plant"]["kind"], "dashboard")
        self.assertEqual(node.query("SHOW DASHBOARDS", "SELECT count(*) FROM pg_class WHERE relname = 'plant'"), ["plant", "0"])
        unit = node.objects()["latest"]["unit"]
        self.assertEqual(
            node.request("/api/dashboards")["dashboards"], [{"name": "plant", "unit": unit, "title": None, "panels": 3}]
        )
        self.assertIn("dashboard plant depends on it", node.psql("DROP MATERIALIZED VIEW latest").stderr)
        narrower = "CREATE OR REPLACE MATERIALIZED VIEW latest AS SELECT sensor FROM readings GROUP BY 1"
        self.assertIn('"plant" depends on "latest"', node.psql(narrower).stderr)
        node.query("ALTER MATERIALIZED VIEW per_minute RENAME TO minutes")
        node.restart()
        self.assertRegex(node.request("/api/dashboards/plant")["panels"][1]["sql"], "FROM minutes$")
        viewer = Viewer(self, node, "plant")
        viewer.shows("2", [["2", "30"], ["3", "25"], ["1", "20"]])
        changes = node.request("/sql", "CREATE OR REPLACE DASHBOARD plant (table 'One' AS SELECT min(sensor) FROM latest)")[
            "changes"
        ]
        self.assertEqual([(change["name"], change["action"]) for change in changes], [("plant", "replaced")])
        viewer.shows("0", [["1"]])
        self.assertEqual((viewer.definition["unit"], list(viewer.results)), (unit, ["0"]))
        self.file.write_text(VIEWS)
        node.command("sql", "load", self.file)
        viewer.until(lambda: viewer.status == 404)

    def test_live_results(self):
        """Property: results follow the views, the range and the variables. Fails if unchanged rows are sent again."""
        node = self.start(VIEWS + PLANT)
        viewer = Viewer(self, node, "plant", {"from": NEW_YEAR_MS + 60_000, "to": NEW_YEAR_MS + 120_000})
        self.assertEqual([row[1] for row in viewer.result("1")["rows"]], ["it's", "lab"])
        viewer.shows("0", [["0"]])
        viewer.shows("2", [["2", "30"], ["3", "25"], ["1", "20"]])
        viewer.rows_sent = 0
        node.sql("INSERT INTO readings VALUES (now() + INTERVAL '1 hour', 1, 'lab', 27)")
        viewer.shows("2", [["2", "30"], ["1", "27"], ["3", "25"]])
        viewer.shows("0", [["1"]])
        self.assertEqual(viewer.rows_sent, 2)
        self.assertEqual(len(Viewer(self, node, "plant", {"last": 60_000}).result("1")["rows"]), 1)
        node.sql("""CREATE DASHBOARD rooms (
          variable room DEFAULT 'hall' AS SELECT DISTINCT room FROM latest ORDER BY 1,
          variable above int,
          table 'Sensors' AS SELECT sensor FROM latest WHERE :room IS NULL OR room = :room ORDER BY 1,
          number 'Readings' AS SELECT count(*) FROM topics.readings WHERE celsius > coalesce(:above, 0),
          line 'Long' AS SELECT to_timestamp(i), i FROM generate_series(1, 10005) AS i)""")
        viewer = Viewer(self, node, "rooms")
        viewer.shows(":room", [["hall"], ["it's"], ["lab"]])
        viewer.shows("0", [["2"]])
        viewer.shows("1", [["4"]])
        long = viewer.result("2")
        self.assertEqual((long["rows"][0][1], long["rows"][-1][1]), ("6", "10005"))
        self.assertIn("only the newest 10000 rows", long["warnings"][0])
        viewer = Viewer(self, node, "rooms", {"var.room": "it's", "var.above": "1) OR (true", "last": 1})
        viewer.shows("0", [["3"]])
        self.assertIn("invalid input syntax for type integer", viewer.result("1")["error"])
        draft = "CREATE DASHBOARD rooms (variable room DEFAULT 'hall', table 'A' AS SELECT :room IS NULL)"
        self.assertEqual(node.request("/api/dashboards/preview?null=room", draft)["results"]["0"]["edits"], [[["true"]]])

    def test_local_time(self):
        """Property: a time without a zone is the viewer's local time. Fails if the range selects it as UTC."""
        node = self.start_node()
        node.sql("""CREATE DASHBOARD d (
          line 'Local' AS SELECT to_timestamp(3600 * i)::timestamp, i FROM generate_series(1, 9) AS i,
          line 'Zoned' AS SELECT to_timestamp(3600 * i), i FROM generate_series(1, 9) AS i)""")
        hour = 3_600_000
        viewer = Viewer(self, node, "d", {"from": 4 * hour, "to": 5 * hour, "utc_offset": -2 * hour})
        self.assertEqual([[row[1] for row in viewer.result(key)["rows"]] for key in "01"], [["2", "3"], ["4", "5"]])

    def test_time_zone(self):
        """Property: queries run in the dashboard's zone, or else in UTC. Fails if the viewer's zone changes a figure,
        or if both ends of a range have the same offset across a change to daylight saving time."""
        node = self.start_node()
        panels = """(table 'Day' AS SELECT timestamptz '2024-03-30 23:30Z'::date, current_setting('timezone'),
          line 'Local' AS SELECT timestamp '2024-03-31' + i * INTERVAL '1 hour', i FROM generate_series(0, 9) AS i)"""
        node.sql(f"CREATE DASHBOARD berlin WITH (time_zone = 'europe/berlin') {panels}; CREATE DASHBOARD d {panels}")
        midnight, hour = 1_711_843_200_000, 3_600_000
        for name, selection, day, hours in [
            ("berlin", {"time_zone": "Asia/Tokyo"}, ["2024-03-31", "Europe/Berlin"], "1234"),
            ("d", {"time_zone": "Europe/Berlin"}, ["2024-03-30", "UTC"], "1234"),
            ("d", {"time_zone": "Mars", "utc_offset": hour}, ["2024-03-30", "UTC"], "123"),
        ]:
            viewer = Viewer(self, node, name, {"from": midnight, "to": midnight + 2 * hour, **selection})
            self.assertEqual(viewer.result("0")["rows"], [day])
            self.assertEqual("".join(row[1] for row in viewer.result("1")["rows"]), hours)

    def test_slow_query(self):
        """Property: a slow query runs apart from the others. Fails if they wait until it has reached its time limit."""
        node = self.start(VIEWS)
        node.sql("""CREATE DASHBOARD d (
          table 'Endless' AS SELECT count(*) FROM generate_series(1, 3000) a, generate_series(1, 3000) b,
            generate_series(1, 3000) c WHERE a + b + c < b,
          number 'Sensors' AS SELECT count(*) FROM latest)""")
        viewer = Viewer(self, node, "d")
        viewer.shows("1", [["3"]])
        self.assertNotIn("0", viewer.results)

    def test_permissions(self):
        """Property: each panel reads as its viewer. Fails if it shows rows or names without permission, or after a revocation."""
        node = self.start_node(node_class=AuthenticatingNode)
        (node.work / "password").write_text("a long password")
        node.command("user", "add", "bob", "--password-file", node.work / "password")
        node.query("""CREATE TABLE secret (n int); CREATE MATERIALIZED VIEW v AS SELECT count(*) AS n FROM secret;
          CREATE DASHBOARD d (number 'Open' AS SELECT n FROM v, table 'Closed' AS SELECT * FROM secret)""")
        node.command("acl", "allow", "bob", "read", "topic", "v")
        viewer = Viewer(self, node, "d", login="bob:a long password")
        viewer.until(lambda: viewer.status == 404)
        node.command("acl", "allow", "bob", "read", "topic", "d")
        viewer.shows("0", [["0"]])
        self.assertIn("permission denied", viewer.result("1")["error"])
        self.assertNotIn("secret", json.dumps([viewer.definition, viewer.results]))
        node.command("acl", "deny", "bob", "read", "topic", "v")
        viewer.until(lambda: "permission denied" in (viewer.results["0"]["error"] or ""))
        self.assertEqual(viewer.results["0"]["rows"], [])
        node.command("acl", "deny", "bob", "read", "topic", "d")
        viewer.until(lambda: viewer.status in (403, 404))
