"""User-defined functions, random() and ordered views on a real node.

tests/sql/queries compares their results with PostgreSQL's.
"""

import json
import subprocess

from support.node import SHARES_SQL, Node, NodeTest
from support.secure_node import AuthenticatingNode

FILE = """
CREATE FUNCTION scaled(n bigint) RETURNS bigint LANGUAGE sql AS $$ SELECT n * {}; $$;
CREATE SOURCE events (n bigint, large AS scaled(n)) WITH (topic = 'events');
CREATE MATERIALIZED VIEW total (direct, computed) AS SELECT sum(scaled(n)), sum(large) FROM events;
"""


class FunctionsTest(NodeTest):
    if not SHARES_SQL:  # it edits the file `objects`

        def test_name_becomes_built_in(self):
            """Property: a function of an earlier release keeps its callers if its name is now built in."""
            node = self.start_node()
            node.query(
                "CREATE FUNCTION renamed(a text, b text) RETURNS text LANGUAGE sql AS 'SELECT a || b'",
                "CREATE VIEW caller AS SELECT renamed(a, '9') AS n FROM (VALUES ('1')) AS t (a)",
            )
            node.stop()
            (path,) = node.work.glob("data/**/sql/objects")
            catalog = json.loads(path.read_text().replace("renamed", "to_number"))
            for entry in catalog["objects"]:
                entry["planner"] = 6
            path.write_text(json.dumps(catalog))
            node.start()
            self.assertEqual(node.query("SELECT n, to_number('1', '9') FROM caller"), ["19|19"])
            self.assertEqual(node.query("DROP FUNCTION to_number CASCADE", "SELECT to_number('1', '9')"), ["1"])

    def test_dependents_follow_a_function(self):
        """Property: a changed body rebuilds its callers, also those outside its file, and an equivalent one keeps their state."""
        node = self.start_node()
        node.create_topic("events")
        node.produce("events", [{"value": {"n": 1}}, {"value": {"n": 2}}])
        node.request("/sql?unit=unit.sql", FILE.format(10))
        node.query("CREATE MATERIALIZED VIEW outside AS SELECT max(large) FROM topics.events")
        node.query("CREATE DASHBOARD board (number 'Scaled' AS SELECT scaled(7))")
        self.eventually(lambda: node.query("SELECT * FROM total, outside"), ["30|30|20"])
        node.request("/sql?unit=unit.sql", FILE.format(100))
        self.eventually(lambda: node.query("SELECT * FROM total, outside"), ["300|300|200"])
        self.assertIn("700", str(node.request("/api/dashboards/preview", "CREATE DASHBOARD d (number 'n' AS SELECT scaled(7))")))

        node.command("topic", "delete-records", "events", "--before", "2")
        node.query("CREATE OR REPLACE FUNCTION scaled(n bigint) RETURNS bigint RETURN $1 * (10 * 10)")
        node.query("COMMENT ON FUNCTION scaled IS 'in cents'")
        node.restart()
        node.produce("events", [{"value": {"n": 3}}])
        self.eventually(lambda: node.query("SELECT * FROM total, outside"), ["600|600|300"])

        self.assertEqual(node.query("SHOW FUNCTIONS"), ["scaled(bigint)"])
        self.assertEqual(node.query(r"\df"), ["public|scaled|bigint|n bigint|func"])
        self.assertIn("|sql|$1 * (10 * 10)|in cents", node.query(r"\df+ scaled")[0])
        for statement in (r"\sf scaled", "SHOW CREATE scaled", "SHOW CREATE FUNCTION scaled(int8)"):
            self.assertRegex(node.query(statement)[0], r"^CREATE OR REPLACE FUNCTION scaled\(n bigint\)")
        self.assertEqual(node.objects()["scaled(bigint)"]["kind"], "function")
        self.assertIn("depends on it", node.psql("DROP FUNCTION scaled").stderr)
        node.query('DROP FUNCTION "scaled(bigint)" CASCADE')  # as the web console writes it
        self.assertEqual(node.objects(), {})

    def test_repeated_statements(self):
        """Property: no value of random(), body of a function or time zone outlives an execution. Fails if a plan keeps one."""
        node = self.start_node()
        node.query("CREATE TABLE t (id int PRIMARY KEY, r float8)", "INSERT INTO t VALUES (1, random()), (2, random())")
        node.query("INSERT INTO t SELECT generate_series(3, 200), 0", "UPDATE t SET r = random() WHERE id > 2")
        node.query("CREATE MATERIALIZED VIEW v AS SELECT * FROM t; CREATE MATERIALIZED VIEW ones AS SELECT 1 AS id FROM t")
        node.query("REFRESH MATERIALIZED VIEW v", "REFRESH MATERIALIZED VIEW ones")
        self.assertEqual(node.query("SELECT count(DISTINCT r), count(DISTINCT random()) FROM t"), ["200|200"])
        returned = node.query("UPDATE t SET r = random() WHERE id = 1 RETURNING r", "SELECT r FROM t WHERE id = 1")
        self.assertEqual(returned[0], returned[-1])
        self.assertEqual(len(set(node.query("SELECT random() FROM ones"))), 200)
        for name in ("t", "v"):
            self.assertEqual(len(set(node.query(*[f"SELECT random() FROM {name} WHERE id = 7"] * 4))), 4)
            self.assertEqual(len(node.query(f"SELECT id FROM {name} WHERE random() < 0.5 ORDER BY id LIMIT 30")), 30)
            # A lookup by one drawn key would always find one row.
            matches = f"SELECT count(*) FROM {name} WHERE id = 1 + floor(random() * 200)::int"
            self.assertNotEqual(set(node.query(*[matches] * 25)), {"1"})

        create = "CREATE OR REPLACE FUNCTION hour_of(n int) RETURNS int RETURN extract(hour FROM to_timestamp(n * {}))"
        reads = ["SELECT hour_of(id) FROM v WHERE id = 1"] * 3
        lines = node.query(create.format(3600), *reads, create.format(7200), *reads, "SET TIME ZONE 'Asia/Tokyo'", *reads)
        self.assertEqual([int(line) for line in lines if line.isdigit()], [1] * 3 + [2] * 3 + [11] * 3)

    def test_order_of_a_materialized_view(self):
        """Property: the order holds after changes and renames. A view that cannot have it says so."""
        node = self.start_node()
        node.query("CREATE TABLE t (k text, n int)", "INSERT INTO t VALUES ('a', 1), ('b', 3), ('c', 2)")
        node.query("CREATE MATERIALIZED VIEW sums (name) AS SELECT k, sum(n) FROM t GROUP BY k ORDER BY sum(n) DESC")
        node.query("CREATE VIEW names AS SELECT name FROM sums", "INSERT INTO t VALUES ('c', 5)")
        self.eventually(lambda: node.query("SELECT * FROM sums"), ["c|7", "b|3", "a|1"])
        self.assertIn("DESC", "".join(node.query("EXPLAIN SELECT * FROM sums")))
        node.query("ALTER VIEW sums RENAME TO totals")
        self.eventually(lambda: node.query("SELECT * FROM names", "SELECT * FROM names AS OF '2999-01-01'"), list("cbacba"))
        self.assertIn("AS totals (name)", node.query("SELECT pg_get_viewdef('totals')")[0])
        self.assertIn("ORDER BY has no effect", node.psql("CREATE MATERIALIZED VIEW k AS SELECT k FROM t ORDER BY n").stderr)
        self.assertIn("does not sort", node.psql("CREATE MATERIALIZED VIEW top AS SELECT k FROM t ORDER BY n LIMIT 2").stderr)
        self.assertNotIn("does not sort", node.psql("CREATE MATERIALIZED VIEW n AS SELECT n FROM t ORDER BY n LIMIT 2").stderr)

    def test_rebuilt_sinks_are_named(self):
        """Property: a change that affects a sink says so."""
        node = self.start_node()
        create = "CREATE OR REPLACE FUNCTION f(n int) RETURNS int RETURN {}"
        node.query("CREATE TABLE t (n int)", create.format("n"), "CREATE VIEW v AS SELECT f(n) FROM t")
        node.query("INSERT INTO t VALUES (1)")
        node.query("CREATE SINK copied AS SELECT f FROM v", "CREATE SINK counted AS SELECT f, count(*) FROM v GROUP BY f")
        self.assertNotIn("copied", node.psql(create.format("$1")).stderr)
        for change in (create.format("n + 1"), "CREATE OR REPLACE VIEW v AS SELECT f(-n) FROM t"):
            warnings = node.psql(change).stderr
            self.assertIn('sink "copied" continues from its state, with the new definition from now on', warnings)
            self.assertNotIn('WARNING:  sink "counted"', warnings)

    def test_functions_in_patterns(self):
        """Property: inlining loses neither a pattern variable nor the watermark, and no function replaces FIRST or LAST."""
        node = self.start_node()
        node.query(
            "CREATE TABLE t (v int, at timestamptz, WATERMARK FOR at AS at)",
            "INSERT INTO t SELECT i, to_timestamp(i) FROM generate_series(1, 4) AS i",
            "CREATE FUNCTION ten(int) RETURNS int RETURN 10",
            "CREATE FUNCTION last(int) RETURNS int RETURN -1; CREATE FUNCTION first(int[]) RETURNS int RETURN -1",
            "CREATE FUNCTION dice() RETURNS float8 RETURN random()",
            "CREATE FUNCTION later(t timestamptz, i interval, unused int) RETURNS timestamptz STRICT RETURN t + i",
        )
        match = (
            "SELECT * FROM {} MATCH_RECOGNIZE (ORDER BY at MEASURES {} AS x AFTER MATCH SKIP PAST LAST ROW "
            "PATTERN (n? a+ b) WITHIN INTERVAL '1 minute' DEFINE n AS false, a AS v < 4, b AS sum(ten(b.v)) = 10)"
        )
        for measure, value in {
            "ARRAY[sum(ten(a.v)), sum(ten(b.v)), sum(ten(n.v)), sum(10)]": "{30,10,NULL,40}",
            "sum(ten(a.v)) > 20 AND sum(ten(b.v)) > 20": "f",
            "array_agg(CASE WHEN true THEN 1 ELSE a.v END)": "{1,1,1}",
            "count(*) FILTER (WHERE ten(a.v) = 10)": "3",
            "ARRAY[first(ten(a.v), 1), first(ten(b.v), 1), last(ten(n.v))]": "{10,NULL,NULL}",
            "ARRAY[first(a.v), last(a.v)]": "{1,3}",
        }.items():
            self.assertEqual(node.query(match.format("t", measure)), [value], measure)
        self.assertIn("same pattern variable", node.psql(match.format("t", "sum(ten(a.v) + b.v)")).stderr)
        for measure in ("random()", "dice()", "sum(dice())"):
            self.assertIn("random() are not supported", node.psql(match.format("t", measure)).stderr)
        node.query("CREATE MATERIALIZED VIEW m AS " + match.format("(SELECT v, later(at, '1 hour', 0) AS at FROM t)", "b.v"))
        nulls = "later(at, '1 hour', NULL)", "later('2026-01-01', '1 hour', nullif(v, v))", "later(nullif(at, at), '1 hour', 0)"
        self.assertEqual(node.query(*[f"SELECT count({call}) FROM t" for call in nulls]), ["0"] * 3)


