"""Indexes, step statistics, messages about unbounded state, and the permissions of these statements."""

import json
import subprocess

from support.node import Node, NodeTest
from support.secure_node import AuthenticatingNode
from test_subscribe import copy_client

SETUP = """
CREATE SOURCE e (id int, owner int, v int) WITH (topic = 'e');
CREATE MATERIALIZED VIEW latest AS SELECT id, max(owner) AS owner FROM e GROUP BY id
"""


class ViewStatementsTest(NodeTest):
    def start(self):
        node = self.start_node()
        node.create_topic("e")
        node.produce_lines("e", [json.dumps({"id": i, "owner": i % 100, "v": i}) for i in range(1000)])
        node.query(SETUP)
        self.eventually(lambda: node.query("SELECT count(*) FROM latest"), ["1000"])
        return node

    @staticmethod
    def statistics(node, name):
        result = node.sql(f"SHOW STATISTICS FOR {name}")
        return [dict(zip((column["name"] for column in result["columns"]), row, strict=True)) for row in result["rows"]]

    def test_index(self):
        """Property: an index is built without rebuilding its view, follows changes, survives a crash and goes with the view."""
        node = self.start()
        node.command("topic", "delete-records", "e", "--before", "1000")

        def memory():
            return self.statistics(node, "latest")[0]["memory_bytes"]

        without_index = memory()
        node.query("CREATE INDEX ON latest (owner)", "CREATE INDEX IF NOT EXISTS latest_owner_idx ON latest (id)")
        self.eventually(lambda: memory() > without_index + 20_000, True)
        node.produce_lines("e", [json.dumps({"id": 7, "owner": 8})])
        for _ in range(2):
            self.eventually(lambda: node.query("SELECT count(*), min(id) FROM latest WHERE owner = 8"), ["11|7"])
            self.assertEqual(len(node.request("/views/latest?owner=7")["rows"]), 9)
            self.assertEqual(node.query("SHOW INDEXES"), ["latest_owner_idx"])
            node.restart()
        self.assertEqual(
            node.query("SELECT indexdef FROM pg_indexes", "SELECT count(*) FROM pg_constraint"),
            ["CREATE INDEX latest_owner_idx ON public.latest USING btree (owner)", "0"],
        )
        self.assertIn(
            "index lookup in view latest: latest_owner_idx (owner)", node.query("EXPLAIN SELECT * FROM latest WHERE owner = 8")
        )
        node.query("DROP MATERIALIZED VIEW latest")
        self.assertEqual(node.query("SHOW INDEXES"), [])

    def test_statistics(self):
        """Property: each step reports its row counts and its state; conditions are pushed into views and topics."""
        node = self.start()
        steps = self.statistics(node, "latest")
        self.assertEqual((steps[0]["operation"], steps[0]["state_rows"]), ("materialized view latest", 1000))
        self.assertEqual((steps[-1]["operation"], steps[-1]["rows_out"], steps[-1]["parent"]), ("source e", 1000, len(steps) - 1))
        group = next(step for step in steps if step["operation"].startswith("group by id"))
        self.assertEqual((group["rows_in"], group["state_rows"]), (1000, 1000))
        self.assertGreater(group["memory_bytes"], 0)
        self.assertGreater(float(group["cpu_ms"]), 0)

        def explained(statement):
            return "\n".join(node.query(f"EXPLAIN ANALYZE {statement}"))

        self.assertRegex(explained("MATERIALIZED VIEW latest"), r"group by id.*\(rows in 1000, out 1000; state 1000 rows, ")
        self.assertRegex(explained("SELECT owner, count(*) FROM e GROUP BY owner"), r"(?s)in 1000, out 100;.*result rows: 100\n")
        self.assertIn("view latest (rows in 1, out 1)", explained("SELECT * FROM latest WHERE id = 5"))
        self.assertIn("view latest (rows in 3, out 3)", explained("SELECT * FROM latest ORDER BY id LIMIT 3"))
        self.assertIn("view latest (rows in 3, out 3)", explained("SELECT * FROM latest ORDER BY owner LIMIT 3"))
        self.assertIn("source e (rows in 10, out 10)", explained("SELECT * FROM e WHERE _offset >= 990"))
        plan = json.loads(node.query("EXPLAIN (ANALYZE, FORMAT JSON) SELECT count(*) FROM e")[0])
        self.assertEqual(plan[0]["Plan"]["Actual Rows"], 1)

        node.query("CREATE SINK big AS SELECT v FROM e WHERE v >= 900; CREATE ALERT huge AS SELECT v FROM e WHERE v = 999")
        self.eventually(lambda: self.statistics(node, "big")[0]["rows_out"], 100)
        self.eventually(lambda: self.statistics(node, "huge")[0]["rows_out"], 1)
        node.query("ALTER MATERIALIZED VIEW latest PAUSE")
        self.assertEqual(len(self.statistics(node, "latest")), len(steps))

    def test_misspelled_source_columns(self):
        node = self.start()
        create = "CREATE OR REPLACE SOURCE s ({}) WITH (topic = '{}')"
        for computed in "", ", twice AS id * 2":
            statement = create.format("id int, onwer int, place ROW(city text)" + computed, "e")
            missing = 'source "s" reads field "{}", which is not in the latest records of topic "e"'
            self.assertEqual(
                node.sql(statement)["notice"].splitlines(),
                [missing.format("onwer") + '; did you mean "owner"?', missing.format("place")],
            )
            self.assertEqual(node.psql(statement).stderr, "")
        self.assertIn('did you mean "owner"?', node.psql(create.format("onwer int", "e")).stderr)
        node.create_topic("empty")
        for columns, topic in [
            ('"ID" int', "e"),
            ("id int, owner int, v int, optional text", "e"),
            ("onwer int", "empty"),
            ("onwer int", "absent"),
        ]:
            self.assertEqual(node.psql(create.format(columns, topic)).stderr, "")

    def test_growth_messages(self):
        """Property: each client is told of unbounded state when an object is created, but not when it is reloaded unchanged."""
        node = self.start()
        joined = "CREATE SINK {} AS SELECT a.v FROM e a JOIN e b USING (id)"
        grouped = "CREATE SINK {} AS SELECT owner, count(*) FROM e GROUP BY owner"
        self.assertEqual(node.psql(grouped.format("totals").replace("SINK", "MATERIALIZED VIEW")).stderr, "")
        self.assertRegex(node.psql(joined.format("j1")).stderr, '^WARNING: .*unbounded state: step ".*join on id.*ttl')
        self.assertRegex(node.psql(grouped.format("g1")).stderr, '^NOTICE: .*each new key: step "group by owner"')
        self.assertEqual(node.psql("SET client_min_messages = warning", grouped.format("g2")).stderr, "")
        self.assertIn("unbounded state", node.sql(joined.format("j3"))["warning"])
        self.assertIn("each new key", node.sql(grouped.format("g3"))["notice"])
        file = node.work / "views.sql"
        file.write_text(f"{joined.format('j4')}; {grouped.format('g4')}")
        self.assertRegex(node.run("sql", "load", file).stderr, "(?s)unbounded state.*each new key")
        self.assertEqual(node.run("sql", "load", file).stderr, "")

    def test_follower_of_a_replaced_append_only_view(self):
        """Property: a view that relies on append-only input is rebuilt with it. Fails if it receives a retraction instead."""
        node = self.start_node()
        node.query("CREATE TABLE t (k text, v int)", "INSERT INTO t VALUES ('a', 1), ('a', 2)")
        node.query("CREATE MATERIALIZED VIEW base AS SELECT k, v FROM t")
        node.query("CREATE MATERIALIZED VIEW greatest_v AS SELECT k, max(v) FROM base GROUP BY k")
        node.query("CREATE MATERIALIZED VIEW top_v AS SELECT DISTINCT ON (k) k, v FROM base ORDER BY k, v DESC")
        self.eventually(lambda: node.query("SELECT * FROM greatest_v, top_v"), ["a|2|a|2"])
        node.query("CREATE OR REPLACE MATERIALIZED VIEW base AS SELECT k, v FROM t WHERE v < 2")
        self.eventually(lambda: node.query("SELECT * FROM greatest_v, top_v"), ["a|1|a|1"])

    def test_previous_rows_have_a_warning(self):
        """Property: a replaced view warns until it has its new rows. Fails if only the job of the old ones is asked."""
        node = self.start_node()
        replace = "CREATE OR REPLACE MATERIALIZED VIEW m AS SELECT v * {} AS v FROM t"
        node.query("CREATE TABLE t (v int)", "INSERT INTO t VALUES (1)", replace.format(1))
        for factor in (2, 3, 4):
            self.assertNotIn("previous", node.psql("REFRESH MATERIALIZED VIEW m", "SELECT v FROM m").stderr)
            read = node.psql(replace.format(factor), "SELECT v FROM m")
            if read.stdout != f"{factor}\n":
                self.assertIn("has the rows of the previous one", read.stderr)

    def test_follower_of_a_view_without_key(self):
        """Property: a view without a key counts duplicates, and another job can follow it, also after a crash."""
        node = self.start()
        node.query("CREATE MATERIALIZED VIEW owners AS SELECT owner FROM latest")
        node.query("CREATE MATERIALIZED VIEW total AS SELECT count(*), sum(owner) FROM owners")
        self.eventually(lambda: node.query("SELECT * FROM total"), ["1000|49500"])
        node.restart()
        node.produce_lines("e", [json.dumps({"id": 0, "owner": 500})])
        self.eventually(lambda: node.query("SELECT * FROM total"), ["1000|50000"])
        self.assertEqual(node.query("SELECT * FROM owners LIMIT 10"), ["0"] * 9 + ["1"])


