"""SHOW WARNINGS, ALTER WARNING and weir.require_complete_results."""

import base64
import json
import urllib.error
import urllib.request

from support.cluster import ClusterTest
from support.secure_node import AuthenticatingNode
from support.waiting import WAIT_SECONDS

PASSWORD = "a long password"
BAD = '{"n": "secret"}'
SETTING = "weir.require_complete_results"
STRICT = f"SET {SETTING} = true"
OBJECTS = """
CREATE SOURCE s (n int) WITH (topic = 't');
CREATE MATERIALIZED VIEW high AS SELECT max(n) AS n FROM s;
CREATE MATERIALIZED VIEW low AS SELECT min(n) FROM s;
CREATE MATERIALIZED VIEW twice AS SELECT 2 * n FROM high"""


def call(node, path, body=None, user=None):
    """The text of the response, also for an error."""
    headers = {"Authorization": "Basic " + base64.b64encode(f"{user}:{PASSWORD}".encode()).decode()} if user else {}
    request = urllib.request.Request(node.url + path, body and body.encode(), headers)
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=WAIT_SECONDS) as response:
            return response.read().decode()
    except urllib.error.HTTPError as error:
        return error.read().decode()


def listed(node):
    """The objects of each warning, and whether it is acknowledged: None if it cannot be, as while catching up."""
    return [
        (row[2], bool(row[6]) if row[5] == "t" else None) for row in (line.split("|") for line in node.query("SHOW WARNINGS"))
    ]


def first_id(node):
    return node.query("SHOW WARNINGS")[0].split("|")[0]


class Warnings(ClusterTest):
    def create_warning(self, node):
        node.create_topic("t")
        node.produce_lines("t", ['{"n": 7}', BAD])
        self.expect(lambda: node.query(OBJECTS), [])
        self.eventually(lambda: listed(node), [("high, low, twice", False)])
        return f"ALTER WARNING '{first_id(node)}'"

    def test_acknowledgement(self):
        """Property: an acknowledgement holds across restarts and edits, until it is reopened or the warning recurs."""
        node = self.start_node()
        alter = self.create_warning(node)
        (warning,) = node.request("/views/high")["warning_objects"]
        self.assertEqual((warning["id"], warning["title"]), (first_id(node), "Unreadable records"))
        node.query(f"{alter} ACKNOWLEDGE")
        self.assertEqual(node.psql(STRICT, "SELECT * FROM twice", "SHOW VIEWS").stderr, "")
        self.assertEqual(node.request("/api/findings")["findings"], [])
        node.query("CREATE OR REPLACE MATERIALIZED VIEW high AS SELECT max(n) AS n FROM s")
        node.query("ALTER MATERIALIZED VIEW high RENAME TO top")
        node.restart()
        self.eventually(lambda: listed(node), [("low, top, twice", True)])
        node.query(f"{alter} REOPEN")
        self.assertIn("skipped 1 record", node.psql("SELECT * FROM twice").stderr)
        node.query(f"{alter} ACKNOWLEDGE")
        node.produce_lines("t", [BAD])
        self.eventually(lambda: listed(node), [("low, top, twice", False)])
        self.assertIn("has recurred", node.psql(f"{alter} ACKNOWLEDGE").stderr)
        node.query(f"ALTER WARNING '{first_id(node)}' ACKNOWLEDGE", "ALTER MATERIALIZED VIEW low PAUSE")
        self.assertIn("cannot be acknowledged", node.psql(f"ALTER WARNING '{first_id(node)}' ACKNOWLEDGE").stderr)

    def test_complete_results(self):
        """Property: with the setting, every way to read an incomplete result fails, and writes nothing."""
        node = self.start_node()
        self.create_warning(node)
        node.query("CREATE TABLE copied (n int)")
        for statement in (
            "SELECT * FROM high",
            "SELECT count(n) FROM s",
            "COPY (SELECT * FROM high) TO STDOUT",
            "BEGIN; DECLARE c CURSOR FOR SELECT * FROM high; FETCH 1 FROM c",
            "INSERT INTO copied SELECT n FROM s",
            "CREATE TABLE other AS SELECT n FROM high",
            "COPY (SUBSCRIBE high) TO STDOUT",
        ):
            done = node.psql(STRICT, statement)
            self.assertRegex(done.stderr, "ERROR: .*the result is incomplete: .*skipped 1 record", statement)
            self.assertEqual(done.stdout, "", statement)
        self.assertEqual(node.query(STRICT, "SELECT * FROM copied"), [])
        self.assertNotIn("other", node.objects())
        lookup = "SELECT n FROM high WHERE n = 7"  # its plan is cached after a few runs
        done = node.psql(*[lookup] * 20, STRICT, lookup)
        self.assertEqual((done.stdout, done.stderr.count("the result is incomplete")), ("7\n" * 20, 1))
        for path, body in (("/sql", lookup), ("/api/query", lookup), ("/views/high", None)):
            self.assertIn('"55000"', call(node, f"{path}?{SETTING}=true", body))
            self.assertNotIn('"error"', call(node, f"{path}?{SETTING}=false", body))
            self.assertIn("must be true or false", call(node, f"{path}?{SETTING}=maybe", body))

    def test_permissions(self):
        """Property: a user sees no details of sources that they may not read, and changes only objects that they may alter."""
        node = self.start_node(node_class=AuthenticatingNode)
        self.create_warning(node)
        (node.work / "password").write_text(PASSWORD)
        for view in ("high", "low"):
            node.command("acl", "allow", "bob", "read", "topic", view)
        node.command("user", "add", "bob", "--password-file", node.work / "password")
        self.eventually(lambda: "high, low" in call(node, "/sql", "SHOW WARNINGS", "bob"))
        for path, body in (
            ("/sql", "SHOW WARNINGS"),
            ("/sql", "SELECT * FROM high"),
            (f"/sql?{SETTING}=true", "SELECT * FROM high"),
        ):
            seen = call(node, path, body, "bob")
            self.assertIn("skipped 1 record", seen)
            self.assertNotRegex(seen, f"secret|offset|twice|{first_id(node)}")
        (warning,) = json.loads(call(node, "/views/high", user="bob"))["warning_objects"]
        acknowledge = f"ALTER WARNING '{warning['id']}' ACKNOWLEDGE"
        self.assertIn('"42501"', call(node, "/sql", acknowledge, "bob"))
        node.command("acl", "allow", "bob", "alter", "topic", "high")
        self.eventually(lambda: "its warning is unchanged" in call(node, "/sql", acknowledge, "bob"))
        self.assertEqual(listed(node), [("low", False), ("high, twice", True)])
        self.assertTrue(node.query("SHOW WARNINGS")[1].endswith("|bob"))

    def test_cluster(self):
        """Property: an acknowledgement applies on every node."""
        first, second = self.start_cluster(1).grow(1)
        alter = self.create_warning(first)
        self.eventually(lambda: listed(second), [("high, low, twice", False)])
        second.query(f"{alter} ACKNOWLEDGE")
        for node in (first, second):
            self.eventually(lambda node=node: node.query(STRICT, "SELECT * FROM twice"), ["14"])
