"""The MySQL source under kills, invisible commits, purged binlogs, restores and failovers."""

import shutil
import signal
import threading
import time

from mysql_source_support import MysqlSourceTest
from support.mysql import IS_MARIADB, series

READERS = "FROM information_schema.processlist WHERE user = 'cdc' AND command LIKE 'Binlog Dump%'"
CREATED = "SELECT count(*), count(DISTINCT _key) FROM events WHERE op = 'c'"


class Faults(MysqlSourceTest):
    def check_large_transaction(self, *settings):
        rows = 300_000
        self.create_table(1)
        self.capture("t")
        self.declare_events("t")
        counts = self.record_results("counts", "SELECT count(*) FROM db.t WHERE id > 0")
        self.eventually(counts, [1])
        self.node.restart()
        self.origin(*settings, f"INSERT INTO t SELECT i, i FROM {series(2, rows)}")
        for marker in (0, -1):
            self.eventually(lambda: self.status()["records"] > 0, poll_seconds=(0.01, 0.01))
            self.node.stop(signal.SIGKILL)
            self.origin(f"INSERT INTO t VALUES ({marker}, 0)")  # so that the next start has a record to read in any case
            self.node.start()
        self.eventually(counts, [1, rows])
        self.expect(CREATED, [f"{rows + 1}|{rows + 1}"])

    def test_kill_in_large_transaction(self):
        # Property: each change of a transaction that spans many batches is in the topic once, and a reader sees all or none.
        # Fails if a restart repeats or skips a part.
        self.check_large_transaction()

    def test_kill_in_compressed_transaction(self):
        if IS_MARIADB:
            self.set_global("log_bin_compress", "ON")
        self.check_large_transaction(*["SET binlog_transaction_compression = ON"] * (not IS_MARIADB))

    def test_kill_in_snapshot(self):
        # Property: a snapshot continues at its last key. Fails if it starts over, or misses changes on either side of that key.
        rows = 3000
        self.create_table(rows)
        self.create_source("t", ", snapshot_chunk_rows = 10")
        self.eventually(lambda: self.status()["records"] > 0, poll_seconds=(0.01, 0.01))
        self.node.stop(signal.SIGKILL)
        self.origin(
            f"UPDATE t SET id = -id WHERE id = {rows}; UPDATE t SET id = {rows + 1} WHERE id = 1; DELETE FROM t WHERE id = 2"
        )
        self.node.start()
        self.assert_complete("t")
        read = [event["after"]["id"] for event in self.events("t") if event["op"] == "r"]
        self.assertEqual(len(read), len(set(read)))

    def test_kill_in_truncate(self):
        # Property: an interrupted TRUNCATE deletes all earlier keys, and no later one.
        self.create_table(100_000)
        self.capture("t")
        records = self.status()["records"]
        self.origin("TRUNCATE t; INSERT INTO t VALUES (5, 0)")
        self.eventually(lambda: self.status()["records"] > records, poll_seconds=(0.01, 0.01))
        self.node.restart()
        self.assert_complete("t")

    def test_no_locks(self):
        # Property: a snapshot does not wait for a writer, and no migration waits for the source. Fails if a chunk is read with a
        # lock, includes uncommitted rows, or leaves its transaction open.
        self.create_table(20)
        self.origin("SET GLOBAL log_output = 'TABLE'")
        self.set_global("general_log", "ON")
        isolation = "SET GLOBAL TRANSACTION ISOLATION LEVEL"
        self.addCleanup(self.origin, f"{isolation} REPEATABLE READ")
        with self.session() as writer:
            writer.query("BEGIN; UPDATE t SET n = 0; INSERT INTO t VALUES (21, 0)")
            expected = self.origin("SELECT * FROM t")
            self.origin(f"{isolation} READ UNCOMMITTED")
            self.capture("t", ", snapshot_chunk_rows = 3")
            self.assertEqual(self.node.query("SELECT * FROM db.t ORDER BY id"), expected)
            self.origin(f"{isolation} SERIALIZABLE")
            self.node.restart()
            self.node.query("ALTER SOURCE db SNAPSHOT t")
            self.eventually(lambda: self.operations("t"), "r" * 40)
            writer.query("COMMIT")
        self.assert_complete("t")
        self.origin("ALTER TABLE t FORCE")
        sent = "\n".join(self.origin("SELECT CAST(argument AS char) FROM mysql.general_log WHERE user_host LIKE '%cdc%'"))
        self.assertIn("SELECT", sent)
        self.assertNotRegex(sent, r"(?i)\b(LOCK|FLUSH|FOR UPDATE|FOR SHARE)\b")

    def test_invisible_commit(self):
        # Property: a commit that is in the binlog but waits for a semisynchronous replica is not overwritten by a snapshot. Fails
        # if chunks are merged by the end of the binlog alone.
        side = "rpl_semi_sync_master" if IS_MARIADB else "rpl_semi_sync_source"
        plugin = [] if IS_MARIADB else ["plugin_load_add=semisync_source.so"]
        self.use_own_server(*plugin, f"{side}_wait_point=AFTER_SYNC", f"{side}_timeout=600000")
        self.create_table(30)
        self.capture("t", ", snapshot_chunk_rows = 3")
        self.origin(f"SET GLOBAL {side}_enabled = ON")
        writer = threading.Thread(target=self.origin, args=("UPDATE t SET n = 0 WHERE id = 30",))
        writer.start()
        self.expect("SELECT n FROM db.t WHERE id = 30", ["0"])
        self.node.query("ALTER SOURCE db SNAPSHOT t")
        time.sleep(3)  # the snapshot may finish, or wait for the commit
        self.assertEqual(self.origin("SELECT n FROM t WHERE id = 30"), ["30"])
        self.origin(f"SET GLOBAL {side}_enabled = OFF")
        writer.join()
        self.eventually(lambda: self.operations("t").count("r") >= 59)
        self.assert_complete("t")

    def test_server_restarts(self):
        # Property: the source continues after a shutdown, a kill and a lost connection. Fails if it repeats a change or a
        # snapshot.
        self.use_own_server()
        self.create_table(1)
        self.capture("t")

        def disconnect():
            self.origin("KILL " + self.origin(f"SELECT max(id) {READERS}")[0])  # earlier ones have lost their client

        for number, fault in enumerate((self.server.restart, lambda: self.server.restart(signal.SIGKILL), disconnect), 2):
            self.origin(f"INSERT INTO t VALUES ({number}, 0)")
            fault()
            self.origin(f"INSERT INTO t VALUES (-{number}, 0)")
            self.assert_complete("t")
        self.assertEqual(self.operations("t"), "r" + "c" * 6)

    def test_silent_server(self):
        # Property: a server that stops responding is detected, and an idle one is not taken for it.
        self.create_table(1)
        self.capture("t", ", timeout = '4 seconds'")
        time.sleep(6)
        self.assertEqual(self.status()["errors"], 0)
        self.server.pause()
        try:
            self.wait_for_state("retrying")
        finally:
            self.server.resume()
        self.origin("UPDATE t SET n = 2")
        self.assert_complete("t")

    def test_purged_binlog(self):
        # Property: a purge causes a snapshot only if the source lacks its transactions, and a view keeps its result until that is
        # complete. Fails if changes are skipped, deleted rows remain, or the position does not follow other tables' transactions.
        self.create_table(100)
        self.create_tables("other")
        self.capture("t", ", snapshot_chunk_rows = 10")
        sums = self.record_results("sums", "SELECT sum(n) FROM db.t")
        self.eventually(sums, [5050])
        stored = self.node.sink_records("__weir_source.db")[-1]
        self.origin("UPDATE other SET n = 5")
        self.eventually(lambda: self.node.sink_records("__weir_source.db")[-1] != stored, what="a later position")
        self.node.stop(signal.SIGKILL)
        self.server.purge_binlog()
        self.node.start()
        self.origin("INSERT INTO t VALUES (0, 1)")
        self.eventually(sums, [5050, 5051])
        self.assertEqual(self.operations("t"), "r" * 100 + "c")
        self.node.stop(signal.SIGKILL)
        self.origin("DELETE FROM t WHERE id > 50; UPDATE t SET n = 2")
        self.server.purge_binlog()
        self.node.start()
        self.wait_for_warning("snapshot")
        self.eventually(sums, [5050, 5051, 102])
        self.assert_same("SELECT * FROM {}t")


