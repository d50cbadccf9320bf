"""Each captured table on its own: stops, partitions, patterns, column lists, tables without a key, and the publication."""

import re
import signal
import urllib.request
from pathlib import Path

from postgres_source_support import PostgresSourceTest
from support.waiting import Failure

MANUAL = Path(__file__).resolve().parents[2] / "docs/postgres-tables.md"
LARGE_TEXT = "(SELECT string_agg(md5(i::text), '') FROM generate_series(1, 400) i)"


class TablesTest(PostgresSourceTest):
    def apply_remedy(self, table):
        self.wait_for_warning(f"table public.{table} has stopped")
        remedy = re.search(f"public.{table} has stopped.*run in PostgreSQL: (.*)", "\n".join(self.status()["warnings"]))[1]
        self.pg(remedy.replace("...", "id"))

    def expect_published(self, *tables):
        self.eventually(lambda: self.pg("SELECT tablename FROM pg_publication_tables ORDER BY 1"), list(tables))


class Tables(TablesTest):
    def test_stops(self):
        # Property: a migration stops only its table, whose readers keep their result and name the remedy. Fails if another table
        # waits, a join shows half a transaction, REFRESH needs all tables, or the application cannot update.
        self.create_tables("renamed", "dropped", "unkeyed", "other")
        self.create_source("renamed, dropped, unkeyed, other")
        self.node.query("CREATE MATERIALIZED VIEW v AS SELECT sum(u.n + o.n) FROM db.unkeyed u JOIN db.other o USING (id)")
        self.eventually(lambda: self.node.query("SELECT * FROM v"), ["6"])
        self.pg("ALTER TABLE renamed RENAME n TO m; DROP TABLE dropped; ALTER TABLE unkeyed DROP CONSTRAINT unkeyed_pkey")
        self.expect_published("other", "renamed")
        self.pg("UPDATE unkeyed SET n = 5; UPDATE other SET n = 5; UPDATE renamed SET m = 5")
        self.node.restart()
        self.assert_complete("other")
        self.eventually(lambda: "ADD PRIMARY KEY" in self.node.psql("SELECT * FROM v").stderr)
        self.assertEqual(self.node.query("SELECT * FROM v"), ["6"])
        self.assertRegex(self.node.psql("SELECT * FROM db.renamed").stderr, "has stopped.*REFRESH")
        self.assertEqual([event["op"] for event in self.events("renamed")], list("rruu"))
        self.assertIn("has stopped", self.status()["last_error"])
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        self.eventually(lambda: bool(re.search(rb"weir_connector_up\S+ 0\n", opener.open(self.node.url + "/metrics").read())))
        self.assertIn('source "db" does not capture all of its tables', self.node.doctor_errors())
        self.node.query("ALTER SOURCE db REFRESH")
        self.assert_complete("renamed")
        self.apply_remedy("unkeyed")
        self.pg("CREATE TABLE dropped (id int PRIMARY KEY, n int); INSERT INTO dropped VALUES (7, 7)")
        self.eventually(lambda: self.node.query("SELECT * FROM v"), ["20"])
        self.assert_complete("dropped")
        self.assertEqual(len(self.events("other")), 4)

    def test_no_needless_reads(self):
        # Property: privileges and new partitions read no old row again. Fails if they do, or if attached rows are missed.
        self.pg(
            "CREATE TABLE p (id int PRIMARY KEY, n int) PARTITION BY RANGE (id); CREATE TABLE p3 (LIKE p)",
            "CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (0) TO (10); INSERT INTO p VALUES (1, 1)",
            "CREATE ROLE reader LOGIN REPLICATION; GRANT SELECT ON p TO reader; INSERT INTO p3 SELECT generate_series(30, 39)",
            "CREATE PUBLICATION pub FOR TABLE p WITH (publish_via_partition_root)",
        )
        self.create_source("p", ", publication = 'pub', snapshot_chunk_rows = 3", user="reader")
        self.assert_complete("p")
        self.pg("GRANT UPDATE (id, n) ON p, p1 TO PUBLIC; REVOKE SELECT ON p FROM reader")
        self.apply_remedy("p")
        self.assert_complete("p")
        self.pg("CREATE TABLE p2 PARTITION OF p FOR VALUES FROM (10) TO (20); INSERT INTO p VALUES (10, 1)")
        self.assert_complete("p")
        self.while_paused(
            "ALTER TABLE p ATTACH PARTITION p3 FOR VALUES FROM (30) TO (40)",
            "CREATE TABLE p4 PARTITION OF p DEFAULT; UPDATE p SET id = 50 WHERE id = 31",
        )
        self.assert_complete("p")
        self.assertEqual([event["after"] for event in self.events("p")].count({"id": 1, "n": 1}), 1)

    def test_undone_migrations(self):
        # Property: a table is exact after it was unlogged, or had another key, for a while. Fails if the source misses that.
        self.create_tables("t", "u")
        self.pg("CREATE PUBLICATION pub FOR ALL TABLES")
        self.create_source("t, u", ", publication = 'pub'")
        self.wait_for_state("running")
        rekey = "ALTER TABLE u DROP CONSTRAINT u_pkey, ADD PRIMARY KEY"
        self.pg("ALTER TABLE t SET UNLOGGED; INSERT INTO t VALUES (3, 3); ALTER TABLE t SET LOGGED")
        self.pg(f"{rekey} (n); UPDATE u SET id = id + 5; {rekey} (id)")
        self.assert_complete("t")
        self.assert_complete("u")

    def test_patterns(self):
        # Property: later matches are announced and added by REFRESH, and a relation keeps its table. Fails if z.a becomes db.a.
        self.pg("CREATE SCHEMA z; CREATE TABLE a_log (n int); CREATE UNLOGGED TABLE a_cache (n int)")
        self.create_tables("a", "b", "z.a")
        self.pg("DELETE FROM z.a")
        self.assert_fails("public.a_log, which matches a pattern", "a*")
        self.assert_fails("no table", "x*")
        self.assert_fails("does not exist", '"a*"')
        self.create_source("a*", ", exclude_tables = '*_log'")
        self.create_tables("a2")
        self.create_source("z.a, a*", ", exclude_tables = '*_log'", verb="CREATE OR REPLACE")
        self.assert_complete("a")
        self.assert_complete("a2")
        self.assertEqual(self.node.query("SELECT * FROM db.z_a"), [])
        self.pg("ALTER TABLE a2 RENAME TO a3")
        self.wait_for_warning("not captured: public.a3; run ALTER SOURCE db REFRESH")
        self.assertIn('topic "db.public.a2" is deleted', self.node.psql("ALTER SOURCE db REFRESH").stderr)
        self.assert_complete("a3")
        self.expect_published("a", "a", "a3")

    def test_column_lists(self):
        # Property: an excluded value is in no file of the node, whatever its column is called. Fails if exclusion follows names.
        for table in "tu":
            self.pg(
                f"CREATE TABLE {table} (id int PRIMARY KEY, mail text, note text); ALTER TABLE {table} REPLICA IDENTITY FULL",
                f"INSERT INTO {table} VALUES (1, 'ada@example', 'x')",
            )
        self.assert_fails("does not exist: t.mial", "t", ", exclude_columns = 't.mial'")
        self.assert_fails("does not exist: x.mail", "t", ", exclude_columns = 'x.mail'")
        self.assert_fails("key has the excluded column id", "t", ", columns = 't.note'")
        self.create_source("*", ", exclude_columns = 't.mail', columns = 'u.id, u.note'")
        for table in "tu":
            self.assert_complete(table, "id, note")
            alter, update = f"ALTER TABLE {table}", f"UPDATE {table} SET id = id + 1"
            swap = f"{alter} RENAME mail TO x; {alter} RENAME note TO mail; {alter} RENAME x TO note"
            self.while_paused(swap, update, swap, f"{alter} RENAME mail TO contact", update)
            self.node.query("ALTER SOURCE db REFRESH")
            self.assert_complete(table, "id, note")
        self.pg("CREATE TABLE t_old (LIKE t INCLUDING ALL); INSERT INTO t_old TABLE t")
        self.assertRaisesRegex(Failure, "excluded from public.t", self.node.query, "ALTER SOURCE db REFRESH")
        self.pg("ALTER TABLE t ADD copy text; UPDATE t SET copy = contact, note = 'y'")
        self.assert_complete("t", "id, note")
        self.pg("ALTER TABLE u DROP note; ALTER TABLE u RENAME contact TO note; UPDATE u SET id = 9")
        self.wait_for_warning("column note was excluded as mail")
        self.assertNotIn("ada@", str(self.events("t") + self.events("u")))
        self.node.stop(signal.SIGTERM)
        self.assertEqual([path for path in self.node.work.rglob("*") if path.is_file() and b"ada@" in path.read_bytes()], [])
        self.node.start()
        self.create_source("t", verb="CREATE OR REPLACE")
        self.assert_complete("t")

    def test_exclusions_of_a_replaced_table(self):
        # Property: a copy inherits the exclusions, and its new columns need a decision. Fails if REFRESH captures the address.
        self.pg("CREATE TABLE t (id int PRIMARY KEY, mail text); INSERT INTO t VALUES (1, 'ada@example')")
        self.create_source("t", ", exclude_columns = 't.mail'")
        swap = "CREATE TABLE n (LIKE t INCLUDING ALL); INSERT INTO n TABLE t; DROP TABLE t; ALTER TABLE n RENAME TO t"
        for change in ("SELECT", "ALTER TABLE t RENAME mail TO old; ALTER TABLE t ADD mail text", swap):
            self.pg(change, "UPDATE t SET id = id + 1")
            self.assert_complete("t", "id")
            self.node.query("ALTER SOURCE db REFRESH")
        self.pg(f"ALTER TABLE t RENAME old TO older; {swap}; UPDATE t SET id = 9")
        self.assert_complete("t", "id")
        self.assertRaisesRegex(Failure, "new column older may have excluded", self.node.query, "ALTER SOURCE db REFRESH")
        self.create_source("t", ", exclude_columns = 't.mail, t.older'", verb="CREATE OR REPLACE")
        self.assertNotIn("ada@", str(self.events("t")))

    def test_changed_types(self):
        # Property: a table is read again if a type gives its values another text. Fails if a nested type is missed, a new label
        # causes a snapshot, or a large value is looked up by a label that no longer exists.
        self.pg(
            "CREATE TYPE e AS ENUM ('a'); CREATE TYPE f AS ENUM ('x'); CREATE TYPE c AS (n int, f f[]); CREATE DOMAIN d AS c",
            f"CREATE TABLE t (id e PRIMARY KEY, v d, large text); INSERT INTO t VALUES ('a', '(1,{{x}})', {LARGE_TEXT})",
        )
        self.create_source("t")
        self.assert_complete("t")
        self.while_paused("ALTER TYPE e ADD VALUE 'b' BEFORE 'a'", "INSERT INTO t VALUES ('b')")
        self.assert_complete("t")
        self.assertEqual([event["op"] for event in self.events("t")], list("rc"))
        for change in ("f RENAME VALUE 'x' TO 'y'", "c DROP ATTRIBUTE n", "c ADD ATTRIBUTE m int"):
            self.pg(f"ALTER TYPE {change}")
            self.assert_complete("t")
        # The snapshot may end before or after the large value is read.
        for old, new in ("aw", "wx", "xy", "yz"):
            self.while_paused("UPDATE t SET v = NULL", f"ALTER TYPE e RENAME VALUE '{old}' TO '{new}'")
            self.assert_complete("t")

    def test_without_a_key(self):
        # Property: duplicates are counted exactly, with writes and a kill during a snapshot, and after a restart without one.
        # Fails if a change is counted both in the snapshot and in the stream, or the counts are restored wrongly.
        self.pg(
            "CREATE TABLE t (n int, large text); ALTER TABLE t REPLICA IDENTITY FULL",
            f"INSERT INTO t SELECT nullif(i % 20, 0), CASE i WHEN 1 THEN {LARGE_TEXT} END FROM generate_series(1, 150) i",
        )
        one = "ctid = (SELECT max(ctid) FROM t WHERE n = i % 20)"
        changes = f"""DO $$ BEGIN FOR i IN 1..60 LOOP UPDATE t SET n = n + 3 WHERE {one}; DELETE FROM t WHERE {one};
            INSERT INTO t VALUES (i % 7); COMMIT; PERFORM pg_sleep(0.01); END LOOP; END $$"""
        columns = "n, md5(large)"
        self.pg("UPDATE pg_class SET reltuples = 6e6 WHERE relname = 't'; ALTER TABLE t SET (autovacuum_enabled = off)")
        self.assert_fails("no key and more than", "t")
        self.pg("ANALYZE t")
        self.create_source("t", ", snapshot_chunk_rows = 8")
        self.pg(changes)
        self.assert_complete("t", columns)
        self.node.query("ALTER SOURCE db SNAPSHOT t")
        self.node.stop(signal.SIGKILL)
        self.pg("DELETE FROM t WHERE n = 2")
        self.node.start()
        self.pg(changes)
        self.assert_complete("t", columns)
        generation = self.events("t")[-1]["source"]["generation"]
        self.while_paused(changes, "UPDATE t SET n = n / 2")
        self.assert_complete("t", columns)
        self.assertEqual(self.events("t")[-1]["source"]["generation"], generation)
        self.pg("TRUNCATE t; INSERT INTO t VALUES (1), (1), (2)")
        self.assert_complete("t", columns)
        self.pg("ALTER TABLE t ADD m int DEFAULT 4; DELETE FROM t WHERE n = 2")
        self.node.query("ALTER SOURCE db REFRESH")
        self.assert_complete("t", "n, m")


