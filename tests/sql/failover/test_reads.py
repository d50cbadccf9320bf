"""Every node serves the views, firings and dashboards of jobs that run elsewhere."""

import re
import urllib.request

from sql.streaming.test_dashboards import Viewer
from sql.streaming.test_subscribe import copy_client
from support.cluster import ClusterTest
from support.waiting import WAIT_SECONDS

SETUP = """
CREATE TABLE sales (shop text, amount int) WITH (partitions = 1);
CREATE TABLE spread (n int) WITH (partitions = 3);
CREATE MATERIALIZED VIEW v AS SELECT shop, sum(amount) AS total FROM sales GROUP BY shop;
CREATE ALERT large AS SELECT shop FROM v WHERE total > 5 KEY (shop);
CREATE DASHBOARD board (number 'Total' AS SELECT sum(total) FROM v)
"""


def metric(node, name):
    """The sum of the samples of a metric."""
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(node.url + "/metrics", timeout=WAIT_SECONDS) as page:
        return sum(int(value) for value in re.findall(rf"^{name}(?:{{.*}})? (\d+)$", page.read().decode(), re.MULTILINE))


class ReadsTest(ClusterTest):
    def test_readers_outlive_the_owner(self):
        """Property: readers at other nodes get the owner's rows, and continue when it is killed. Fails if a subscription or a
        dashboard ends or stands still, if two nodes report the metrics of one view, or if a query of a topic does not wait
        for the new leader."""
        cluster = self.start_cluster()
        cluster[0].sql(SETUP)
        cluster[1].query("INSERT INTO sales VALUES ('north', 10)")
        self.expect(lambda: (cluster.job("v")["standby_lag_records"], cluster.job("v")["in_sync_replicas"]), (0, 3))
        owner = cluster.owner("v")
        others = [node for node in cluster.members if node is not owner]
        for node in others:
            self.assertEqual(node.query("REFRESH MATERIALIZED VIEW v", "SELECT * FROM v"), ["north|10"])
            self.assertEqual(node.request("/views/v")["rows"], [{"shop": "north", "total": 10}])
            self.assertEqual(node.objects()["v"]["owner"], owner.name)
            self.expect(lambda at=node: len(at.request("/api/firings")["firings"]), 1)
        self.expect(lambda: [metric(node, "weir_view_rows") for node in (owner, *others)], [1, 0, 0])
        clients = [copy_client(self, node.psql_command()) for node in others]
        viewers = [Viewer(self, node, "board") for node in others]
        for client, viewer in zip(clients, viewers, strict=True):
            self.assertEqual(client.changes(1), ["1 north 10"])
            viewer.shows("0", [["10"]])

        others[0].query("INSERT INTO spread SELECT * FROM generate_series(1, 30)")
        owner.kill()
        self.assertEqual(others[0].query("SELECT count(*) FROM spread"), ["30"])
        others[0].query("INSERT INTO sales VALUES ('north', 1)")
        for client, viewer in zip(clients, viewers, strict=True):
            self.assertEqual(client.changes(2), ["-1 north 10", "1 north 11"])
            viewer.shows("0", [["11"]])
        self.expect(lambda: sum(metric(node, "weir_sql_job_takeovers_total") for node in others), 1)
        successor = cluster.owner("v")
        last = next(node for node in others if node is not successor)
        successor.query(f"ALTER JOB v MOVE TO {last.name}", "INSERT INTO sales VALUES ('north', 1)")
        self.assertEqual(cluster.owner("v"), last)
        for client in clients:
            self.assertEqual(client.changes(2), ["-1 north 11", "1 north 12"])

    def test_refresh_makes_the_state_durable(self):
        """Property: records can be deleted after REFRESH at any node, even those that changed no row, and even if the owner
        crashes at once. Fails if the view stops because it has to read them again."""
        cluster = self.start_cluster()
        cluster[0].create_topic("e")
        cluster[0].query(
            "CREATE SOURCE e (n int) WITH (topic = 'e')", "CREATE MATERIALIZED VIEW v AS SELECT sum(n) FROM e WHERE n > 0"
        )
        for is_at_owner, n in ((True, 7), (False, 0)):
            owner = cluster.owner("v")
            node = owner if is_at_owner else cluster.live(owner)
            node.query("REFRESH MATERIALIZED VIEW v")
            for _ in range(2):  # a job stores the first record after a pause at once, and defers the second
                node.produce("e", [{"value": {"n": n}}])
            node.request("/sql", "REFRESH MATERIALIZED VIEW v")
            owner.pause(owner.pids("sql"))
            other = cluster.live(owner)
            other.command("topic", "delete-records", "e", "--before", "end")
            owner.kill("sql")
            owner.resume()
            self.assertEqual(other.query("REFRESH MATERIALIZED VIEW v", "SELECT * FROM v"), ["14"])
