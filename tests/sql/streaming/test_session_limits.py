"""One user's sessions, cursors and record searches leave room for those of others."""

import base64
import contextlib
import http.client
import json
import random
import socket
import subprocess
import urllib.parse
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from sql.queries.wire import Connection, message, parse_message
from support.node import Node, NodeTest
from support.secure_node import AuthenticatingNode
from support.waiting import WAIT_SECONDS

PASSWORD = "a long password"
TWO_SESSIONS = "weir.postgres.max.connections.per.user=2"
SMALL_BUDGET = f"weir.sql.memory.budget={256 << 20}"
# One predicate that takes minutes for one record of random a and b.
SLOW_CONDITION = "greatest(" + ", ".join(f"_value ~ 'a[ab]{{{n}}}[ab]{{200}}c'" for n in range(100, 250)) + ")"


def status_bytes(pid, field):
    return int(Path(f"/proc/{pid}/status").read_text().split(f"{field}:")[1].split()[0]) << 10


def offload_threads(pid):
    """Whether each offload thread is running, and its CPU time in ticks."""
    stats = [path.read_text().split() for path in Path(f"/proc/{pid}/task").glob("*/stat")]
    return [(stat[2] == "R", int(stat[13]) + int(stat[14])) for stat in stats if stat[1].startswith("(offload")]


def offload_ticks(pid):
    return sum(ticks for _, ticks in offload_threads(pid))


class CappedNode(Node):
    address_space = "unlimited"

    def command_line(self):
        return ["prlimit", f"--as={self.address_space}:", "--core=0", *super().command_line()]


