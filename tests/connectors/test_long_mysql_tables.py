"""Migrations of the tables of a MySQL source, patterns, column lists, event times, saved versions and copies."""

import re
import signal

from mysql_source_support import LOGS_CASCADES, MysqlSourceTest
from support.mysql import IS_MARIADB, series
from support.server import ROOT
from support.waiting import Failure


class Migrations(MysqlSourceTest):
    def check_migrations(self, *migrations):
        """A reader of sum(t.n) must see the result of each migration, and nothing else. No row is written after them."""
        self.capture("t", ", snapshot_chunk_rows = 2")
        total = "SELECT CAST(sum(n) * 100 AS decimal(12,0)) FROM {}t"
        sums = self.record_results("sums", total.format("db."))
        expected = []
        for migration in ("DO 0", *migrations):
            expected += map(int, self.origin(migration, total.format("")))
            self.eventually(sums, expected, what=lambda migration=migration: f"{migration}\n{self.status()}")
            self.assert_same("SELECT id FROM {}t")

    def test_rewritten_values(self):
        # Property: DDL that changes values causes a snapshot, during which readers keep their result. Fails if it is missed
        # because the columns are the same afterwards, or a reader sees old and new rows together.
        self.origin(f"CREATE TABLE t (id int PRIMARY KEY, n decimal(6,2)); INSERT INTO t SELECT i, i + 0.26 FROM {series(1, 30)}")
        self.check_migrations(
            "ALTER TABLE t MODIFY n decimal(6,1)",
            "alter /* c */ table `t` CHANGE n n decimal(6,0); ALTER TABLE t MODIFY n decimal(6,2)",
            "ALTER TABLE t DROP n, ADD n decimal(6,2) DEFAULT 7",
            f"USE mysql; ALTER TABLE {self.database}.t DROP COLUMN n, ADD COLUMN n decimal(6,2) DEFAULT 8; USE {self.database}",
        )

    def test_replaced_tables(self):
        # Property: the relation follows the name, as tools for online migrations need. Fails if rows of the old table remain.
        self.create_table(30)
        for name, rows in (("new", 20), ("newer", 10)):
            self.create_table(rows, name)
        self.check_migrations(
            "RENAME TABLE t TO old, new TO t; DELETE FROM old WHERE id < 5",
            "RENAME TABLE t TO spare, old TO t, spare TO old",
            "DROP TABLE old, t; ALTER TABLE newer RENAME TO t",
            *["CREATE OR REPLACE TABLE t (id int PRIMARY KEY, n int) SELECT 1 AS id, 5 AS n"] * IS_MARIADB,
        )

    def test_partitions(self):
        # Property: rows that leave or enter with a partition are noticed, also in a table that the statement names second.
        ranges = ", ".join(f"PARTITION p{number} VALUES LESS THAN ({number + 1}1)" for number in range(3))
        self.create_table(30, suffix=f"PARTITION BY RANGE (id) ({ranges})")
        self.create_table(5, "spare")
        self.check_migrations(
            "ALTER TABLE t EXCHANGE PARTITION p0 WITH TABLE spare",
            "ALTER TABLE t TRUNCATE PARTITION p1",
            "UPDATE t SET id = 15, n = 0 WHERE id = 1",
            "ALTER TABLE t DROP PARTITION p2",
        )
        self.create_source("t, spare", verb="CREATE OR REPLACE")
        self.assert_complete("spare")
        self.origin("ALTER TABLE t EXCHANGE PARTITION p0 WITH TABLE spare")
        self.assert_complete("spare")

    def test_changed_texts(self):
        # Property: DDL that changes texts, or deletes duplicates, causes a snapshot.
        self.origin(
            "CREATE TABLE t (id int PRIMARY KEY, a varchar(9), b int)",
            "INSERT INTO t VALUES (1, 'ü😀 ', NULL), (2, 'long text', 0)",
        )
        self.capture("t")
        for change in (
            "TABLE t MODIFY a char(9)",
            "TABLE t CONVERT TO CHARACTER SET latin1",
            "TABLE t MODIFY a varchar(4)",
            "TABLE t MODIFY b int NOT NULL",
            *["IGNORE TABLE t ADD UNIQUE (b)"] * IS_MARIADB,
            "TABLE t MODIFY a enum('x', 'long')",
        ):
            self.origin("SET sql_mode = ''", f"ALTER {change}")
            self.assert_same("SELECT * FROM {}t")

    def test_columns_that_exchange_their_names(self):
        self.origin("CREATE TABLE t (id int PRIMARY KEY, n int, m int)", f"INSERT INTO t SELECT i, i, -i FROM {series(1, 30)}")
        self.check_migrations("ALTER TABLE t RENAME COLUMN n TO m, RENAME COLUMN m TO n")

    def test_recreated_database(self):
        self.create_table(30)
        self.capture("t")
        recreate = f"DROP DATABASE {self.database}; CREATE DATABASE {self.database}; USE {self.database}"
        self.while_paused(recreate, "CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (50, 0)")
        self.assert_complete("t")

    def test_stops(self):
        # Property: a migration stops only its table, whose readers keep their result, until the remedy of its message. Fails if
        # another table waits, also after a restart, or a view gets NULL or a rounded value.
        tables = ("renamed", "retyped", "rekeyed", "unkeyed", "dropped", "flat", "other")
        self.create_tables(*tables)
        self.capture(", ".join(tables))
        self.node.query("CREATE MATERIALIZED VIEW v AS SELECT sum(r.n + o.n) FROM db.retyped r JOIN db.other o USING (id)")
        self.expect("SELECT * FROM v", ["6"])
        self.origin(
            "ALTER TABLE renamed RENAME COLUMN n TO m; ALTER TABLE retyped MODIFY n decimal(5,1); DROP TABLE dropped",
            "ALTER TABLE rekeyed DROP PRIMARY KEY, ADD PRIMARY KEY (n); ALTER TABLE unkeyed DROP PRIMARY KEY",
            "ALTER TABLE flat ENGINE = MyISAM; UPDATE flat SET n = 5; UPDATE unkeyed SET id = 1; UPDATE rekeyed SET id = 1",
            "UPDATE retyped SET n = 1.5; UPDATE renamed SET m = 5; UPDATE other SET n = 5",
        )
        for _ in range(2):
            for table in tables[:-1]:
                self.wait_for_warning(f"table {self.database}.{table} has stopped")
            self.assert_complete("other")
            self.eventually(lambda: "REFRESH" in self.node.psql("SELECT * FROM v").stderr)
            self.assertEqual(self.node.query("SELECT * FROM v"), ["6"])
            self.node.restart()
        self.origin(
            "CREATE TABLE dropped (id int PRIMARY KEY, n int); INSERT INTO dropped VALUES (7, 7)",
            "ALTER TABLE flat ENGINE = InnoDB",
            "DELETE FROM unkeyed WHERE n = 1; ALTER TABLE unkeyed ADD PRIMARY KEY (id)",
        )
        self.node.query("ALTER SOURCE db REFRESH")
        self.expect("SELECT * FROM v", ["13.0"])
        if any("rekeyed has stopped" in warning for warning in self.status()["warnings"]):
            self.wait_for_warning("add it again")
            self.create_source(", ".join(table for table in tables if table != "rekeyed"), verb="CREATE OR REPLACE")
            self.create_source(", ".join(tables), verb="CREATE OR REPLACE")
        for table in tables:
            self.assert_complete(table)
        self.assertEqual(self.operations("other"), "rruu")

    def test_wider_key(self):
        # Property: a key continues with another integer type, and its old rows are still replaced and deleted.
        self.create_tables("t")
        self.capture("t")
        self.origin("ALTER TABLE t MODIFY id bigint; DELETE FROM t WHERE id = 1; INSERT INTO t VALUES (5000000000, 0)")
        self.wait_for_warning("REFRESH")
        self.node.query("ALTER SOURCE db REFRESH")
        self.assert_complete("t")

    def test_value_that_needs_the_wider_type(self):
        # Property: a widened table continues until a value does not fit its relation, and then stops until REFRESH. Fails if that
        # record is skipped, so that a reader sees the rest of its transaction.
        self.origin("CREATE TABLE t (id int PRIMARY KEY, n int, d decimal(4,2)); INSERT INTO t VALUES (1, 0, 0), (2, 0, 0)")
        self.capture("t")
        for column, kind, large in (("n", "bigint", 2**31), ("d", "decimal(9,2)", 100)):
            sums = self.record_results(f"sums_{column}", f"SELECT sum({column})::bigint FROM db.t")
            self.eventually(sums, [0])
            self.origin(f"ALTER TABLE t MODIFY {column} {kind}; UPDATE t SET {column} = 1 WHERE id = 1")
            self.eventually(sums, [0, 1])
            self.origin(
                f"BEGIN; UPDATE t SET {column} = 2 - {large} WHERE id = 1; UPDATE t SET {column} = {large} WHERE id = 2; COMMIT"
            )
            self.wait_for_warning(f"table {self.database}.t has stopped")
            self.node.query("ALTER SOURCE db REFRESH")
            self.assert_complete("t")
            self.eventually(lambda sums=sums: sums()[-1], 2)
            self.assertEqual(set(sums()), {0, 1, 2})

    def test_later_cascade(self):
        # Property: a cascading foreign key that is added later stops its table, unless the server logs its changes. Fails if
        # the deleted rows stay without a warning.
        self.create_tables("parent", "child")
        self.capture("parent, child")
        self.origin(
            "ALTER TABLE child ADD FOREIGN KEY (n) REFERENCES parent (id) ON DELETE CASCADE; DELETE FROM parent WHERE id = 1"
        )
        if LOGS_CASCADES:
            self.assert_complete("child")
        else:
            self.wait_for_warning("on_cascade")
        self.assert_complete("parent")
        self.create_source("parent, child", ", on_cascade = 'ignore'", verb="CREATE OR REPLACE")
        self.assert_same("SELECT * FROM {}child")
        self.origin("DELETE FROM parent")
        self.node.query("ALTER SOURCE db SNAPSHOT child")
        self.assert_same("SELECT * FROM {}child")

    def test_warn(self):
        # Property: with on_schema_change = 'warn', a view continues with a warning until the snapshot.
        self.create_tables("t")
        self.capture("t", ", on_schema_change = 'warn'")
        self.node.query("CREATE MATERIALIZED VIEW v AS SELECT sum(n) FROM db.t")
        self.origin("ALTER TABLE t DROP n, ADD n int DEFAULT 0; INSERT INTO t VALUES (3, 1)")
        self.expect("SELECT * FROM v", ["4"])
        self.assertIn("ALTER SOURCE db SNAPSHOT t", self.node.psql("SELECT * FROM v").stderr)
        self.node.query("ALTER SOURCE db SNAPSHOT t")
        self.expect("SELECT * FROM v", ["1"])
        self.eventually(lambda: self.node.psql("SELECT * FROM v").stderr, "")


