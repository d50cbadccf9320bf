"""The plans that a session caches for its lookups."""

import itertools
import struct
import subprocess
from datetime import datetime

from sql.queries.wire import DESCRIBE_PORTAL, EXECUTE_PORTAL, Connection, bind_message, message, parse_message
from support.node import Node, NodeTest
from support.secure_node import AuthenticatingNode

INT4, INT8, TEXT, NUMERIC, INT8_ARRAY = 23, 20, 25, 1700, 1016
VIEW = "MATERIALIZED VIEW v AS SELECT id, max(name) AS name, max(at) AS at, max(r) AS r, {} AS n FROM t GROUP BY id"
SETUP = (
    "CREATE TABLE t (id int PRIMARY KEY, name text, at timestamptz, r real)",
    "INSERT INTO t SELECT n, 'n' || n, timestamptz '2025-03-01' + n * INTERVAL '1 day', n / 10.0 FROM generate_series(1, 40) n",
    "CREATE " + VIEW.format("count(*)"),
    "REFRESH MATERIALIZED VIEW v",
)
BY_KEY = "SELECT n FROM v WHERE id = $1"
BINARY_ARRAY = struct.pack("!5i", 1, 1, INT8, 3, 1) + struct.pack("!iqiiq", 8, 7, -1, 8, 5_000_000_000)
# The statement, the types of its parameters, and sets of values, of which the first is valid.
LOOKUPS = [
    (BY_KEY, [], [["7"], [" +8 "], [None], ["99"], ["7.5"], ["5000000000"], [""]]),
    (BY_KEY, [INT8], [["7"], [struct.pack("!q", 8)], ["4294967303"]]),
    (BY_KEY, [NUMERIC], [["7.0"], ["7.5"]]),
    ("SELECT * FROM t WHERE id = $1", [], [["7"], ["99"], [None]]),
    ("SELECT id FROM v WHERE id IN ($1, $2, 3) ORDER BY id DESC", [], [["7", "8"], ["7", "7"], [None, "3"]]),
    ("SELECT id FROM v WHERE id = ANY ($1) ORDER BY id", [], [["{8,7,7}"], ["{}"], ["{NULL,1}"], [None], ["{x}"]]),
    ("SELECT id FROM v WHERE id = ANY ($1)", [INT8_ARRAY], [[BINARY_ARRAY]]),
    ("SELECT id FROM v WHERE id BETWEEN $1 AND $1 + 2", [], [["7"], ["2147483647"]]),
    ("SELECT id FROM v WHERE id > $1 ORDER BY id LIMIT $2", [], [["7", "2"], ["7", "3"], ["37", None], ["7", "-1"]]),
    ("SELECT $1, $2::numeric(4, 1), 6 / $3 FROM v WHERE id = $1", [], [["07", "1.26", "2"], ["7", "1", "0"]]),
    ("SELECT name = $1, name LIKE $1 FROM v WHERE id = 7", [TEXT], [["n7"], ["n%"], ["it's"], [b"\xff"]]),
    ("SELECT r IN ($1, $2), r = $1, id NOT IN ($1, $2) FROM v WHERE id = 1", [NUMERIC] * 2, [["0.1", "2"], ["0.1", None]]),
    ("SELECT TRY_CAST($1::text AS int), coalesce($1, 'none') FROM v WHERE id = 7", [], [["1"], ["x"], [None]]),
]
# These need the value while they are planned.
OTHER_QUERIES = [
    ("SELECT at + INTERVAL $1 FROM v WHERE id = 7", ["1 day", "2 days"]),
    ("SELECT $1 BETWEEN at::date AND at FROM v WHERE id = 7", ["2025-03-08", "2025-03-08 12:00"]),
    ("SELECT 'now' = now() FROM v WHERE id = $1", ["7", "8"]),
    ("SELECT $1 IS NULL FROM v WHERE id = 7", ["a", None]),
    ("SELECT id FROM v ORDER BY id LIMIT 1 + $1", ["1", "2"]),
]


