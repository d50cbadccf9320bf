"""A rolling upgrade from $WEIR_PREVIOUS_PLANNER, the program of a release with failover and planner version 5."""

import os
import signal

from support.cluster import Cluster, ClusterTest
from support.server import weir_program
from test_upgrade import SOURCE, numbers, total_view, totals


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
