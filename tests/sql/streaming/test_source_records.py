"""The source records of the rows of a dashboard's panels."""

import base64
import json
import urllib.error
import urllib.request

from support.node import NodeTest
from support.secure_node import AuthenticatingNode
from support.waiting import WAIT_SECONDS

ROOMS = ["lab", "it's", None, "lab", "hall", "lab", "hall"]
EVENTS = [
    {
        "id": i,
        "at": f"2024-03-30T{21 + i // 12}:{i % 12 * 4:02}:00.000123Z",
        "room": ROOMS[i % 7],
        "v": None if i % 5 == 0 else i / 10,
        "code": "x" if i == 8 else str(i % 2),
        "tags": ["a", "b"][: i % 3],
    }
    for i in range(36)
]
VIEWS = """
CREATE SOURCE e (id int, at timestamptz, room text, v float8, code text, tags text[],
  WATERMARK FOR at AS at - INTERVAL '1 second')
  WITH (topic = 'e');
CREATE TABLE rooms (room text PRIMARY KEY, floor int);
CREATE MATERIALIZED VIEW hours AS SELECT window_start, room, count(*) AS n, sum(id) AS ids, avg(v) AS mean,
    count(*) FILTER (WHERE v > 2) AS hot, sum(id) FILTER (WHERE v > 2) AS hot_ids
  FROM TUMBLE(e, at, INTERVAL '1 hour') GROUP BY 1, 2;
CREATE MATERIALIZED VIEW totals AS SELECT room, sum(n) AS n, sum(ids) AS ids FROM hours GROUP BY 1;
CREATE MATERIALIZED VIEW top AS SELECT * FROM totals ORDER BY n DESC LIMIT 2;
CREATE MATERIALIZED VIEW codes AS SELECT code::int AS code, count(*) AS n, sum(id) AS ids FROM e GROUP BY 1;
CREATE MATERIALIZED VIEW direct AS SELECT room, count(*) AS n, sum(id) AS ids FROM topics.e GROUP BY 1;
CREATE MATERIALIZED VIEW newest AS SELECT DISTINCT ON (room) room, id FROM e ORDER BY room, at DESC;
CREATE MATERIALIZED VIEW recent WITH (ttl = '30 minutes') AS SELECT window_start, count(*) AS n, sum(id) AS ids
  FROM TUMBLE(e, at, INTERVAL '20 minutes') GROUP BY 1;
"""
# The last two columns are the number of records of e, and the sum of their IDs.
COUNTS = [
    "count(*), sum(id) FROM e",
    "count(*), sum(id) FROM e WHERE id < 0",
    "count(v), sum(id) FILTER (WHERE v IS NOT NULL) FROM topics.e",
    "count(*), sum(id) FROM e WHERE room = :room AND at BETWEEN :time_from AND :time_to",
    "window_start, room, mean, n, ids FROM hours",
    "room, sum(hot), sum(hot_ids) FROM hours GROUP BY 1",
    "sum(n), sum(ids) FROM hours WHERE n > 2",
    "n, ids FROM hours WHERE room = 'lab' ORDER BY window_start DESC LIMIT 1",
    "n, ids FROM totals",
    "upper(room), n, ids FROM totals ORDER BY n DESC LIMIT 2",
    "sum(n), sum(ids) FROM top",
    "* FROM codes",
    "* FROM direct",
    "count(*), sum(id) FROM newest",
    "sum(n), sum(ids) FROM recent",
    "at, v, tags, 1, id FROM e ORDER BY at DESC LIMIT 3",
    "date_trunc('day', at), at::date, count(*), sum(id) FROM e GROUP BY 1, 2",
    "date_bin('90 minutes', at AT TIME ZONE 'Asia/Kolkata', '2000-01-01'), v > 1, count(*), sum(id) FROM e GROUP BY 1, 2",
    "window_end, count(*), sum(id) FROM HOP(e, at, INTERVAL '1 hour', INTERVAL '2 hours') GROUP BY 1",
    "window_start, code, count(*), sum(id) FROM SESSION(e, at, INTERVAL '10 minutes') GROUP BY 1, 2",
    "room, count(*), sum(id) FROM e GROUP BY ROLLUP (room)",
    "room, count(*), sum(id) FROM e GROUP BY 1 HAVING count(*) > 5",
    "tag, count(*), sum(id) FROM e, unnest(tags) AS tag GROUP BY 1",
    "floor, count(*), sum(id) FROM e LEFT JOIN rooms ON e.room = rooms.room AND id > floor GROUP BY 1",
    "floor, n, ids FROM rooms JOIN totals USING (room)",
    "count(*), sum(id) FROM e WHERE v > (SELECT avg(v) FROM e)",
    "count(*), sum(id) FROM e WHERE room IN (SELECT room FROM e WHERE id = 4)",
    "count(*), sum(id) FROM e a WHERE NOT EXISTS (SELECT 1 FROM e b WHERE b.id = a.id * 2)",
    "count(*), sum(id) FROM (SELECT id FROM e WHERE id < 3 UNION ALL SELECT id FROM e WHERE id > 30) u",
    "'all', count(*), sum(id) FROM e UNION ALL SELECT room, n, ids FROM top",
    "count(*), sum(id) FROM (SELECT id, row_number() OVER (PARTITION BY room ORDER BY code) AS r FROM e) x WHERE r <= 2",
    "count(*), sum(a.id) FROM e a ASOF JOIN e b ON a.room = b.room AND a.at > b.at",
]
SELECTION = "var.room=lab&from=1711836000000&to=1711839600000"


