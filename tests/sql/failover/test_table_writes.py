"""Every node of a cluster reads and changes the same table."""

from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import closing

from sql.queries.wire import Connection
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

    def test_a_copy_loses_no_insert_of_another_node(self):
        """Fails if an INSERT is acknowledged between the last check of ALTER TABLE and its switch, or a failure leaves the
        table read-only."""
        cluster = self.start_cluster()
        cluster[0].query("CREATE TABLE t (id int PRIMARY KEY, n int) WITH (partitions = 3)")
        cluster.wait_for_replicas()
        owner, writer = (self.enterContext(closing(Connection(node.port + 3, "me", "weir"))) for node in cluster.members[:2])
        acknowledged, delay = [], 0.05
        for row in range(ROUNDS):
            with ThreadPoolExecutor() as pool:
                altering = pool.submit(owner.run, "ALTER TABLE t ALTER n TYPE int USING n + 1")
                wait([altering], delay)
                is_stored = not writer.run(f"INSERT INTO t VALUES ({row}, 0)").message
            acknowledged += [str(row)] * is_stored
            # The next INSERT is closer to the switch.
            is_late = not altering.result().message and cluster[0].query(f"SELECT n FROM t WHERE id = {row}") != ["1"]
            delay *= 0.8 if is_late else 1.25
        cluster[1].query(f"INSERT INTO t VALUES ({ROUNDS}, 0)")
        self.assertEqual(cluster[0].query("SELECT id FROM t ORDER BY 1"), [*acknowledged, str(ROUNDS)])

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