class Publication(TablesTest):
    major = 18

    def test_generated_columns(self):
        # Property: a generated column in the replica identity does not keep the application from updating, also if it is added
        # while the source is paused. Fails if such a table is published, or stays so.
        self.create_tables("s", "v")
        virtual = "ALTER TABLE v ADD g int GENERATED ALWAYS AS (n) VIRTUAL"
        self.pg("ALTER TABLE s REPLICA IDENTITY FULL; ALTER TABLE v REPLICA IDENTITY FULL", virtual)
        self.assert_fails("virtual generated column", "s, v")
        self.pg("UPDATE v SET n = 3; ALTER TABLE v DROP g")
        self.create_source("s, v")
        self.wait_for_state("running")
        self.pg("ALTER TABLE s ADD g int GENERATED ALWAYS AS (n) STORED; UPDATE s SET n = 3")
        self.assert_complete("s", "id, n")
        self.node.query("ALTER SOURCE db PAUSE")
        self.pg(virtual, f"ALTER PUBLICATION {self.slots('slot_name')[0]} SET (publish_generated_columns = none)")
        self.eventually(lambda: self.pg("UPDATE v SET n = 4; UPDATE s SET n = 4", "SELECT 1"), ["1"], ignoring=(Failure,))
        self.node.query("ALTER SOURCE db RESUME")
        self.apply_remedy("v")
        self.assert_complete("v", "id, n")

    def test_event_trigger(self):
        # Property: with the manual's trigger, a migration can update a table that has no replica identity at that moment.
        self.pg(re.search(r"```sql\n(CREATE FUNCTION.*?)```", MANUAL.read_text(), re.DOTALL)[1])
        self.create_tables("t")
        self.create_source("t")
        for change, undo in (
            ("DROP CONSTRAINT t_pkey", "ADD PRIMARY KEY (id)"),
            ("REPLICA IDENTITY NOTHING", "REPLICA IDENTITY FULL"),
            ("ADD g int GENERATED ALWAYS AS (n) VIRTUAL", "DROP g"),
        ):
            self.assert_complete("t")
            self.pg(f"ALTER TABLE t {change}; UPDATE t SET n = n + 1; ALTER TABLE t {undo}")
        self.assert_complete("t")

    def test_locked_table(self):
        # Property: a table that a migration has locked is published later. Fails if the other tables wait for it.
        self.create_tables("t", "u")
        sleeper = "FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
        with self.background("psql", "-c", "LOCK t IN SHARE MODE; SELECT pg_sleep(600)"):
            self.eventually(lambda: self.pg(f"SELECT count(*) {sleeper}"), ["1"])
            self.create_source("t, u")
            self.assert_complete("u")
            self.wait_for_warning("lock timeout")
            self.pg(f"SELECT pg_terminate_backend(pid) {sleeper}")
        self.assert_complete("t")
