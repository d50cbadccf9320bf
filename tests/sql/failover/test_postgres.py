"""Change capture and PostgreSQL sinks on three nodes, against a real server."""

import contextlib
import signal
import subprocess

from connector_support import ConnectorTest, load
from support.cluster import Group, retry
from support.node import IS_LONG
from support.postgres import running_postgres


class Postgres(ConnectorTest):
    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(running_postgres())
        super().setUpClass()

    def setUp(self):
        super().setUp()
        self.show_log_on_failure(self.server)
        self.name = self.id().rpartition(".")[2].removeprefix("test_")
        self.server.query(f"CREATE DATABASE {self.name}")
        self.pg("CREATE TABLE t (id serial PRIMARY KEY, note text)", "CREATE TABLE u (id int PRIMARY KEY)")
        self.connector = f"connector = 'postgres', url = '{self.server.url(self.name)}'"

    def pg(self, *statements):
        return self.server.query(*statements, database=self.name)

    def source(self, tables, options=""):
        return f"CREATE OR REPLACE SOURCE {self.name} WITH ({self.connector}, tables = '{tables}'{options})"

    def insert(self, rows, size=10):
        self.pg(f"INSERT INTO t (note) SELECT repeat('x', {size}) FROM generate_series(1, {rows})")

    def topics(self):
        return sorted(name for name in self.cluster.live().command("topic", "list", "--all").split() if self.name in name)

    def create_pipeline(self):
        """Copies the ID of each change event of t to the table log, which has no key. Returns the name of the sink."""
        node = self.cluster.live()
        node.query(self.source("t", ", timeout = '60 minutes'"))
        self.wait_for_state(self.name, "running")
        node.query(
            f"CREATE SOURCE {self.name}_events (after jsonb) WITH (topic = '{self.name}.public.t')",
            f"CREATE SINK {self.name}_log AS SELECT (after ->> 'id')::int AS id FROM {self.name}_events "
            f"WITH ({self.connector}, table = 'log', commit_interval = '50 ms')",
        )
        self.addCleanup(lambda: self.cluster.live().query(f"DROP SINK {self.name}_log", f"DROP SOURCE {self.name} CASCADE"))
        self.insert(1)
        self.expect_each_row_once()
        return f"{self.name}_log"

    def expect_each_row_once(self):
        [rows] = self.pg("SELECT count(*) FROM t")
        self.expect(lambda: self.pg("SELECT count(*), count(DISTINCT id) FROM log"), [f"{rows}|{rows}"])

    def expect_recovery(self, sink):
        """A new snapshot or a repeated commit would add rows to the log."""
        self.insert(1)
        self.expect_each_row_once()
        for node in self.cluster.members:
            for name in (self.name, sink):
                self.wait_for_state(name, "running", node)

    @contextlib.contextmanager
    def locked(self, table):
        with subprocess.Popen(self.server.command("psql", "-XAtq", self.name), stdin=subprocess.PIPE, text=True) as locker:
            print(f"BEGIN; LOCK {table} IN EXCLUSIVE MODE;", file=locker.stdin, flush=True)
            retry(lambda: self.pg(f"SELECT 1 FROM pg_locks WHERE relation = '{table}'::regclass AND mode = 'ExclusiveLock'"))
            yield

    def test_statements(self):
        """Property: each statement on a source has taken effect when it returns at a node that does not run the source.

        Fails if the owner reads on after PAUSE, ignores SNAPSHOT, or creates again what DROP has removed.
        """
        self.insert(2)
        self.assertIn("each node needs the server at the local address", self.execute(self.cluster[0], self.source("t")))
        node = self.elsewhere(self.name)
        self.expect(lambda: node.query(f"SELECT count(*) FROM {self.name}.t"), ["2"])
        self.wait_for_state(self.name, "running", node)

        node.query(f"ALTER SOURCE {self.name} PAUSE")
        self.insert(1)
        self.expect(lambda: self.pg("SELECT active FROM pg_replication_slots WHERE database = current_database()"), ["f"])
        self.assertEqual(node.query(f"SELECT count(*) FROM {self.name}.t"), ["2"])
        self.assertIn("is in state paused", node.psql(f"ALTER SOURCE {self.name} SNAPSHOT t").stderr)
        node.query(f"ALTER SOURCE {self.name} RESUME")
        self.expect(lambda: node.query(f"SELECT count(*) FROM {self.name}.t"), ["3"])
        self.wait_for_state(self.name, "running", node)
        node.query(f"ALTER SOURCE {self.name} SNAPSHOT t")
        self.expect(lambda: self.status(self.name, node)["records"], 6)

        self.pg("INSERT INTO u VALUES (7)")
        node.query(self.source("u"))
        self.expect(lambda: node.query(f"SELECT id FROM {self.name}.u"), ["7"])
        self.expect(self.topics, [f"__weir_source.{self.name}", f"{self.name}.public.u"])

        self.assertEqual(self.execute(node, f"DROP SOURCE {self.name}"), "")
        slots = "SELECT slot_name FROM pg_replication_slots WHERE database = current_database()"
        self.assertEqual(self.pg(slots, "SELECT pubname FROM pg_publication"), [])
        self.expect(self.topics, [])

    def test_flush(self):
        """Property: the owner commits the waiting rows of a sink that is paused or dropped elsewhere, and DROP reports those that
        it cannot commit. Fails if they are discarded in silence."""
        create = f"CREATE SINK flushed FROM numbers WITH ({self.connector}, commit_interval = '1 hour')"
        self.cluster[0].query("CREATE TABLE numbers (id int)", "INSERT INTO numbers VALUES (0)", create)
        self.expect(lambda: self.pg("SELECT count(*) FROM flushed"), ["1"])

        def execute_with_waiting_row(statement, number):
            node = self.elsewhere("flushed")
            node.query(f"INSERT INTO numbers VALUES ({number})")
            self.expect(lambda: self.status("flushed", node)["lag_records"], 1)
            return self.execute(node, statement)

        execute_with_waiting_row("ALTER SINK flushed PAUSE", 1)
        self.assertEqual(self.pg("SELECT count(*) FROM flushed"), ["2"])
        self.elsewhere("flushed").query("ALTER SINK flushed RESUME")
        self.expect(lambda: self.status("flushed", self.elsewhere("flushed"))["lag_records"], 0)
        self.assertEqual(execute_with_waiting_row("DROP SINK flushed", 2), "")
        self.assertEqual(self.pg("SELECT count(*) FROM flushed"), ["3"])

        self.cluster[0].query(create)
        self.wait_for_state("flushed", "running", self.elsewhere("flushed"))
        self.pg("DROP TABLE flushed")
        self.assertIn("rows that its target does not have: 1", execute_with_waiting_row("DROP SINK flushed FORCE", 3))

    def test_suspended_source(self):
        """Property: an owner that is suspended while it holds the slot neither blocks its successor nor does harm when it
        continues. Fails if a row is repeated, or if the successor waits for the server's timeout."""
        sink = self.create_pipeline()
        self.wait_for_replicas()
        owner = self.cluster.owner(self.name)
        owner.pause(owner.pids("sql"))
        try:
            self.insert(12, 1 << 20)  # more than the socket can hold
            self.expect_each_row_once()
        finally:
            owner.resume()
        self.wait_for_member(owner)
        self.expect_recovery(sink)

    if IS_LONG:

        def test_suspended_sink(self):
            """Property: the successor ends the transaction of a suspended owner. Fails if it waits, or if both commit."""
            sink = self.create_pipeline()
            self.wait_for_replicas()
            with self.locked("log"):
                self.insert(1)
                [backend] = retry(lambda: self.pg("SELECT pid FROM pg_locks WHERE NOT granted AND relation = 'log'::regclass"))
                owner = self.cluster.owner(sink)
                owner.pause(owner.pids("sql"))
            try:
                self.expect_each_row_once()
                ends = [line for line in self.server.log.splitlines() if f"[{backend}] FATAL:" in line]
                self.assertIn("due to administrator command", "".join(ends))
            finally:
                owner.resume()
            self.wait_for_member(owner)
            self.expect_recovery(sink)

        def test_fenced_owner(self):
            """Property: an owner that another process has fenced takes its source back, and the other one stops.

            Fails if the owner stays stopped, if they keep fencing each other, or if a row is repeated.
            """
            sink = self.create_pipeline()
            file = self.cluster.work / "other.sql"
            file.write_text(self.source("t", ", timeout = '60 minutes'"))
            with load(lambda _: self.insert(1)):
                other = self.start_sql_runner(file, self.cluster.bootstrap)
                retry(lambda: "another process has taken over" in other.log)
                other.stop(signal.SIGKILL)
            self.expect_recovery(sink)

        def test_drop_without_owner(self):
            """Property: a successor completes DROP SOURCE, and the suspended owner leaves a new source of that name alone.

            Fails if the slot is left behind, or if the new source has to read its table twice.
            """
            self.insert(3)
            self.cluster[0].query(self.source("t"))
            self.wait_for_state(self.name, "running")
            self.wait_for_replicas()
            owner = self.cluster.owner(self.name)
            owner.pause(owner.pids("sql"))
            node = self.cluster.live()
            try:
                self.assertEqual(self.execute(node, f"DROP SOURCE {self.name}"), "")
                self.assertEqual(self.pg("SELECT 1 FROM pg_replication_slots WHERE database = current_database()"), [])
                node.query(self.source("t"))
            finally:
                owner.resume()
            self.addCleanup(node.query, f"DROP SOURCE {self.name}")
            self.wait_for_member(owner)
            self.insert(1)
            self.expect(lambda: owner.query(f"SELECT count(*) FROM {self.name}.t"), ["4"])
            self.expect(lambda: self.status(self.name, owner)["records"], 4)

        def test_faults(self):
            """Property: under load, each change reaches the target once, however the owners of the source and the sink are lost.

            Fails if a row is lost or repeated, or if a successor takes a new snapshot.
            """
            sink = self.create_pipeline()
            with load(lambda _: self.insert(20)):
                self.inject_faults([self.name, sink], lambda: int(self.pg("SELECT count(*) FROM log")[0]))
            self.expect_recovery(sink)

        def test_import(self):
            """Property: connectors that were created on a single node continue once it has joined a cluster, and can then move.

            Fails if the source or the sink has another identity after the import, and so starts over or stops.
            """
            self.cluster = self.start_cluster(1)
            sink = self.create_pipeline()
            with load(lambda _: self.insert(5)):
                self.cluster.grow(2)
                for name in (self.name, sink):
                    self.cluster.standby(sink)
                    owner = self.cluster.owner(name)
                    owner.pause(owner.pids("sql"))
                    try:
                        retry(lambda name=name, owner=owner: self.cluster.owner(name) is not owner)
                    finally:
                        owner.resume()
                    self.wait_for_member(owner)
            self.expect_recovery(sink)

        def test_sql_run(self):
            """Property: processes of `weir sql run --group` that load one file run its connectors once, and take them over.

            Fails if a row is lost or repeated.
            """
            sql = f"""{self.source("t")};
                CREATE SINK log AS SELECT id FROM {self.name}.t WITH ({self.connector}, commit_interval = '50 ms');"""
            group = self.manage(Group(self.cluster.bootstrap, sql)).grow(3)
            with load(lambda _: self.insert(5)):
                for name in (self.name, "log"):
                    owner = group.owner(name)
                    owner.kill()
                    retry(lambda name=name, owner=owner: group.owner(name) is not owner)
            self.expect_each_row_once()

        def test_snapshot(self):
            """Property: a snapshot continues at the next owner. Fails if rows are missing or outdated."""
            self.insert(3000)
            self.cluster[0].query(self.source("t", ", snapshot_chunk_rows = 2"))
            self.addCleanup(lambda: self.cluster.live().query(f"DROP SOURCE {self.name}"))
            retry(lambda: self.status(self.name)["records"] > 0)
            with self.without_owner(self.name, "kill"):
                self.pg("UPDATE t SET note = 'new' WHERE id % 100 = 0", "DELETE FROM t WHERE id % 77 = 0")
            for rows in range(500, 3000, 500):  # each wait has its own time limit
                self.expect(lambda rows=rows: self.cluster.live().query(f"SELECT count(*) > {rows} FROM {self.name}.t"), ["t"])
            select = "SELECT count(*), sum(id), count(*) FILTER (WHERE note = 'new') FROM {}t"
            self.expect(lambda: self.cluster.live().query(select.format(f"{self.name}.")), self.pg(select.format("")))
