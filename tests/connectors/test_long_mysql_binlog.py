"""What sessions can write to the binlog besides whole rows, and what they leave out of it."""

import signal

from mysql_source_support import MysqlSourceTest
from support.mysql import IS_MARIADB


class Sessions(MysqlSourceTest):
    def check_read_again(self, setting, *statements):
        """The table t must become equal, with a warning."""
        self.capture("t")
        self.origin(f"SET {setting}", *statements)
        self.wait_for_warning("again")
        self.assert_same("SELECT * FROM {}t")
        self.wait_for_state("running")
        self.origin("DELETE FROM t LIMIT 1")
        self.assert_same("SELECT * FROM {}t")

    def test_minimal_rows(self):
        # Property: partial rows cause a snapshot. Fails if a missing column becomes NULL, or the change is skipped.
        self.origin("CREATE TABLE t (id int PRIMARY KEY, n int, a text, b int DEFAULT 7)")
        self.origin("INSERT INTO t VALUES (1, 1, 'x', 1), (2, 2, 'y', 2), (3, 3, 'z', 3)")
        changes = "UPDATE t SET n = 5 WHERE id = 1; DELETE FROM t WHERE id = 2; INSERT INTO t (id, a) VALUES (4, 'w')"
        self.check_read_again("binlog_row_image = MINIMAL", changes)
        self.assertNotIn(None, [event["after"]["b"] for event in self.events("t") if event["after"]])

    def test_rows_without_blobs(self):
        self.origin("CREATE TABLE t (id int PRIMARY KEY, n int, a text); INSERT INTO t VALUES (1, 1, 'x'), (2, 2, 'y')")
        self.check_read_again("binlog_row_image = NOBLOB", "UPDATE t SET n = 5")

    def test_statements(self):
        self.create_table(5)
        changes = "UPDATE t SET n = n + 1; DELETE FROM t WHERE id = 2; INSERT INTO t VALUES (9, 9)"
        self.check_read_again("binlog_format = STATEMENT", changes)

    def test_statement_with_a_trigger(self):
        # Property: a statement need not name the table that it changes. Fails if only the statement's own table is read again.
        self.create_tables("t", "other")
        self.origin("CREATE TRIGGER copying AFTER INSERT ON other FOR EACH ROW INSERT INTO t VALUES (NEW.id, NEW.n)")
        self.check_read_again("binlog_format = STATEMENT", "INSERT INTO other VALUES (3, 3)")

    def test_statements_in_another_database(self):
        # Property: a statement causes a snapshot only if it can change a captured database. Fails if another application's
        # statements cause snapshots, or the default database is taken for that of each target.
        self.origin("CREATE DATABASE elsewhere")
        self.create_tables("t", "elsewhere.t")
        self.capture("t")
        here = f"{self.database}.t"
        self.origin(
            "SET binlog_format = STATEMENT",
            "UPDATE elsewhere.t SET n = 5; USE elsewhere; INSERT INTO t VALUES (3, 3); DELETE FROM t WHERE id = 3",
        )
        self.origin("INSERT INTO t VALUES (3, 3)")
        self.assert_complete("t")
        self.assertEqual(self.operations("t"), "rrc")
        for statement in (
            f"UPDATE {here} SET n = 6",
            f"UPDATE t AS a JOIN {here} AS b USING (id) SET b.n = 7",
            f"UPDATE t AS a, {here} AS b SET b.n = 8 WHERE a.id = b.id",
            f"DELETE t FROM {here} AS t WHERE id = 1",
            f"DELETE FROM t USING {here} AS t WHERE id = 2",
        ):
            self.server.query("SET binlog_format = STATEMENT", statement, database="elsewhere")
            self.assert_same("SELECT * FROM {}t")
            self.wait_for_state("running")

    def test_statement_with_a_function(self):
        self.create_tables("t")
        self.origin("CREATE FUNCTION bump() RETURNS int DETERMINISTIC BEGIN UPDATE t SET n = n + 1; RETURN 1; END")
        self.check_read_again("binlog_format = STATEMENT", "DO bump()")

    def test_load_data_as_a_statement(self):
        self.create_tables("t")
        file = self.server.directory / "rows.tsv"
        file.write_text("3\t3\n4\t4\n")
        self.check_read_again("binlog_format = STATEMENT", f"LOAD DATA INFILE '{file}' INTO TABLE t")

    def test_statement_in_a_transaction(self):
        # Property: readers do not see the part of a transaction that was logged as rows. Fails if its end counts as a cut.
        self.create_tables("t", "u")
        self.capture("t, u", ", snapshot_chunk_rows = 1")
        sums = self.record_results("sums", "SELECT sum(t.n - u.n) FROM db.t JOIN db.u USING (id)")
        self.eventually(sums, [0])
        as_rows = "UPDATE t SET n = n + length(uuid())"  # in the format MIXED, because uuid() is not deterministic
        self.origin("SET binlog_format = MIXED", f"BEGIN; {as_rows}; UPDATE u SET n = n + 36; COMMIT")
        self.origin("UPDATE t SET n = n + 500")
        self.eventually(lambda: sums()[-1], 1000)
        self.assertEqual(sums(), [0, 1000])

    def test_wrong_global_settings(self):
        # Property: the source stops, names the setting, and is exact after the fix. Fails if it takes snapshots without end.
        self.create_tables("t")
        self.capture("t")
        for name, wrong, right in (
            ("binlog_row_image", "MINIMAL", "FULL"),
            ("binlog_format", "STATEMENT", "ROW"),
            ("binlog_row_metadata", "MINIMAL", "FULL"),
        ):
            self.set_global(name, wrong)
            self.origin("UPDATE t SET n = n + 1")
            self.wait_for_state("failed")
            self.assertRegex(self.status()["last_error"], f"{name}.*{right}")
            self.server.query(f"SET GLOBAL {name} = {right}")
            self.node.query("ALTER SOURCE db RESUME")
            self.assert_same("SELECT * FROM {}t")
            self.wait_for_state("running")

    def test_rollbacks(self):
        # Property: rows that were rolled back never arrive. MariaDB logs them if the transaction has also done something that
        # it cannot undo. Fails if ROLLBACK TO or ROLLBACK in the binlog is ignored.
        self.create_tables("t")
        self.origin("CREATE TABLE flat (n int) ENGINE = MyISAM")
        self.capture("t")
        ids = self.record_results("ids", "SELECT max(id) FROM db.t")
        self.eventually(ids, [2])
        flat = "INSERT INTO flat VALUES (1)"  # MySQL allows this only at the start of a transaction
        for number, changes in enumerate(
            (
                "UPDATE t SET n = 3; SAVEPOINT s; INSERT INTO t VALUES (100, 0); ROLLBACK TO s",
                f"{flat}; UPDATE t SET n = 4; SAVEPOINT s; INSERT INTO t VALUES (101, 0); ROLLBACK TO s",
                f"{flat}; UPDATE t SET n = 5; SAVEPOINT a; DELETE FROM t; SAVEPOINT `b c`; INSERT t SET id = 102; ROLLBACK TO A",
                f"{flat}; INSERT INTO t VALUES (103, 0); CREATE TEMPORARY TABLE scratch (n int); ROLLBACK",
            ),
            3,
        ):
            self.origin(f"BEGIN; {changes}; INSERT INTO t VALUES ({number}, 0); COMMIT")
            self.assert_same("SELECT * FROM {}t")
            self.eventually(lambda: ids()[-1], number)
        self.assertEqual("ROLLBACK TO" in "".join(self.server.binlog_events()), IS_MARIADB)
        self.assertEqual(ids(), [2, 3, 4, 5, 6])

    def test_harmless_events(self):
        # Property: other events and other tables neither stop the source nor cause a snapshot. Fails if they count as unknown, or
        # the text of a statement that accompanies its rows is taken for a statement.
        self.create_tables("t")
        self.capture("t")
        annotate = "binlog_annotate_row_events" if IS_MARIADB else "binlog_rows_query_log_events"
        self.origin(
            f"SET {annotate} = ON; UPDATE t SET n = 3 WHERE id = 1",
            "FLUSH BINARY LOGS; FLUSH PRIVILEGES; FLUSH TABLES; ANALYZE TABLE t",
            "CREATE INDEX by_n ON t (n); ALTER TABLE t ALTER n SET DEFAULT 1, COMMENT 'DROP n'",
            "CREATE USER visitor; GRANT SELECT ON t TO visitor",
            "CREATE TABLE t2 LIKE t; INSERT INTO t2 SELECT * FROM t; ALTER TABLE t2 ADD t int; TRUNCATE t2; DROP TABLE t2",
            "CREATE TABLE copied AS SELECT * FROM t; CREATE VIEW v AS SELECT * FROM t; CREATE PROCEDURE p() DELETE FROM t",
            "CREATE TEMPORARY TABLE t (n int); INSERT INTO t VALUES (1); TRUNCATE t; DROP TABLE t",
            "CREATE TABLE odd (a text CHARACTER SET utf16, g geometry) ENGINE = MyISAM; INSERT INTO odd VALUES ('a', NULL)",
            "SET binlog_row_image = MINIMAL; UPDATE copied SET n = 9; SET binlog_row_image = FULL",
        )
        self.set_global("binlog_checksum", "NONE")
        self.origin("DELETE FROM t WHERE id = 2")
        self.assert_complete("t")
        self.node.restart()
        self.origin("INSERT INTO t VALUES (5, 5)")
        self.assert_complete("t")
        self.assertEqual(self.operations("t"), "rrudc")

    def test_forms_of_truncate(self):
        # Property: each spelling of TRUNCATE deletes the keys of its table only. Fails if a comment or a quote hides the name.
        self.create_tables("t", "kept")
        self.capture("t, kept")
        for number, statement in enumerate(
            (
                "truncate t",
                "/* kept */ TRUNCATE -- kept\n TABLE # kept\n `t`",
                f"USE mysql; TRUNCATE `{self.database}` . t",
                "SET sql_mode = 'ANSI_QUOTES'; TRUNCATE \"t\"",
                "/*!50000 TRUNCATE TABLE t */",
                *["SET STATEMENT lock_wait_timeout = 60 FOR TRUNCATE t", "TRUNCATE t WAIT 60"] * IS_MARIADB,
            ),
            10,
        ):
            self.origin(statement)
            self.origin(f"INSERT INTO t VALUES ({number}, 0)")
            self.assert_complete("t")
        self.assertEqual(self.operations("kept"), "rr")

    def test_several_gtid_origins(self):
        # Property: the position covers tagged GTIDs and gaps (MySQL) or several domains (MariaDB). Fails if a restart repeats or
        # skips their transactions, or takes them for another server.
        foreign = "3e11fa47-71ca-11e1-9e33-c80aa9429562"
        if IS_MARIADB:
            settings = ["gtid_domain_id = 7", "gtid_domain_id = 4294967295", "server_id = 5", "gtid_seq_no = {}000"]
        else:
            settings = ["gtid_next = 'AUTOMATIC:fix'", "gtid_next = 'AUTOMATIC:a_1'"]
            settings += [f"gtid_next = '{foreign}:{{}}0'", f"gtid_next = '{foreign}:tag:{{}}000000000000'"]
        self.create_tables("t")

        def write(turn):
            for number, setting in enumerate(settings):
                self.origin(f"SET {setting.format(turn)}", f"INSERT INTO t VALUES ({turn * 10 + number}, 0)")

        write(1)
        self.capture("t")
        write(2)
        self.assert_complete("t")
        self.node.stop(signal.SIGKILL)
        write(3)
        self.node.start()
        self.assert_complete("t")
        self.assertEqual(self.operations("t"), "r" * 6 + "c" * 8)

    if not IS_MARIADB:

        def test_partial_json(self):
            # Property: a partial update of a document causes a snapshot. Fails if it is skipped, or taken for the document.
            self.origin("CREATE TABLE t (id int PRIMARY KEY, j json)")
            self.origin(
                "INSERT INTO t SELECT i, JSON_OBJECT('a', 1, 'b', repeat('x', 200)) FROM (SELECT 1 AS i UNION SELECT 2) s"
            )
            self.check_read_again("binlog_row_value_options = PARTIAL_JSON", "UPDATE t SET j = JSON_SET(j, '$.a', 2)")
            self.assertIn("Update_rows_partial", "".join(self.server.binlog_events()))


