"""Clusters with nodes of $WEIR_PREVIOUS, the program of the previous release, or of $WEIR_OLDER, that of the one before it."""

import json
import os
import signal
import subprocess
import threading

from support.cluster import Cluster, ClusterTest
from support.http_target import HttpTarget
from support.server import weir_program
from support.waiting import WAIT_SECONDS, Failure
from test_upgrade import SOURCE, numbers, total_view, totals


class Load(threading.Thread):
    """Produces the numbers from `count` + 1 upwards, with an idempotent producer."""

    def __init__(self, cluster, count):
        super().__init__(daemon=True)
        command = [cluster.weir, "produce", "events", "--bootstrap-server", cluster.bootstrap]
        self.process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True, env=cluster[0].environment
        )
        self.count = count
        self.stopping = threading.Event()

    def run(self):
        while not self.stopping.wait(0.05):
            self.count += 1
            print(*numbers(self.count, self.count), file=self.process.stdin, flush=True)
        self.process.stdin.close()


class MixedReleasesTest(ClusterTest):
    def start_cluster(self, variable):
        cluster = self.manage(Cluster(weir=os.path.abspath(os.environ[variable]))).grow(3)
        cluster[0].command("topic", "create", "events", "--partitions", "1", "--replicas", "3")
        cluster[0].sql(SOURCE + total_view("total"))
        cluster[0].produce_lines("events", numbers(1, 20))
        self.expect(lambda: cluster[0].query("SELECT * FROM total"), totals(20))
        return cluster

    def upgrade(self, node):
        node.stop(signal.SIGTERM)
        node.weir = weir_program()
        node.start()
        node.command("cluster", "wait")

    def test_a_rolling_upgrade_under_load(self):
        """Fails if a view is rebuilt, output is repeated, or an upgraded node stores a definition before the last one is."""
        cluster = self.start_cluster("WEIR_PREVIOUS")
        cluster[0].sql("CREATE SINK copied AS SELECT n FROM events")
        notify = "NOTIFY email(to => 'a@shop.example', subject => '{{n}}')"
        cluster[1].sql(f"CREATE ALERT tens AS SELECT n FROM events WHERE n % 10 = 0 {notify}")
        self.expect(lambda: (len(cluster.mail.messages), len(cluster[0].sink_records("copied"))), (2, 20))
        cluster[0].command("topic", "delete-records", "events", "--before", "end")
        cluster[0].query(total_view("unused"))
        file = cluster.work / "loaded.sql"
        file.write_text(total_view("loaded"))
        cluster[0].command("sql", "load", file)

        load = Load(cluster, 20)
        self.addCleanup(load.process.kill)
        load.start()
        edit = total_view("total").replace("CREATE", "CREATE OR REPLACE").replace("sum(n)", "max(n)")
        for node in cluster.members[:2]:
            self.upgrade(node)
            for statement in (total_view("other"), edit, "CREATE TABLE t (id int)"):
                self.assertRaisesRegex(Failure, "yet to be upgraded", node.query, statement)
            node.command("sql", "load", file)
            node.query("ALTER SINK copied PAUSE", "ALTER SINK copied RESUME", "DROP MATERIALIZED VIEW IF EXISTS unused")
        self.upgrade(cluster[2])
        self.expect(lambda: cluster[0].psql("CREATE TABLE t (id int)").returncode, 0)
        load.stopping.set()
        self.assertEqual(load.process.wait(WAIT_SECONDS), 0)

        for node in cluster.members:
            self.expect(lambda node=node: node.query("SELECT * FROM total"), totals(load.count))
        self.expect(
            lambda: [json.loads(value)["n"] for _, value in cluster[1].sink_records("copied")], list(range(1, load.count + 1))
        )
        self.expect(lambda: sorted(int(mail["Subject"]) for mail in cluster.mail.messages), list(range(10, load.count + 1, 10)))

    def test_rows_are_set_aside_only_after_the_upgrade(self):
        """Fails if a row is pending in a state that a node of the previous release would forget, or blocks others afterwards."""
        target = self.enterContext(HttpTarget())
        cluster = self.start_cluster("WEIR_PREVIOUS")
        cluster[0].query("CREATE TABLE stock (id int PRIMARY KEY)", "INSERT INTO stock VALUES (1)")
        cluster[0].query(f"CREATE SINK out FROM stock WITH (connector = 'http', url = '{target.url}')")

        def keys():
            return {item["id"] for item in target.items() if "id" in item}

        self.expect(keys, {1})
        self.upgrade(cluster[0])
        self.upgrade(cluster[1])
        cluster[2].stop(signal.SIGTERM)  # so that an upgraded node runs the sink
        target.respond = lambda items: (422, {}) if any(item.get("id") == 2 for item in items) else None
        self.expect(lambda: cluster[0].query("INSERT INTO stock VALUES (2), (3)"), [])
        self.expect(lambda: "later rows wait" in "".join(cluster[0].query("SHOW CONNECTORS")))
        self.assertEqual(keys(), {1})
        self.upgrade(cluster[2])
        self.expect(keys, {1, 3})
        target.respond = lambda _: None
        self.expect(keys, {1, 2, 3})

    def test_an_older_release_keeps_its_jobs(self):
        """Fails if an upgraded node changes an object or takes a job from the older nodes, or does not run it after them."""
        cluster = self.start_cluster("WEIR_OLDER")
        cluster[0].command("topic", "delete-records", "events", "--before", "end")
        for count, node in enumerate(cluster.members[:2], 21):
            self.upgrade(node)
            self.assertRaisesRegex(Failure, "before 0.5.0", node.query, "DROP MATERIALIZED VIEW total")
            node.produce_lines("events", numbers(count, count))
            self.expect(lambda: cluster[2].query("SELECT * FROM total"), totals(count))
        self.upgrade(cluster[2])
        cluster[0].produce_lines("events", numbers(23, 23))
        self.expect(lambda: cluster[0].query("SELECT * FROM total"), totals(23))
