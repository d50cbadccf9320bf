"""The relations of the schema weir, and the alerts of docs/system-views.md."""

import json
import os
import re
import signal
import subprocess
import time
from pathlib import Path

from support.node import Node, NodeTest
from support.secure_node import AuthenticatingNode, OwnedNode
from support.waiting import Failure

MANUAL = (Path(__file__).resolve().parents[3] / "docs/system-views.md").read_text()
ALERTS = {name: text for text, name in re.findall(r"```sql\n(CREATE ALERT (\w+) .*?)```", MANUAL, re.DOTALL)}
OPTIONS = ("offsets.topic.num.partitions=1", "group.initial.rebalance.delay.ms=0")


def subjects(node):
    return sorted(mail["Subject"] for mail in node.mail.messages)


def produce_old(node, topic, partitions=1):
    """Writes three records that are ten minutes old to each partition."""
    old = int(time.time() * 1000) - 600_000
    node.produce(topic, [{"partition": p, "timestamp": old, "value": {"n": n}} for p in range(partitions) for n in range(3)])


class SystemViewsTest(NodeTest):
    def shows(self, node, query, *lines):
        self.eventually(lambda: node.psql(query).stdout.splitlines(), list(lines))

    def test_queries(self):
        """Property: each relation has the documented columns and shows the node's state, also in joins, views and sinks."""
        node = self.start_node(*OPTIONS)
        node.create_topic("orders", 2)
        produce_old(node, "orders", 2)
        for name, section in re.findall(r"### weir\.(\w+)\n(.*?)(?=\n##|\Z)", MANUAL, re.DOTALL):
            cells = re.findall(r"^\| ([^|]*`[^|]*) \|", section, re.MULTILINE)
            documented = [*re.findall(r"`(\w+)`", " ".join(cells)), *([] if name in ("firings", "deliveries") else ["is_stale"])]
            listed = f"table_schema = 'weir' AND table_name = '{name}' ORDER BY ordinal_position"
            self.assertEqual(node.query(f"SELECT column_name FROM information_schema.columns WHERE {listed}"), documented)
            node.query(f"SELECT * FROM weir.{name}")
        self.assertEqual(len(node.query("\\dv weir.*")), 17)
        self.assertIn("is_up|boolean|||", node.query("\\d weir.nodes"))
        self.shows(node, "SELECT port, is_up, is_controller, is_stale FROM weir.nodes", f"{node.port}|t|t|f")
        self.shows(node, "SELECT is_online, size_bytes > 0, usable_bytes <= total_bytes FROM weir.weir.disks", "t|t|t")
        self.shows(node, "SELECT partitions, records, size_bytes > 0 FROM weir.topics WHERE topic = 'orders'", "2|6|t")
        join = "FROM weir.partitions p JOIN weir.nodes n ON n.node_id = p.leader WHERE topic = 'orders' ORDER BY 1"
        self.shows(node, f"SELECT partition, end_offset, isr = ARRAY[node_id] {join}", "0|3|t", "1|3|t")

        (node.work / "app.log").write_text('{"n": 1}\n')
        node.sql(f"""CREATE SOURCE app (n int) WITH (connector = 'file', path = '{node.work}/app.log', format = 'json');
            CREATE MATERIALIZED VIEW sizes AS SELECT topic, records FROM weir.topics WHERE topic LIKE 'orders%';
            CREATE SINK node_states AS SELECT node_id, is_up FROM weir.nodes WITH (topic = 'node_states')""")
        self.shows(node, "SELECT name, connector, state, records, failing_since FROM weir.connectors", "app|file|running|1|")
        self.shows(node, "SELECT state, rows, unsent, memory_bytes > 0 FROM weir.views WHERE name = 'sizes'", "running|1||t")
        self.eventually(lambda: [json.loads(value)["is_up"] for _, value in node.sink_records("node_states")], [True])
        node.create_topic("orders2")
        node.command("topic", "delete", "orders")
        self.shows(node, "SELECT * FROM sizes", "orders2|0")
        node.sql("ALTER MATERIALIZED VIEW sizes PAUSE")
        self.shows(node, "SELECT state, lag_records FROM weir.views WHERE name = 'sizes'", "paused|")
        self.shows(node, "SELECT state, standbys, replicas FROM weir.jobs WHERE 'sizes' = ANY(objects)", "paused|{}|")
        self.assertIn("|{sizes}|paused|", node.psql("SHOW JOBS").stdout)
        self.assertIn("requires a cluster or a group", node.psql("ALTER JOB sizes MOVE TO 2").stderr)
        for statement, error in [
            ("SELECT * FROM weir.node", "weir.nodes"),
            ("SELECT * FROM weir.nodes AS OF now()", "AS OF"),
            ("CREATE VIEW v AS SELECT * FROM pg_class", "ad hoc"),
            ('DROP VIEW "weir.nodes"', "does not exist"),
        ]:
            self.assertIn(error, node.psql(statement).stderr, statement)

    def test_billing_lags(self):
        """Property: the alert fires for a group without members. Fails if a restart removes the row or fires again."""
        node = self.start_node(*OPTIONS)
        node.create_topic("orders")
        produced_at = time.time()
        produce_old(node, "orders")
        node.sql(ALERTS["billing_lags"])
        # Without a cooldown, this one would fire again if the row disappeared for a moment.
        node.sql("CREATE ALERT any_lag AS SELECT * FROM weir.consumer_lag WHERE lag_records > 0")
        node.command("consume", "orders", "--group", "billing", "--max", "1")
        lag = "committed_offset, end_offset, lag_records, lag_time >= INTERVAL '10 minutes'"
        self.shows(node, f"SELECT group_id, topic, partition, {lag} FROM weir.consumer_lag", "billing|orders|0|1|3|2|t")
        self.shows(node, "SELECT group_id, state, lag_records FROM weir.consumer_groups", "billing|Empty|2")
        [subject] = self.eventually(lambda: subjects(node))
        minutes = int(re.match(r"Billing is 00:(\d\d):", subject)[1])
        self.assertIn(minutes, range(10, 11 + int(time.time() - produced_at) // 60))
        self.eventually(lambda: len(node.firings("any_lag")), 1)
        node.restart(signal.SIGTERM)
        node.command("consume", "orders", "--group", "shipping", "--max", "1")
        self.eventually(lambda: any("shipping" in firing for firing in node.firings("any_lag")), True)
        self.assertEqual((len(node.firings("any_lag")), len(subjects(node))), (2, 1))
        node.command("consume", "orders", "--group", "billing", "--max", "2")
        self.shows(node, "SELECT lag_records, lag_time FROM weir.consumer_lag WHERE group_id = 'billing'", "0|00:00:00")

    def join(self, node):
        """Adds a node that has only Kafka listeners to the cluster."""
        overrides = (*OPTIONS, "weir.http.listener=", "weir.postgres.listener=")
        return self.start_node(*overrides, node_class=OwnedNode, arguments=["--join", node.bootstrap])

    def test_node_down(self):
        """Property: the alert names the dead node, whose partitions keep their last values, also across a restart of SQL.

        Fails if a view is reported as stale only on the node that runs it.
        """
        node = self.start_node(*OPTIONS)
        second, third = self.join(node), self.join(node)
        self.shows(node, "SELECT count(*) FROM weir.nodes WHERE is_up", "3")
        [dead] = node.query(f"SELECT node_id FROM weir.nodes WHERE port = {third.port}")
        node.command("topic", "create", "orders", "--partitions", "3", "--replicas", "1")
        produce_old(node, "orders", 3)
        node.sql(ALERTS["node_down"].replace("'10 seconds'", "'3 seconds'"))
        node.sql("CREATE MATERIALIZED VIEW ends AS SELECT * FROM weir.partitions WHERE topic = 'orders'")
        [owner] = node.query(f"SELECT node_id FROM weir.nodes WHERE port = {second.port}")
        self.eventually(lambda: node.psql(f"ALTER JOB ends MOVE TO {owner}").returncode, 0)
        self.shows(node, "SELECT count(*) FROM weir.partitions WHERE topic = 'orders' AND NOT is_stale", "3")
        ends = "SELECT sum(end_offset), count(*) FILTER (WHERE is_stale) FROM ends"
        self.shows(node, ends, "9|0")
        self.assertEqual(subjects(node), [])

        third.stop(signal.SIGKILL)
        self.shows(node, ends, "9|1")
        stale = '"ends" is stale: it reads system view "weir.partitions", which had its last complete refresh'
        self.eventually(lambda: stale in node.psql(ends).stderr, True)
        self.eventually(lambda: "it had its last complete refresh" in node.psql("SELECT * FROM weir.partitions").stderr, True)
        self.eventually(lambda: subjects(node), [f"Node {dead} is down"])

        for child in (*node.children(), *second.children()):
            os.kill(child, signal.SIGKILL)
        self.eventually(lambda: "since the SQL process started" in node.psql(ends).stderr, True)
        node.query("REFRESH MATERIALIZED VIEW ends")
        self.shows(node, ends, "9|1")
        self.assertEqual(len(node.firings("node_down")), 1)

    def test_unreachable_cluster(self):
        """Property: under `weir sql run`, rows outlast the cluster, with a warning. Fails if an outage empties a view."""
        node = self.start_node()
        node.create_topic("orders")
        (node.work / "names.sql").write_text("CREATE MATERIALIZED VIEW names AS SELECT topic, is_stale FROM weir.topics")
        runner = self.start_sql_runner(node.work / "names.sql", node.bootstrap)

        def read():
            try:
                return runner.request("/views/names?topic=orders")
            except OSError, Failure:
                return {}

        self.eventually(lambda: read().get("rows"), [{"topic": "orders", "is_stale": False}])
        node.stop(signal.SIGKILL)
        self.eventually(lambda: read().get("rows"), [{"topic": "orders", "is_stale": True}])
        self.assertRegex(read()["warning"], r"is stale: .* last complete refresh .* ago")

    def test_object_with_the_same_name(self):
        """Property: an object hides the system view of its name. Fails if it can replace a system view that is being read."""
        node = self.start_node()
        node.sql("""CREATE TABLE t (n int); CREATE MATERIALIZED VIEW "weir.nodes" AS SELECT count(*) AS n FROM t""")
        node.sql("CREATE MATERIALIZED VIEW above AS SELECT n + 1 AS n FROM weir.nodes")
        node.restart()
        node.sql("INSERT INTO t VALUES (1)")
        self.shows(node, 'SELECT * FROM "weir.nodes", above', "1|2")
        node.sql('DROP MATERIALIZED VIEW "weir.nodes" CASCADE')
        self.assertIn("system view", node.psql('CREATE VIEW "weir.nodes" AS SELECT * FROM weir.nodes').stderr)
        node.sql("CREATE VIEW up AS SELECT is_up FROM weir.nodes")
        self.shows(node, "SELECT * FROM up", "t")
        self.assertIn("already exists", node.psql('CREATE VIEW "weir.nodes" AS SELECT n FROM t').stderr)

    def test_permissions(self):
        """Property: reading needs DESCRIBE on the cluster, also through a plain view. Fails if a topic ACL suffices."""
        node = self.start_node(node_class=AuthenticatingNode)
        (node.work / "password").write_text("a long password")
        node.command("user", "add", "bob", "--password-file", node.work / "password")
        node.query("CREATE VIEW up AS SELECT is_up FROM weir.nodes")
        for permission in ("read", "create"):
            node.command("acl", "allow", "bob", permission, "topic", "*")
        environment = {**node.environment, "PGPASSWORD": "a long password"}

        def as_bob(statement):
            command = Node.psql_command(node, "-U", "bob", "-c", statement)
            return subprocess.run(command, input="", capture_output=True, text=True, env=environment)

        create = "CREATE MATERIALIZED VIEW mine AS SELECT is_up FROM weir.nodes"
        for statement in ("SELECT * FROM weir.views", "SELECT * FROM up", create):
            self.eventually(lambda text=statement: "weir acl allow bob describe cluster" in as_bob(text).stderr, True)
        node.command("acl", "allow", "bob", "describe", "cluster")
        self.eventually(lambda: as_bob("SELECT * FROM up").stdout, "t\n")
        self.assertEqual(as_bob(create).returncode, 0)
        self.shows(node, "SELECT * FROM mine", "t")
        node.command("acl", "deny", "bob", "describe", "cluster")
        self.shows(node, "SELECT state FROM weir.views", "paused")