class PermissionsTest(NodeTest):
    def test_permissions(self):
        """Property: READ on a view allows SUBSCRIBE until it is revoked, but reveals neither the view's steps nor its history."""
        node = self.start_node(node_class=AuthenticatingNode)
        (node.work / "password").write_text("a long password")
        node.command("user", "add", "bob", "--password-file", node.work / "password")
        node.query("CREATE TABLE secret (n int); CREATE MATERIALIZED VIEW v AS SELECT count(*) AS n FROM secret")
        node.command("acl", "allow", "bob", "read", "topic", "v")
        node.command("acl", "allow", "bob", "create", "topic", "i")
        bob = Node.psql_command(node, "-U", "bob")
        environment = {**node.environment, "PGPASSWORD": "a long password"}

        def as_bob(statement):
            return subprocess.run([*bob, "-c", statement], input="", capture_output=True, text=True, env=environment)

        self.eventually(lambda: as_bob("SELECT * FROM v").stdout, "0\n")
        for statement in [
            "SHOW STATISTICS v",
            "EXPLAIN MATERIALIZED VIEW v",
            "SELECT * FROM v AS OF now()",
            "BACKTEST ALERT AS SELECT n FROM v",
            "CREATE INDEX i ON v (n)",
        ]:
            error = as_bob(statement).stderr
            self.assertIn("permission denied", error, statement)
            self.assertNotIn("secret", error, statement)
        for statement in ["ALTER VIEW v RENAME TO i", "COMMENT ON VIEW v IS 'x'", "CREATE TABLE i AS SELECT * FROM v"]:
            self.assertIn("permission denied", as_bob(statement).stderr, statement)
        node.query("CREATE TABLE shared (n int)")
        node.command("acl", "allow", "bob", "delete", "topic", "shared")
        for statement in ["ALTER TABLE shared RENAME TO i", "COPY shared FROM STDIN", "TRUNCATE shared"]:
            self.assertIn("permission denied", as_bob(statement).stderr, statement)
        node.command("acl", "allow", "bob", "write", "topic", "shared")
        self.eventually(lambda: as_bob("\\copy shared from program 'echo 1'").stdout, "COPY 1\n")
        client = copy_client(self, bob, environment=environment)
        self.assertEqual(client.changes(1), ["1 0"])
        node.command("acl", "deny", "bob", "read", "topic", "v")
        self.assertIn("permission denied", client.error())
