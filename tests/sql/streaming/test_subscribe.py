"""SUBSCRIBE through psql, weir sql, HTTP and psycopg."""

import json
import queue
import signal
import subprocess
import threading
import urllib.request

from support.node import NodeTest
from support.pins import require_pinned
from support.waiting import WAIT_SECONDS

SETUP = """
CREATE TABLE t (k int PRIMARY KEY, v text);
CREATE MATERIALIZED VIEW v AS SELECT k, v FROM t;
CREATE MATERIALIZED VIEW sibling AS SELECT count(*) AS n FROM t
"""


class Client:
    """A process whose output is read line by line."""

    def __init__(self, test, command, environment=None):
        self.process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env=environment)
        test.addCleanup(self.close)
        self.lines = queue.Queue()
        self.reader = threading.Thread(target=self.read)
        self.reader.start()

    def read(self):
        for line in self.process.stdout:
            self.lines.put(line.rstrip("\n"))

    def line(self):
        return self.lines.get(timeout=WAIT_SECONDS)

    def changes(self, count):
        """The next rows, without their epochs and times."""
        return [" ".join(self.line().split("\t")[2:]) for _ in range(count)]

    def error(self):
        self.process.wait(WAIT_SECONDS)
        return self.process.stderr.read()

    def close(self):
        self.process.kill()
        self.reader.join()
        self.process.__exit__(None, None, None)


def copy_client(test, command, statement="SUBSCRIBE v", environment=None):
    # psql buffers its standard output unless that is a terminal.
    return Client(test, ["stdbuf", "-oL", *command, "-c", f"COPY ({statement}) TO STDOUT"], environment)