class OtherServers(MysqlSourceTest):
    def setUp(self):
        super().setUp()
        self.use_own_server()
        self.create_table(10)

    def check_stop(self, url=None):
        """The source must stop, also after RESUME, and continue with on_database_change = 'snapshot'."""
        rows = self.node.query("SELECT * FROM db.t ORDER BY id")
        for _ in range(2):
            self.wait_for_state("failed")
            self.assertIn("on_database_change", self.status()["last_error"])
            self.assertEqual(self.node.query("SELECT * FROM db.t ORDER BY id"), rows)
            self.node.query("ALTER SOURCE db RESUME")
        self.create_source("t", ", on_database_change = 'snapshot'", url, verb="CREATE OR REPLACE")
        self.assert_same("SELECT * FROM {}t")
        self.wait_for_state("running")
        self.node.restart()
        self.origin("DELETE FROM t WHERE id = 3")
        self.assert_same("SELECT * FROM {}t")

    def start_replica(self):
        """Returns it, and a URL that lists it before the primary."""
        replica = self.start_mysql()
        replica.follow(self.server)
        self.eventually(replica.gtids, self.server.gtids())
        return replica, self.server.url(self.database).replace("@", f"@127.0.0.1:{replica.port},")

    def test_restored_database(self):
        # Property: the source stops on an older copy of the server. Fails if it waits in silence for GTIDs that the copy lacks.
        self.capture("t")
        self.server.stop()
        copy = shutil.copytree(self.server.data, self.server.directory / "copy")
        self.server.start()
        self.origin("INSERT INTO t VALUES (11, 0); DELETE FROM t WHERE id = 1")
        self.assert_complete("t")
        self.server.stop(signal.SIGKILL)
        self.server.data = copy
        self.server.start()
        self.check_stop()

    def test_same_gtids_for_other_transactions(self):
        # Property: the source stops on a server whose history was reset and has grown past the position, and not only if it is
        # shorter. Fails if the GTIDs alone are compared.
        self.capture("t")
        self.origin("INSERT INTO t VALUES (11, 0)")
        self.assert_complete("t")
        self.node.stop(signal.SIGKILL)
        self.server.restart()  # ends the source's sessions, for which the reset would wait
        self.origin(
            "DO sleep(1.1)", "RESET MASTER" if IS_MARIADB else "RESET BINARY LOGS AND GTIDS"
        )  # MariaDB logs whole seconds
        self.origin("DELETE FROM t WHERE id = 1", *["UPDATE t SET n = n + 1 WHERE id = 2"] * 20)
        self.node.start()
        self.check_stop()

    def test_changes_that_were_not_logged(self):
        # Property: the source stops on a server that does not log its tables, and reads them again after the fix. Fails if it
        # continues at its position, as if nothing had changed meanwhile.
        self.capture("t")
        for setting, name in (("skip_log_bin", "log.bin"), (f"binlog_ignore_db={self.database}", "binlog.ignore.db")):
            self.server.settings.append(setting)
            self.server.restart(signal.SIGKILL)
            self.wait_for_state("failed")
            self.assertRegex(self.status()["last_error"], name)
            self.origin("DELETE FROM t LIMIT 1; UPDATE t SET n = n + 1")
            self.server.settings.remove(setting)
            self.server.restart()
            self.node.query("ALTER SOURCE db RESUME")
            self.assert_same("SELECT * FROM {}t")
            self.wait_for_state("running")

    def test_another_server(self):
        # Property: the source stops on a server with the same tables and another history, even a longer one.
        self.capture("t")
        old = self.server
        self.use_own_server()
        self.create_table(5)
        self.origin(*["UPDATE t SET n = n + 1"] * 10)
        old.stop(signal.SIGKILL)
        self.server.stop()
        self.server.port = old.port
        self.server.start()
        self.check_stop()

    def test_failover(self):
        # Property: the source skips a read-only host, and continues on it after its promotion with each change once. Fails if the
        # position is a file and an offset, or the new server causes a snapshot.
        replica, url = self.start_replica()
        replica.query("FLUSH BINARY LOGS")
        self.capture("t", url=url)
        readers = f"SELECT count(*) {READERS}"
        self.eventually(lambda: self.server.query(readers) + replica.query(readers), ["1", "0"])
        self.origin("INSERT INTO t VALUES (11, 0)")
        self.assert_complete("t")
        self.node.query("ALTER SOURCE db PAUSE")
        self.origin("UPDATE t SET n = 0 WHERE id = 1")
        self.eventually(replica.gtids, self.server.gtids())
        self.server.stop(signal.SIGKILL)
        self.node.query("ALTER SOURCE db RESUME")
        self.wait_for_state("retrying")
        self.server = replica
        replica.promote()
        self.origin("DELETE FROM t WHERE id = 2")
        self.assert_complete("t")
        self.node.restart()
        self.origin("INSERT INTO t VALUES (12, 0)")
        self.assert_complete("t")
        self.assertEqual(self.operations("t"), "r" * 10 + "cudc")

    def test_failover_that_loses_a_transaction(self):
        # Property: the source stops on a promoted replica that lacks a captured transaction, even if that has written more since.
        replica, url = self.start_replica()
        self.capture("t", url=url)
        replica.query("STOP REPLICA")
        self.origin("INSERT INTO t VALUES (11, 0)")
        self.assert_complete("t")
        self.node.stop(signal.SIGKILL)
        self.server.stop(signal.SIGKILL)
        self.server = replica
        replica.promote()
        self.origin(*["UPDATE t SET n = n + 1"] * 3)
        self.node.start()
        self.check_stop(url)
