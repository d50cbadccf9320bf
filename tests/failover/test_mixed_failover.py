"""A rolling upgrade from $WEIR_PREVIOUS, the program of a release without failover."""

import json
import os
import signal
import subprocess
import threading

from support.cluster import Cluster, ClusterTest, retry
from support.server import weir_program
from support.waiting import WAIT_SECONDS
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
        self.expect(lambda: sorted(int(mail["Subject"]) for mail in cluster.mail.messages), list(range(10, load.count + 1, 10)))
        cluster[0].weir = previous
        cluster[0].launch()
        retry(lambda: "it has version 3, this Weir reads version 1" in cluster[0].log)  # the words of 0.2.0
