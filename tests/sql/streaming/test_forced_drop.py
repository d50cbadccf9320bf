"""DROP ... FORCE, the objects of other users, and REFRESH of a view that stops."""

import json
import subprocess

from support.node import Node, NodeTest
from support.secure_node import AuthenticatingNode
from support.waiting import WAIT_SECONDS
from test_dashboards import Viewer

SOURCE = "CREATE SOURCE e (id int, v int) WITH (topic = 'e')"
SUMS = "MATERIALIZED VIEW sums AS SELECT id, sum(v) AS total FROM positive GROUP BY id"
READERS = f"""
CREATE VIEW positive AS SELECT id, v FROM e WHERE v > 0;
CREATE {SUMS};
CREATE MATERIALIZED VIEW grand AS SELECT sum(total) FROM sums;
CREATE INDEX by_total ON sums (total);
CREATE SINK forwarded AS SELECT v FROM e;
CREATE ALERT large AS SELECT id FROM sums WHERE total > 5;
CREATE DASHBOARD board (number 'Sum' AS SELECT * FROM grand);
CREATE SOURCE other (v int) WITH (topic = 'e');
CREATE MATERIALIZED VIEW unrelated AS SELECT count(*) FROM other"""
PASSWORD = "a long password"


def produce(node, *values):
    node.produce_lines("e", [json.dumps({"id": 1, "v": v}) for v in values])


def refreshed(node, view):
    return node.query(f"REFRESH MATERIALIZED VIEW {view}", f"SELECT * FROM {view}")


class ForcedDropTest(NodeTest):
    def start_with_readers(self):
        node = self.start_node()
        node.create_topic("e")
        node.query(SOURCE, READERS)
        produce(node, 1, 2)
        self.assertEqual(refreshed(node, "grand"), ["3"])
        self.eventually(lambda: len(node.sink_records("forwarded")), 2)
        return node

    def test_state_is_kept(self):
        """Property: stopped objects continue from their state, also after a crash, and the rest of their job keeps running.

        Fails if a view is recomputed, because its first records are deleted.
        """
        node = self.start_with_readers()
        self.assertIn('"board", "forwarded", "grand", "large", "positive", "sums"', node.psql("DROP SOURCE e FORCE").stderr)
        node.command("topic", "delete-records", "e", "--before", "end")
        node.restart()
        produce(node, 4)
        self.assertEqual(refreshed(node, "unrelated"), ["3"])
        stale = "SELECT * FROM sums WHERE total = 3"
        self.eventually(lambda: node.psql(stale).stdout, "1|3\n")
        self.eventually(lambda: "dropped with FORCE" in node.psql(stale).stderr)
        self.assertIn(SUMS, node.psql("SHOW CREATE sums").stdout)
        for statement, error in [
            ("REFRESH MATERIALIZED VIEW grand", "paused or has stopped"),
            ("ALTER VIEW sums RESUME", "is missing"),
            ("SELECT * FROM positive", "dropped with FORCE, create that again"),
            ("CREATE SINK k FROM sums", "stopped by DROP"),
            ("DROP SOURCE other CASCADE FORCE", "cannot be combined"),
            (SOURCE.replace("'e'", "'f'") + "; ALTER VIEW sums RESUME", "CREATE OR REPLACE"),
        ]:
            self.assertIn(error, node.psql(statement).stderr)
        node.query(SOURCE, "ALTER VIEW sums RESUME")
        self.assertEqual(refreshed(node, "sums"), ["1|7"])
        node.query("ALTER VIEW grand RESUME; ALTER SINK forwarded RESUME; ALTER ALERT large RESUME")
        Viewer(self, node, "board").shows("0", [["7"]])
        self.eventually(lambda: {json.loads(value)["v"] for _, value in node.sink_records("forwarded")}, {1, 2, 4})
        self.eventually(lambda: len(node.firings("large")), 1)

    def test_new_view(self):
        """Property: a resumed reader receives the difference to the new view. Fails if it also counts the dropped rows."""
        node = self.start_with_readers()
        node.query("DROP MATERIALIZED VIEW sums FORCE", "CREATE " + SUMS.replace("sum(v)", "sum(10 * v)"))
        node.query("ALTER VIEW grand RESUME")
        self.assertEqual(refreshed(node, "grand"), ["30"])
        self.assertNotIn("by_total", node.objects())
        node.query("CREATE OR REPLACE ALERT large AS SELECT id FROM sums WHERE total > 5")
        self.eventually(lambda: len(node.firings("large")), 1)

    def test_refresh(self):
        """Property: REFRESH fails if its view stops while it waits, but not if a topic has yet to be created."""
        node = self.start_node("weir.sql.memory.max=1048576", "weir.sql.spill.max=0")
        node.query(SOURCE, "CREATE MATERIALIZED VIEW a AS SELECT v FROM e", "CREATE MATERIALIZED VIEW b AS SELECT v FROM a")
        self.assertEqual(refreshed(node, "b"), [])
        node.create_topic("e")
        produce(node, *range(3000))
        for name in ("v1", "v2", "v3"):
            view = f"CREATE MATERIALIZED VIEW {name} AS SELECT lpad(v::text, 1000), count(*) FROM e GROUP BY 1"
            self.assertIn("paused or has stopped", node.psql(view, f"REFRESH MATERIALIZED VIEW {name}").stderr)


