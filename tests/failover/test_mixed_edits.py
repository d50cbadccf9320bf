"""Edits during a rolling upgrade from $WEIR_PREVIOUS, the program of a release that cannot continue or save a view."""

import os
import signal

from support.cluster import Cluster, ClusterTest
from support.mysql import running_mysql
from support.server import weir_program
from support.waiting import Failure
from test_upgrade import SOURCE, numbers


def total(column, options="", least=0):
    return f"CREATE OR REPLACE MATERIALIZED VIEW total {options} AS SELECT sum(n) AS {column} FROM events WHERE n > {least}"


KEEPING = total("kept", "WITH (on_change = 'keep_history')", least=5)
DEDUPLICATING = """CREATE SINK once AS SELECT DISTINCT ON (n) n FROM events ORDER BY n, _timestamp
    EMIT ON WINDOW CLOSE WITH (ttl = '1 day')"""
ALERT = (
    "CREATE OR REPLACE ALERT large {} AS SELECT n FROM events GROUP BY n HAVING sum(n) > 100 NOTIFY email(to => 'a@b.example'{})"
)
NEW_SYNTAX = (
    ALERT.format("WITH (on_resolve = 'withdraw')", ""),
    ALERT.format("", ", reply_to => 'c@b.example'"),
    "ALTER ALERT large WITHDRAW",
    "CREATE OR REPLACE TABLE strict (id int PRIMARY KEY) WITH (on_conflict = 'error')",
    "CREATE OR REPLACE TABLE ordered (id int, n int, PRIMARY KEY (id, n)) WITH (partition_by = 'id')",
    "CREATE OR REPLACE VIEW fired AS SELECT alert FROM weir.firings",
    "CREATE OR REPLACE MATERIALIZED VIEW numbered AS SELECT o FROM events, abs(n) WITH ORDINALITY AS f (a, o)",
)


class EditUpgradeTest(ClusterTest):
    def upgrade(self, node):
        self.assertEqual(node.stop(signal.SIGTERM), 0)
        node.weir = weir_program()
        node.start()
        node.command("cluster", "wait")

    def expect_total(self, column, value):
        self.expect(lambda: [node.query(f"SELECT {column} FROM total") for node in self.cluster.members], [[str(value)]] * 3)

    def test_edits_continue_only_after_the_upgrade(self):
        """Fails if an edit stores what a node of the previous release cannot run, or loses history unasked."""
        cluster = self.cluster = self.manage(Cluster(weir=os.environ["WEIR_PREVIOUS"])).grow(3)
        node = cluster[0]
        node.command("topic", "create", "events", "--partitions", "1", "--replicas", "3")
        node.produce_lines("events", numbers(1, 3))
        node.sql(SOURCE + total("original"))
        node.sql(ALERT.format("", ""))
        self.expect_total("original", 6)
        node.command("topic", "delete-records", "events", "--before", "2")
        self.upgrade(node)
        self.upgrade(cluster[1])

        for statement in (KEEPING, DEDUPLICATING, total("rebuilt"), *NEW_SYNTAX):
            self.assertRaisesRegex(Failure, "yet to be upgraded", node.sql, statement)
        response = node.request("/sql?accept=true", total("rebuilt"))
        (change,) = response["changes"]
        self.assertEqual((change["action"], change["loses_records"], bool(change.get("saved"))), ("rebuilt", True, False))
        self.assertIn("total", response["results"][-1]["warning"])
        cluster[2].sql("ALTER JOB total MOVE TO 3")
        node.produce_lines("events", numbers(4, 4))
        self.expect_total("rebuilt", 3 + 4)

        node.command("topic", "delete-records", "events", "--before", "4")
        self.upgrade(cluster[2])
        self.expect(lambda: node.request("/sql?dry_run=true", total("kept"))["changes"][0]["action"], "continued")
        node.sql(total("kept"))
        node.sql(KEEPING)
        for statement in (DEDUPLICATING, *NEW_SYNTAX):
            node.sql(statement)
        node.produce_lines("events", numbers(5, 6))
        self.expect_total("kept", 3 + 4 + 6)

    def test_a_stopped_node_counts(self):
        """Fails if the first statement, or one while the last earlier node is down, stores what that node cannot read."""
        cluster = self.cluster = self.manage(Cluster(weir=os.environ["WEIR_PREVIOUS"])).grow(3)
        node = cluster[0]
        node.command("topic", "create", "events", "--partitions", "1", "--replicas", "3")
        node.produce_lines("events", numbers(1, 3))
        self.upgrade(node)
        self.upgrade(cluster[1])
        self.assertRaisesRegex(Failure, "yet to be upgraded", node.sql, SOURCE + KEEPING)
        node.sql(SOURCE + total("original"))
        self.expect_total("original", 6)
        node.command("topic", "delete-records", "events", "--before", "2")
        node.sql("ALTER JOB total MOVE TO 3")
        self.expect(lambda: node.query("SELECT owner FROM weir.jobs"), ["3"])
        self.assertEqual(cluster[2].stop(signal.SIGTERM), 0)
        self.expect(lambda: node.query("SELECT owner <> '3', state FROM weir.jobs"), ["t|running"])
        mysql = self.enterContext(running_mysql())
        mysql.query("CREATE DATABASE shop", "CREATE TABLE shop.orders (id int PRIMARY KEY)")
        mysql.create_user()
        capture = f"CREATE SOURCE db WITH (connector = 'mysql', url = '{mysql.url('shop')}', tables = 'orders')"
        for statement in (KEEPING, total("rebuilt"), capture):
            self.assertRaisesRegex(Failure, "yet to be upgraded", node.sql, statement)
        cluster[2].start()
        node.produce_lines("events", numbers(4, 4))
        self.expect_total("original", 10)

    def test_schemas_wait_for_the_upgrade(self):
        """Fails if a node of the previous release gets a statement that it cannot plan, or if a dotted name loses its rows."""
        cluster = self.cluster = self.manage(Cluster(weir=os.environ["WEIR_PREVIOUS"])).grow(3)
        node = cluster[0]
        node.command("topic", "create", "events", "--partitions", "1", "--replicas", "3")
        node.produce_lines("events", numbers(1, 3))
        node.sql(SOURCE + 'CREATE MATERIALIZED VIEW "old.total" AS SELECT sum(n) AS n FROM events')
        self.expect(lambda: node.query('SELECT * FROM "old.total"'), ["6"])
        node.command("topic", "delete-records", "events", "--before", "3")
        statements = (
            "CREATE SCHEMA old",
            "CREATE VIEW constant AS SELECT 1 AS n",
            "CREATE ENDPOINT one AS SELECT 1 AS n",
            "CREATE VIEW today AS SELECT current_date, n FROM events",
            "CREATE VIEW dates AS SELECT date(_timestamp) FROM events",
        )
        self.upgrade(node)
        for statement in statements:
            self.assertRaisesRegex(Failure, "yet to be upgraded", node.sql, statement)
        self.upgrade(cluster[1])
        self.upgrade(cluster[2])
        for statement in statements:
            self.expect(lambda statement=statement: "CREATE" in node.sql(statement)["tag"], True)
        node.produce_lines("events", numbers(4, 4))
        self.expect(lambda: [one.query("SET search_path = old", "SELECT * FROM total") for one in cluster.members], [["10"]] * 3)
