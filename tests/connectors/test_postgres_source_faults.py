"""The PostgreSQL source under kills, invisible commits, lost slots and restores. WEIR_LONG=1 runs longer forms."""

import signal
import socket
import subprocess

from postgres_source_support import PostgresSourceTest
from support.node import IS_LONG
from support.waiting import WAIT_SECONDS

EVENTS = "SELECT count(*), count(DISTINCT _key) FROM events WHERE op = 'c'"


class Faults(PostgresSourceTest):
    def create_table(self, rows):
        self.pg(f"CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t SELECT i, 0 FROM generate_series(1, {rows}) i")

    def test_invisible_commit(self):
        # Property: a commit that the stream has delivered but that waits for a synchronous standby is not overwritten by a
        # snapshot, whether it precedes the snapshot or falls into it. Fails if chunks are merged by WAL position alone.
        self.create_table(300)
        self.create_source("t", ", snapshot_chunk_rows = 3")
        self.wait_for_state("running")
        self.addCleanup(self.pg, "ALTER SYSTEM RESET synchronous_standby_names", "SELECT pg_reload_conf()")
        self.pg("ALTER SYSTEM SET synchronous_standby_names = 'nobody'", "SELECT pg_reload_conf()")
        waiting = "FROM pg_stat_activity WHERE wait_event = 'SyncRep'"
        self.eventually(lambda: self.pg("SELECT bool_and(sync_priority = 0) FROM pg_stat_replication"), ["t"])
        for value, is_during_snapshot in ((1, True), (2, False)):
            records = self.status()["records"]
            if is_during_snapshot:
                self.node.query("ALTER SOURCE db SNAPSHOT t")
                self.eventually(lambda records=records: self.status()["records"] > records, True)
            with self.background("psql", "-c", f"UPDATE t SET n = {value} WHERE id = 300"):
                self.eventually(lambda: self.pg(f"SELECT count(*) {waiting}"), ["1"])
                self.eventually(lambda: self.node.query("SELECT n FROM db.t WHERE id = 300"), [str(value)])
                if not is_during_snapshot:
                    self.node.query("ALTER SOURCE db SNAPSHOT t")
                    self.wait_for_warning("earlier transactions")
                else:
                    self.wait_for_state("running")
                self.pg(f"SELECT pg_cancel_backend(pid) {waiting}")
            self.wait_for_state("running")
            self.assert_same("SELECT * FROM {}t")

    def test_kill_in_large_transaction(self):
        # Property: each change of a transaction that spans many batches is in the topic exactly once after kills. Fails if a
        # restart repeats or skips a part.
        rows = 1_000_000 if IS_LONG else 200_000
        self.create_table(0)
        self.create_source("t")
        self.wait_for_state("running")
        self.declare_events("t")
        self.pg(f"INSERT INTO t SELECT i, i FROM generate_series(1, {rows}) i")
        for marker in (0, -1):
            self.eventually(lambda: self.status()["records"] > 0, poll_seconds=(0.01, 0.01))
            self.node.stop(signal.SIGKILL)
            self.pg(f"INSERT INTO t VALUES ({marker}, 0)")  # so that the next start has a record to read in any case
            self.node.start()
        self.eventually(lambda: self.status()["lag_ms"], 0)
        self.eventually(lambda: self.node.query(EVENTS), [f"{rows + 2}|{rows + 2}"])

    def test_kills_under_pgbench(self):
        # Property: with kills of Weir and PostgreSQL during the snapshot and the stream, the relations equal the tables and no
        # insert is repeated. Fails if an LSN is confirmed before its records are stored.
        subprocess.run(self.server.command("pgbench", "-i", "-q", self.database), check=True, capture_output=True)
        self.pg("DELETE FROM pgbench_accounts WHERE aid % 10 > 0", "ALTER TABLE pgbench_history ADD id serial PRIMARY KEY")
        self.create_source("pgbench_history, pgbench_accounts, pgbench_tellers", ", snapshot_chunk_rows = 100")
        self.declare_events("pgbench_history")
        self.node.query("CREATE MATERIALIZED VIEW total AS SELECT count(*), sum(abalance) FROM db.pgbench_accounts")
        for round_number in range(20 if IS_LONG else 4):
            with self.background("pgbench", "-n", "-c", "2", "-R", "500", "-T", "600"):
                records = self.status()["records"]
                self.eventually(lambda records=records: self.status()["records"] > records + 1000, True)
                if round_number % 2 == 0:
                    self.node.restart()
                else:
                    self.server.kill()
                    self.server.start()
        self.wait_for_state("running")
        self.assert_same("SELECT aid, abalance FROM {}pgbench_accounts")
        self.assert_same("SELECT tid, tbalance FROM {}pgbench_tellers")
        self.assert_same("SELECT id, delta, mtime FROM {}pgbench_history")
        self.eventually(
            lambda: self.node.query("SELECT * FROM total"), self.pg("SELECT count(*), sum(abalance) FROM pgbench_accounts")
        )
        count, distinct = self.node.query(EVENTS)[0].split("|")
        self.assertEqual(count, distinct)
        self.assertNotIn("new slot", self.node.log)

    def test_retained_wal(self):
        # Property: WAL of other tables is released. The slot of a paused source is dropped above the limit, and the new snapshot
        # also removes deleted rows. Fails if the slot grows without bound, or a stale row remains.
        self.create_table(100)
        self.create_source("t")
        self.wait_for_state("running")
        self.write_wal(7)

        def is_released():
            self.pg("CHECKPOINT")
            return self.slots("pg_current_wal_lsn() - restart_lsn < 64 << 20")

        self.eventually(is_released, ["t"])
        self.create_source("t", ", max_retained_wal = '80MB'", verb="CREATE OR REPLACE")
        self.node.query("ALTER SOURCE db PAUSE")
        self.pg("DELETE FROM t WHERE id > 50", "UPDATE t SET n = 1 WHERE id < 10")
        self.write_wal(7)
        self.eventually(self.slots, ["0"])
        self.wait_for_warning("max_retained_wal")
        self.wait_for_warning("max_slot_wal_keep_size is not set")
        self.node.query("ALTER SOURCE db RESUME")
        self.wait_for_warning("a new snapshot")
        self.assert_same("SELECT * FROM {}t")

    def test_restored_database(self):
        # Property: the source stops on an older copy of the server and names both positions, and reads everything again if asked
        # to. Fails if it waits in silence for an LSN that the copy has not reached.
        self.server, self.database = self.start_postgres(), "postgres"
        self.create_table(10)
        self.create_source("t")
        self.assert_same("SELECT * FROM {}t")
        self.server.stop()
        copy = self.server.directory / "copy"
        subprocess.run(["cp", "-a", self.server.data, copy], check=True)
        # A proxy accepts connections and closes them while its server is down. That must not stop the source.
        with socket.create_server(("127.0.0.1", self.server.port)) as proxy:
            proxy.settimeout(WAIT_SECONDS)
            proxy.accept()[0].close()
        self.server.start()
        self.write_wal(1)
        self.pg("INSERT INTO t VALUES (11, 0)")
        self.assert_same("SELECT * FROM {}t")
        self.server.stop(signal.SIGQUIT)
        self.server.data = copy
        self.server.start()
        self.wait_for_state("failed")
        self.assertRegex(self.status()["last_error"], r"restored.*system identifier \d+, timeline 1, .*LSN 0/")
        self.create_source("t", ", on_database_change = 'snapshot'", verb="CREATE OR REPLACE")
        self.assert_same("SELECT * FROM {}t")

    def test_silent_server(self):
        # Property: a server that stops responding is detected, and the source recovers. Fails if it reports "running" for ever.
        self.create_table(1)
        self.create_source("t", ", timeout = '2 seconds'")
        self.wait_for_state("running")
        sender = int(self.slots("active_pid")[0])
        self.server.pause([sender])
        try:
            self.wait_for_state("retrying")
        finally:
            self.server.resume()
        self.pg("UPDATE t SET n = 1")
        self.assert_same("SELECT * FROM {}t")
