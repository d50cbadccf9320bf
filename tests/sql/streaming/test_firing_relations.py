"""weir.firings, weir.deliveries, and the search of firings by key."""

import json
import subprocess

from support.cluster import ClusterTest
from support.node import Node
from support.ports import free_ports
from support.secure_node import AuthenticatingNode

USERS = "CREATE TABLE users (id int PRIMARY KEY, email text)"
ALERT = "CREATE ALERT %s AS SELECT id, email FROM users KEY (id) NOTIFY email(to => '{{email}}')"
SINK = "CREATE SINK {0} AS SELECT alert, firing_id, state FROM weir.firings WITH (topic = '{0}', on_delete = '{1}')"


class FiringRelationsTest(ClusterTest):
    def shows(self, node, query, *rows):
        self.expect(lambda: node.query(query), list(rows))

    def test_messages(self):
        """Property: each message has its own outcome, which survives a restart. Fails if a webhook's URL is shown."""
        node = self.start_node()
        others = f", email(to => 'copy@example.com'), webhook(url => 'http://127.0.0.1:{free_ports(1)}/secret')"
        node.query(USERS, ALERT % "a" + others, "INSERT INTO users VALUES (1, 'no address')")
        query = "SELECT state, completed_at IS NULL, error IS NULL, key FROM weir.deliveries ORDER BY number"
        self.shows(node, query, 'failed|f|f|{"id": 1}', 'sent|f|t|{"id": 1}', 'pending|t|f|{"id": 1}')
        [message_id] = node.query("SELECT message_id FROM weir.deliveries WHERE state = 'sent'")
        self.assertEqual(node.mail.messages[0]["Message-ID"], f"<{message_id}@shop.example>")
        self.assertNotRegex(str(node.query("SELECT * FROM weir.deliveries, weir.firings")), r"secret|127\.0")
        node.query("ALTER ALERT a WITHDRAW")
        self.shows(node, "SELECT state FROM weir.deliveries ORDER BY number", "withdrawn", "sent", "withdrawn")
        before = node.rows("weir.deliveries")
        node.stop()
        node.start()
        self.assertEqual(node.rows("weir.deliveries"), before)

    def test_sinks(self):
        """Property: a sink deletes discarded firings only if it says so, and none at a restart."""
        node = self.start_node()
        self.assertIn('requires parameter "on_delete"', node.psql("CREATE SINK s FROM weir.firings").stderr)
        self.assertIn("expected keep or delete", node.psql(SINK.format("s", "never")).stderr)
        watcher = "CREATE ALERT watcher AS SELECT firing_id FROM weir.firings"
        node.sql(";".join([USERS, ALERT % "a", watcher, SINK.format("kept", "keep"), SINK.format("equal", "delete")]))

        def alerts_in(topic):
            return sorted(json.loads(value)["alert"] for value in dict(node.sink_records(topic)).values() if value)

        node.query("INSERT INTO users VALUES (1, 'a@example.com')")
        self.eventually(lambda: (alerts_in("kept"), alerts_in("equal")), (["a"], ["a"]))
        node.restart()
        node.query(ALERT % "b")
        self.eventually(lambda: alerts_in("equal"), ["a", "b"])
        self.assertTrue(all(value for _, value in node.sink_records("equal")))
        node.query("DROP ALERT a", ALERT % "c")
        self.eventually(lambda: (alerts_in("kept"), alerts_in("equal")), (["a", "b", "c"], ["b", "c"]))

    def test_permissions(self):
        """Property: a user gets only the firings of readable alerts, and cannot get others through a stored query."""
        node = self.start_node(node_class=AuthenticatingNode)
        (node.work / "password").write_text("a long password")
        node.command("user", "add", "bob", "--password-file", node.work / "password")
        node.command("acl", "allow", "bob", "create", "topic", "*")
        node.command("acl", "allow", "bob", "read", "topic", "open*")
        node.query(USERS, ALERT % "open", ALERT % "closed", "INSERT INTO users VALUES (1, 'a@example.com')")
        node.query("CREATE VIEW open_mails AS SELECT alert FROM weir.deliveries")

        def as_bob(statement):
            command = Node.psql_command(node, "-U", "bob", "-c", statement)
            environment = {**node.environment, "PGPASSWORD": "a long password"}
            return subprocess.run(command, input="", capture_output=True, text=True, env=environment)

        self.shows(node, "SELECT * FROM open_mails ORDER BY 1", "closed", "open")
        for relation in ("weir.firings", "open_mails"):
            self.assertEqual(as_bob(f"SELECT alert FROM {relation}").stdout, "open\n")
            self.assertIn("read all alerts", as_bob(f"CREATE MATERIALIZED VIEW mine AS SELECT alert FROM {relation}").stderr)
        node.command("acl", "allow", "bob", "read", "topic", "*")
        self.eventually(lambda: as_bob("CREATE MATERIALIZED VIEW mine AS SELECT * FROM open_mails").returncode, 0)
        node.command("acl", "deny", "bob", "read", "topic", "closed")
        self.shows(node, "SELECT state FROM weir.views WHERE name = 'mine'", "paused")

    def test_every_member(self):
        """Property: a process that does not run the alert follows its firings too, and finds an old one by its key."""
        group = self.start_group(self.start_node(), USERS + "; CREATE ALERT a AS SELECT id, email FROM users KEY (id, email)", 2)
        self.shows(group[0], "SELECT count(*) FROM users", "0")
        for last in (300, 600):
            group[0].query(f"INSERT INTO users SELECT n, 'x' FROM generate_series({last - 299}, {last}) AS n")
            for member in group.running():
                self.shows(member, "SELECT count(*), count(DISTINCT key) FROM weir.firings", f"{last}|{last}")
                self.assertEqual([one["row"]["id"] for one in member.request("/api/firings?key=7,x&limit=2")["firings"]], [7])
                self.assertEqual(member.request("/api/firings?key=7")["firings"], [])