class SubscribeTest(NodeTest):
    def start(self, *overrides):
        node = self.start_node(*overrides)
        node.query(SETUP, "INSERT INTO t VALUES (1, 'a')")
        self.eventually(lambda: node.query("SELECT * FROM v"), ["1|a"])
        return node

    def test_snapshot_then_changes(self):
        """Property: each client gets the snapshot and then each change at once, also after the view's job was reopened."""
        node = self.start()
        shell = [node.weir, "sql", "--server", f"127.0.0.1:{node.port + 3}", "-c", "SUBSCRIBE TO v"]
        clients = [copy_client(self, node.psql_command()), Client(self, shell, node.environment)]
        table = Client(self, [*shell, "--format", "table"], node.environment)
        self.assertEqual(table.line().replace(" ", ""), "_epoch|_time|_weight|k|v")
        for statement, expected in [
            ("SELECT 1", ["1 1 a"]),
            ("UPDATE t SET v = 'b'", ["-1 1 a", "1 1 b"]),
            ("DROP MATERIALIZED VIEW sibling", []),
            ("DELETE FROM t", ["-1 1 b"]),
        ]:
            node.query(statement)
            for client in clients:
                self.assertEqual(client.changes(len(expected)), expected, statement)
        clients[0].process.send_signal(signal.SIGINT)
        self.assertIn("canceling statement due to user request", clients[0].error())
        node.query("DROP MATERIALIZED VIEW v")
        self.assertIn("the view was dropped", clients[1].error())

    def test_fetch_and_http(self):
        """Property: FETCH returns the rows that are ready; a replaced or paused view ends a subscription with an error."""
        node = self.start()
        rows = node.query(
            "BEGIN", "DECLARE c CURSOR FOR SUBSCRIBE v", "FETCH ALL c", "INSERT INTO t VALUES (2, 'b')", "FETCH 9 c"
        )
        self.assertEqual([row.split("|")[2:] for row in rows], [["1", "1", "a"], ["1", "2", "b"]])
        declare = "DECLARE c CURSOR WITH HOLD FOR SUBSCRIBE v WITH (snapshot = false)"
        rows = node.query(declare, "INSERT INTO t VALUES (3, 'c')", "FETCH ALL c")
        self.assertEqual([row.split("|")[2:] for row in rows], [["1", "3", "c"]])

        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(node.url + "/api/query", b"SUBSCRIBE v", timeout=WAIT_SECONDS) as response:
            lines = map(json.loads, response)
            self.assertEqual(len(next(line for line in lines if "rows" in line)["rows"]), 3)
            node.query("ALTER MATERIALIZED VIEW v PAUSE")
            self.assertIn("the view is paused", next(line for line in lines if "error" in line)["error"])
        node.query("ALTER MATERIALIZED VIEW v RESUME")
        done = node.psql(declare, "CREATE OR REPLACE MATERIALIZED VIEW v AS SELECT k, v FROM t WHERE k > 1", "FETCH c")
        self.assertIn("the view was replaced", done.stderr)

    def test_queries(self):
        """Property: a query returns its result and then its net changes, until a row fails or an input is dropped."""
        node = self.start()
        filtered, joined, table = (
            copy_client(self, node.psql_command(), f"SUBSCRIBE {query}")
            for query in ("(SELECT 6 / k FROM v WHERE k < 3)", "TO SELECT count(*), max(t.k) FROM t JOIN v USING (k)", "t")
        )
        for statement, *expected in [
            ("SELECT 1", ["1 6"], ["1 1 1"], ["1 1 a"]),
            ("UPDATE t SET v = 'b'", [], [], ["-1 1 a", "1 1 b"]),
            ("DROP MATERIALIZED VIEW sibling", [], [], []),
            ("INSERT INTO t VALUES (5, 'c')", [], ["-1 1 1", "1 2 5"], ["1 5 c"]),
            ("INSERT INTO t VALUES (2, 'd')", ["1 3"], ["-1 2 5", "1 3 5"], ["1 2 d"]),
        ]:
            node.query(statement)
            for client, changes in zip((filtered, joined, table), expected, strict=True):
                self.assertEqual(client.changes(len(changes)), changes, statement)
        node.query("INSERT INTO t VALUES (0, 'e')")
        self.assertIn("division by zero", filtered.error())
        node.query("DROP MATERIALIZED VIEW v")
        self.assertIn('view "v" was dropped', joined.error())
        node.query("DROP TABLE t")
        self.assertIn('"t" was dropped', table.error())

    def test_query_of_a_source(self):
        """Property: without a snapshot, exactly the changes after DECLARE arrive. Skipped records cause a warning."""
        node = self.start()
        node.query("CREATE TABLE log (n int) WITH (topic = 'log')", "INSERT INTO log VALUES (1)")
        for query, expected in [("log", ["1|7"]), ("(SELECT sum(n) FROM log)", ["-1|8", "1|15"])]:
            declare = f"DECLARE c CURSOR WITH HOLD FOR SUBSCRIBE {query} WITH (snapshot = false)"
            rows = node.query(declare, "INSERT INTO log VALUES (7)", "FETCH ALL c")
            self.assertEqual([row.split("|", 2)[2] for row in rows], expected)
        node.produce_lines("log", ['{"n": "x"}'])
        client = copy_client(self, node.psql_command(), "SUBSCRIBE log")
        self.assertIn("the query skipped 1 record", client.process.stderr.readline())
        self.assertIn("only be used in ad hoc queries", node.psql("SUBSCRIBE (SELECT pg_sleep(n) FROM log)").stderr)

    def test_slow_client(self):
        """Property: a client that does not fetch gets an error, while the view continues."""
        node = self.start("weir.sql.memory.max=4000000")
        session = subprocess.Popen(
            node.psql_command("-q"), stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True
        )
        self.addCleanup(session.kill)
        session.stdin.write("DECLARE c CURSOR WITH HOLD FOR SUBSCRIBE v WITH (snapshot = false);\nSELECT 'declared';\n")
        session.stdin.flush()
        self.assertEqual(session.stdout.readline(), "declared\n")
        for size in range(100_000, 100_020):
            node.query(f"INSERT INTO t VALUES (1, repeat('x', {size}))")
            self.eventually(lambda: node.query("SELECT length(v) FROM v"), [str(size)])
        _, errors = session.communicate("FETCH c;\n", timeout=WAIT_SECONDS)
        self.assertRegex(errors, "the client is more than .* of changes behind")

    def test_driver(self):
        """Property: a driver that uses the extended protocol gets typed rows as they come."""
        require_pinned("psycopg")
        import psycopg

        node = self.start()
        with psycopg.connect(host="127.0.0.1", port=node.port + 3, user="me", dbname="weir") as connection:
            with connection.cursor("changes") as cursor:
                cursor.execute("SUBSCRIBE v")
                self.assertEqual([row[2:] for row in cursor.fetchmany(10)], [(1, 1, "a")])
            stream = connection.cursor().stream("SUBSCRIBE v")
            first = next(stream)
            node.query("INSERT INTO t VALUES (2, NULL)")
            second = next(stream)
            self.assertEqual(second[2:], (1, 2, None))
            self.assertLess(first[0], second[0])
            stream.close()
            connection.rollback()
            self.assertEqual(connection.execute("SELECT k FROM t AS OF %s", ["2000-01-01"]).fetchall(), [])
