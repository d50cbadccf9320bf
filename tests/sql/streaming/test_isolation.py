"""Slow or forbidden statements of one user, beside the statements of another."""

import contextlib
import json
import os
import re
import socket
import struct
import subprocess
import urllib.request
from pathlib import Path

from support.node import Node, NodeTest
from support.secure_node import AuthenticatingNode
from support.waiting import WAIT_SECONDS, Failure

PASSWORD = "a long password"


def slow(number):
    """Takes a fraction of a second for each value of `number`."""
    return f"regexp_count(repeat('a', 15000 + {number} % 7), 'a*b|a')"


# Each of these takes many minutes in one step.
SLOW_CONSTANT = f"SELECT ARRAY[{', '.join(slow(i) for i in range(2000))}] AS x"
SLOW_BATCH = f"SELECT {slow('i')} + {slow('-i')} AS x FROM generate_series(1, 2000) AS i"


def busy_workers(node):
    """Their thread IDs."""
    tasks = [task for child in node.children() for task in Path(f"/proc/{child}/task").glob("*/stat")]
    return [int(task.parent.name) for task in tasks if re.search(r"\(sql-worker\S*\) R", task.read_text())]


class IsolationTest(NodeTest):
    def setUp(self):
        self.node = node = self.start_node("weir.sql.threads=1", node_class=AuthenticatingNode)
        (node.work / "password").write_text(PASSWORD)
        node.command("user", "add", "eve", "--password-file", node.work / "password")
        self.eventually(lambda: self.ask("SELECT 1"), "1")

    def start(self, *statements):
        command = Node.psql_command(self.node, "-q", "-U", "eve", *(word for sql in statements for word in ("-c", sql)))
        environment = self.node.environment | {"PGPASSWORD": PASSWORD}
        session = subprocess.Popen(command, env=environment, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.enterContext(session)
        self.addCleanup(session.kill)
        return session

    def ask(self, *statements):
        return self.start(*statements).communicate(timeout=WAIT_SECONDS)[0].strip()

    def await_active(self, count):
        active = "SELECT count(*) FROM pg_stat_activity WHERE usename = 'eve' AND state = 'active'"
        self.eventually(lambda: self.node.query(active), [str(count)])

    def test_other_users_continue(self):
        """Property: more slow statements than threads stop no other user, and all of them can be canceled."""
        sessions = [self.start(sql) for sql in (SLOW_CONSTANT, SLOW_BATCH, f"SUBSCRIBE ({SLOW_BATCH})") * 5]
        self.await_active(len(sessions))
        self.node.query("CREATE TABLE t (v int); CREATE MATERIALIZED VIEW total AS SELECT sum(v) FROM t")
        self.node.query("INSERT INTO t VALUES (7)", "REFRESH MATERIALIZED VIEW total")
        self.assertEqual(self.node.query("SELECT * FROM total"), ["7"])
        self.node.query("SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE usename = 'eve'")
        for session in sessions:
            self.assertIn("canceling statement", session.communicate(timeout=WAIT_SECONDS)[0])
        self.assertEqual(self.ask("SELECT 1"), "1")

    def test_own_queries_continue(self):
        """Property: one slow step does not keep the only thread of its user."""
        self.start(SLOW_BATCH)
        self.await_active(1)
        self.assertIn("statement timeout", self.ask("SET statement_timeout = 300", SLOW_CONSTANT))
        self.assertEqual(self.ask("SELECT 1"), "1")

    def test_slow_definition(self):
        """Property: no definition is stored whose planning would stall each start of the node."""
        self.assertRaisesRegex(Failure, "take too long", self.node.query, f"CREATE VIEW v AS {SLOW_CONSTANT} FROM weir.jobs")

    def test_slow_view(self):
        """Property: a view whose step does not end stops alone, and the process keeps running."""
        self.node.query(
            f"CREATE TABLE t (i int); CREATE MATERIALIZED VIEW slow AS SELECT {slow('i')} AS x FROM t;"
            "CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM t",
            "INSERT INTO t SELECT generate_series(1, 2000)",
        )
        self.eventually(lambda: self.node.query("SELECT * FROM total"), ["2000"], ignoring=Failure)
        self.assertIn('"slow" has stopped: its expressions take more than 20 s', self.node.log)
        self.assertEqual(self.node.log.count("started the SQL process"), 1)

    def test_slow_records(self):
        """Property: objects that were fast so far meet slow records, and other jobs and queries continue meanwhile."""
        self.node.query("CREATE TABLE t (i int)", "CREATE TABLE other (i int)", "INSERT INTO t VALUES (NULL)")
        self.node.query(
            f"CREATE MATERIALIZED VIEW slow AS SELECT {slow('i')} AS x FROM t",
            f"CREATE SINK counts AS SELECT i, {slow('i * count(*)::int')} AS x FROM t GROUP BY i",
            f"CREATE ALERT rare AS SELECT i FROM t WHERE {slow('i')} < 0 KEY (i)",
            "CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM other WHERE i::text ~ '7'",
            "REFRESH MATERIALIZED VIEW slow",
            "INSERT INTO t SELECT generate_series(1, 2000)",
        )
        self.eventually(lambda: len(busy_workers(self.node)) >= 3)
        self.node.query("INSERT INTO other VALUES (7)", "REFRESH MATERIALIZED VIEW total")
        self.assertEqual(self.node.query("SELECT * FROM total"), ["1"])
        self.assertNotIn("has stopped", self.node.log)

    def test_slow_backtests_and_writes(self):
        """Property: they can be canceled in the middle of a batch, and then write nothing."""
        self.node.query("CREATE TABLE t (i int PRIMARY KEY)", "INSERT INTO t SELECT generate_series(1, 2000)")
        for sql in (
            f"BACKTEST ALERT AS SELECT i FROM t WHERE {slow('i')} < 0 KEY (i)",
            f"DELETE FROM t RETURNING {slow('i')}",
            f"INSERT INTO t VALUES (0) RETURNING ARRAY[{', '.join(slow(f'(i + {n})') for n in range(1000))}]",
        ):
            with self.subTest(sql[:20]):
                self.assertRaisesRegex(Failure, "statement timeout", self.node.query, "SET statement_timeout = 500", sql)
        self.assertEqual(self.node.query("SELECT count(*) FROM t"), ["2000"])

    def test_nothing_is_evaluated_without_permission(self):
        """Property: no error quotes a value of a function or a view that the user may only describe."""
        self.node.query(
            "CREATE FUNCTION salt() RETURNS text LANGUAGE sql RETURN 'pepper';"
            "CREATE FUNCTION known_f(x text) RETURNS text LANGUAGE sql RETURN x || salt();"
            "CREATE TABLE known_t (i int); CREATE VIEW known_v AS SELECT salt() AS s FROM known_t;"
            "CREATE FUNCTION known_g() RETURNS text LANGUAGE sql RETURN NULL;"
            "CREATE VIEW known_w AS SELECT known_f(known_g())::int AS i FROM known_t"
        )
        self.node.command("acl", "allow", "eve", "describe", "topic", "known_*")
        self.eventually(lambda: "permission denied" in self.ask("SELECT known_f('a')"))
        for sql in (
            "SELECT known_f('a')::int",
            "SELECT 1 LIMIT known_f('a')::int",
            "SELECT date_trunc(known_f('a'), now())",
            "SELECT s::int FROM known_v",
            "EXPLAIN SELECT known_f('a')::int",
            "PREPARE p AS SELECT known_f('a')::int",
            "INSERT INTO known_t VALUES (known_f('a')::int)",
            "CREATE VIEW mine AS SELECT known_f('a')::int FROM known_t",
            "CREATE FUNCTION mine() RETURNS int LANGUAGE sql RETURN known_f('a')::int",
            "CREATE OR REPLACE FUNCTION known_g() RETURNS text LANGUAGE sql RETURN 'a'",
        ):
            with self.subTest(sql):
                said = self.ask(sql)
                self.assertIn("permission denied", said)
                self.assertNotIn("pepper", said)


class WorkerResultsTest(NodeTest):
    def test_results_from_workers(self):
        """Property: a sink and an alert whose graphs run apart from them lose and repeat no row, also after a retraction."""
        self.node = self.start_node()
        query = "SELECT i % 3 AS k, count(*) AS n FROM t WHERE i::text ~ '7$' GROUP BY 1"
        self.node.query(
            "CREATE TABLE t (i int PRIMARY KEY)", f"CREATE SINK counts AS {query}", f"CREATE ALERT a AS {query} KEY (k)"
        )
        self.node.query("INSERT INTO t SELECT generate_series(1, 30000)")
        self.eventually(lambda: len(self.node.firings("a")), 3)
        self.node.query("DELETE FROM t WHERE i > 300 OR i % 3 = 0")
        rows = {"1": '{"k":1,"n":10}', "2": '{"k":2,"n":10}'}
        self.eventually(lambda: dict(self.node.sink_records("counts")), {"0": None} | rows)


class LongWorkTest(NodeTest):
    def setUp(self):
        self.node = self.start_node()

    def test_long_values(self):
        """Property: values that are formatted on another thread arrive whole on each route."""
        self.node.query("CREATE TABLE t (n int)", "INSERT INTO t VALUES (3), (300000)")
        query = "SELECT n, string_to_array(repeat('7,', n - 1) || '7', ',')::int[] AS a FROM t"
        self.node.query(f"CREATE MATERIALIZED VIEW v AS {query}", "REFRESH MATERIALIZED VIEW v")
        rows = [[n, [7] * n] for n in (3, 300000)]
        self.assertTrue(sorted(self.node.sql(f"{query} UNION ALL {query}")["rows"]) == sorted(rows * 2))
        self.assertTrue([[row["n"], row["a"]] for row in self.node.request("/views/v?order=n")["rows"]] == rows)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        for sql in (query, f"{query}; SELECT 1 WHERE false"):
            with opener.open(self.node.url + "/api/query", sql.encode()) as lines:
                counts = [row[1].count("7") for line in lines for row in json.loads(line).get("rows", [])]
            self.assertCountEqual(counts, [3, 300000])

    def test_large_row_of_alert(self):
        """Property: a firing keeps its short values whole, and the start of a long text."""
        self.node.query("CREATE TABLE t (n int)", "CREATE ALERT a AS SELECT n, repeat('é', n) AS x FROM t KEY (n)")
        self.node.query("INSERT INTO t VALUES (2000000), (3000000)")
        self.eventually(lambda: len(self.node.firings("a")), 2)
        rows = [json.loads(firing)[2] for firing in self.node.firings("a")]
        self.assertCountEqual(
            [(row["n"], len(row["x"]), row["x"][-1]) for row in rows], [(2000000, 2000000, "é"), (3000000, 2**20 + 1, "…")]
        )

    def test_disconnect_behind_pipelined_input(self):
        """Property: a statement runs while its client is connected, and ends after a disconnect that unread input hides."""

        def message(kind, body):
            return kind + struct.pack("!I", len(body) + 4) + body

        def receive_until(end):
            received = b""
            while not received.endswith(end):
                received += client.recv(1) or self.fail("the server closed the connection")

        sleeping = "SELECT count(*) FROM pg_stat_activity WHERE usename = 'gone' AND state = 'active'"
        self.node.query("SELECT 1")
        with socket.create_connection(("127.0.0.1", self.node.port + 3), timeout=WAIT_SECONDS) as client:
            client.sendall(message(b"", b"\0\3\0\0user\0gone\0\0"))
            receive_until(message(b"Z", b"I"))
            client.sendall(message(b"Q", b"SELECT pg_sleep(3600)\0"))
            client.setblocking(False)
            with contextlib.suppress(BlockingIOError):
                pipeline = memoryview(message(b"Q", b"SELECT 1\0") * 2**21)
                while pipeline:
                    pipeline = pipeline[client.send(pipeline) :]
            client.settimeout(WAIT_SECONDS)
            receive_until(message(b"S", b"server_encoding\0UTF8\0"))  # unread output would turn the close into a reset
            self.assertEqual(self.node.query(sleeping), ["1"])
        self.eventually(lambda: self.node.query(sleeping), ["0"])

    def test_abandoned_request(self):
        """Property: planning for an HTTP client runs at a lower priority, and ends when the client leaves."""
        self.node.query("SELECT 1")
        address = self.node.url.removeprefix("http://")
        with socket.create_connection(address.split(":")) as client:
            head = f"POST /api/describe HTTP/1.1\r\nHost: {address}\r\nContent-Length: {len(SLOW_CONSTANT)}\r\n\r\n"
            client.sendall((head + SLOW_CONSTANT).encode())
            self.eventually(
                lambda: [os.getpriority(os.PRIO_PROCESS, one) for one in busy_workers(self.node)], [min(os.nice(0) + 7, 19)]
            )
        self.eventually(lambda: busy_workers(self.node), [])