class PlanCacheTest(NodeTest):
    def setUp(self):
        self.node = self.start_node()
        self.node.query(*SETUP)
        self.session = self.connect()
        self.names = (f"s{number}" for number in itertools.count())

    def connect(self):
        session = Connection(self.node.port + 3, "me", "weir")
        self.addCleanup(session.close)
        return session

    def prepare(self, sql, types=()):
        name = next(self.names)
        self.assertEqual(self.session.sync(parse_message(sql, types, name)).state, "")
        return name

    def execute(self, name, *values):
        return self.session.sync(bind_message(values, name), DESCRIBE_PORTAL, EXECUTE_PORTAL)

    def is_cached(self, name, *values):
        count = f"SELECT generic_plans FROM pg_prepared_statements WHERE name = '{name}'"
        before = self.session.run(count).rows
        self.assertEqual(self.execute(name, *values).message, "")
        return self.session.run(count).rows != before

    def cached(self, sql, *values, types=()):
        """The name of a new statement, whose last execution used a cached plan."""
        name = self.prepare(sql, types)
        self.eventually(lambda: any(self.is_cached(name, *values) for _ in range(4)), what=f"a cached plan for {sql}")
        return name

    def test_random_uuid(self):
        """Property: a statement that draws UUIDs never gets a cached plan."""
        self.cached("SELECT id FROM v WHERE id = $1", "7")
        name = self.prepare("SELECT gen_random_uuid() FROM v WHERE id = $1")
        self.assertFalse(any(self.is_cached(name, "7") for _ in range(8)))
        self.assertEqual(len({self.execute(name, "7").rows[0] for _ in range(8)}), 8)

    def test_same_results(self):
        """Property: a repeated statement has the rows, types and errors of a first execution. Fails if a plan keeps a value."""
        for sql, types, cases in LOOKUPS:
            for values in cases:
                with self.subTest(sql=sql, values=values):
                    name = self.cached(sql, *cases[0], types=types)
                    self.assertEqual(self.execute(name, *values), self.connect().run_with(sql, values, types))
        for sql, values in OTHER_QUERIES:
            for value in values * 2:
                with self.subTest(sql=sql, value=value):
                    expected = self.connect().run_with(sql, [value])
                    self.assertEqual(expected.message, "")
                    self.assertEqual(self.session.run_with(sql, [value]), expected)

    def test_protocols(self):
        """Property: all ways to send a query share its plan. Fails if unnamed statements or constants are planned each time."""

        def leaves_a_plan(run):
            sql = f"SELECT name AS {next(self.names)} FROM v WHERE id = $1"
            for key in "789":
                self.assertEqual(run(sql, key).rows, [(f"n{key}",)])
            return self.is_cached(self.prepare(sql, [INT4]), "7")

        def describe_and_run(sql, key):
            self.assertEqual(self.session.sync(parse_message(sql), message(b"D", b"S\0")).types, [TEXT])
            return self.session.sync(bind_message([struct.pack("!i", int(key))]), EXECUTE_PORTAL)

        self.eventually(lambda: leaves_a_plan(lambda sql, key: self.session.run(sql.replace("$1", key))))
        self.eventually(lambda: leaves_a_plan(lambda sql, key: self.session.run_with(sql, [key], [INT4])))
        self.eventually(lambda: leaves_a_plan(describe_and_run))

        name = self.cached("SELECT id FROM v WHERE id <= $1", "3")
        two_rows = message(b"E", struct.pack("!xi", 2))
        self.session.run("BEGIN")
        self.assertEqual(self.session.sync(bind_message(["3"], name), DESCRIBE_PORTAL).types, [INT4])
        self.assertEqual([self.session.sync(two_rows).rows for _ in range(2)], [[("1",), ("2",)], [("3",)]])
        self.session.run("SELECT 1 / 0")
        self.assertEqual(self.execute(name, "3").state, "25P02")
        self.session.run("ROLLBACK")
        pipeline = [bind_message(["1"], name), EXECUTE_PORTAL] * 100
        self.assertEqual(self.session.sync(*pipeline).rows, [("1",)] * 100)
        written = self.session.run_with("UPDATE t SET r = 0 WHERE id = $1 RETURNING name", ["7"])
        self.assertEqual((written.types, written.rows, written.tag), ([TEXT], [("n7",)], "UPDATE 1"))

    def test_changed_objects(self):
        """Property: each execution sees the current objects and rows. Fails if a plan or a description outlives a change."""
        name = self.cached("SELECT name FROM t WHERE id = $1", "8")
        self.node.query("UPDATE t SET name = 'new' WHERE id = 8")
        self.assertEqual(self.execute(name, "8").rows, [("new",)])

        self.node.query("CREATE INDEX by_name ON v (name)")
        name = self.cached("SELECT id FROM v WHERE name = $1", "n7")
        self.node.query("DROP INDEX by_name")
        self.assertEqual(self.execute(name, "n9").rows, [("9",)])

        self.node.query("CREATE VIEW plain AS SELECT id, n + 1 AS n FROM v")
        name = self.cached("SELECT n FROM plain WHERE id = $1", "7")
        self.node.query("CREATE OR REPLACE VIEW plain AS SELECT id, n + 2 AS n FROM v")
        self.assertEqual(self.execute(name, "7").rows, [("3",)])
        self.node.query("DROP VIEW plain")
        self.assertEqual(self.execute(name, "7").state, "42P01")

        name = self.cached(BY_KEY, "7")
        self.node.query("CREATE OR REPLACE " + VIEW.format("sum(id)"))
        self.eventually(lambda: self.execute(name, "7").rows, [("7",)])

        name = self.cached(BY_KEY, "7")
        describe = parse_message(BY_KEY), message(b"D", b"S\0")
        self.assertEqual([self.session.sync(*describe).types for _ in range(2)], [[INT8]] * 2)
        self.node.query("DROP MATERIALIZED VIEW v", "CREATE " + VIEW.format("min(name)"), "REFRESH MATERIALIZED VIEW v")
        self.assertEqual(self.session.sync(bind_message(["7"]), EXECUTE_PORTAL).state, "0A000")
        self.assertEqual(self.session.sync(*describe).types, [TEXT])
        self.assertEqual(self.execute(name, "7").rows, [("n7",)])

    def test_settings_and_time(self):
        """Property: each execution sees the current settings and time. Fails if a plan keeps those of its creation."""
        name = self.cached("SELECT at::date, at = $1 FROM v WHERE id = 3", "2025-03-04")
        self.session.run("BEGIN; SET LOCAL TimeZone = 'America/New_York'")
        for _ in range(3):
            self.assertEqual(self.execute(name, "2025-03-03 19:00").rows, [("2025-03-03", "t")])
        self.session.run("COMMIT")
        for style, expected in (("MDY", "f"), ("DMY", "t")):
            self.session.run(f"SET DateStyle = 'ISO, {style}'")
            for _ in range(3):
                self.assertEqual(self.execute(name, "04/03/2025").rows, [("2025-03-04", expected)])
        name = self.cached("SELECT (id * INTERVAL '1 day')::text FROM v WHERE id = $1", "3")
        self.session.run("SET IntervalStyle = iso_8601")
        self.assertEqual(self.execute(name, "3").rows, [("P3D",)])

        for tenant in "1234":
            self.session.run(f"SET app.tenant = {tenant}")
            self.assertEqual(self.session.run("SELECT id FROM v WHERE id = current_setting('app.tenant')::int").rows, [(tenant,)])

        def time_of(outcome):
            return datetime.fromisoformat(outcome.rows[0][0])

        name = self.cached("SELECT now() FROM v WHERE id = $1 AND at < now() - INTERVAL '1 day'", "7")
        first = time_of(self.execute(name, "7"))
        self.eventually(lambda: time_of(self.session.run("SELECT now()")) > first)
        self.assertGreater(time_of(self.execute(name, "7")), first)