class Selection(MysqlSourceTest):
    def assert_not_stored(self, secret):
        self.node.stop(signal.SIGTERM)
        self.assertEqual([path for path in self.node.work.rglob("*") if path.is_file() and secret in path.read_bytes()], [])

    def test_patterns(self):
        # Property: later matches are announced and added by REFRESH, and a relation keeps its table. Fails if z.a becomes db.a.
        self.origin("CREATE DATABASE z; CREATE TABLE a_log (n int); CREATE VIEW a_view AS SELECT 1")
        self.create_tables("a", "b", "z.a")
        self.origin("DELETE FROM z.a WHERE id = 1")
        self.assert_fails("a_log, which matches a pattern", "a*")
        self.assert_fails("no table", "x*")
        self.create_source("A*", ", exclude_tables = '*_LOG'")
        self.create_tables("a2")
        self.create_source("z.a, a*", ", exclude_tables = '*_log'", verb="CREATE OR REPLACE")
        self.assert_complete("a")
        self.assert_complete("a2")
        self.expect("SELECT * FROM db.z_a", ["2|2"])
        self.origin("RENAME TABLE a2 TO a3")
        self.wait_for_warning(f"not captured: {self.database}.a3; run ALTER SOURCE db REFRESH")
        self.assertIn(f'topic "{self.topic("a2")}" is deleted', self.node.psql("ALTER SOURCE db REFRESH").stderr)
        self.assert_complete("a3")

    def test_names_that_differ_in_case(self):
        # Property: two tables that would have one relation are not mixed. Fails if a change of one reaches the other's topic.
        self.create_tables("t")
        self.capture("t")
        self.origin(
            "CREATE TABLE T (id int PRIMARY KEY, n int); INSERT INTO T VALUES (9, 9); TRUNCATE T; INSERT INTO T VALUES (8, 8)"
        )
        self.origin("INSERT INTO t VALUES (3, 3)")
        self.assert_same("SELECT * FROM {}t")

    def test_backticks(self):
        # Property: the lists of the options accept names as MySQL quotes them. Fails if a quoted comma, dot or star is special.
        self.origin("CREATE TABLE `a,b.c*` (id int PRIMARY KEY, `e``mail` text, `order` date)")
        self.origin("INSERT INTO `a,b.c*` VALUES (1, 'ada@example', '2026-01-02')")
        self.create_tables("`a,b.cd`")
        self.capture(f"`{self.database}`.`a,b.c*`", ", exclude_columns = '`a,b.c*`.`e``mail`', text_columns = '`a,b.c*`.`order`'")
        self.expect('SELECT *, length("order") FROM db."a,b.c*"', ["1|2026-01-02|10"])
        self.assertEqual(len(self.node.query("DESCRIBE db")), 1)

    def test_unique_key(self):
        # Property: a unique key serves as the key only if its columns are NOT NULL. Fails if rows with NULL replace each other.
        self.origin("CREATE TABLE t (n int, id int NOT NULL UNIQUE); CREATE TABLE nullable (id int UNIQUE)")
        self.origin("INSERT INTO t VALUES (1, 1), (2, 2)")
        self.assert_fails("nullable.*ADD PRIMARY KEY", "nullable")
        self.capture("t")
        self.origin("UPDATE t SET n = 5 WHERE id = 1; DELETE FROM t WHERE id = 2")
        self.assert_complete("t")

    def test_invisible_columns(self):
        self.origin("CREATE TABLE t (id int INVISIBLE DEFAULT 0, n int, v int AS (n) VIRTUAL, m int, PRIMARY KEY (id))")
        self.origin("INSERT INTO t (id, n, m) VALUES (1, 2, 3)")
        self.capture("t")
        self.origin("INSERT INTO t (id, n, m) VALUES (4, 5, 6)")
        self.expect("SELECT * FROM db.t ORDER BY 1", ["1|2|3", "4|5|6"])

    def test_hidden_index_columns(self):
        # Property: the columns that the server adds for an index are in the binlog, but in no relation and no warning.
        index = "UNIQUE (a)" if IS_MARIADB else "INDEX ((length(a)))"
        self.origin(f"CREATE TABLE t (id int PRIMARY KEY, a text, {index}); INSERT INTO t VALUES (1, 'x')")
        self.capture("t")
        self.origin("INSERT INTO t VALUES (2, 'y')")
        self.assert_complete("t")
        self.assertEqual([event["after"] for event in self.events("t")], [{"id": 1, "a": "x"}, {"id": 2, "a": "y"}])

    def test_column_lists(self):
        # Property: an excluded value is in no file of the node, whatever its column is called. Fails if exclusion follows names.
        for table in "tu":
            self.origin(f"CREATE TABLE {table} (id int PRIMARY KEY, Mail text, note text)")
            self.origin(f"INSERT INTO {table} VALUES (1, 'ada@example', 'x')")
        self.assert_fails("does not exist: t.mial", "t", ", exclude_columns = 't.mial'")
        self.assert_fails("key has the excluded column id", "t", ", columns = 't.note'")
        self.capture("t, u", ", exclude_columns = 't.MAIL', columns = 'u.id, u.note'")
        for table in "tu":
            alter, update = f"ALTER TABLE {table}", f"UPDATE {table} SET id = id + 1"
            self.origin(update)
            self.assert_complete(table, "id, note")
            swap = f"{alter} RENAME COLUMN mail TO note, RENAME COLUMN note TO mail"
            self.while_paused(swap, update, swap, f"{alter} CHANGE mail contact text AFTER note", update)
            self.assert_same(f"SELECT id FROM {{}}{table}")  # REFRESH is rejected until the source has read the new name
            self.node.restart()
            self.node.query("ALTER SOURCE db REFRESH")
            self.assert_complete(table, "id, note")
        self.origin("ALTER TABLE t ADD copy text; UPDATE t SET copy = contact, note = 'y'")
        self.assert_complete("t", "id, note")
        self.origin("ALTER TABLE u DROP note; ALTER TABLE u RENAME COLUMN contact TO note; UPDATE u SET id = 9")
        self.wait_for_warning(f"table {self.database}.u has stopped")
        self.node.psql("ALTER SOURCE db REFRESH", "ALTER SOURCE db SNAPSHOT u")  # may be rejected
        self.origin("UPDATE u SET id = 10; UPDATE t SET id = 10")
        self.assert_complete("t", "id, note")
        self.assertNotIn("ada@", str(self.events("t") + self.events("u")))
        self.assert_not_stored(b"ada@")

    def test_excluded_column_renamed_ahead_of_the_stream(self):
        # Property: a snapshot does not read an excluded column under a captured name, although the stream has not yet reached the
        # rename. Fails if the snapshot trusts the names that the source knows.
        self.origin("CREATE TABLE t (id int PRIMARY KEY, mail text, note text); CREATE TABLE busy (id int PRIMARY KEY)")
        self.origin(f"INSERT INTO t SELECT i, 'ada@example', 'x' FROM {series(1, 2000)}")
        self.create_source("t, busy", ", exclude_columns = 't.mail', snapshot_chunk_rows = 5")
        self.eventually(lambda: self.status()["records"] > 0, poll_seconds=(0.01, 0.01))
        swap = "ALTER TABLE t RENAME COLUMN mail TO note, RENAME COLUMN note TO mail"
        self.while_paused(f"INSERT INTO busy SELECT i FROM {series(1, 50000)}", swap)
        self.wait_for_warning(f"table {self.database}.t has stopped")
        self.origin(swap, "INSERT INTO busy VALUES (0)")
        self.assert_same("SELECT min(id) FROM {}busy")
        self.create_source("t, busy", ", exclude_columns = 't.mail'", verb="CREATE OR REPLACE")
        self.assert_complete("t", "id, note")
        self.assertNotIn("ada@", str(self.events("t")))

    def test_exclusions_of_a_replaced_table(self):
        # Property: a copy inherits the exclusions, and its new columns need a decision. Fails if REFRESH captures the address.
        self.origin("CREATE TABLE t (id int PRIMARY KEY, mail text); INSERT INTO t VALUES (1, 'ada@example')")
        self.capture("t", ", exclude_columns = 't.mail'")
        swap = "CREATE TABLE n LIKE t; INSERT INTO n SELECT * FROM t; {}; RENAME TABLE t TO o, n TO t; DROP TABLE o"
        self.origin(swap.format("DO 0"), "UPDATE t SET id = 2")
        self.assert_complete("t", "id")
        self.origin(swap.format("ALTER TABLE n RENAME COLUMN mail TO contact, ADD mail text"), "UPDATE t SET id = 3")
        self.assert_same("SELECT id FROM {}t")
        self.assertRaisesRegex(Failure, "contact", self.node.query, "ALTER SOURCE db REFRESH")
        self.create_source("t", ", exclude_columns = 't.mail, t.contact'", verb="CREATE OR REPLACE")
        self.origin("UPDATE t SET id = 4")
        self.assert_complete("t", "id")
        self.assertNotIn("ada@", str(self.events("t")))
        self.assert_not_stored(b"ada@")

    def test_refresh_before_the_stream_has_the_migration(self):
        # Property: a REFRESH of a paused source is rejected, or captures no excluded value. Fails if it decides by current names.
        rename = "RENAME COLUMN mail TO contact, ADD mail text"
        migrations = {
            "renamed": f"ALTER TABLE renamed {rename}",
            "replaced": "CREATE TABLE n LIKE replaced; INSERT INTO n SELECT * FROM replaced;"
            f"ALTER TABLE n {rename}; RENAME TABLE replaced TO o, n TO replaced",
        }
        for table, migration in migrations.items():
            self.origin(f"CREATE TABLE {table} (id int PRIMARY KEY, mail text); INSERT INTO {table} VALUES (1, 'ada@example')")
            self.capture(table, f", exclude_columns = '{table}.mail'")
            self.node.query("ALTER SOURCE db PAUSE")
            self.origin(migration, f"UPDATE {table} SET id = 2")
            self.node.psql("ALTER SOURCE db REFRESH")
            self.node.query("ALTER SOURCE db RESUME")
            self.eventually(
                lambda table=table: '{"id":2}' in dict(self.node.sink_records(self.topic(table))) or self.status()["warnings"]
            )
            self.eventually(lambda: self.status()["state"] == "running" and self.status()["lag_bytes"] == 0, what=self.status)
            self.assertNotIn("ada@", str(self.events(table)), table)
            self.node.query("DROP SOURCE db")

    def test_excluded_value_in_a_statement(self):
        # Property: the warning about a statement does not quote it. Fails if an excluded value reaches the log or the status.
        self.origin("CREATE TABLE t (id int PRIMARY KEY, mail text)")
        self.capture("t", ", exclude_columns = 't.mail'")
        self.origin("SET binlog_format = STATEMENT", "INSERT INTO t VALUES (1, 'ada@example')")
        self.assert_same("SELECT id FROM {}t")
        self.assertNotIn("ada@", str(self.status()))
        self.assert_not_stored(b"ada@")