class PreparedTransactions(MysqlSourceTest):
    def prepare(self, name, changes):
        """The transaction outlives its session."""
        self.origin(f"XA START {name}; {changes}; XA END {name}; XA PREPARE {name}")

    def finish(self, statement):
        """The server can need a moment to detach the transaction from a closed session."""
        self.eventually(lambda: self.origin(statement), [], ignoring=AssertionError)

    def test_prepared_before_the_source(self):
        # Property: a transaction arrives whose rows precede the source's first position. Fails if its XA COMMIT is ignored.
        self.create_tables("t")
        self.prepare("'early'", "UPDATE t SET n = 5 WHERE id = 1; INSERT INTO t VALUES (3, 3)")
        self.create_source("t")
        self.assert_same("SELECT * FROM {}t")
        self.finish("XA COMMIT 'early'")
        self.assert_same("SELECT * FROM {}t")

    def test_snapshot_and_new_table_while_prepared(self):
        # Property: prepared rows replace those of a later snapshot, also in a table that was not captured at XA PREPARE.
        self.create_tables("t", "u")
        self.capture("t")
        self.prepare("x'00ff', 'branch', 7", "UPDATE t SET n = 5 WHERE id = 1; DELETE FROM u WHERE id = 1")
        self.origin("INSERT INTO t VALUES (3, 3)")
        self.assert_same("SELECT * FROM {}t")
        self.create_source("t, u", verb="CREATE OR REPLACE")
        self.node.query("ALTER SOURCE db SNAPSHOT t")
        self.eventually(lambda: self.operations("t"), "rrcrrr")
        self.assert_same("SELECT * FROM {}u")
        self.finish("XA COMMIT x'00ff', 'branch', 7")
        self.assert_same("SELECT * FROM {}t")
        self.assert_same("SELECT * FROM {}u")

    def test_purged_while_prepared(self):
        # Property: the table is exact although the prepared rows are neither in memory nor in the binlog, and the server was
        # killed.
        self.use_own_server()
        self.create_tables("t")
        self.capture("t")
        self.prepare("'kept'", "INSERT INTO t VALUES (3, 3)")
        self.prepare("'undone'", "INSERT INTO t VALUES (4, 4)")
        self.origin("INSERT INTO t VALUES (5, 5)")
        self.assert_same("SELECT * FROM {}t")
        self.node.stop(signal.SIGKILL)
        self.server.restart(signal.SIGKILL)
        self.server.purge_binlog()
        self.node.start()
        self.origin("INSERT INTO t VALUES (6, 6)")
        self.assert_same("SELECT * FROM {}t")
        self.finish("XA ROLLBACK 'undone'; XA COMMIT 'kept'")
        self.assert_same("SELECT * FROM {}t")
        self.assertNotIn(4, [event["after"]["id"] for event in self.events("t")])
