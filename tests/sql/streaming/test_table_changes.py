"""Tables that are redefined, altered or created again."""

import json
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from sql.queries.wire import Connection
from support.node import Node, NodeTest
from support.secure_node import AuthenticatingNode
from support.waiting import Failure

STOCK = "TABLE t (id int PRIMARY KEY, sku text, n numeric(6, 2))"
FILL = "INSERT INTO t VALUES (1, 'hat', 1.25), (2, '7', 3)"
FILLED = ["1|hat|1.25", "2|7|3.00"]
EMPTY = "SET weir.recreate_tables_empty = on"
# None reads t.note, whose name the source has too.
READERS = {
    "joined": "SELECT sku, e.note, sum(v) FROM t JOIN e USING (id) GROUP BY sku, e.note",
    "looked_up": "SELECT e.v, x.sku FROM e JOIN t FOR SYSTEM_TIME AS OF now() AS x ON x.id = e.id",
    "nested": "SELECT v FROM e WHERE EXISTS (SELECT FROM t WHERE t.id = e.id AND sku <> '')",
    "ranked": "SELECT DISTINCT ON (sku) sku, v FROM t LEFT JOIN e ON e.id = t.id ORDER BY sku, v",
    "indirect": "SELECT sku, v FROM plain NATURAL JOIN e",
}