class SessionLimits(NodeTest):
    def connect(self, node):
        return self.enterContext(contextlib.closing(Connection(node.port + 3, "me", "weir")))

    def start_with_users(self, *overrides):
        node = self.start_node(*overrides, node_class=AuthenticatingNode)
        (node.work / "password").write_text(PASSWORD)
        for user in ("ann", "bob"):
            node.command("user", "add", user, "--password-file", node.work / "password")
            node.command("acl", "allow", user, "read", "topic", "t")
        return node

    def test_leaked_cursors_fit_the_address_space(self):
        """If a cursor holds more than it is charged, or the budget is too large, the SQL process aborts."""
        node = self.start_node(node_class=CappedNode)
        node.create_topic("t")
        node.produce_lines("t", (json.dumps({"id": n, "page": "x" * 200}) for n in range(100_000)))
        if status_bytes(node.process.pid, "VmSize") < 1 << 40:
            node.address_space = 700 << 20
        else:  # a sanitizer maps terabytes
            node.overrides.append(f"weir.sql.memory.budget={128 << 20}")
        node.restart()
        session = self.connect(node)
        declare = "DECLARE c{0} CURSOR WITH HOLD FOR SELECT * FROM topics.t; FETCH 1 FROM c{0}"
        states = {session.run(declare.format(n)).state for n in range(40)}
        states |= {session.run(f"FETCH 20000 FROM c{n}").state for n in range(40)}
        self.assertLessEqual({"", "53200"}, states)
        self.assertEqual(session.run("CLOSE ALL; SELECT count(*) FROM topics.t").rows, [("100000",)])

    def test_a_user_has_a_share_of_the_sessions(self):
        node = self.start_with_users(TWO_SESSIONS)
        options = {"env": node.environment | {"PGPASSWORD": PASSWORD}, "text": True, "stderr": subprocess.STDOUT}

        def log_in(user):
            command = Node.psql_command(node, "-U", user, "-c", "SELECT 1", "-f", "-")
            psql = self.enterContext(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, **options))
            return psql, psql.stdout.readline()

        self.eventually(lambda: log_in("bob")[1], "1\n")
        first, _ = log_in("ann")
        self.assertEqual(log_in("ann")[1], "1\n")
        self.assertIn('too many connections for role "ann"', log_in("ann")[1])
        self.assertEqual(log_in("bob")[1], "1\n")
        first.stdin.close()
        self.eventually(lambda: log_in("ann")[1], "1\n")

    def test_without_authentication_there_are_no_shares(self):
        node = self.start_node(TWO_SESSIONS)
        self.assertEqual([self.connect(node).run("SELECT 1").rows for _ in range(3)], [[("1",)]] * 3)

    def test_a_script_of_session_commands_can_be_canceled(self):
        """These statements never wait for the engine, so the script itself must yield and notice the request."""
        node = self.start_node()
        busy, other = self.connect(node), self.connect(node)
        [(pid,)] = busy.run("SELECT pg_backend_pid()").rows
        with ThreadPoolExecutor() as pool:
            script = pool.submit(busy.run, "SET a.b = 1;" * 1_000_000)
            self.eventually(lambda: other.run(f"SELECT pg_cancel_backend({pid})") and script.done())
        self.assertEqual(script.result().state, "57014")

    def test_large_texts_and_values_are_processed_off_the_shard(self):
        node = self.start_node()
        session = self.connect(node)
        [child] = node.children()
        before = offload_ticks(child)
        for _ in range(5):
            self.assertEqual(session.sync(parse_message("SELECT $1" + ",1" * 450_000)).state, "")
        self.assertGreater(offload_ticks(child), before + 1)
        value = "it's " * 100_000
        self.assertEqual(session.run_with("SELECT $1::text", [value]).rows, [(value,)])
        session.run("SET timezone = 'Asia/Tokyo'")
        outcome = session.run("SELECT timestamptz '2025-01-01 00:00Z', repeat('x', 500000)")
        self.assertEqual(outcome.rows[0][0], "2025-01-01 09:00:00+09")
        for count in (1023, 1024, 3000):
            script = "".join(f"SET a.b = {n + 1};" for n in range(count))
            self.assertEqual(session.run(script + "SHOW a.b").rows, [(str(count),)])

    def test_settings_have_a_total_size(self):
        session = self.connect(self.start_node())
        states = [session.run(f"SET a.b{n} = '{'x' * 65_000}'").state for n in range(65)]
        self.assertEqual(states, [""] * 64 + ["54000"])

    def test_sessions_have_bounded_memory(self):
        """Each kind of state fails at the limit, the session stays in step with its client, and the memory is returned."""
        node = self.start_node(SMALL_BUDGET)
        holder, session = self.connect(node), self.connect(node)
        padding = "x" * 1_000_000

        def exhaust(step):
            self.assertEqual(next((state for n in range(200) if (state := step(n).state)), ""), "53200")

        holder.run("BEGIN")
        holder.sync(parse_message(f"SELECT 1 --{padding}"))
        exhaust(lambda n: holder.sync(message(b"B", f"p{n}".encode() + bytes(8))))
        large = f"SELECT 1 --{padding * 3}"
        self.assertEqual([session.run(large).state, session.run_with(large, []).state], ["53200"] * 2)
        exhaust(lambda n: session.run(f"SET a.b{n} = '{padding[:60_000]}'"))
        session.run("RESET ALL")
        exhaust(lambda n: session.sync(parse_message(large[:60_000], name=f"s{n}")))
        self.assertEqual(session.run_with("DEALLOCATE ALL", []).state, "")
        holder.close()
        self.eventually(lambda: session.run(large).rows, [("1",)])

    def test_large_rows_that_are_not_read_count_as_session_memory(self):
        node = self.start_node(f"weir.sql.memory.budget={768 << 20}")  # the sessions get the minimum
        large = "SELECT repeat('x', 40000000)"
        holders, session = [self.connect(node) for _ in range(2)], self.connect(node)
        for holder in holders:
            holder.socket.sendall(message(b"Q", large.encode() + b"\0"))
            self.eventually(lambda holder=holder: b"xxxx" in holder.socket.recv(200, socket.MSG_PEEK))
        self.assertEqual(
            [session.run(text).state for text in (large, f"COPY ({large}) TO STDOUT", "SELECT 1")], ["53200", "53200", ""]
        )
        holders[0].close()
        self.eventually(lambda: session.run(large).state, "")

    def test_a_user_has_a_share_of_the_session_memory(self):
        """Each savepoint keeps a copy of the settings. Fails if those are free, or one user can take all memory."""
        node = self.start_with_users(SMALL_BUDGET)
        options = {"env": node.environment | {"PGPASSWORD": PASSWORD}, "text": True, "stderr": subprocess.STDOUT}

        def hold_savepoints(user, count):
            script = f"BEGIN; SET a.a = '{'x' * 60_000}';" + "SET a.b=1;SAVEPOINT s;" * count + "SELECT 1"
            command = Node.psql_command(node, "-U", user, "-q", "-v", "ON_ERROR_STOP=0", "-c", script, "-f", "-")
            psql = self.enterContext(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, **options))
            return psql.stdout.readline()

        self.eventually(lambda: hold_savepoints("bob", 1), "1\n")
        self.assertIn("out of memory for the sessions of this user", hold_savepoints("ann", 2800))
        self.assertIn("out of memory for the sessions of this user", hold_savepoints("ann", 100))
        self.assertEqual(hold_savepoints("bob", 100), "1\n")

    def begin_search(self, node, user, where):
        client = http.client.HTTPConnection("127.0.0.1", node.port + 2, timeout=WAIT_SECONDS)
        self.addCleanup(client.close)
        headers = {"Authorization": "Basic " + base64.b64encode(f"{user}:{PASSWORD}".encode()).decode()}
        client.request("GET", "/api/topics/t/records?" + urllib.parse.urlencode({"where": where}), headers=headers)
        return client

    def test_slow_searches_delay_only_their_user_and_end_with_their_clients(self):
        node = self.start_with_users()
        node.create_topic("t")
        node.produce_lines("t", ["".join(random.Random(1).choices("ab", k=900_000))])
        pid = node.process.pid

        def quick_search(user):
            return self.begin_search(node, user, "_offset = 0").getresponse().status

        self.eventually(lambda: (quick_search("ann"), quick_search("bob")), (200, 200))
        before = offload_ticks(pid)
        slow = [self.begin_search(node, "ann", SLOW_CONDITION) for _ in range(5)]
        self.eventually(lambda: offload_ticks(pid) > before + 100)
        self.assertEqual(quick_search("bob"), 200)
        for client in slow:
            client.sock.setblocking(False)
            self.assertRaises(BlockingIOError, client.sock.recv, 1)
            client.close()
        self.eventually(lambda: quick_search("ann"), 200)  # a search that waits too long for its turn gets 503
        self.eventually(lambda: not any(is_running for is_running, _ in offload_threads(pid)))

    def test_a_rejected_pattern_does_not_flood_the_log(self):
        node = self.start_node()
        node.create_topic("t")
        node.produce_lines("t", ["a?b*" * 240_000])
        before = node.log.count("\n")
        page = node.request("/api/topics/t/records?" + urllib.parse.urlencode({"where": "'x' ~ repeat(_value, 4)"}))
        self.assertEqual(page["skipped"], 1)
        self.assertLess(node.log.count("\n"), before + 10)