class OtherUsersTest(NodeTest):
    def setUp(self):
        self.node = node = self.start_node(node_class=AuthenticatingNode)
        (node.work / "password").write_text(PASSWORD)
        node.command("acl", "allow", "bob", "read", "topic", "alice_*")
        for user in ("alice", "bob"):
            node.command("acl", "allow", user, "all", "topic", f"{user}_*")
            node.command("user", "add", user, "--password-file", node.work / "password")
        self.eventually(lambda: self.ask("bob", "SELECT 1"), "1")

    def ask(self, user, sql):
        command = Node.psql_command(self.node, "-q", "-U", user, "-c", sql)
        environment = self.node.environment | {"PGPASSWORD": PASSWORD}
        done = subprocess.run(command, env=environment, text=True, capture_output=True, timeout=WAIT_SECONDS)
        return (done.stdout + done.stderr).strip()

    def test_hidden_source(self):
        """Property: only visible sources give topics.NAME its columns, and a dashboard keeps them. Fails if a sum is rounded."""
        self.node.create_topic("alice_sales")
        self.node.produce_lines("alice_sales", ['{"amount": 100.5}', '{"amount": 2}'])
        total = "SELECT sum(amount) FROM topics.alice_sales"
        source = "CREATE SOURCE {}_s (amount integer) WITH (topic = 'alice_sales')"
        self.ask("bob", source.format("bob"))
        self.assertNotIn("102.5", self.ask("bob", total))
        self.assertEqual(self.ask("alice", total), "102.5")
        self.ask("alice", f"CREATE VIEW alice_v AS {total}; CREATE DASHBOARD alice_d (number 'Sales' AS {total})")
        self.ask("alice", source.format("alice"))
        self.assertEqual(self.ask("alice", "SELECT * FROM alice_v"), "102.5")
        Viewer(self, self.node, "alice_d", login=f"alice:{PASSWORD}").shows("0", [["102.5"]])

    def test_hidden_dependents(self):
        """Property: FORCE needs no permission on dependents and names none; resuming needs their owner's permissions."""
        table = "CREATE TABLE alice_t (n int)"
        count = "SELECT count(*) FROM alice_t"
        self.ask("alice", table)
        self.ask("bob", f"CREATE DASHBOARD bob_d (number 'Rows' AS {count}); CREATE MATERIALIZED VIEW bob_v AS {count}")
        self.assertIn("permission denied", self.ask("bob", "DROP TABLE alice_t FORCE"))
        self.assertIn("FORCE", self.ask("alice", "DROP TABLE alice_t CASCADE"))
        self.assertRegex(self.ask("alice", "DROP TABLE alice_t FORCE"), "state: objects of other users$")
        self.assertIn(count, self.ask("bob", "SHOW CREATE bob_d"))
        self.assertIn("alice_t", self.ask("bob", "SELECT * FROM bob_v"))
        self.assertIn("is missing", self.ask("bob", "ALTER VIEW bob_v RESUME"))
        self.ask("alice", table)
        Viewer(self, self.node, "bob_d", login=f"bob:{PASSWORD}").shows("0", [["0"]])
        self.node.command("acl", "deny", "bob", "read", "topic", "alice_t")
        self.eventually(lambda: "permission denied" in self.ask("bob", count))
        self.assertIn("lacks a required permission", self.ask("bob", "ALTER VIEW bob_v RESUME"))
