"""Rolling upgrades, the options of `weir sql run --group`, and the shutdown of all members at once.

$WEIR_PREVIOUS is the program of a release without failover. tests/released/sql/run checks stored directories of such a release.
$WEIR_PREVIOUS_PLANNER is the program of a release with failover and planner version 5.
"""

import json
import os
import signal
import subprocess
import threading

from support.cluster import Cluster, ClusterTest, Group, retry
from support.node import IS_LONG
from support.server import weir_program
from support.waiting import WAIT_SECONDS

SOURCE = "CREATE SOURCE events (n bigint) WITH (topic = 'events', format = 'json');"


def total_view(name):
    return f"CREATE MATERIALIZED VIEW {name} AS SELECT count(*) AS records, sum(n) AS total FROM events;"


def totals(count):
    return [f"{count}|{count * (count + 1) // 2}"]


def numbers(first, last):
    return [f'{{"n":{n}}}' for n in range(first, last + 1)]


class GroupOptionsTest(ClusterTest):
    def test_directory_joins_a_group(self):
        """Fails if the import loses rows, a restart undoes a change, or the directory can leave its group."""
        broker = self.start_node()
        broker.create_topic("events")
        broker.produce_lines("events", numbers(1, 3))
        group = self.manage(Group(broker.bootstrap, SOURCE + total_view("total")))
        first = group.add()
        first.arguments = alone = [group.file, "--bootstrap-server", group.bootstrap]
        first.start()
        self.expect(lambda: first.query("SELECT * FROM total"), totals(3))
        self.assertEqual(first.stop(signal.SIGTERM), 0)
        broker.command("topic", "delete-records", "events", "--before", "end")

        first.arguments = [*alone, "--group", group.name]
        first.start()
        self.expect(lambda: first.query("SELECT * FROM total"), totals(3))
        old_text = group.file.read_text()
        group.file.write_text(old_text + "CREATE MATERIALIZED VIEW added AS SELECT total FROM total")
        second = group.grow(1)[1]
        self.expect(lambda: second.query("SELECT * FROM added"), ["6"])
        self.assertEqual(first.stop(signal.SIGTERM), 0)
        group.file.write_text(old_text)
        first.start()
        retry(lambda: "ignoring objects.sql" in first.log)
        broker.produce_lines("events", numbers(4, 4))
        self.expect(lambda: first.query("SELECT * FROM added"), ["10"])
        self.assertEqual(first.stop(signal.SIGTERM), 0)

        group.file.write_text(SOURCE + total_view("unrelated"))
        for options, status, message in [
            (["--group", group.name], 1, 'the group runs another file named "objects.sql"'),
            ([], 1, 'belongs to group "etl"'),
            (["--group", "other"], 1, 'belongs to group "etl"'),
            (["--group", "a/b"], 2, 'invalid value "a/b" for --group'),
            (["--group", "__weir_sql"], 2, "reserved"),
            (["--override", f"weir.state.dir={group.file.parent}/other"], 1, "weir.state.dir does not apply"),
            (["--member", "a"], 2, "--member requires --group"),
        ]:
            first.arguments = [*alone, *options]
            done = subprocess.run(
                first.command_line(), capture_output=True, text=True, env=first.environment, timeout=WAIT_SECONDS
            )
            self.assertEqual(done.returncode, status, done.stderr)
            self.assertIn(message, done.stderr)


class ShutdownTest(ClusterTest):
    def test_all_nodes_stop_at_once(self):
        """Fails if nodes wait for each other until their SQL processes are killed, or lose state."""
        cluster = self.start_cluster()
        cluster[0].create_topic("events")
        cluster[0].produce_lines("events", numbers(1, 3))
        for text in [SOURCE, *map(total_view, "abc")]:
            cluster[0].sql(text)
        for name in "abc":
            self.expect(lambda name=name: cluster[1].query(f"SELECT * FROM {name}"), totals(3))
        for node in cluster.members:
            node.process.send_signal(signal.SIGTERM)
        for node in cluster.members:
            self.assertEqual(node.process.wait(WAIT_SECONDS), 0, node.log)
            self.assertNotIn("did not respond", node.log)
            node.process = None
        cluster.start()
        self.expect(lambda: cluster[2].query("SELECT * FROM a"), totals(3))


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