class TableChangesTest(NodeTest):
    def setUp(self):
        self.node = self.start_node()

    def connect(self):
        session = Connection(self.node.port + 3, "me", "weir")
        self.addCleanup(session.close)
        return session

    def rows(self, relation="t"):
        """Fails on a warning, such as one about skipped records."""
        done = self.node.psql(f"SELECT * FROM {relation}")
        self.assertEqual(done.stderr, "")
        return sorted(done.stdout.splitlines())

    def view_rows(self, view):
        self.node.query(f"REFRESH MATERIALIZED VIEW {view}")
        return self.rows(view)

    def load(self, text, option="--yes"):
        (self.node.work / "shop.sql").write_text(text)
        done = self.node.run("sql", "load", self.node.work / "shop.sql", option)
        return done.stdout + done.stderr

    def assert_rejected(self, cases, prefix=""):
        session = self.connect()
        for sql, state in cases.items():
            done = session.run(prefix + sql)
            self.assertEqual(done.state, state, f"{prefix}{sql}: {done.message}")

    def topics(self):
        return sorted(word for word in self.node.command("topic", "list").split() if word == "t" or word.startswith("t-"))

    def test_a_redefinition_keeps_every_value(self):
        """Property: each way to redefine a table rejects what would change a row. Fails if it also rejects what would not."""
        node = self.node
        self.load(f"CREATE {STOCK}")
        node.query(FILL)
        wrong = {
            "(id int, sku text PRIMARY KEY, n numeric(6, 2))": "55000",
            "(id int, sku text, n numeric(6, 2))": "55000",
            "(id int, sku text, PRIMARY KEY (id, sku))": "55000",
            "(id int PRIMARY KEY, sku int)": "42804",
            "(id int PRIMARY KEY, sku jsonb)": "42804",
            "(id int PRIMARY KEY, n numeric(6, 1))": "42804",
            "(id int PRIMARY KEY, n date)": "42804",
            "(id int PRIMARY KEY, sku text) WITH (format = 'avro')": "42804",
            "(id int PRIMARY KEY, more int NOT NULL)": "23502",
        }
        for columns in wrong:
            self.assertRaisesRegex(Failure, "rows", self.load, f"CREATE TABLE t {columns}")
        self.assert_rejected(wrong, "CREATE OR REPLACE TABLE t ")
        adopting = {
            sql.replace("WITH (", "WITH (topic = 't', ") if "WITH" in sql else f"{sql} WITH (topic = 't')": state
            for sql, state in wrong.items()
        }
        self.assert_rejected(adopting, "DROP TABLE t; CREATE TABLE t ")
        node.query("DROP TABLE t")
        node.restart()
        self.assert_rejected(adopting, "CREATE TABLE t ")
        node.query("CREATE TABLE t (id smallint PRIMARY KEY, sku text, n text) WITH (topic = 't')")
        self.assertEqual(self.rows(), FILLED)
        node.query("TRUNCATE t", "CREATE OR REPLACE TABLE t (id int, sku text PRIMARY KEY)", "INSERT INTO t VALUES (3, '1')")
        self.assertEqual(self.rows(), ["3|1"])
        node.query("CREATE TABLE c (a int, b int) WITH (format = 'csv')", "INSERT INTO c VALUES (1, 2)")
        self.assert_rejected({"CREATE OR REPLACE TABLE c (b int, a int) WITH (format = 'csv')": "42804"})

    def test_keys_of_a_producer_can_be_adopted(self):
        """Property: a table gains the key that its records have. Fails if it gains any other."""
        self.node.query("CREATE TABLE t (a int, b int, c date)")
        self.node.produce("t", [{"key": "1", "value": {"a": 1, "b": b, "c": "2026-01-01"}} for b in (5, 6)])
        self.assert_rejected(
            {"(b))": "42804", "(c))": "42804", "(a))": ""}, "CREATE OR REPLACE TABLE t (a int, b int, c date, PRIMARY KEY "
        )
        self.assertEqual(self.rows(), ["1|6|2026-01-01"])

    def test_added_and_omitted_columns(self):
        """Property: the previous file restores an omitted column. Fails if ADD COLUMN does, or a default is evaluated twice."""
        node, table = self.node, "CREATE TABLE t (id int PRIMARY KEY{})"
        full = table.format(", sku text, seats int NOT NULL DEFAULT 3, at timestamptz DEFAULT now()")
        self.load(table.format(", sku text"))
        node.query("INSERT INTO t VALUES (1, 'hat')")
        self.load(full)
        (row,) = self.rows()
        self.assertRegex(row, r"1\|hat\|3\|20")
        self.assertRaisesRegex(Failure, 'column "sku" of table "t" would be dropped', self.load, table.format(""), "--strict")
        self.assertEqual(self.rows(), [row])
        self.assertIn('no longer has column "sku"', self.load(table.format("")))
        node.restart()
        self.assertRaisesRegex(Failure, "ADD COLUMN sku", self.load, table.format(", sku int"))
        self.load(full)
        self.assertEqual(self.rows(), [row])
        self.load(table.format(""))
        node.query("ALTER TABLE t ADD sku int DEFAULT 9", "INSERT INTO t VALUES (2, 8)")
        self.assertEqual(self.rows(), ["1|9", "2|8"])
        node.query("ALTER TABLE t DROP sku; ALTER TABLE t ADD sku int")
        self.assertEqual(self.rows(), ["1|", "2|"])
        node.query("UPDATE t SET sku = 4 WHERE id = 2", "ALTER TABLE t DROP sku")
        self.load(table.format(", sku int DEFAULT 0"))
        node.query("ALTER TABLE t ADD was text FROM FIELD 'sku'")
        self.assertEqual(self.rows(), ["1|0|hat", "2|0|"])

    def test_notes_end_with_their_topic(self):
        """Property: what a dropped table leaves applies to its records only. Fails if a new topic of that name gets it."""
        node = self.node
        node.query(
            "CREATE TABLE t (id int)", "INSERT INTO t VALUES (1)", "ALTER TABLE t ADD s text DEFAULT 'paid'", "DROP TABLE t"
        )
        self.assertIn("WHEN MISSING", node.psql("CREATE TABLE t (id int, s int) WITH (topic = 't')").stderr)
        node.command("topic", "delete", "t")
        node.create_topic("t")
        node.produce_lines("t", ['{"id": 7}'])
        node.query("CREATE TABLE t (id int, s text DEFAULT 'paid')")
        self.assertEqual(self.rows(), ["7|"])

    def test_readers_keep_their_state(self):
        """Property: views continue across RENAME, DROP and the edited file. Fails if one reads its trimmed topic again."""
        node = self.node
        file = """CREATE TABLE t (id int PRIMARY KEY, note text, sku text);
            CREATE SOURCE e (id int, v int, note text) WITH (topic = 'e');
            CREATE VIEW plain AS SELECT id, sku FROM t;"""
        node.create_topic("e")
        self.load(file)
        node.query("INSERT INTO t VALUES (1, 'mine', 'hat')", "CREATE INDEX i ON t (sku)", "CREATE INDEX ON t (note)")
        node.query(";".join(f"CREATE MATERIALIZED VIEW {name} AS {query}" for name, query in READERS.items()))
        node.produce_lines("e", ['{"id": 1, "v": 5, "note": "n"}'])
        before = {name: self.view_rows(name) for name in READERS}
        node.command("topic", "delete-records", "e", "--before", "end")
        self.assertEqual(self.rows("e"), [])
        for action in ("RENAME sku TO v", "DROP note", "RENAME id TO sku", "RENAME v TO code", "RENAME sku TO k", "ADD id int"):
            node.query(f"ALTER TABLE t {action}")
        file = file.replace("id int PRIMARY KEY, note text, sku text", "k int PRIMARY KEY, code text, id int")
        self.load(file.replace("SELECT id, sku", "SELECT k AS id, code AS sku"))
        node.restart()
        self.assertEqual({name: self.view_rows(name) for name in READERS}, before)
        self.assertEqual(node.query("UPDATE t SET code = 'cap', id = 4 WHERE k = 1 RETURNING code, id"), ["cap|4"])
        node.produce_lines("e", ['{"id": 1, "v": 6, "note": "n"}'])
        self.assertEqual(self.view_rows("joined"), ["cap|n|11"])
        self.assertEqual(node.query("SELECT indexname FROM pg_indexes WHERE tablename = 't' ORDER BY 1"), ["i", "t_pkey"])
        self.assertEqual(json.loads(node.sink_records("t")[-1][1]), {"id": 1, "sku": "cap", "id_2": 4})

    def test_a_rename_is_visible_only_to_new_queries(self):
        """Property: stars and whole rows of stored queries keep their names. Fails if a new query sees the field's name."""
        node = self.node
        node.query(
            "CREATE TABLE t (a int, at timestamptz, WATERMARK FOR at AS at - INTERVAL '1 hour')",
            "INSERT INTO t VALUES (1, '2026-01-01')",
            "COMMENT ON COLUMN t.a IS 'kept'",
            "CREATE MATERIALIZED VIEW whole AS SELECT to_jsonb(t) - 'at' AS j FROM t",
            "CREATE MATERIALIZED VIEW days AS SELECT * FROM TUMBLE(t, at, INTERVAL '1 day')",
            "CREATE SINK out FROM t",
            'ALTER TABLE t RENAME COLUMN a TO "B b"; ALTER TABLE t RENAME at TO since',
            """INSERT INTO t ("B b", since) VALUES (2, '2026-01-01')""",
        )
        self.assertEqual(self.view_rows("whole"), ['{"a": 1}', '{"a": 2}'])
        self.assertEqual(node.query("REFRESH MATERIALIZED VIEW days", "SELECT sum(a), count(at) FROM days"), ["3|2"])
        self.eventually(lambda: [json.loads(value)["a"] for _, value in node.sink_records("out")], [1, 2])
        node.query("CREATE MATERIALIZED VIEW later AS SELECT * FROM t", "REFRESH MATERIALIZED VIEW later")
        for relation in ("t", "later", "(SELECT * FROM t)", "TUMBLE(t, since, INTERVAL '1 day')"):
            self.assertEqual([one["name"] for one in node.sql(f"SELECT * FROM {relation} x")["columns"]][:2], ["B b", "since"])
            self.assertIn("B b", json.loads(node.query(f"SELECT to_jsonb(x) FROM {relation} x")[0]))
        self.assertEqual(node.query("SELECT col_description('t'::regclass, 1)"), ["kept"])
        self.assert_rejected({'ALTER TABLE t DROP "B b"': "2BP01", "ALTER TABLE t DROP since CASCADE": "2BP01"})
        node.query('ALTER TABLE t DROP "B b" CASCADE')
        self.assertEqual(node.query("SELECT count(*) FROM pg_matviews"), ["0"])

    def test_errors_and_dry_runs_change_nothing(self):
        """Property: ALTER TABLE has PostgreSQL's error codes. Fails if a failure or a dry run leaves a topic or a change."""
        node = self.node
        node.query(f"CREATE {STOCK}", FILL, "CREATE VIEW v AS SELECT c FROM t AS x (a, b, c)", "CREATE TABLE one (a int)")
        errors = {
            "RENAME nope TO x": "42703",
            "RENAME sku TO n": "42701",
            "RENAME sku TO _offset": "42701",
            "DROP nope": "42703",
            "DROP sku": "2BP01",
            "DROP IF EXISTS nope, DROP CONSTRAINT IF EXISTS nope": "",
            "DROP CONSTRAINT nope": "42704",
            "ADD PRIMARY KEY (sku)": "42P16",
            "DROP PRIMARY KEY, ADD PRIMARY KEY (nope)": "42703",
            "ALTER sku TYPE int": "42804",
            "ALTER sku TYPE nope": "42704",
            "ALTER sku TYPE int USING sku::int": "22P02",
            "ALTER sku TYPE int USING count(*)": "42803",
            "ALTER sku TYPE int USING (SELECT 1)": "0A000",
            "ALTER id TYPE int USING 1": "23505",
            "ALTER id TYPE int USING NULL": "23502",
            "DROP PRIMARY KEY; DROP VIEW v": "0A000",
        }
        self.assert_rejected(errors, "ALTER TABLE t ")
        self.assert_rejected({"ALTER TABLE one DROP a": "42P16", "ALTER TABLE v DROP c": "42809"})
        for action in ("RENAME sku TO s", "DROP n CASCADE", "ALTER n TYPE int", "DROP PRIMARY KEY"):
            node.request("/sql?dry_run=true", f"ALTER TABLE t {action}")
        self.assertRaisesRegex(
            Failure, "duplicated", node.request, "/sql?dry_run=true", "ALTER TABLE t ALTER id TYPE int USING 1"
        )
        node.produce("t", [{"key": "3", "value": {"n": "many"}}])
        self.assert_rejected({"ALTER TABLE t DROP PRIMARY KEY": "55000"})
        self.assertEqual(node.query("SELECT * FROM t", "SHOW CREATE TABLE t"), [*FILLED, f"CREATE {STOCK}"])
        self.eventually(self.topics, ["t"])

    def test_types_and_keys(self):
        """Property: a copy keeps rows and timestamps. Fails if the edited file, which names the old topic, loses them."""
        node, options = self.node, " WITH (topic = 't', partitions = 3)"
        self.load(f"CREATE {STOCK}{options}")
        node.query(FILL, "CREATE MATERIALIZED VIEW total AS SELECT sum(n) FROM t", "ALTER TABLE t ALTER id TYPE bigint")
        self.assertEqual(self.topics(), ["t"])
        times = node.query("SELECT _timestamp FROM t ORDER BY id")
        node.query("CREATE FUNCTION cents(x numeric) RETURNS numeric RETURN x * 100")
        node.query("ALTER TABLE t ALTER COLUMN n SET DATA TYPE int USING cents(n) + id", "DROP FUNCTION cents")
        node.query("ALTER TABLE t ADD PRIMARY KEY (sku, shop), DROP CONSTRAINT t_pkey, ADD shop int DEFAULT 1")
        self.assertEqual(node.query("SELECT _timestamp FROM t ORDER BY id"), times)
        edited = f"CREATE TABLE t (id bigint, sku text, n int, shop int DEFAULT 1, PRIMARY KEY (sku, shop)){options}"
        self.assertRaisesRegex(Failure, "primary key", self.load, f"CREATE {STOCK}{options}")
        self.load(edited)
        node.query("INSERT INTO t VALUES (5, '7', 4)")
        self.assertEqual(self.view_rows("total"), ["130"])
        node.query("DROP MATERIALIZED VIEW total")
        self.load("CREATE TABLE other (id int)")
        node.restart()
        self.eventually(lambda: len(self.topics()), 2)
        self.load(edited)
        node.query("ALTER TABLE t DROP shop", "INSERT INTO t VALUES (5, '7', 4)")
        self.assertEqual(self.rows(), ["1|hat|126", "5|7|4", "5|7|4"])

    def test_a_copy_reports_lost_history(self):
        """Property: a copy that cannot reproduce a view must be accepted. Fails if it hides the loss, or invents one."""
        node = self.node
        node.query(f"CREATE {STOCK}", FILL, "CREATE TABLE e (id int)", "INSERT INTO e VALUES (1)")
        views = {
            "counted": "count(*) FROM e",
            "current": "sum(n) FROM t",
            "versions": "n FROM e JOIN t FOR SYSTEM_TIME AS OF e._timestamp ON t.id = e.id",
        }
        for name, query in views.items():
            node.query(f"CREATE MATERIALIZED VIEW {name} AS SELECT {query}", f"REFRESH MATERIALIZED VIEW {name}")

        def lost(sql):
            self.assertIn("would be rebuilt with loss", node.psql(sql).stderr)
            return [change["name"] for change in node.request("/sql?accept=true", sql)["changes"] if change["loses_records"]]

        self.assertEqual(lost("ALTER TABLE t ALTER n TYPE int"), ["versions"])
        node.command("topic", "delete-records", "e", "--before", "end")
        self.assertIn("counted", lost("ALTER TABLE e ALTER id TYPE smallint"))

    def test_other_formats(self):
        """Property: every action works in every format, in the session's time zone. Fails if a schema or a row ID is lost."""
        for n, option in enumerate(["format = 'avro'", "format = 'protobuf'", "format = 'csv'", "append_only = false"]):
            with self.subTest(option):
                self.node.query(
                    f"CREATE TABLE t{n} (id int, x int, at timestamp) WITH ({option})",
                    f"INSERT INTO t{n} VALUES (1, 2, '2026-01-01 09:00')",
                    f"ALTER TABLE t{n} RENAME id TO k",
                    f"ALTER TABLE t{n} DROP x",
                    f"INSERT INTO t{n} VALUES (2)",
                    "SET timezone = 'Asia/Tokyo'",
                    f"ALTER TABLE t{n} ALTER at TYPE timestamptz",
                    f"ALTER TABLE t{n} ADD PRIMARY KEY (k)",
                    f"UPDATE t{n} SET at = at + INTERVAL '1 hour'",
                )
                self.assertEqual(self.rows(f"t{n}"), ["1|2026-01-01 01:00:00+00", "2|"])

    def test_concurrent_writes(self):
        """Property: statements wait for a copy, and a producer fails it. Fails if an acknowledged row is lost."""
        node, stop = self.node, threading.Event()
        node.query("CREATE TABLE t (id int, n int)", "INSERT INTO t SELECT g, g FROM generate_series(1, 20000) g")
        session = self.connect()

        def repeat(write):
            count = 0
            while not stop.is_set():
                write()
                count += 1
            return count

        def alter_during(write, action):
            stop.clear()
            with ThreadPoolExecutor() as pool:
                written = pool.submit(repeat, write)
                said = node.psql(f"ALTER TABLE t {action}").stderr
                stop.set()
                return written.result(), said

        slow = "ALTER n TYPE text USING md5(repeat(n::text, 1000))"
        produced, said = alter_during(lambda: node.produce("t", [{"value": {"id": 0}}]), slow)
        self.assertIn("received records during the copy", said)
        inserted, said = alter_during(lambda: self.assertEqual(session.run("INSERT INTO t VALUES (0)").state, ""), slow)
        self.assertIn("is now stored", said)
        self.assertEqual(node.query("SELECT count(*), count(DISTINCT n) FROM t"), [f"{20000 + produced + inserted}|20000"])

    def test_an_uploaded_file_becomes_a_keyed_table(self):
        """Property: the advice for records without keys works. Fails if the table is empty afterwards."""
        self.node.request("/topics/t", '{"id": 1, "email": "a"}\n{"id": 2, "email": "b"}')
        advice = "ALTER TABLE t ADD PRIMARY KEY (id)"
        self.assertIn(advice, self.node.psql("CREATE TABLE t (id int PRIMARY KEY, email text)").stderr)
        self.node.query("CREATE TABLE t (id int, email text)", advice, "UPDATE t SET email = 'c' WHERE id = 2")
        self.assertEqual(self.rows(), ["1|a", "2|c"])

    def test_a_recreated_table_starts_empty(self):
        """Property: a new table replaces the rows in the same topic. Fails if timestamps decide, or old rows return."""
        node, hour_ahead = self.node, int(time.time() + 3600) * 1000
        for name, key in (("t", ""), ("k", " PRIMARY KEY")):
            create = f'CREATE TABLE {name} ("id" INTEGER{key}) WITH (partitions = 2)'
            node.query(create, f"INSERT INTO {name} VALUES (1), (2)")
            node.produce(name, [{"key": "3", "value": {"id": 3}, "timestamp": hour_ahead}])
            node.query(f"DROP TABLE {name}", create)
            self.assertEqual(self.rows(name), [])
            node.produce(name, [{"key": "4", "value": {"id": 4}, "timestamp": 1000}])
            node.query(f"DROP TABLE {name} FORCE")
            self.assert_rejected({create: "55000"})
            node.query(f"CREATE TABLE {name} (id bigint{key}) WITH (topic = '{name}')")
            node.query(f"CREATE MATERIALIZED VIEW {name}v AS SELECT * FROM {name}")
            node.query(f"CREATE TABLE {name}_all (id int) WITH (topic = '{name}')")
            self.assertEqual(self.rows(f"{name}_all LEFT JOIN {name} x ON x.id = {name}_all.id"), ["1|", "2|", "3|", "4|4"])
            self.assertEqual((self.rows(name), self.view_rows(name + "v")), (["4"], ["4"]))
        node.restart()
        self.assertEqual(node.query("DELETE FROM k RETURNING id", "SELECT * FROM k"), ["4"])
        for columns in ("(id text)", "(id text PRIMARY KEY)", "(other text)"):
            node.query("DROP TABLE t CASCADE", f"CREATE TABLE t {columns}", "INSERT INTO t VALUES ('x')")
            self.assertEqual(self.rows(), ["x"])
        node.query("DROP TABLE t")
        self.load("CREATE TABLE t (other text, more int)")
        self.assertEqual(self.rows(), [])

    def test_records_after_a_drop_belong_to_the_next_table(self):
        self.node.query("CREATE TABLE t (id int)", "INSERT INTO t VALUES (1)", "DROP TABLE t")
        self.node.produce_lines("t", ['{"id": 2}'])
        self.node.restart()
        self.node.query("CREATE TABLE t (id int)")
        self.assertEqual(self.rows(), ["2"])

    def test_no_definition_undoes_a_truncate(self):
        """Fails if naming the first topic brings back truncated rows, or if naming any other one deletes the current rows."""
        self.node.query("CREATE TABLE t (id int)", "INSERT INTO t VALUES (1)", "TRUNCATE t")
        self.assert_rejected({"CREATE OR REPLACE TABLE t (id int) WITH (topic = 't')": "55000"})
        self.node.query("INSERT INTO t VALUES (2)")
        self.assert_rejected({"CREATE OR REPLACE TABLE t (id int) WITH (topic = 'other')": "55000"})
        self.assertEqual(self.rows(), ["2"])
        self.node.query("DROP TABLE t")
        self.assert_rejected({"CREATE TABLE t (id int) WITH (topic = 't')": "55000"})

    def test_an_omitted_topic_moves_no_table(self):
        self.node.query("CREATE TABLE t (id int) WITH (topic = 'other')", "INSERT INTO t VALUES (1)")
        self.assert_rejected({"CREATE OR REPLACE TABLE t (id int, more int)": "55000"})
        self.assertEqual(self.rows(), ["1"])

    def test_a_load_deletes_no_generated_topic(self):
        self.load("CREATE TABLE t (id int)")
        self.node.query("TRUNCATE t", "INSERT INTO t VALUES (1)")
        self.assertRaisesRegex(Failure, "would be deleted", self.load, "CREATE VIEW one AS SELECT 1", "--dry-run")
        (self.node.work / "shop.sql").write_text("CREATE VIEW one AS SELECT 1")
        self.assertRaisesRegex(Failure, "would be deleted", self.node.command, "sql", "load", self.node.work / "shop.sql")
        self.assertEqual(self.rows(), ["1"])

    def test_a_table_adopts_no_dropped_sink(self):
        self.node.query("CREATE TABLE u (id int)", "INSERT INTO u VALUES (1)", "CREATE SINK t FROM u")
        self.eventually(lambda: len(self.node.sink_records("t")), 1)
        self.node.query("DROP SINK t")
        self.assert_rejected({"CREATE TABLE t (id int)": "55000"})
        self.node.query(EMPTY, "CREATE TABLE t (id int)")
        self.assertEqual(self.rows(), [])

    def test_the_records_of_another_program_need_a_choice(self):
        self.node.create_topic("t")
        self.node.produce_lines("t", ['{"id": 1}'])
        self.node.query("CREATE TABLE t (id int)", "DROP TABLE t")
        self.assert_rejected({"CREATE TABLE t (id int)": "55000"})
        self.node.query("CREATE TABLE t (id int) WITH (topic = 't')")
        self.assertEqual(self.rows(), ["1"])
        self.node.query(EMPTY, "DROP TABLE t", "CREATE TABLE t (id int)")
        self.assertEqual(self.rows(), [])

    def test_the_old_topic_rejects_records(self):
        """Fails if a producer gets an acknowledgement for a record that reaches no table, or if a new table cannot be written."""
        moves = {
            "t": ["ALTER TABLE t ADD PRIMARY KEY (id)"],
            "u": ["TRUNCATE u"],
            "v": ["INSERT INTO v VALUES (1)", "DROP TABLE v", "CREATE TABLE public.v (id int)"],
            "w": ["INSERT INTO w VALUES (1)", "DROP TABLE w", "CREATE TABLE w (id int PRIMARY KEY)"],
            "x": ["ALTER TABLE x RENAME TO former", "CREATE TABLE x (id int)", "DROP TABLE former"],
        }
        for name, move in moves.items():
            self.node.query(f"CREATE TABLE {name} (id int)", *move)
            with self.assertRaisesRegex(Failure, "read-only"):
                self.node.produce(name, [{"value": {"id": 1}}])
            self.node.query(f"DROP TABLE {name}", f"CREATE TABLE {name} (id int)", f"INSERT INTO {name} VALUES (2)")
            self.assertEqual(self.rows(name), ["2"])

    def test_scripts_can_run_again(self):
        """Property: a load that ends with ADD PRIMARY KEY replaces its rows. Fails if a new topic hides its first records."""
        node = self.node
        for n in "123":
            node.query("DROP TABLE IF EXISTS t, u", "CREATE TABLE t (id int)", "CREATE TABLE u (id int)")
            node.query(f"INSERT INTO t VALUES ({n})", f"INSERT INTO u VALUES ({n})", "ALTER TABLE t ADD PRIMARY KEY (id)")
            self.assertEqual(self.rows() + self.rows("u"), [n, n])
        node.command("topic", "delete", "u")
        node.create_topic("u")
        node.produce_lines("u", ['{"id": 9}'] * 3)
        self.eventually(lambda: node.psql("SELECT count(*) FROM u").stdout, "3\n")