class PermissionsTest(NodeTest):
    def test_permissions(self):
        """Property: ACLs apply to the name without types, and a function cannot change a view that its author may not replace."""
        node = self.start_node(node_class=AuthenticatingNode)
        (node.work / "password").write_text("a long password")
        node.command("user", "add", "bob", "--password-file", node.work / "password")
        node.query("CREATE FUNCTION salt() RETURNS int RETURN 7; CREATE FUNCTION salted(n int) RETURNS int RETURN n + salt()")
        node.command("acl", "allow", "bob", "read", "topic", "salted")
        node.command("acl", "allow", "bob", "all", "topic", "rate")

        def as_bob(statement):
            environment = {**node.environment, "PGPASSWORD": "a long password"}
            command = Node.psql_command(node, "-U", "bob", "-c", statement)
            done = subprocess.run(command, capture_output=True, text=True, env=environment)
            return (done.stdout + done.stderr).strip()

        create = "CREATE OR REPLACE FUNCTION rate(int, text[]) RETURNS int RETURN {}"
        self.eventually(lambda: as_bob(create.format(1)), "CREATE FUNCTION")
        self.assertEqual(as_bob("SHOW FUNCTIONS"), "rate(integer, text[])\nsalted(integer)")
        self.assertIn("does not exist", as_bob("SELECT salt()"))
        node.query("CREATE TABLE t (n int); CREATE MATERIALIZED VIEW secret AS SELECT rate(n, NULL) FROM t")
        for statement in (
            "SELECT salted(1)",
            "EXPLAIN SELECT salted(1)",
            "SELECT prosrc, pg_get_functiondef(oid) FROM pg_proc WHERE proname = 'salted'",
            "ALTER FUNCTION salted(int) OWNER TO CURRENT_USER",
            "DROP FUNCTION salted",
            "DROP FUNCTION rate CASCADE",
            create.format(2),
        ):
            output = as_bob(statement)
            self.assertIn("permission denied", output, statement)
            self.assertNotRegex(output, r"secret|salt\(", statement)
        node.command("acl", "allow", "bob", "read", "topic", "salt")
        node.command("acl", "allow", "bob", "all", "topic", "secret")
        self.eventually(lambda: "not authorized to replace would call it" in as_bob(create.format(2)))
        node.query("GRANT SELECT ON t TO bob")
        self.eventually(lambda: as_bob(create.format(2)).splitlines()[0], "CREATE FUNCTION")
        self.assertEqual(as_bob("SELECT salted(rate(0, NULL))"), "9")
        node.query("ALTER FUNCTION salted OWNER TO bob")