if IS_LONG and "WEIR_PREVIOUS" in os.environ:

    class RollingUpgradeTest(ClusterTest):
        def test_three_nodes_under_load(self):
            """Fails if a view is rebuilt, output is repeated, or the previous program opens an imported directory."""
            previous = os.path.abspath(os.environ["WEIR_PREVIOUS"])
            cluster = self.manage(Cluster(weir=previous)).grow(3)
            cluster[0].command("topic", "create", "events", "--partitions", "1", "--replicas", "3")
            for node in cluster.members:
                node.sql(SOURCE + total_view(f"total{node.name}"))
            cluster[0].sql("CREATE SINK copied AS SELECT n FROM events")
            notify = "NOTIFY email(to => 'a@shop.example', subject => '{{n}}')"
            cluster[1].sql(f"CREATE ALERT tens AS SELECT n FROM events WHERE n % 10 = 0 {notify}")
            cluster[0].produce_lines("events", numbers(1, 20))
            for node in cluster.members:
                self.expect(lambda node=node: node.query(f"SELECT * FROM total{node.name}"), totals(20))
            self.expect(lambda: (len(cluster.mail.messages), len(cluster[0].sink_records("copied"))), (2, 20))
            cluster[0].command("topic", "delete-records", "events", "--before", "end")

            load = Load(cluster, 20)
            self.addCleanup(load.process.kill)
            load.start()
            for node in cluster.members:
                self.assertNotIn("__weir_sql_catalog", node.command("topic", "list", "--all"))
                self.assertEqual(node.stop(signal.SIGTERM), 0)
                node.weir = weir_program()
                node.start()
                node.command("cluster", "wait")
            self.expect(lambda: list(cluster.work.glob("*/data/**/sql/job-*")), [])
            self.assertEqual(cluster[0].stop(signal.SIGTERM), 0)
            load.stopping.set()
            self.assertEqual(load.process.wait(WAIT_SECONDS), 0)

            for node in cluster.members:
                self.expect(lambda node=node: cluster[2].query(f"SELECT * FROM total{node.name}"), totals(load.count))
            self.expect(
                lambda: [json.loads(value)["n"] for _, value in cluster[1].sink_records("copied")], list(range(1, load.count + 1))
            )
            self.expect(
                lambda: sorted(int(mail["Subject"]) for mail in cluster.mail.messages), list(range(10, load.count + 1, 10))
            )
            cluster[0].weir = previous
            cluster[0].launch()
            retry(lambda: "unsupported file version 3" in cluster[0].log)


if "WEIR_PREVIOUS_PLANNER" in os.environ:

    class PlannerUpgradeTest(ClusterTest):
        def test_objects_change_during_the_upgrade(self):
            """Fails if a node of the previous release cannot run, read or follow what an upgraded node has created."""
            cluster = self.manage(Cluster(weir=os.path.abspath(os.environ["WEIR_PREVIOUS_PLANNER"]))).grow(3)
            cluster[0].command("topic", "create", "events", "--partitions", "1", "--replicas", "3")
            cluster[0].produce_lines("events", numbers(1, 3))
            cluster[0].sql(f"""{SOURCE}
                CREATE VIEW pairs AS SELECT n, a._timestamp AS at FROM events a JOIN events b USING (n);
                CREATE MATERIALIZED VIEW daily AS
                  SELECT count(*) AS records, sum(n) AS total FROM TUMBLE(pairs, at, '1 day') GROUP BY window_end""")
            views = ["daily"]
            for count, node in enumerate(cluster.members, 4):
                self.assertEqual(node.stop(signal.SIGTERM), 0)
                node.weir = weir_program()
                node.start()
                node.command("cluster", "wait")
                views += [f"first{count}", f"second{count}"]
                warning = node.sql(total_view(views[-2])).get("warning") or ""
                self.assertEqual("yet to be upgraded" in warning, node is not cluster[2], warning)
                node.query(f"CREATE TABLE t{count} (id int PRIMARY KEY, n int)", f"INSERT INTO t{count} VALUES (1, 1)")
                self.assertEqual(node.query(f"UPDATE t{count} SET n = n + 1 RETURNING n"), ["2"])
                for change in (f"ALTER TABLE t{count} ADD x int", f"CREATE INDEX ON t{count} (n)"):
                    self.assertEqual("need version 0.4" in node.psql(change).stderr, node is not cluster[2])
                cluster[2].sql(total_view(views[-1]))
                node.produce_lines("events", numbers(count, count))
                queries = [f"SELECT sum(records), sum(total) FROM {view}" for view in views]
                for reader in cluster.members:
                    self.expect(lambda reader=reader, queries=queries: reader.query(*queries), totals(count) * len(views))
            self.assertIn("plan of an earlier release", cluster[0].psql("SELECT * FROM daily").stderr)
