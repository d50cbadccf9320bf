"""The PostgreSQL source against a real server: the manual's example, types, setup, schema changes and TLS."""

import json
import re
import signal
from pathlib import Path

from postgres_source_support import PostgresSourceTest
from support.certificates import make_certificate
from support.waiting import Failure

MANUAL = Path(__file__).resolve().parents[2] / "docs/postgres-source.md"
LARGE_TEXT = "(SELECT string_agg(md5(i::text), '') FROM generate_series(1, 400) i)"


class Capturing(PostgresSourceTest):
    def test_manual(self):
        # Property: the manual's example follows inserts, updates, key changes, deletes and TRUNCATE, and DROP removes the slot
        # and the publication. Fails if a kind of change is lost, tools cannot find a table, or something is left in PostgreSQL.
        self.pg(
            "CREATE ROLE cdc LOGIN REPLICATION PASSWORD 'open sesame'",
            "CREATE DATABASE shop OWNER cdc",
        )
        self.database = "shop"
        self.server.set_authentication("host all cdc 127.0.0.1/32 scram-sha-256", "host all all 127.0.0.1/32 trust")
        self.pg(
            "SET ROLE cdc",
            "CREATE TABLE customers (customer_id int PRIMARY KEY, country text)",
            "CREATE TABLE orders (id int PRIMARY KEY, customer_id int, total numeric(10,2))",
            "INSERT INTO customers VALUES (1, 'DE'), (2, 'FR')",
            "INSERT INTO orders SELECT i, 1 + i % 2, 1.25 FROM generate_series(1, 1000) i",
        )
        (self.node.work / "shop.properties").write_text("password=open sesame\n")
        example = re.search(r"```sql\n(.*?)```", MANUAL.read_text(), re.DOTALL)[1]
        self.node.query(example.replace("@db/", f"@127.0.0.1:{self.server.port}/").replace("/etc/weir", str(self.node.work)))

        def revenue():
            return self.node.query("SELECT * FROM revenue ORDER BY 1")

        self.eventually(revenue, ["DE|625.00", "FR|625.00"])
        self.assertIn("total|numeric(10,2)|||", self.node.query("\\d shop.orders"))
        self.assertEqual(self.node.query("\\dn shop"), ["shop|weir"])
        used = "SELECT table_schema, table_name FROM information_schema.view_table_usage ORDER BY 2"
        self.assertEqual(self.node.query(used), ["shop|customers", "shop|orders"])
        self.assertEqual(self.node.query("SELECT count(shop.orders.id) FROM weir.shop.orders"), ["1000"])
        self.pg(
            "UPDATE customers SET country = 'IT' WHERE customer_id = 2",
            "UPDATE orders SET id = 5000, total = 2.25 WHERE id = 2",
            "DELETE FROM orders WHERE id = 1",
        )
        self.eventually(revenue, ["DE|626.00", "IT|623.75"])
        self.pg("INSERT INTO orders VALUES (1, 1, 7); TRUNCATE orders; INSERT INTO orders VALUES (4, 2, 9.90)")
        self.eventually(revenue, ["IT|9.90"])
        self.node.query("DROP SOURCE shop CASCADE")
        self.assertEqual(self.slots() + self.pg("SELECT count(*) FROM pg_publication"), ["0", "0"])

    def test_types(self):
        # Property: each type has the same text in Weir as in PostgreSQL, from the snapshot and from the stream, whatever the
        # database's settings are. Fails if a value is rounded, shifted or dropped.
        values = {
            "boolean": "true",
            "smallint": "-32768",
            "bigint": "9223372036854775807",
            "oid": "4294967295",
            "real": "1.1",
            "float4": "-0",
            "float8": "-Infinity",
            "double precision": "0.30000000000000004",
            "numeric": "12345678901234567890.123456789012345678",
            "numeric(10,2)": "-0.50",
            "numeric(5,-2)": "12300",
            "text": 'a "b" \\ ü\t😀',
            "char(4)": "a cd",
            "date": "0044-03-15 BC",
            "pg_catalog.timestamptz": "0044-03-15 12:00 BC",
            "varchar": "__debezium_unavailable_value",
            "time": "24:00:00",
            "timetz": "01:02:03+04",
            "timestamp": "2026-03-29 01:30:00.000001",
            "timestamptz": "2026-03-29 01:30:00+02",
            "interval": "-1 year 2 mons -3 days 04:05:06.7",
            "uuid": "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11",
            "bytea": "\\x00ff10",
            "jsonb": '{"a": [1.50, null]}',
            "json": '"12"',
            "pg_catalog.jsonb": "null",
            "int[]": "{1,NULL,3}",
            "text[]": '{"a b","NULL",""}',
            "timestamptz[]": '{"2026-01-01 00:00:00+00"}',
            "uuid[]": "{a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11}",
            "mood": "fine",
            "mood[]": "{fine}",
            "price": "1.50",
            "price[]": "{1.50}",
            "inet": "10.0.0.1/8",
            "int4range": "[1,5)",
            "box[]": "{(1,1),(0,0);(2,2),(1,1)}",
        }
        columns = ", ".join(f"c{i} {name}" for i, name in enumerate(values))
        row = ", ".join(f"'{value}'" for value in values.values())
        self.pg(
            "CREATE TYPE mood AS ENUM ('fine'); CREATE DOMAIN price AS numeric(6,2)",
            f"CREATE TABLE t (id int PRIMARY KEY, cash money, {columns}, twice int GENERATED ALWAYS AS (id * 2) STORED)",
            f"INSERT INTO t VALUES (1, -1234.5, {row}); INSERT INTO t VALUES (2)",
            """CREATE TABLE "Odd Key" (u uuid, "a""b" text, n numeric, at timestamptz, PRIMARY KEY (at, n, "a""b", u))""",
            """INSERT INTO "Odd Key" SELECT gen_random_uuid(), E'it''s \\\\', i / 2.0, now() FROM generate_series(1, 5) i""",
            "CREATE ROLE local SUPERUSER LOGIN; ALTER ROLE local SET DateStyle = 'German'",
            "ALTER ROLE local SET TimeZone = 'Asia/Tokyo'; ALTER ROLE local SET extra_float_digits = -3",
        )
        self.create_source('t, "Odd Key"', ", snapshot_chunk_rows = 2", user="local")
        self.wait_for_state("running")
        self.pg(f"INSERT INTO t VALUES (3, 0.05, {row})", 'DELETE FROM "Odd Key" WHERE n = 1')
        self.assert_same(f"SELECT id, cash::numeric, {', '.join(f'c{i}' for i in range(len(values)))} FROM {{}}t")
        self.assert_same('SELECT * FROM {}"Odd Key"')
        self.wait_for_warning("column twice of table public.t is generated")

    def test_values_out_of_range(self):
        # Property: a change to a value that Weir cannot hold is skipped and reported, and text_columns reads it. Fails if the
        # row is deleted, gets another value, or is outdated without a warning.
        changes = ["n = 'NaN'", "n = 1e40", f"n = 0.{'3' * 45}", "n = 'Infinity'", "a = '{{1},{2}}'"]
        changes += ["ts = '294276-01-01'", "a = '[0:0]={1}'"]
        self.pg(
            "CREATE TABLE t (id int PRIMARY KEY, n numeric, d date, ts timestamptz, a int[])",
            f"INSERT INTO t SELECT i, 1, '2026-01-01', '2026-01-01', '{{1}}' FROM generate_series(0, {len(changes)}) i",
        )
        self.create_source("t")
        self.node.query("CREATE MATERIALIZED VIEW v AS SELECT * FROM db.t")
        url = self.server.url(self.database, "postgres")
        self.node.query(f"CREATE SINK copied FROM db.t WITH (connector = 'postgres', url = '{url}')")
        self.assert_same("SELECT * FROM {}t")
        readable = self.pg("SELECT * FROM t WHERE id > 0 ORDER BY id")
        self.pg(*(f"UPDATE t SET {change} WHERE id = {i + 1}" for i, change in enumerate(changes)), "DELETE FROM t WHERE id = 0")
        for relation in ("db.t", "v"):
            select = f"SELECT * FROM {relation} ORDER BY id"
            self.eventually(lambda select=select: self.node.query(select), readable)
            self.assertRegex(self.node.psql(select).stderr, "skipped.*text_columns")
        self.eventually(lambda: self.pg("SELECT * FROM copied ORDER BY id"), readable, ignoring=(Failure,))
        warning = 'sink "copied" skipped 7 records.*cannot parse.*text_columns'
        self.assertRegex(self.node.psql("SHOW CONNECTORS").stderr, warning)
        self.assertRegex("".join(self.node.objects()["copied"]["connector"]["warnings"]), warning)
        self.node.query("DROP MATERIALIZED VIEW v; DROP SINK copied")
        self.create_source("t", ", text_columns = 't.n, t.d, t.ts, t.a'", verb="CREATE OR REPLACE")
        self.assert_same("SELECT * FROM {}t")

    def test_renamed_columns(self):
        # Property: a source and its dependents move to a renamed column in one request, or by loading their corrected file. Fails
        # if each is refused because of the other, or if a request leaves a view invalid.
        self.pg("CREATE TABLE t (id int PRIMARY KEY, a int); INSERT INTO t VALUES (1, 5)")
        url = self.server.url(self.database, "postgres")
        source = f"CREATE SOURCE db WITH (connector = 'postgres', url = '{url}', tables = 't')"
        view = "MATERIALIZED VIEW v AS SELECT sum({}) AS total FROM db.t"
        file = self.node.work / "unit.sql"

        def load(column):
            file.write_text(f"{source}; CREATE {view.format(column)};")
            self.node.command("sql", "load", file)

        load("a")
        self.pg("ALTER TABLE t RENAME a TO b", "INSERT INTO t VALUES (2, 6)")
        self.assertRaisesRegex(Failure, '"typo" does not exist', load, "typo")
        load("b")
        self.eventually(lambda: self.node.query("SELECT * FROM v"), ["11"])
        self.node.query("CREATE VIEW w AS SELECT b FROM db.t")
        self.pg("ALTER TABLE t RENAME b TO c", "INSERT INTO t VALUES (3, 7)")
        self.assertRaisesRegex(Failure, 'or DROP for "v", "w"', self.node.query, "ALTER SOURCE db REFRESH")
        request = f"ALTER SOURCE db REFRESH; CREATE OR REPLACE {view.format('c')}"
        self.assertRaisesRegex(Failure, 'or DROP for "w"', self.node.query, request)
        self.node.query(f"{request}; DROP VIEW w")
        self.eventually(lambda: self.node.query("SELECT * FROM v"), ["18"])
        self.node.restart()
        self.eventually(lambda: self.node.query("SELECT * FROM v"), ["18"])

    def test_toast(self):
        # Property: a large value survives updates of other columns and of the key, with both replica identities, in the last
        # record of the topic and in a sink. Fails if it becomes NULL or a placeholder.
        for table in ("plain", "whole"):
            self.pg(f"CREATE TABLE {table} (id int PRIMARY KEY, n int, large text)")
            self.pg(f"INSERT INTO {table} SELECT i, 0, i || {LARGE_TEXT} FROM generate_series(1, 4) i")
        self.pg("ALTER TABLE whole REPLICA IDENTITY FULL")
        self.create_source("plain, whole")
        self.wait_for_state("running")
        for table in ("plain", "whole"):
            url = self.server.url(self.database)
            self.node.query(
                f"CREATE SINK {table}_out FROM db.{table} WITH (connector = 'postgres', url = '{url}', table = '{table}_out')"
            )
            self.pg(
                f"UPDATE {table} SET n = 1; DELETE FROM {table} WHERE id = 4",
                f"UPDATE {table} SET id = 20 WHERE id = 2",
                f"UPDATE {table} SET large = large || 'x' WHERE id = 3; UPDATE {table} SET n = 2 WHERE id = 3",
            )
            self.assert_same(f"SELECT id, n, md5(large) FROM {{}}{table}")
            expected = self.pg(f"SELECT * FROM {table} ORDER BY id")
            self.eventually(lambda table=table: self.pg(f"SELECT to_regclass('{table}_out') IS NOT NULL"), ["t"])
            self.eventually(lambda table=table: self.pg(f"SELECT * FROM {table}_out ORDER BY id"), expected)
            last = json.loads(self.node.sink_records(f"db.public.{table}")[-1][1])
            self.assertEqual(last["after"]["large"], expected[1].split("|")[2])

    def test_rejected_setups(self):
        # Property: an unsuitable table or user is rejected with the statement that fixes it, and nothing is created. Fails if a
        # table without a key is published, which breaks its UPDATE statements.
        self.pg(
            "CREATE TABLE good (id int PRIMARY KEY); CREATE TABLE keyless (n int); INSERT INTO keyless VALUES (1)",
            "CREATE TABLE late (id int PRIMARY KEY DEFERRABLE); CREATE VIEW seen AS SELECT 1",
            "CREATE ROLE reader LOGIN; INSERT INTO good VALUES (1)",
        )
        self.assert_fails('ALTER TABLE "public"."keyless" ADD PRIMARY KEY', "good, keyless")
        self.pg("UPDATE keyless SET n = 2")
        self.assert_fails("deferrable", "late")
        self.assert_fails("does not replicate views", "seen")
        self.assert_fails("public.absent: it does not exist", "absent")
        self.assert_fails("listed twice", "good, public.good")
        self.assert_fails("text_columns names a column that does not exist", "good", ", text_columns = 'good.x'")
        self.assertNotIn("hunter2", self.assert_fails("password", "good", user="reader:hunter2"))
        self.assertEqual(self.slots() + self.pg("SELECT count(*) FROM pg_publication"), ["0", "0"])
        for statement in ("ALTER ROLE", "GRANT USAGE", "CREATE PUBLICATION"):
            message = self.assert_fails(statement, "good", user="reader")
            self.pg(re.search(f"{statement}.*", message)[0])
        self.create_source("good", user="reader")
        self.assert_same("SELECT * FROM {}good")
        self.node.query("DROP SOURCE db")
        self.assertEqual(self.slots() + self.pg("SELECT count(*) FROM pg_publication"), ["0", "1"])

    def test_schema_changes(self):
        # Property: a new column has its default in old rows too, a dropped column stops its table until REFRESH, and tables can
        # be added. Fails if rows that changed without events remain outdated.
        self.pg(
            "CREATE TABLE t (id int PRIMARY KEY, a text); INSERT INTO t VALUES (1, 'x'), (2, 'y')",
            "CREATE TABLE p (id int PRIMARY KEY, n int) PARTITION BY RANGE (id)",
            "CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (0) TO (10); CREATE TABLE p2 PARTITION OF p DEFAULT",
            "INSERT INTO p VALUES (1, 1), (2, 2), (11, 11)",
        )
        self.create_source("t")
        self.assert_same("SELECT * FROM {}t")
        self.pg("ALTER TABLE t ADD b int DEFAULT 7", "INSERT INTO t VALUES (3, 'z', 8)")
        self.wait_for_warning("column b of table public.t is new")
        self.node.query("ALTER SOURCE db REFRESH")
        self.assert_same("SELECT * FROM {}t")
        self.pg("ALTER TABLE t DROP a", "INSERT INTO t VALUES (4, 9)")
        self.wait_for_warning("table public.t has stopped: column a was dropped")
        self.node.query("ALTER SOURCE db REFRESH")
        self.assert_same("SELECT * FROM {}t")
        self.create_source("t, p", verb="CREATE OR REPLACE")
        self.wait_for_state("running")
        self.pg("UPDATE p SET id = 12 WHERE id = 2")
        self.assert_same("SELECT * FROM {}p")
        self.node.query("ALTER SOURCE db PAUSE")
        self.pg("DROP TABLE p1, t", "CREATE TABLE t (id int PRIMARY KEY, b int); INSERT INTO t VALUES (5, 5)")
        self.node.query("ALTER SOURCE db RESUME")
        self.assert_same("SELECT * FROM {}p")
        self.assert_same("SELECT * FROM {}t")

    def test_key_changes(self):
        # Property: a wider integer key continues, and any other change of the key stops the table until it is added
        # again. Fails if records with two forms of a key share a topic, where they neither replace nor delete each other.
        self.pg("CREATE TABLE t (id int PRIMARY KEY); CREATE TABLE u (id int PRIMARY KEY); INSERT INTO t VALUES (1), (2)")
        self.create_source("t, u")
        self.wait_for_state("running")
        self.pg("ALTER TABLE t ALTER id TYPE bigint", "DELETE FROM t WHERE id = 1", "INSERT INTO t VALUES (3)")
        self.assert_same("SELECT * FROM {}t")
        self.pg("ALTER TABLE t ALTER id TYPE text", "DELETE FROM t WHERE id = '2'")
        self.wait_for_warning("add it again")
        self.create_source("u", verb="CREATE OR REPLACE")
        self.create_source("t, u", verb="CREATE OR REPLACE")
        self.assert_same("SELECT * FROM {}t")
        self.pg(f"DROP PUBLICATION {self.slots('slot_name')[0]}", "INSERT INTO t VALUES ('4')", "DELETE FROM t WHERE id = '3'")
        self.assert_same("SELECT * FROM {}t")

    def test_extension_key_and_wider_scale(self):
        # Property: a snapshot has all rows although the key's operators are outside the search path, and a wider scale stops
        # the table before the next row. Fails if chunks are sorted and continued in different orders, or 1.234 is rounded.
        self.pg(
            "CREATE SCHEMA hidden; CREATE EXTENSION citext SCHEMA hidden",
            "CREATE TABLE t (id hidden.citext PRIMARY KEY, n numeric(5,1)); INSERT INTO t VALUES ('a'), ('B'), ('c'), ('D')",
        )
        self.create_source("t", ", snapshot_chunk_rows = 1")
        self.node.query("CREATE MATERIALIZED VIEW v AS SELECT * FROM db.t")
        self.eventually(lambda: self.node.query("SELECT count(*) FROM v"), ["4"])
        self.pg("ALTER TABLE t ALTER n TYPE numeric(7,3)", "INSERT INTO t VALUES ('e', 1.234)")
        self.eventually(lambda: "which does not fit" in self.node.psql("SELECT * FROM v").stderr)
        self.assertEqual(sorted(self.node.query("SELECT * FROM v")), ["B|", "D|", "a|", "c|"])

    def test_topics_of_tables(self):
        # Property: a source adopts no topic with foreign records, warns about retention, finds a table by its schema, and is
        # cleaned up although its statement is invalid. Fails if a topic or a slot is taken or left behind in silence.
        self.pg(*(f"CREATE SCHEMA {s}; CREATE TABLE {s}.t (id int PRIMARY KEY); INSERT INTO {s}.t VALUES (1)" for s in "abc"))
        self.node.command("topic", "create", "db.a.t", "--partitions", "1", "--config", "retention.ms=86400000")
        self.node.create_topic("db.c.t")
        self.node.produce_lines("db.c.t", ["{}"])
        self.node.query("CREATE SOURCE other (id int) WITH (topic = 'db.c.t', format = 'json')")
        create = f"CREATE SOURCE db WITH (connector = 'postgres', url = '{self.server.url(self.database)}', tables = 'a.t, b.t')"
        self.assertIn('retention deletes records of topic "db.a.t"', self.node.psql(create).stderr)
        self.assert_fails("records that this source did not write", "a.t, b.t, c.t", verb="CREATE OR REPLACE")
        self.wait_for_state("running")
        self.node.query("ALTER SOURCE db SNAPSHOT b.t")
        self.wait_for_state("running")
        self.assertEqual([len(self.node.sink_records(topic)) for topic in ("db.a.t", "db.b.t")], [1, 2])

        self.node.stop(signal.SIGTERM)
        objects = self.node.work / "data/state/sql/objects"
        objects.write_text(objects.read_text().replace("connector = 'postgres'", "connector = 'removed'"))
        self.node.start()
        self.assertIn("its replication slot, which retains WAL", self.node.psql("DROP SOURCE db").stderr)
        self.assertEqual(re.findall(r"\S*\bdb\b\S*", self.node.command("topic", "list", "--all")), ["db.c.t"])

    def test_undone_changes(self):
        # Property: a change of the catalog is noticed although it was undone before the next check. Fails if a row that
        # changed without events stays outdated.
        for table in "pq":
            self.pg(
                f"CREATE TABLE {table} (id int PRIMARY KEY) PARTITION BY LIST (id)",
                f"CREATE TABLE {table}1 PARTITION OF {table} FOR VALUES IN (1, 2); INSERT INTO {table} VALUES (1), (2)",
            )
        self.pg("CREATE TABLE t (id int PRIMARY KEY, n numeric(6,2)); INSERT INTO t VALUES (1, 1.26), (2, 2)")
        self.create_source("p, q, t")
        alter = f"ALTER PUBLICATION {self.slots('slot_name')[0]} SET"
        for changes in (
            "CREATE TABLE p3 PARTITION OF p FOR VALUES IN (3); INSERT INTO p VALUES (3); DROP TABLE p3;"
            " ALTER TABLE q DETACH PARTITION q1; DELETE FROM q1 WHERE id = 1;"
            " ALTER TABLE q ATTACH PARTITION q1 FOR VALUES IN (1, 2);"
            " ALTER TABLE t ALTER n TYPE numeric(6,1); ALTER TABLE t ALTER n TYPE numeric(6,2); DELETE FROM p WHERE id = 1",
            f"{alter} (publish = 'insert'); DELETE FROM t WHERE id = 2; {alter} (publish = 'insert, update, delete, truncate')",
        ):
            self.wait_for_state("running")
            self.node.query("ALTER SOURCE db PAUSE")
            self.pg(*changes.split(";"))
            self.node.query("ALTER SOURCE db RESUME")
            for table in "pqt":
                self.assert_same(f"SELECT * FROM {{}}{table}")


