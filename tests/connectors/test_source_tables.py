"""The tables of a source with a connector as SQL objects: their names, topics, dependencies and permissions."""

import subprocess

from support.node import Node
from support.postgres import PostgresTest
from support.secure_node import AuthenticatingNode
from support.waiting import Failure


class SourceTables(PostgresTest):
    def setUp(self):
        self.database = self.start_postgres()
        self.database.query(
            "CREATE TABLE orders (id int PRIMARY KEY, total int); INSERT INTO orders VALUES (1, 10), (2, 20)",
            'CREATE TABLE "Odd name" (id int PRIMARY KEY); INSERT INTO "Odd name" VALUES (7)',
        )

    def definition(self, tables):
        return f"SOURCE shop WITH (connector = 'postgres', url = '{self.database.url()}', tables = '{tables}')"

    def test_life_cycle(self):
        """Property: tables and topics follow their source through reloads and DROP. Fails if one is stale or left behind."""
        node = self.start_node()

        def load(tables):
            view = "CREATE MATERIALIZED VIEW revenue AS SELECT sum(orders.total) FROM shop.orders"
            node.request("/sql?unit=shop.sql", f"CREATE {self.definition(tables)}; {view};")

        def topics():
            return {word for word in node.command("topic", "list").split() if word.startswith("shop.")}

        load('orders, "Odd name"')
        self.eventually(lambda: node.query("SELECT * FROM revenue"), ["30"])
        self.eventually(lambda: node.query('SELECT t.id FROM shop."Odd name" t'), ["7"])
        self.assertEqual(node.query("SHOW SOURCES"), ["shop", "shop.Odd name", "shop.orders"])
        for statement, expected in {
            "DROP SOURCE shop": "revenue depends on it",
            "DROP SOURCE shop.orders": 'is a table of source "shop"',
            "ALTER SOURCE shop RENAME TO other": "cannot rename",
            "SELECT * FROM shop.order": 'did you mean "shop.orders"?',
            "SELECT * FROM shop": "DESCRIBE shop",
            "ALTER SOURCE shop SNAPSHOT other": "its tables are Odd name, orders",
            "CREATE OR REPLACE " + self.definition('"Odd name"'): "revenue depends on it",
            "CREATE SOURCE x (n int) WITH (table_of = 'shop', topic = 'x')": 'is a table of source "shop"',
        }.items():
            self.assertIn(expected, node.psql(statement).stderr)

        load("orders")
        self.assertEqual(topics(), {"shop.public.orders"})
        self.database.query("ALTER TABLE orders ADD note text", "INSERT INTO orders VALUES (3, 30, 'new')")
        node.query("ALTER SOURCE shop REFRESH")
        self.eventually(lambda: node.query("SELECT note FROM shop.orders WHERE id = 3"), ["new"])
        node.query("ALTER SOURCE shop SNAPSHOT orders")
        self.eventually(lambda: node.query("SELECT * FROM revenue"), ["60"])

        self.database.stop()
        node.restart()
        load("orders")
        self.eventually(lambda: 'reads source "shop", which is retrying' in node.psql("SELECT * FROM revenue").stderr, True)
        self.assertIn("pg_drop_replication_slot", node.psql("DROP SOURCE shop CASCADE").stderr)
        self.assertEqual((node.objects(), topics()), ({}, set()))

        self.database.start()
        self.database.query("DELETE FROM orders WHERE id = 1")
        node.create_topic("shop.public.orders")
        node.produce_lines("shop.public.orders", ["stale"])
        with self.assertRaisesRegex(Failure, "has records that this source did not write"):
            load("orders")
        node.command("topic", "delete", "shop.public.orders")
        load("orders")
        self.eventually(lambda: node.query("SELECT * FROM revenue"), ["50"])

    def test_permissions(self):
        """Property: a source runs only while its owner may write its topics. Fails if it is created or runs without that."""
        node = self.start_node(node_class=AuthenticatingNode)
        (node.work / "password").write_text("a long password")
        for user in ("bob", "eve"):
            node.command("user", "add", user, "--password-file", node.work / "password")

        def run_as(user, statement):
            command = [*Node.psql_command(node, "-U", user), "-c", statement]
            return subprocess.run(
                command, capture_output=True, text=True, env={**node.environment, "PGPASSWORD": "a long password"}
            )

        def state():
            return run_as("bob", "SHOW CONNECTORS").stdout.split("|")[3]

        create = "CREATE " + self.definition("orders")
        for name in ("shop", "shop.orders", "shop.public.orders"):
            for permission in ("create", "read"):
                node.command("acl", "allow", "bob", permission, "topic", name)
        self.eventually(lambda: "not authorized to write" in run_as("bob", create).stderr, True)
        node.command("acl", "allow", "bob", "write", "topic", "shop.public.orders")
        self.eventually(lambda: run_as("bob", create).stdout, "CREATE SOURCE\n")
        self.eventually(state, "running")
        self.assertEqual(run_as("bob", "SELECT sum(total) FROM shop.orders").stdout, "30\n")
        hidden = run_as("eve", "SHOW CONNECTORS")
        self.assertEqual((hidden.returncode, hidden.stdout), (0, ""))
        for statement in ("DROP SOURCE shop", "ALTER SOURCE shop SNAPSHOT orders", "ALTER SOURCE shop PAUSE"):
            self.assertIn("permission denied", run_as("bob", statement).stderr)
        node.command("acl", "deny", "bob", "write", "topic", "shop.public.orders")
        self.eventually(state, "paused")
