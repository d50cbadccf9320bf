"""Every node of a cluster reads and changes the same table."""

from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

from sql.wire import Connection
from support.cluster import ClusterTest

ROUNDS = 25


class TableWritesTest(ClusterTest):
    def test_writes_at_all_nodes(self):
        """Property: a write is visible at every node at once, and increments at different nodes add up, also after a failover.
        Fails if a cache lags, if an update is lost, or if a repeated statement changes a row twice."""
        cluster = self.start_cluster()
        cluster[0].query("CREATE TABLE t (id int PRIMARY KEY, n int) WITH (partitions = 3)")
        cluster[0].query("CREATE MATERIALIZED VIEW v AS SELECT sum(n) FROM t", "CREATE MATERIALIZED VIEW w AS SELECT * FROM v")
        cluster.wait_for_replicas()
        for n, node in enumerate(cluster.members):
            self.assertEqual(
                node.query("SET weir.read_your_writes = on", f"INSERT INTO t VALUES (1, {n})", "SELECT * FROM w"), [str(n)]
            )
        for n in range(12):
            cluster[n % 3].sql(f"UPDATE t SET n = {n} WHERE id = 1")
            self.assertEqual(cluster[(n + 1) % 3].sql("SELECT n FROM t WHERE id = 1")["rows"], [[n]])
        self.increment_at(cluster.members)
        cluster[2].kill()
        self.increment_at(cluster.members[:2])

    def test_writes_at_a_stalled_node(self):
        """Property: a write uses every definition that was stored before it was sent. Fails if a node that has missed them
        erases a new column, calls a replaced function, or appends to the topic that a table had before TRUNCATE."""
        cluster = self.start_cluster()
        first, stalled = cluster[0], cluster[2]
        function = "CREATE OR REPLACE FUNCTION fee() RETURNS int LANGUAGE sql RETURN {}"
        first.query("CREATE TABLE t (id int PRIMARY KEY, n int); CREATE TABLE fees (n int)", function.format(0))
        first.query("INSERT INTO t VALUES (1, 0)")
        cluster.wait_for_replicas()
        writes = ["UPDATE t SET n = n + 1 WHERE id = 1", "INSERT INTO fees VALUES (fee())"]
        sessions = [self.enterContext(closing(Connection(stalled.port + 3, "me", "weir"))) for _ in writes]
        stalled.query(*writes)
        stalled.pause(stalled.pids("sql"))
        first.query("ALTER TABLE t ADD c int", function.format(5), "UPDATE t SET c = 7", "TRUNCATE fees")
        with ThreadPoolExecutor() as pool:
            outcomes = pool.map(Connection.run, sessions, writes)
            first.query("SELECT * FROM t")
            stalled.resume()
            self.assertEqual([outcome.message for outcome in outcomes], ["", ""])
        self.assertEqual(first.query("SELECT n, c FROM t", "SELECT n FROM fees"), ["2|7", "5"])

    def increment_at(self, nodes):
        self.expect(lambda: nodes[0].query("INSERT INTO t SELECT i, 0 FROM generate_series(1, 6) i"), [])
        upsert = f"INSERT INTO t VALUES (1, 1), ({10 + len(nodes)}, 1) ON CONFLICT (id) DO UPDATE SET n = t.n + 1"
        updates = ["UPDATE t SET n = n + 1 WHERE id = 1", "UPDATE t SET n = n + 1 WHERE id < 10", upsert] * ROUNDS
        with ThreadPoolExecutor() as pool:
            results = list(pool.map(lambda node: node.psql(*updates), nodes))
        self.assertEqual([done.stderr for done in results], [""] * len(nodes))
        total = ROUNDS * len(nodes)
        self.assertEqual(nodes[1].query("SELECT n FROM t"), [str(3 * total)] + [str(total)] * 6)
        nodes[1].query("DELETE FROM t WHERE id > 10")