def records(node, panel, row, login=None, **fields):
    """The response for a row of dashboard d, with its status."""
    body = json.dumps({"panel": panel, "row": row, **fields}).encode()
    request = urllib.request.Request(f"{node.url}/api/dashboards/records?name=d&{SELECTION}", body)
    if login:
        request.add_header("Authorization", "Basic " + base64.b64encode(login.encode()).decode())
    try:
        response = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=WAIT_SECONDS)
    except urllib.error.HTTPError as error:
        response = error
    with response:
        return {"status": response.status, **json.load(response)}


def create_dashboard(node, *queries):
    """Returns the rows of each panel."""
    panels = ", ".join(f"table 'p' AS SELECT {query}" for query in queries)
    statement = f"CREATE OR REPLACE DASHBOARD d WITH (time_zone = 'Europe/Berlin') (VARIABLE room, {panels})"
    node.sql(statement)
    results = node.request(f"/api/dashboards/preview?{SELECTION}", statement)["results"]
    return [results[str(i)]["edits"][0] for i in range(len(queries))]


class SourceRecordsTest(NodeTest):
    def start(self):
        node = self.start_node()
        node.create_topic("e")
        node.produce("e", [{"value": event} for event in EVENTS])
        node.sql(VIEWS)
        node.query("INSERT INTO rooms VALUES ('lab', 9), ('hall', 2), ('roof', 3)", "UPDATE rooms SET floor = 1 WHERE floor = 9")
        node.query(*(f"REFRESH MATERIALIZED VIEW {view}" for view in ("top", "codes", "direct", "newest", "recent")))
        return node

    def test_counts(self):
        """Property: a count equals the number of its records, and they are the ones that were counted."""
        node = self.start()
        self.eventually(lambda: node.query("SELECT sum(n) < 36 FROM recent"), ["t"])
        for panel, rows in enumerate(create_dashboard(node, *COUNTS)):
            with self.subTest(COUNTS[panel]):
                self.assertTrue(rows)
                for row in rows:
                    found = records(node, panel, row, column=len(row) - 2)
                    self.assertEqual(found.get("recomputed"), {"rows": 1, "is_equal": True, "value": row[-2]}, found.get("error"))
                    [source] = [one for one in found["sources"] if one["topic"] == "e"]
                    offsets = [int(record[1]) for record in source["rows"]]  # equal to the IDs
                    self.assertEqual(
                        (source["total"], len(offsets), sum(offsets)), (int(row[-2]), int(row[-2]), int(row[-1] or 0))
                    )

    def test_differences(self):
        """Property: the response says whenever the records do not give the value, or cannot be found."""
        node = self.start()
        rows = create_dashboard(
            node,
            "room, n FROM totals",
            "count(DISTINCT room) FROM e",
            "count(*) FROM e JOIN rooms USING (room)",
            "code FROM e",
            "* FROM hours",
            "1",
            "* FROM e MATCH_RECOGNIZE (ORDER BY at MEASURES a.id AS id PATTERN (a) DEFINE a AS id = 1)",
            "sum(hot) + sum(n) FILTER (WHERE room = 'lab') FROM hours",
        )
        found = records(node, 0, ["lab", "16"], column=1, limit=2)
        self.assertEqual((found["warnings"], found["sources"][0]["total"]), ([], 16))
        self.assertEqual([record[1] for record in found["sources"][0]["rows"]], ["35", "33"])
        self.assertIn("distinct values", records(node, 1, ["3"])["warnings"][0])
        self.assertIn("different filters", str(records(node, 7, rows[7][0])["warnings"]))
        totals = {one["topic"]: (one["total"], one["uses"]) for one in records(node, 2, ["26"])["sources"]}
        self.assertEqual(totals, {"e": (26, 26), "rooms": (2, 26)})
        self.assertEqual(records(node, 3, ["1"])["recomputed"]["rows"], 18)
        self.assertEqual(records(node, 4, rows[4][0])["recomputed"], {"rows": 1, "is_equal": True})
        self.assertEqual([records(node, panel, ["1"])["sqlstate"] for panel in (5, 6)], ["0A000"] * 2)
        for panel, row in [(8, ["1"]), (-1, ["1"]), (1, []), (1, [3]), (1, ["three"]), (1, "3")]:
            self.assertEqual(records(node, panel, row)["status"], 400, (panel, row))
        for fields in [{"column": 1}, {"limit": 100_001}, {"colum": 0}]:
            self.assertEqual(records(node, 1, ["3"], **fields)["status"], 400, fields)

        node.produce("e", [{"value": {**EVENTS[0], "at": "2020-01-01T00:00:00Z"}}])
        self.eventually(lambda: "1 late row" in str(records(node, 0, ["lab", "16"])["warnings"]), True)
        self.assertEqual(records(node, 0, ["lab", "16"], column=1)["recomputed"], {"rows": 1, "is_equal": False, "value": "17"})
        node.command("topic", "delete-records", "e", "--before", "35")
        found = records(node, 0, ["hall", "10"], column=1)
        self.assertEqual((found["recomputed"], found["sources"][0]["rows"]), ({"rows": 0, "is_equal": False}, []))
        self.assertIn("Retention", str(found["warnings"]))

    def test_invalid_fields(self):
        """Property: a record with an invalid field is listed if and only if the panel counts it."""
        node = self.start_node()
        node.create_topic("e")
        changes = [{}, {"v": "bad"}, {"r": {"a": 1, "b": "bad"}}]
        node.produce("e", [{"value": {"room": "lab", "v": 7, "r": {"a": 1, "b": 2}, **change}} for change in changes])
        node.sql("""CREATE SOURCE e (room text, v int) WITH (topic = 'e');
            CREATE SOURCE nested (v int, r ROW(a int, b int)) WITH (topic = 'e');
            CREATE MATERIALIZED VIEW rooms AS SELECT room, count(*) AS n FROM e GROUP BY 1;
            CREATE MATERIALIZED VIEW sums AS SELECT room, count(*) AS n, sum(v) FROM e GROUP BY 1""")
        node.query("REFRESH MATERIALIZED VIEW rooms", "REFRESH MATERIALIZED VIEW sums")
        rows = create_dashboard(node, "n FROM rooms", "n FROM sums", "count(*) FROM topics.e", "count((r).a) FROM nested")
        for panel, total in enumerate([3, 2, 3, 3]):
            found = records(node, panel, rows[panel][0])
            self.assertEqual((found["sources"][0]["total"], found["recomputed"]["is_equal"]), (total, True), panel)
        found = records(node, 0, ["3"])
        self.assertEqual([record[4:] for record in found["sources"][0]["rows"]], [["lab", "7"], ["lab", None], ["lab", "7"]])
        self.assertIn("invalid field", str(found["warnings"]))

    def test_compaction(self):
        """Property: records that compaction has removed are reported, unless the query reads only the latest of each key."""
        node = self.start_node("log.cleaner.backoff.ms=100")
        node.sql("CREATE TABLE e (item text PRIMARY KEY)")
        settings = ["min.compaction.lag.ms=0", "segment.ms=1000", "min.cleanable.dirty.ratio=0.01"]
        node.produce("e", [{"key": item, "value": {"item": item}, "timestamp": 1000} for item in "abb"])
        create_dashboard(node, "count(*) FROM topics.e", "count(*) FROM e")
        node.command("config", "set", "topic", "e", *settings)
        node.produce("e", [{"key": "c", "value": {"item": "c"}}])
        self.eventually(lambda: "Compaction" in str(records(node, 0, ["4"])["warnings"]), True)
        self.assertEqual(records(node, 1, ["3"])["warnings"], [])

    def test_permissions(self):
        """Property: a viewer who may read only the view gets the same error for any row, and it names nothing."""
        node = self.start_node(node_class=AuthenticatingNode)
        (node.work / "password").write_text("a long password")
        node.command("user", "add", "bob", "--password-file", node.work / "password")
        node.query(
            """CREATE TABLE secret (n int); CREATE VIEW secret_filter AS SELECT * FROM secret WHERE n > 0;
            CREATE MATERIALIZED VIEW v AS SELECT count(*) AS n FROM secret_filter;
            CREATE DASHBOARD d (number 'n' AS SELECT n FROM v)""",
            "INSERT INTO secret VALUES (7)",
        )
        login = "bob:a long password"
        self.assertEqual(records(node, 0, ["1"], login)["status"], 404)
        for operation, name in [("read", "d"), ("read", "v"), ("describe", "secret"), ("read", "secret_filter")]:
            node.command("acl", "allow", "bob", operation, "topic", name)
            self.eventually(lambda: records(node, 0, ["1"], login)["status"], 403)
            self.assertNotIn("secret", str(records(node, 0, ["1"], login)))
        self.assertEqual(records(node, 0, ["1"], login), records(node, 0, ["x", "y"], login))
        node.command("acl", "allow", "bob", "read", "topic", "secret")
        self.eventually(lambda: [one["rows"][0][-1] for one in records(node, 0, ["1"], login).get("sources", [])], ["7"])