class Security(PostgresSourceTest):
    def test_tls_and_passwords(self):
        # Property: sslmode has libpq's meaning, and each password method works. Fails if an untrusted certificate or a wrong
        # password is accepted, or TLS is not used.
        work = self.node.work
        for name in ("server", "other"):
            make_certificate(work, name)
        self.pg(
            "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)",
            "CREATE ROLE scram SUPERUSER LOGIN PASSWORD 'right'; CREATE ROLE clear SUPERUSER LOGIN PASSWORD 'right'",
            "SET password_encryption = 'md5'; CREATE ROLE md5 SUPERUSER LOGIN PASSWORD 'right'",
        )
        (work / "secrets").write_text("right=right\nwrong=wrong\n")

        def create(user, host, parameters, password="right"):
            self.node.query(
                f"CREATE OR REPLACE SOURCE db WITH (connector = 'postgres', tables = 't',"
                f" password = '${{file:{work}/secrets:{password}}}',"
                f" url = 'postgres://{user}@{host}:{self.server.port}/{self.database}?{parameters}')"
            )

        self.assertRaisesRegex(Failure, "does not support TLS", create, "scram", "127.0.0.1", "sslmode=require")
        for name in ("server.key", "server.crt"):
            self.server.write_file(name, (work / name).read_text())
        self.server.settings.append("ssl=on")
        methods = {"scram": "scram-sha-256", "md5": "md5", "clear": "password"}
        self.server.set_authentication(*(f"hostssl all {user} 127.0.0.1/32 {method}" for user, method in methods.items()))
        trusted = f"sslrootcert={work}/server.crt"
        self.assertRaisesRegex(Failure, "28000", create, "scram", "127.0.0.1", "sslmode=disable")
        self.assertRaisesRegex(Failure, "28P01", create, "scram", "127.0.0.1", "", "wrong")
        self.assertRaisesRegex(Failure, "certificate", create, "scram", "127.0.0.1", f"sslmode=verify-full&{trusted}")
        self.assertRaisesRegex(
            Failure, "certificate", create, "scram", "127.0.0.1", f"sslmode=require&sslrootcert={work}/other.crt"
        )
        create("md5", "127.0.0.1", "")
        create("clear", "127.0.0.1", f"sslmode=verify-ca&{trusted}")
        create("scram", "localhost", f"sslmode=verify-full&{trusted}")
        self.pg("INSERT INTO t SELECT generate_series(2, 5000)")
        self.assert_same("SELECT count(*), sum(id) FROM {}t")