class Readers(MysqlSourceTest):
    def test_manual(self):
        # Property: the manual's user and source work as they are written.
        manual = (ROOT / "docs/mysql-source.md").read_text()
        self.server, self.database = self.start_mysql(), "shop"
        self.server.query("CREATE DATABASE shop", *re.findall(r"(?m)^    ((?:CREATE USER|GRANT) .*);", manual))
        self.origin(
            "CREATE TABLE customers (customer_id int PRIMARY KEY, country text); INSERT INTO customers VALUES (1, 'DE')",
            "CREATE TABLE orders (id int PRIMARY KEY, customer_id int, total decimal(10,2))",
        )
        (self.node.work / "shop.properties").write_text("password=...\n")
        example = re.search(r"```sql\n(.*?)```", manual, re.DOTALL)[1]
        self.node.query(example.replace("@db/", f"@127.0.0.1:{self.server.port}/").replace("/etc/weir", str(self.node.work)))
        self.origin("INSERT INTO orders VALUES (1, 1, 9.90)")
        self.eventually(lambda: self.node.query("SELECT * FROM revenue"), ["DE|9.90"])

    def test_watermark(self):
        # Property: the watermark options close windows. Fails if they are ignored or not validated.
        self.origin("CREATE TABLE t (id int PRIMARY KEY, At timestamp NULL)")
        self.assert_fails("must be of type timestamptz", "t", ", watermark_columns = 't.id'")
        self.capture("t", ", watermark_columns = 't.at', watermark_delay = '1 hour', idle_timeout = 'never'")
        self.node.query(
            "CREATE MATERIALIZED VIEW hourly AS SELECT window_start, count(*) AS n "
            "FROM TUMBLE(db.t, at, INTERVAL '1 hour') GROUP BY 1 EMIT ON WINDOW CLOSE"
        )
        self.origin("INSERT INTO t VALUES (1, '2020-01-01 01:00'), (2, '2020-01-01 02:10'), (3, '2020-01-01 03:30')")
        self.expect("SELECT * FROM hourly", ["2020-01-01 00:00:00+00|1"])

    def test_versions_begin_at_their_commit(self):
        # Property: each order of an outage gets the price of its time. Fails if a change is dated by its capture.
        self.create_table(1, "prices")
        self.origin(
            "CREATE TABLE orders (id int PRIMARY KEY, at timestamp(6) DEFAULT now(6))",
            "INSERT INTO orders VALUES (0, '2020-01-01')",
        )
        self.capture("orders, prices")
        self.node.stop(signal.SIGKILL)
        for number, change in enumerate(("UPDATE prices SET n = 20", "TRUNCATE prices", "INSERT INTO prices VALUES (1, 40)"), 1):
            # MariaDB logs whole seconds.
            self.origin("DO sleep(1.1)", change, f"DO sleep(0.01); INSERT INTO orders (id) VALUES ({number})")
        self.node.start()
        priced = (
            "SELECT o.id, p.n FROM db.orders o LEFT JOIN db.prices FOR SYSTEM_TIME AS OF o.at p ON p.id = o.id * 0 + 1 ORDER BY 1"
        )
        self.expect(priced, ["0|1", "1|20", "2|", "3|40"])

    def load(self, view, *options):
        file = self.node.work / "shop.sql"
        file.write_text(f"CREATE {self.source('t')}; {view}")
        return self.node.run("sql", "load", file, *options)

    def test_saved_version(self):
        # Property: a saved version follows the table, also through a snapshot and a kill, and is exact when it returns.
        self.create_tables("t")
        view = "CREATE MATERIALIZED VIEW v AS SELECT sum(n) FROM db.t"
        self.load(view)
        self.expect("SELECT * FROM v", ["3"])
        self.load("", "--yes")
        self.assertIn("saved version", "".join(self.node.query("SHOW JOBS")))
        self.origin("ALTER TABLE t DROP n, ADD n int DEFAULT 10; INSERT INTO t VALUES (3, 3)")
        self.node.restart()
        self.assert_complete("t")
        self.assertIn("is restored from a saved version", self.load(view).stderr)
        self.expect("SELECT * FROM v", ["23"])

    def test_copy_in_a_schema(self):
        # Property: a copy of a file reads the existing source, and never opens, changes or drops one of its own.
        self.create_tables("t")
        view = "CREATE MATERIALIZED VIEW v AS SELECT sum(n) * {} FROM db.t"
        self.assertRaisesRegex(Failure, '"db"', self.load, view.format(100), "--schema", "dev")
        self.load(view.format(1))
        self.load(view.format(100), "--schema", "dev")
        self.expect("SELECT * FROM v, dev.v AS copied", ["3|300"])
        self.assertEqual([line.partition("|")[0] for line in self.node.query("SHOW CONNECTORS")], ["db"])
        for statement in ("ALTER SOURCE public.db PAUSE", "ALTER SOURCE public.db SNAPSHOT t", "DROP SOURCE public.db CASCADE"):
            self.assertRaisesRegex(Failure, "isolated load", self.node.command, "sql", "load", "--schema", "dev", "-e", statement)
        (self.node.work / "shop.sql").write_text("")
        self.node.command("sql", "load", self.node.work / "shop.sql", "--schema", "dev")
        self.origin("INSERT INTO t VALUES (3, 3)")
        self.expect("SELECT * FROM v", ["6"])
        self.assertEqual(self.operations("t"), "rrc")
