"""ALTER ... RENAME TO, qualified names and comments."""

import json
import signal
import subprocess

from support.node import NodeTest
from test_subscribe import copy_client

SETUP = """
CREATE SOURCE e (id int, v int) WITH (topic = 'e');
CREATE TABLE names (id int PRIMARY KEY, name text);
CREATE VIEW positive AS SELECT e.id, v FROM e WHERE v > 0;
CREATE MATERIALIZED VIEW sums AS SELECT id, sum(v) AS total FROM positive GROUP BY id;
CREATE MATERIALIZED VIEW named AS SELECT name, total FROM sums JOIN names ON names.id = sums.id;
CREATE INDEX by_total ON sums (total);
CREATE SINK forwarded AS SELECT id, v FROM e;
CREATE SINK latest FROM sums;
CREATE ALERT large AS SELECT id FROM sums WHERE total > 100"""


class RenameTest(NodeTest):
    def produce(self, node, *values):
        node.produce_lines("e", [json.dumps({"id": 1, "v": v}) for v in values])

    def forwarded(self, node):
        return [json.loads(value)["v"] for _, value in node.sink_records("forwarded")]

    def test_state_is_kept(self):
        """Property: every kind of object continues from its state under the new name, also after a crash.

        Fails if a view is recomputed, because its first records are deleted, or if a sink sends a record twice.
        """
        node = self.start_node()
        node.create_topic("e")
        node.query(SETUP, "CREATE MATERIALIZED VIEW later AS SELECT sum(total) AS total FROM sums")
        node.query("INSERT INTO names VALUES (1, 'one')")
        self.produce(node, 1, 2)
        self.eventually(lambda: len(node.sink_records("forwarded")), 2)
        # The views now depend on the earlier statement of their source.
        node.query("REFRESH MATERIALIZED VIEW later", "CREATE OR REPLACE SOURCE e (extra int, id int, v int) WITH (topic = 'e')")
        node.command("topic", "delete-records", "e", "--before", "end")
        for kind, old, new in [
            ("SOURCE", "e", "events"),
            ("TABLE", "weir.public.names", '"Names"'),
            ("VIEW", "positive", "e"),
            ("MATERIALIZED VIEW", '"public"."sums"', "totals"),
            ("TABLE", "named", "sums"),
            ("INDEX", "by_total", "totals_index"),
            ("SINK", "forwarded", "output"),
        ]:
            node.query(f"ALTER {kind} {old} RENAME TO {new}")
        for value, total in ((4, 7), (100, 107)):
            self.produce(node, value)
            node.query("REFRESH MATERIALIZED VIEW later", "REFRESH MATERIALIZED VIEW sums")
            rows = node.query(f"SELECT * FROM totals WHERE total = {total}", "SELECT * FROM sums", "SELECT * FROM later")
            self.assertEqual(rows, [f"1|{total}", f"one|{total}", str(total)])
            self.eventually(lambda value=value: self.forwarded(node)[-1], value)
            node.restart(signal.SIGTERM if value == 4 else signal.SIGKILL)
        self.assertEqual(self.forwarded(node)[:4], [1, 2, 4, 100])
        self.eventually(lambda: len(node.firings("large")), 1)
        self.assertEqual(node.query("SHOW CREATE e"), ["CREATE VIEW e AS SELECT e.id, v FROM events AS e WHERE v > 0"])
        self.assertEqual(node.query("SHOW INDEXES"), ["totals_index"])
        self.assertIn("does not exist", node.psql("SELECT * FROM named").stderr)

    def test_crash_during_a_rename(self):
        """Property: after a crash, all renames of one request have happened or none, with the state. Fails if it is lost."""
        node = self.start_node()
        node.create_topic("e")
        node.query("CREATE SOURCE s0 (v int) WITH (topic = 'e'); CREATE MATERIALIZED VIEW v0 AS SELECT sum(v) FROM s0")
        self.produce(node, 5)
        node.query("REFRESH MATERIALIZED VIEW v0")
        node.restart(signal.SIGTERM)
        node.command("topic", "delete-records", "e", "--before", "end")
        number = 0
        for total in (6, 7, 8):
            renames = [
                f"ALTER SOURCE s{n} RENAME TO s{n + 1}; ALTER VIEW v{n} RENAME TO v{n + 1}" for n in range(number, number + 200)
            ]
            command = node.psql_command(*(word for rename in renames for word in ("-c", rename)))
            with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as psql:
                self.eventually(lambda old=f"v{number}": node.query("SHOW VIEWS") != [old], True)
                node.stop(signal.SIGKILL)
                psql.communicate()
            node.start()
            number = int(node.query("SHOW SOURCES")[0][1:])
            self.produce(node, 1)
            self.assertEqual(node.query(f"REFRESH MATERIALIZED VIEW v{number}", f"SELECT * FROM v{number}"), [str(total)])

    def test_exchange_and_errors(self):
        """Property: renames that are sent together happen together or not at all. Fails if a reader gets other rows."""
        node = self.start_node()
        node.query(
            "CREATE TABLE t (n int)",
            "INSERT INTO t VALUES (5)",
            "CREATE MATERIALIZED VIEW a AS SELECT sum(n) AS n FROM t; CREATE MATERIALIZED VIEW b AS SELECT count(*) AS n FROM t",
            "CREATE VIEW hidden AS WITH b AS (SELECT 7 AS m), a AS (SELECT n + m AS n FROM a, b) SELECT n FROM a",
            "CREATE SINK exact FROM t WITH (transactional = true)",
            "REFRESH MATERIALIZED VIEW a",
        )
        for statement, error in [
            ("ALTER VIEW a RENAME TO c; ALTER VIEW b RENAME TO t", 'relation "t" already exists'),
            ("ALTER VIEW a RENAME TO c; DROP VIEW missing", "does not exist"),
            ("ALTER SINK a RENAME TO c", "is not a sink"),
            ("ALTER SINK exact RENAME TO c", "transactional ID"),
            ("ALTER TABLE pg_class RENAME TO c", "system table"),
            ("CREATE TABLE other.t (n int)", 'schema "other"'),
            ("SELECT * FROM shop.public.t", "the only database is weir"),
            ("CREATE SCHEMA IF NOT EXISTS topics", "unacceptable schema name"),
        ]:
            self.assertIn(error, node.psql(statement).stderr)
        node.query("CREATE SCHEMA IF NOT EXISTS public", "ALTER VIEW IF EXISTS missing RENAME TO c")
        subscriber = copy_client(self, node.psql_command(), "SUBSCRIBE a")
        self.assertEqual(subscriber.changes(1), ["1 5"])
        node.query("ALTER VIEW a RENAME TO c; ALTER VIEW b RENAME TO a; ALTER VIEW c RENAME TO b")
        self.assertIn("the view was replaced", subscriber.error())
        self.assertEqual(node.query("SELECT * FROM a", "SELECT * FROM b", "SELECT * FROM hidden"), ["1", "5", "12"])
        node.query(
            "CREATE VIEW d AS SELECT n FROM b; DROP MATERIALIZED VIEW a; ALTER VIEW b RENAME TO a; ALTER VIEW d RENAME TO b"
        )
        node.query(
            "COMMENT ON VIEW a IS 'it''s the sum'", "COMMENT ON COLUMN public.a.n IS 'a number'", "ALTER VIEW a RENAME TO z"
        )
        node.restart()
        comments = "SELECT obj_description('z'::regclass), col_description('z'::regclass, 1)"
        self.assertEqual(node.query("SELECT * FROM b", comments), ["5", "it's the sum|a number"])
        node.query("ALTER VIEW z PAUSE", "ALTER VIEW z RENAME TO y")
        self.assertIn("ALTER MATERIALIZED VIEW y RESUME", node.psql("SHOW CREATE y").stdout)
        self.assertIn("paused or has stopped", node.psql("REFRESH MATERIALIZED VIEW y").stderr)