class TablePermissionsTest(NodeTest):
    def test_permissions(self):
        """Property: a copy needs read and write besides alter. Fails if an error shows a value or a hidden view."""
        node = self.start_node(node_class=AuthenticatingNode)
        node.query(f"CREATE {STOCK}", FILL, "CREATE MATERIALIZED VIEW hidden AS SELECT sku FROM t", "CREATE INDEX i ON t (n)")
        (node.work / "password").write_text("a long password")
        node.command("user", "add", "bob", "--password-file", node.work / "password")

        def error_of(action):
            command = Node.psql_command(node, "-U", "bob", "-c", f"ALTER TABLE t {action}")
            done = subprocess.run(
                command, env=node.environment | {"PGPASSWORD": "a long password"}, capture_output=True, text=True
            )
            return done.stderr if done.returncode else ""

        node.command("acl", "allow", "bob", "describe", "topic", "t")
        self.eventually(lambda: "permission denied" in error_of("RENAME sku TO code"))
        node.command("acl", "allow", "bob", "alter", "topic", "t")
        self.eventually(lambda: error_of("RENAME sku TO code"), "")
        self.assertEqual(error_of("DROP n"), "")
        for action in ("DROP code", "DROP code CASCADE", "ALTER code TYPE int USING code::int"):
            self.assertIn("permission denied", error_of(action))
            self.assertNotRegex(error_of(action), r"hidden|\bhat")
        for permission in ("create", "write", "read"):
            self.assertIn("permission denied", error_of("DROP PRIMARY KEY"))
            node.command("acl", "allow", "bob", permission, "topic", "t*")
        self.eventually(lambda: error_of("DROP PRIMARY KEY"), "")
        self.assertEqual(node.query("REFRESH MATERIALIZED VIEW hidden", "SELECT sku FROM hidden ORDER BY 1"), ["7", "hat"])
