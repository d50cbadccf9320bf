"""The MySQL source against a real server: changes, setup, schema changes and kills. test_long_mysql_*.py have further cases."""

import contextlib
import itertools
import random
import re
import signal
import threading

from mysql_source_support import LOGS_CASCADES, MysqlSourceTest
from support.mysql import IS_MARIADB, series
from support.node import IS_LONG

ACCOUNTS = 200


class Capturing(MysqlSourceTest):
    def test_changes(self):
        # Property: a view follows inserts, updates, key changes, deletes and TRUNCATE of named and matched tables, and the topic
        # has Debezium's events. Fails if a kind of change is lost, names keep their case, or the source writes to the database.
        self.origin(
            "CREATE TABLE Customers (Customer_ID int PRIMARY KEY, Country text, lowered text AS (lower(country)) VIRTUAL)",
            "CREATE TABLE orders (id int PRIMARY KEY, customer_id int, total decimal(10,2), twice int AS (id * 2) STORED)",
            "INSERT INTO Customers (customer_id, country) VALUES (1, 'DE'), (2, 'FR')",
            f"INSERT INTO orders (id, customer_id, total) SELECT i, 1 + i % 2, 1.25 FROM {series(1, 1000)}",
            "CREATE DATABASE other_db",
        )
        self.create_tables("other_db.t1", "other_db.tmp", "other_db.orders")
        self.server.create_user("app", "BY 'open sesame'")
        secret = self.node.work / "password"
        secret.write_text("open sesame\n")
        gtids = self.server.gtids()
        options = f", password = '${{file:{secret}}}', exclude_tables = 'other_db.tmp'"
        self.create_source("ORDERS, customers, other_db.t*", options, self.server.url(self.database, "app"))
        self.node.query(
            "CREATE MATERIALIZED VIEW revenue AS "
            "SELECT c.country, sum(o.total) FROM db.orders o JOIN db.customers c USING (customer_id) GROUP BY 1"
        )
        revenue = "SELECT * FROM revenue ORDER BY 1"
        self.expect(revenue, ["DE|625.00", "FR|625.00"])
        self.wait_for_state("running")
        self.assertEqual(self.server.gtids(), gtids)
        self.assertRegex(self.node.query("SHOW CONNECTORS")[0], r"^db\|source\|mysql\|running\|")
        relations = "SELECT table_name FROM information_schema.tables WHERE table_schema = 'db' ORDER BY 1"
        self.assertEqual(self.node.query(relations), ["customers", "orders", "t1"])

        self.origin(
            "UPDATE Customers SET country = 'IT' WHERE customer_id = 2",
            "UPDATE orders SET id = 5000, total = 2.25 WHERE id = 2",
            "TRUNCATE other_db.orders; REPLACE other_db.t1 VALUES (2, 5)",
            "DELETE FROM orders WHERE id = 1",
        )
        self.expect(revenue, ["DE|626.00", "IT|623.75"])
        self.assertEqual(self.node.query("SELECT * FROM db.customers ORDER BY 1"), ["1|DE", "2|IT"])
        self.assertEqual(self.node.query("SELECT n FROM db.t1 ORDER BY 1"), ["1", "5"])
        self.assertEqual(self.operations("orders"), "r" * 1000 + "dcd")
        created = self.events("orders")[-2]
        self.assertEqual(created["after"], {"id": 5000, "customer_id": 1, "total": 2.25, "twice": 10000})
        self.assertEqual([created["source"][name] for name in ("name", "db", "table")], ["db", self.database, "orders"])
        self.assertEqual(self.node.sink_records(self.topic("orders"))[-1], ('{"id":1}', None))
        self.assertEqual(self.node.sink_records("db.other_db.t1")[0][0], '{"id":1}')

        insert = "INSERT INTO orders (id, customer_id, total) VALUES"
        self.while_paused(f"{insert} (1, 1, 7)", "TRUNCATE orders", f"{insert} (4, 2, 9.90)")
        self.expect(revenue, ["IT|9.90"])
        self.node.query("DROP SOURCE db CASCADE")
        self.assertNotRegex(self.node.command("topic", "list", "--all"), r"\bdb\b")
        self.eventually(lambda: self.origin("SELECT count(*) FROM information_schema.processlist WHERE user = 'app'"), ["0"])

    def test_rejected_setups(self):
        # Property: an unsuitable server, table or user is rejected with its fix, and nothing is created. Fails if a source starts
        # that would miss changes, as those of a cascading foreign key.
        self.create_tables("good")
        self.origin(
            "CREATE TABLE keyless (n int); CREATE TABLE flat (id int PRIMARY KEY) ENGINE = MyISAM; CREATE VIEW seen AS SELECT 1",
            "CREATE TABLE wide (id int PRIMARY KEY, a text CHARACTER SET utf16)",
            "CREATE TABLE gbk (id int PRIMARY KEY, a text CHARSET gbk)",
        )
        for table, pattern in {
            "keyless": "keyless.*ADD PRIMARY KEY",
            "flat": "flat.*InnoDB",
            "wide": "wide.*utf16",
            "gbk": "gbk.*utf8mb4",
            "seen": "seen.*view",
            "absent": "absent.*does not exist",
            f"{self.database}.GOOD": "listed twice",
        }.items():
            self.assert_fails(pattern, f"good, {table}")
        for number, action in enumerate(("DELETE CASCADE", "DELETE SET NULL", "UPDATE CASCADE", "DELETE RESTRICT")):
            self.origin(f"CREATE TABLE c{number} (id int PRIMARY KEY, n int, FOREIGN KEY (n) REFERENCES good (id) ON {action})")
        for table in () if LOGS_CASCADES else ("c0", "c1", "c2"):
            self.assert_fails(f"{table}.*on_cascade = 'ignore'", table)
        self.assert_fails("on_cascade", "good", ", on_cascade = 'sometimes'")
        self.assert_fails("text_columns names a column that does not exist", "good", ", text_columns = 'good.x'")
        self.assertNotIn("hunter2", self.assert_fails("password", "good", url=self.server.url(self.database, "cdc:hunter2")))
        for name, wrong in (("binlog_format", "MIXED"), ("binlog_row_image", "MINIMAL"), ("binlog_row_metadata", "MINIMAL")):
            self.set_global(name, wrong)
            fix = re.search(rf"set ({name} = \w+) in its configuration", self.assert_fails(name, "good"))[1]
            self.server.query(f"SET GLOBAL {fix}")
        self.assertNotRegex(self.node.command("topic", "list", "--all"), r"\bdb\b")
        self.capture("good, c3")
        self.create_source("good, c0", ", on_cascade = 'ignore'", verb="CREATE OR REPLACE")
        self.origin("INSERT INTO c0 VALUES (1, 1)")
        self.assert_same("SELECT * FROM {}c0")

    def test_schema_changes(self):
        # Property: a new column has its default in old rows after REFRESH, and a dropped one stops only its table. Fails if rows
        # that changed without events remain outdated, or another table waits.
        self.create_tables("t", "other")
        self.capture("t, other")
        self.origin("ALTER TABLE t ADD b int DEFAULT 7 FIRST", "INSERT INTO t VALUES (8, 3, 3)")
        self.wait_for_warning(f"column b of table {self.database}.t is new")
        self.assert_same("SELECT id, n FROM {}t")
        self.node.query("ALTER SOURCE db REFRESH")
        self.assert_complete("t", "id, n, b")
        self.origin("ALTER TABLE t DROP n", "INSERT INTO t VALUES (9, 4)", "UPDATE other SET n = 5")
        self.wait_for_warning(f"table {self.database}.t has stopped: column n was dropped")
        self.assert_complete("other")
        self.node.query("ALTER SOURCE db REFRESH")
        self.assert_complete("t", "id, b")
        self.assertEqual(self.operations("other"), "rruu")

    def test_two_migrations_while_down(self):
        # Property: each event is decoded with the columns of its time. Fails if the current positions, signs or labels are used.
        self.origin("CREATE TABLE t (id int PRIMARY KEY, a int, b int, e enum('x', 'y'))")
        self.capture("t")
        self.node.stop(signal.SIGKILL)
        insert = "INSERT INTO t (id, a, b, e) VALUES"
        self.origin(
            f"{insert} (1, -10, 100, 'x'); DELETE FROM t",
            "ALTER TABLE t MODIFY a smallint unsigned AFTER b, MODIFY e enum('y', 'x')",
            f"{insert} (2, 65535, 200, 'x')",
            "ALTER TABLE t MODIFY a int FIRST, MODIFY e enum('z', 'y', 'x') AFTER id",
            f"{insert} (3, -30, 300, 'x')",
        )
        self.node.start()
        self.assert_complete("t", "id, a, b, e")
        created = [[event["after"][name] for name in ("id", "a", "b", "e")] for event in self.events("t") if event["op"] == "c"]
        self.assertEqual(created, [[1, -10, 100, "x"], [2, 65535, 200, "x"], [3, -30, 300, "x"]])

    def test_xa(self):
        # Property: prepared rows appear at XA COMMIT, once, and never after XA ROLLBACK, also if Weir is killed in between. Fails
        # if they are written at XA PREPARE, or if the stored position is after rows that were only in memory.
        self.create_tables("t")
        self.capture("t")
        with self.session() as kept, self.session() as undone:
            for marker, is_killed in ((10, False), (20, True)):
                for session, name, row in ((kept, "kept", marker + 1), (undone, "undone", marker + 2)):
                    session.query(f"XA START '{name}'; INSERT INTO t VALUES ({row}, 0); XA END '{name}'; XA PREPARE '{name}'")
                self.origin(f"INSERT INTO t VALUES ({marker}, 0)")
                self.assert_same("SELECT * FROM {}t")
                if is_killed:
                    self.node.restart()
                undone.query("XA ROLLBACK 'undone'")
                kept.query("XA COMMIT 'kept'")
                self.assert_same("SELECT * FROM {}t")
        self.origin("XA START 'one'; INSERT INTO t VALUES (30, 0); XA END 'one'; XA COMMIT 'one' ONE PHASE")
        self.assert_same("SELECT * FROM {}t")
        self.assertEqual([event["after"]["id"] for event in self.events("t")], [1, 2, 10, 11, 20, 21, 30])

    def test_compression(self):
        # Property: compressed changes and a compressed TRUNCATE arrive as events. Fails if they are skipped, or cause a snapshot.
        self.origin("CREATE TABLE t (id int PRIMARY KEY, a text)")
        self.capture("t")
        if IS_MARIADB:
            self.set_global("log_bin_compress", "ON")
            self.set_global("log_bin_compress_min_len", 10)
        with self.session() as session:
            if not IS_MARIADB:
                session.query("SET binlog_transaction_compression = ON")
            session.query(f"INSERT INTO t VALUES (0, repeat('a', 500)); TRUNCATE TABLE t /* {'a' * 500} */")
            session.query(f"BEGIN; INSERT INTO t SELECT i, repeat('b', 500) FROM {series(1, 300)}")
            session.query("UPDATE t SET a = concat(a, 'c') WHERE id <= 2; DELETE FROM t WHERE id = 3; COMMIT")
        self.assertRegex("".join(self.server.binlog_events()), "Update_rows_compressed|Transaction_payload")
        self.assert_complete("t")
        self.assertEqual(self.operations("t"), "cd" + "c" * 300 + "uud")

    @contextlib.contextmanager
    def transfers(self):
        """Each moves money between two tables, and is entered in a third. Some change the case of a key."""
        has_ended, errors = threading.Event(), []

        def transfer(seed):
            choose = random.Random(seed)
            try:
                with self.session() as session:
                    while not has_ended.wait(0.003):
                        amount, payer, payee = (choose.randint(1, ACCOUNTS) for _ in range(3))
                        case = choose.choice(("upper", "lower"))
                        session.query(
                            f"BEGIN; UPDATE debit SET n = n - {amount}, id = {case}(id) WHERE id = 'a{payer}';"
                            f"UPDATE credit SET n = n + {amount} WHERE id = {payee}; INSERT INTO entries VALUES (); COMMIT"
                        )
            except AssertionError as error:
                errors.append(error)

        threads = [threading.Thread(target=transfer, args=(seed,)) for seed in range(2)]
        for thread in threads:
            thread.start()
        try:
            yield
        finally:
            has_ended.set()
            for thread in threads:
                thread.join()
        self.assertEqual(errors, [])

    def test_transfers(self):
        # Property: the sum of all accounts is constant for a reader, through snapshots and kills, and no change is repeated.
        # Fails if a chunk overwrites a later change, a cut is inside a transaction, or a restart repeats or skips one.
        self.create_table(ACCOUNTS, "credit")
        self.origin(
            "CREATE TABLE debit (id varchar(9) PRIMARY KEY, n int); INSERT INTO debit SELECT concat('a', id), -n FROM credit",
            "CREATE TABLE entries (id serial PRIMARY KEY)",
        )
        with self.transfers():
            self.create_source("entries, debit, credit", ", snapshot_chunk_rows = 10")
            both = "SELECT n FROM db.debit UNION ALL SELECT n FROM db.credit"
            sums = self.record_results("sums", f"SELECT sum(n) FROM ({both}) accounts")
            for table in itertools.islice(itertools.cycle(("debit", "credit")), 12 if IS_LONG else 2):
                self.eventually(lambda: self.status()["records"] > 50)
                self.node.restart()
                self.wait_for_state("running")
                self.eventually(sums)
                self.node.query(f"ALTER SOURCE db SNAPSHOT {table}")
        self.origin("INSERT INTO credit VALUES (0, 1000000)")
        self.eventually(lambda: sums()[-1], 1000000)
        self.assertEqual(sums(), [0, 1000000])
        for table in ("debit", "credit", "entries"):
            self.assert_complete(table)
        created = [event["after"]["id"] for event in self.events("entries") if event["op"] == "c"]
        self.assertEqual(len(created), len(set(created)))
        self.assertRegex(self.operations("entries"), "^[rc]*c$")