class PermissionTest(NodeTest):
    def test_revoked_permission(self):
        """Property: a session with a cached plan is denied as soon as a new one is. Fails if permissions are checked once."""
        node = self.start_node(node_class=AuthenticatingNode)
        node.query(*SETUP)
        (node.work / "password").write_text("a long password")
        node.command("user", "add", "bob", "--password-file", node.work / "password")
        for name in ("t", "v"):
            node.command("acl", "allow", "bob", "read", "topic", name)
        command = Node.psql_command(node, "-q", "-U", "bob", "-v", "ON_ERROR_STOP=0", "-v", "VERBOSITY=sqlstate")
        environment = node.environment | {"PGPASSWORD": "a long password"}
        options = {"env": environment, "text": True, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}

        def in_new_session():
            return subprocess.run(command, input="SELECT n FROM v WHERE id = 7", **options).stdout

        def ask(sql):
            print(sql + ";", file=psql.stdin, flush=True)
            return psql.stdout.readline()

        self.eventually(in_new_session, "1\n")
        psql = self.enterContext(subprocess.Popen(command, stdin=subprocess.PIPE, **options))
        self.assertEqual(ask(f"PREPARE p AS {BY_KEY}; EXECUTE p(7)"), "1\n")
        self.eventually(lambda: ask("EXECUTE p(7)") + ask("SELECT generic_plans > 0 FROM pg_prepared_statements"), "1\nt\n")
        node.command("acl", "deny", "bob", "read", "topic", "v")
        self.eventually(lambda: "42501" in in_new_session())
        for _ in range(3):
            self.assertIn("42501", ask("EXECUTE p(7)"))
