"""RETURNING, ADD COLUMN, indexes on tables, and weir.read_your_writes."""

import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

from sql.queries.wire import Connection
from support.node import Node, NodeTest
from support.secure_node import AuthenticatingNode
from support.waiting import Failure

TABLE = "CREATE TABLE t (id int PRIMARY KEY, n int DEFAULT 5)"
OWN_WRITES = "SET weir.read_your_writes = on"
READERS = {
    "star": "SELECT * FROM e",
    "whole": "SELECT * FROM plain",
    "joined": "SELECT e.k, note FROM e JOIN other USING (k)",
    "common": "SELECT count(*) FROM e NATURAL JOIN other",
    "nested": "SELECT k FROM other WHERE EXISTS (SELECT FROM e WHERE note = 'theirs' AND e.k = other.k)",
    "windows": "SELECT * FROM TUMBLE(e, at, INTERVAL '1 day')",
    "ranked": "SELECT DISTINCT ON (k) k, at FROM e ORDER BY k, at",
    "looked_up": "SELECT e.k, t.* FROM e JOIN t FOR SYSTEM_TIME AS OF now() AS t ON t.id = e.k",
    "pairs": "SELECT t.n, o.k FROM t LEFT JOIN other AS o ON o.k = t.id",
}


class TableStatementsTest(NodeTest):
    def test_returning(self):
        """Property: each protocol returns the written rows. Fails if an error in RETURNING leaves rows behind."""
        node = self.start_node()
        node.query(TABLE, "CREATE TABLE a (id int PRIMARY KEY, n int) WITH (format = 'avro')")
        session = Connection(node.port + 3, "me", "weir")
        self.addCleanup(session.close)
        done = session.run_with("INSERT INTO t VALUES ($1), (2) RETURNING *, n + $2 AS more", ["1", "10"])
        self.assertEqual((done.tag, done.types, done.rows), ("INSERT 0 2", [23] * 3, [("1", "5", "15"), ("2", "5", "15")]))
        self.assertEqual(session.run("UPDATE t SET n = 0 RETURNING 1 / (id - 2)").state, "22012")
        self.assertEqual(session.run("DELETE FROM t RETURNING count(*)").state, "42803")
        self.assertEqual(node.query("INSERT INTO a SELECT * FROM t RETURNING id"), ["1", "2"])
        for table in ("t", "a"):
            done = node.sql(f"UPDATE {table} AS x SET n = n + 1 WHERE id = 2 RETURNING x.*")
            self.assertEqual((done["tag"], done["rows"]), ("UPDATE 1", [[2, 6]]))
            self.assertEqual(node.query(*[f"DELETE FROM {table} RETURNING n"] * 2), ["5", "6"])
        self.assertIn("WARNING", node.psql("BEGIN", "INSERT INTO t VALUES (1) RETURNING id", "ROLLBACK").stderr)

    def test_numeric_with_more_digits_than_a_value(self):
        """Property: such a column holds every number. Fails if its precision is an index into the powers of ten."""
        node = self.start_node()
        node.query("CREATE TABLE w (a numeric(39,2), b numeric(1000,0))", f"INSERT INTO w VALUES (-1.5, {'9' * 38})")
        self.assertEqual(node.query("SELECT * FROM w"), [f"-1.50|{'9' * 38}"])

    def test_clock_literals(self):
        """Property: a write reads the clock. Fails if a stored object keeps the time at which it was planned."""
        node = self.start_node()
        node.query("CREATE TABLE c (at timestamptz)", "INSERT INTO c VALUES ('now')")
        self.assertEqual(node.query("SELECT at BETWEEN 'yesterday' AND 'now' FROM c"), ["t"])
        for statement in (
            "CREATE VIEW v AS SELECT * FROM c WHERE at > 'today'",
            "CREATE MATERIALIZED VIEW v AS SELECT * FROM c WHERE at > 'today'",
            "CREATE TABLE d (at timestamptz DEFAULT 'now')",
            "ALTER TABLE c ADD day date DEFAULT 'today'",
            "CREATE FUNCTION f() RETURNS date RETURN DATE 'today'",
        ):
            self.assertIn("only as a literal in an ad hoc statement", node.psql(statement).stderr, statement)

    def test_defaults_of_added_columns(self):
        """Property: existing rows get the default of the time of ALTER. Fails if it replaces a NULL, or changes at a restart."""
        node = self.start_node()
        node.query(TABLE, "CREATE INDEX ON t (n)", "INSERT INTO t VALUES (1)", "SELECT * FROM t")
        node.query("ALTER TABLE t ADD owner text DEFAULT 'it''s', ADD COLUMN at timestamptz NOT NULL DEFAULT now(), ADD x int[]")
        node.query("ALTER TABLE t ADD IF NOT EXISTS x int", "ALTER TABLE IF EXISTS none ADD x int", "CREATE INDEX ON t (owner)")
        node.query("INSERT INTO t (id, owner) VALUES (2, NULL)")
        self.assertEqual(node.query("SELECT owner, at > now() - INTERVAL '1 day', x FROM t"), ["it's|t|", "|t|"])
        rows = node.query("SELECT * FROM t")
        node.restart()
        self.assertEqual(node.query("SELECT * FROM t"), rows)
        self.eventually(lambda: "t_owner_idx" in str(node.query("EXPLAIN ANALYZE SELECT id FROM t WHERE owner = 'x'")))
        self.assertEqual(node.query("SELECT count(*) FROM pg_indexes WHERE tablename = 't'"), ["3"])
        for name, options in (("a", "format = 'avro'"), ("p", "format = 'protobuf'"), ("r", "append_only = false")):
            key = "" if name == "r" else " PRIMARY KEY"
            node.query(f"CREATE TABLE {name} (id int{key}, n int) WITH ({options})", f"INSERT INTO {name} VALUES (1), (2)")
            node.query(f"CREATE MATERIALIZED VIEW {name}v AS SELECT * FROM {name}", f"ALTER TABLE {name} ADD x text")
            node.query(f"UPDATE {name} SET x = 'u', n = 0 WHERE id = 2", f"REFRESH MATERIALIZED VIEW {name}v")
            self.assertEqual(node.query(f"SELECT * FROM {name}", f"SELECT * FROM {name}v"), ["1||", "2|0|u", "1|", "2|0"])
        node.query("CREATE TABLE c (n int) WITH (format = 'csv')")
        for statement, error in (
            ("ALTER TABLE t ADD x int", "already exists"),
            ("ALTER TABLE t ADD y int NOT NULL", "null values"),
            ("ALTER TABLE t ADD y int DEFAULT 'a'", "invalid default"),
            ("ALTER TABLE t ADD y int PRIMARY KEY", "use ADD PRIMARY KEY"),
            ("ALTER TABLE a ADD y int DEFAULT 1", "json format"),
            ("ALTER TABLE c ADD y int", "fixed layout"),
            ("CREATE INDEX ON c (n)", "primary key"),
        ):
            self.assertRaisesRegex(Failure, error, node.query, statement)

    def test_dependents_keep_their_state(self):
        """Property: they keep rows whose records are gone. Fails if one is rebuilt, or a name finds the new column."""
        node = self.start_node()
        node.query(
            f"{TABLE} WITH (on_error = 'dead_letter'); CREATE TABLE other (k int, note text)",
            "CREATE TABLE e (k int, at timestamptz DEFAULT '2020-01-01', WATERMARK FOR at AS at)",
            "CREATE VIEW plain AS SELECT * FROM e",
            "INSERT INTO t VALUES (1); INSERT INTO other VALUES (1, 'theirs'); INSERT INTO e VALUES (1)",
            ";".join(f"CREATE MATERIALIZED VIEW {name} AS {query}" for name, query in READERS.items()),
            "CREATE SINK s FROM t; CREATE ALERT a AS SELECT * FROM t KEY (id)",
        )

        def rows():
            return node.query(*(f"REFRESH MATERIALIZED VIEW {name}; SELECT * FROM {name}" for name in READERS))

        before = rows()
        node.restart(signal.SIGTERM)
        node.command("topic", "delete-records", "e", "--before", "end")
        node.query(*(f"ALTER TABLE {table} ADD {column}" for table in "et" for column in ("note text DEFAULT 'new'", "x int")))
        node.restart()
        node.query("ALTER TABLE e RENAME TO f")
        self.assertEqual(rows(), before)
        self.assertEqual(node.query(OWN_WRITES, "INSERT INTO f VALUES (2)", "SELECT k FROM star"), ["1", "2"])
        self.assertIn("FROM f EXCLUDING COLUMNS (note, x)", str(node.query("SHOW CREATE star")))

    def test_statements_during_alter(self):
        """Property: concurrent increments add up. Fails if one is lost, or fails because a column was added while it waited."""
        node = self.start_node()
        node.query(TABLE, "INSERT INTO t VALUES (1, 0)")
        with ThreadPoolExecutor() as pool:
            writers = [pool.submit(node.query, *["UPDATE t SET n = n + 1 WHERE id = 1 RETURNING n"] * 40) for _ in range(3)]
            node.query(*(f"ALTER TABLE t ADD c{i} int; SELECT pg_sleep(0.01)" for i in range(5)))
            self.assertEqual(sorted(int(n) for writer in writers for n in writer.result()), list(range(1, 121)))

    def test_read_your_writes(self):
        """Property: a chain of views reflects the session's writes, or the read fails. Fails if a cached plan does not wait."""
        node = self.start_node()
        node.query(TABLE, "CREATE MATERIALIZED VIEW v AS SELECT * FROM t", "CREATE MATERIALIZED VIEW w AS SELECT * FROM v")
        steps = (f"INSERT INTO t VALUES (1, {n}); SELECT n FROM w WHERE id = 1" for n in range(10))
        self.assertEqual(node.query(OWN_WRITES, *steps), [str(n) for n in range(10)])
        node.query("ALTER MATERIALIZED VIEW v PAUSE")
        self.assertEqual(node.query(OWN_WRITES, "SELECT * FROM w"), ["1|9"])
        self.assertRaisesRegex(Failure, "cannot become up to date", node.query, "DELETE FROM t", OWN_WRITES, "SELECT * FROM w")
        self.assertRaisesRegex(Failure, "Boolean", node.query, "SET weir.read_your_writes = maybe")

    def connect(self, node):
        session = Connection(node.port + 3, "me", "weir")
        self.addCleanup(session.close)
        return session

    def test_own_writes_in_subscriptions_and_stopped_views(self):
        """Property: the first rows reflect the session's writes. Fails if a view without its input returns old rows."""
        node = self.start_node()
        node.query(TABLE, "CREATE MATERIALIZED VIEW v AS SELECT * FROM t")
        session = self.connect(node)
        session.run(OWN_WRITES)
        for n, query in enumerate(["v", "(SELECT sum(n) FROM v)"] * 5):
            done = session.run(f"INSERT INTO t VALUES (1, {n}); DECLARE c CURSOR FOR SUBSCRIBE {query}; FETCH c")
            self.assertEqual(done.rows[0][-1], str(n))
        node.query("DROP TABLE t FORCE", f"{TABLE} WITH (topic = 't')")
        for read in ("SELECT * FROM v", "SUBSCRIBE v"):
            self.assertIn("cannot become up to date", session.run(f"INSERT INTO t VALUES (2); {read}").message)

    def test_subscriptions_end_with_their_definitions(self):
        """Property: a subscription ends if a definition in its plan changes. Fails if ADD COLUMN or a comment ends it."""
        node = self.start_node()
        function = "CREATE OR REPLACE FUNCTION f(x int) RETURNS int LANGUAGE sql RETURN x"
        node.query(TABLE, function, "CREATE VIEW v AS SELECT * FROM t", "CREATE VIEW w AS SELECT f(n) FROM v")
        node.query("CREATE MATERIALIZED VIEW m AS SELECT id FROM t")
        session = self.connect(node)
        for query, change, state in (
            ("w", "ALTER TABLE t ADD x int DEFAULT 1; COMMENT ON VIEW v IS 'all'; INSERT INTO t VALUES (1)", ""),
            ("w", function + " + 1", "55000"),
            ("w", "CREATE OR REPLACE VIEW v AS SELECT id, n FROM t WHERE id > 1", "55000"),
            ("w", "DROP VIEW w", "42P01"),
            ("(SELECT f(id) FROM m WHERE id > 1)", "DROP FUNCTION f", "42P01"),
            ("t", "CREATE OR REPLACE TABLE t (id int PRIMARY KEY, n int DEFAULT 5, x int DEFAULT 1 WHEN MISSING '2')", "55000"),
        ):
            self.assertEqual(session.run(f"BEGIN; DECLARE c CURSOR FOR SUBSCRIBE {query} WITH (snapshot = false)").state, "")
            node.query(change)
            self.assertEqual(session.run("FETCH c").state, state, change)
            session.run("ROLLBACK")

    def test_recreated_tables(self):
        """Property: old rows keep the values of added columns, and truncated rows stay away. Fails if a restart loses either."""
        node = self.start_node()
        table = """TABLE t (id int PRIMARY KEY, n numeric(4, 1) NOT NULL DEFAULT 7, "a b" text{}) WITH (topic = 't')"""
        plain, rows = table.format(""), "SELECT * FROM t"
        node.query("CREATE TABLE t (id int PRIMARY KEY)", "INSERT INTO t VALUES (1)")
        node.query("""ALTER TABLE t ADD n numeric(4, 1) NOT NULL DEFAULT 5, ADD "a b" text DEFAULT 'it''s'""")
        for change in (f"CREATE OR REPLACE {plain}", f"DROP TABLE t FORCE; CREATE {plain}"):
            self.assertEqual(node.query(change, rows), ["1|5.0|it's"])
        node.query(
            "CREATE TABLE e (n int)",
            "INSERT INTO e VALUES (1)",
            "TRUNCATE e",
            "INSERT INTO e VALUES (2)",
            "DROP TABLE e, t FORCE",
        )
        node.restart()
        self.assertEqual(node.query("CREATE TABLE e (n int)", "SELECT * FROM e"), [])
        self.assertEqual(node.query(f"CREATE {plain}", rows), ["1|5.0|it's"])
        node.query("CREATE OR REPLACE " + table.format(" WHEN MISSING NULL"), "DROP TABLE t FORCE")
        self.assertEqual(node.query(f"CREATE {plain}", rows), ["1|5.0|"])

    def test_common_statement_forms(self):
        """Property: SET DEFAULT and DESC indexes work. Fails if an error hides earlier writes, or FETCH 0 omits its row."""
        node = self.start_node()
        node.query(TABLE, "CREATE INDEX ON t (n DESC NULLS LAST, id ASC)", "INSERT INTO t VALUES (1, 1), (2, 2)")
        self.assertEqual(node.query("UPDATE t SET n = DEFAULT WHERE id = 1", "SELECT n FROM t ORDER BY n DESC LIMIT 1"), ["5"])
        session = self.connect(node)
        self.assertIn("1 statement has already taken effect", str(session.run("UPDATE t SET n = 0; SELECT 1 / 0").notices))
        self.assertEqual(session.run("UPDATE t SET n = 1 / n").notices, [])
        self.assertEqual(session.run("BEGIN; DECLARE c CURSOR FOR SELECT * FROM t; FETCH 0 c").tag, "FETCH 0")
        self.assertEqual(session.run("FETCH c; FETCH 0 c").state, "0A000")

    def test_permissions(self):
        """Property: RETURNING needs read, and ADD COLUMN needs alter. Fails if write suffices, or a hidden view changes."""
        node = self.start_node(node_class=AuthenticatingNode)
        node.query(TABLE, "CREATE MATERIALIZED VIEW hidden AS SELECT * FROM t")
        (node.work / "password").write_text("a long password")
        node.command("user", "add", "bob", "--password-file", node.work / "password")

        def error_of(sql):
            environment = node.environment | {"PGPASSWORD": "a long password"}
            return subprocess.run(Node.psql_command(node, "-U", "bob", "-c", sql), env=environment, capture_output=True).stderr

        insert = "INSERT INTO t VALUES (1)"
        for permission, sql in (("write", insert), ("alter", "ALTER TABLE t ADD x int"), ("read", insert + " RETURNING n")):
            self.assertIn(b"permission denied" if permission != "write" else b"", error_of(sql))
            node.command("acl", "allow", "bob", permission, "topic", "t")
            self.eventually(lambda sql=sql: error_of(sql), b"")
        self.assertEqual(node.query("REFRESH MATERIALIZED VIEW hidden", "SELECT * FROM hidden"), ["1|5"])
