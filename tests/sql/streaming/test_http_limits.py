"""The weir.http.max.* options: admission, the shares of users, and health checks at the limits."""

import base64
import contextlib
import http.client
import itertools
import re
import resource
import select
import socket
import subprocess
from pathlib import Path

from support.node import IS_LONG, Node, NodeTest
from support.secure_node import AuthenticatingNode, OwnedNode
from support.waiting import WAIT_SECONDS

LIVE = "/api/live?panel=p%3D~about"
PASSWORD = "a-long-test-password"
SPARE_CONNECTIONS = 64
CHUNKED = "Transfer-Encoding: chunked"


def response_of(client):
    """The status and the body."""
    with http.client.HTTPResponse(client) as response:
        response.begin()
        return response.status, response.read().decode()


def read_until(client, text):
    received = b""
    while text not in received:
        piece = client.recv(4096)
        assert piece, received
        received += piece
    return received


def has_input(clients):
    poll = select.poll()
    for client in clients:
        poll.register(client, select.POLLIN)
    return bool(poll.poll(0))


def many_addresses():
    return (f"127.1.{n // 250}.{n % 250 + 1}" for n in itertools.count())


class FewDescriptorsNode(Node):
    def command_line(self):
        return ["prlimit", "--nofile=6400", *super().command_line()]


class HttpLimits(NodeTest):
    def setUp(self):
        self.addresses = itertools.repeat("127.0.0.1")
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)

    def start(self, **limits):
        self.node = self.start_node(*(f"weir.http.max.{name}={value}" for name, value in limits.items()))

    def start_with_users(self, users, *overrides):
        self.node = self.start_node(*overrides, node_class=AuthenticatingNode)
        (self.node.work / "password").write_text(PASSWORD)
        for user in users:
            self.node.command("user", "add", user, "--password-file", self.node.work / "password")
        for operation in ("read", "write"):
            self.node.command("acl", "allow", "*", operation, "topic", "*")
        self.node.create_topic("u")

    def connect(self):
        source = (next(self.addresses), 0)
        return self.enterContext(socket.create_connection(("127.0.0.1", self.node.port + 2), WAIT_SECONDS, source))

    def send(self, path, body=None, user=None, fields=(), client=None):
        lines = [f"{'GET' if body is None else 'POST'} {path} HTTP/1.1", "Host: localhost", *fields]
        if body:
            lines.append(f"Content-Length: {len(body)}")
        if user:
            lines.append("Authorization: Basic " + base64.b64encode(f"{user}:{PASSWORD}".encode()).decode())
        client = client or self.connect()
        client.sendall("\r\n".join([*lines, "", body or ""]).encode())
        return client

    def ask(self, path, body=None, user=None):
        with self.send(path, body, user) as client:
            return response_of(client)

    def watch(self, path=LIVE, user=None):
        client = self.send(path, user=user)
        read_until(client, b"event: panels")
        return client

    def begin_body(self, path, field="Content-Length: 8", user=None):
        """Returns when the request has been admitted."""
        client = self.send(path, "", user, [field, "Expect: 100-continue"])
        self.assertIn(b"100 Continue", client.recv(100))
        return client

    def assert_probes_succeed(self):
        self.assertEqual([self.ask(path)[0] for path in ("/healthz", "/readyz", "/metrics")], [200] * 3)

    def test_streams_have_their_own_pool(self):
        """Property: only live streams count as streams. Fails if a query is rejected, or a stream keeps its permit."""
        self.start(streams=3, requests=1)
        self.node.sql("CREATE TABLE t (id int)")
        streams = [self.watch() for _ in range(3)]
        self.assertIn("too many live streams (limit 3)", self.ask(LIVE)[1])
        self.assertEqual(self.ask("/api/query", "INSERT INTO t VALUES (1) RETURNING id")[0], 200)
        streams[0].close()
        self.eventually(lambda: b"200 OK" in self.send(LIVE).recv(100))

    def test_long_values_arrive_in_pieces(self):
        """Property: a long text is not escaped in one step, and arrives unchanged."""
        self.start()
        sql = "SELECT repeat('é' || chr(1), 500000), 'end'"
        row = ["é\x01" * 500000, "end"]
        self.assertTrue(self.node.sql(sql)["rows"] == [row])
        for path in ("/sql", "/api/query"):
            command = ["curl", "-s", "--noproxy", "*", "--raw", "--data-binary", sql, self.node.url + path]
            chunks = subprocess.run(command, capture_output=True, check=True).stdout.split(b"\r\n")[1::2]
            self.assertLess(max(map(len, chunks)), 1 << 20)
            self.assertEqual(b"".join(chunks).decode().count("é\\u0001"), 500000)

    def test_all_connections_are_busy(self):
        """Property: probes succeed, and rejected requests have no effect and are not logged. Fails if admission comes late."""
        self.start(connections=6)
        self.node.sql("CREATE TABLE t (id int)")
        self.node.create_topic("u")
        for _ in range(4):
            self.watch()
        uploads = [self.begin_body("/topics/u", CHUNKED) for _ in range(2)]
        lines_before = self.node.log.count("\n")
        for _ in range(2 * SPARE_CONNECTIONS):
            for upload in uploads:
                upload.sendall(b"400\r\n" + b" " * 1024 + b"\r\n")
            self.connect()
            self.assertEqual(self.ask("/api/query", "INSERT INTO t VALUES (1) RETURNING id")[0], 503)
        self.assert_probes_succeed()
        self.assertLess(self.node.log.count("\n") - lines_before, 10)
        self.assertEqual(self.node.query("SELECT count(*) FROM t"), ["0"])

    def test_requests_wait_for_their_turn(self):
        """Property: a burst above the limit is served. Fails if a full pool rejects at once."""
        self.start(requests=2)
        self.node.create_topic("t")
        clients = [self.send("/topics/t", "{}") for _ in range(40)]
        self.assertEqual({response_of(client)[0] for client in clients}, {200})

    def test_stalled_uploads_are_closed(self):
        """Property: an upload that hardly advances is closed for a waiting one. Fails if each byte counts as progress."""
        self.start(uploads=1)
        self.node.create_topic("t")
        stalled = self.begin_body("/topics/t", CHUNKED)
        self.assertEqual(self.ask("/topics/t", "{}")[0], 200)
        waiting = self.send("/topics/t", "{}" + " " * 70_000)

        def is_answered():
            with contextlib.suppress(OSError):
                stalled.sendall(b"1\r\n \r\n")
            return has_input([waiting])

        self.eventually(is_answered)
        self.assertEqual(response_of(waiting)[0], 200)
        self.assertTrue(has_input([stalled]))

    def test_a_user_gets_a_share(self):
        """Property: one user leaves streams and requests for another. Fails if a pool ignores users."""
        limits = ("weir.http.max.streams=2", "weir.http.max.requests=2", "weir.http.max.user.percent=50")
        self.node = self.new_node(*limits, node_class=OwnedNode)
        self.node.require_login()
        self.node.start()
        for user in ("ann", "bob"):
            self.node.command("user", "add", user, "--password-file", "-", text=PASSWORD)
        self.watch(user="ann")
        self.assertIn("too many live streams for this user (limit 1)", self.ask(LIVE, user="ann")[1])
        self.watch(user="bob")
        first = self.begin_body("/sql", user="ann")
        second = self.send("/views", user="ann")
        self.assertEqual(self.ask("/views", user="bob")[0], 200)
        self.assertEqual(response_of(second)[0], 200)
        self.assertTrue(has_input([first]), "the second request ran beside the first, instead of replacing it")

    def test_incomplete_requests_have_bounded_memory(self):
        """Property: the oldest of too many incomplete requests is closed. Fails if only each one has a limit."""
        self.start()
        idle = self.connect()
        clients = []
        for _ in range(1100):
            clients.append(self.send("/api/login", "", fields=["Content-Length: 65000"]))
            clients[-1].sendall(b" " * 64_000)
        self.eventually(lambda: has_input(clients[:1]))
        self.assertFalse(has_input([idle, clients[-1]]))

    def test_probes_succeed_during_logins(self):
        """Property: a probe replaces a pending login. Fails if delayed logins can keep all spare connections."""
        self.start_with_users([], "weir.http.max.connections=2")
        self.addresses = many_addresses()
        for _ in range(2 * SPARE_CONNECTIONS):
            self.send("/views", user="unknown")
            self.assertEqual([self.ask(path)[0] for path in ("/healthz", "/readyz")], [200] * 2)

    def test_uploads_have_bounded_memory(self):
        """Property: incomplete records count against their user. Fails if sent records count, or memory is not returned."""
        self.start_with_users(["ann", "bob"], "weir.http.max.upload.memory=2000000")
        record = f'"{"x" * 150_000}"\n'
        self.assertEqual(self.ask("/topics/u", record * 20, "ann")[0], 200)
        self.assertEqual(self.ask("/topics/u", f'{record}"{"x" * 900_000}"', "ann")[0], 413)
        uploads = [self.begin_body("/topics/u", "Content-Length: 900000", "ann") for _ in range(2)]
        for upload in uploads:
            upload.sendall(b'"' + b"x" * 700_000)
        self.eventually(lambda: has_input(uploads))
        status, text = response_of(next(upload for upload in uploads if has_input([upload])))
        self.assertEqual(status, 503)
        self.assertIn("weir.http.max.upload.memory", text)
        self.assertEqual(self.ask("/topics/u", record, "bob")[0], 200)
        for upload in uploads:
            upload.close()
        self.eventually(lambda: self.ask("/topics/u", f'"{"x" * 700_000}"', "ann")[0], 200)

    def test_log_files_yield_only_to_open_connections(self):
        """Property: the file cache follows the number of connections. Fails if HTTP's share is reserved, or not returned."""
        partitions = 2300
        self.node = self.start_node(node_class=FewDescriptorsNode)
        self.node.create_topic("t", partitions)

        def open_files():
            return sum(path.is_file() for path in Path(f"/proc/{self.node.process.pid}/fd").iterdir())

        def open_files_after_writes():
            self.ask("/topics/t?envelope=true", "".join(f'{{"partition":{n},"value":1}}\n' for n in range(partitions)))
            return open_files()

        self.eventually(lambda: open_files_after_writes() >= partitions)
        clients = [self.watch() for _ in range(400)] + [self.connect() for _ in range(380)]
        self.eventually(lambda: open_files_after_writes() < partitions)
        for client in clients:
            client.close()
        self.eventually(lambda: open_files_after_writes() >= partitions)

    def resident_kib(self):
        pids = {self.node.process.pid, *self.node.children()}
        return sum(int(re.search(r"VmRSS:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())[1]) for pid in pids)

    def open_many(self, what, count, open_one):
        before = self.resident_kib()
        clients = [open_one() for _ in range(count)]
        if IS_LONG:
            each = (self.resident_kib() - before) / count
            print(f"{count} {what}: {each:.1f} KiB each")
            self.assertLess(each, 32)
        return clients

    def test_defaults(self):
        """Property: many producers and viewers are served at once. Fails if one is closed, or keeps a large buffer."""
        self.start()
        self.node.create_topic("u")
        self.serve_many(itertools.repeat(None))
        self.assert_probes_succeed()

    def test_defaults_with_many_users_and_addresses(self):
        """Property: the same with authentication. Fails if each user and address has its own sockets to the SQL process."""
        users = [f"user{n}" for n in range(100 if IS_LONG else 4)]
        self.start_with_users(users)
        self.addresses = many_addresses()
        self.serve_many(itertools.cycle(users))
        [child] = self.node.children()
        self.eventually(lambda: len(list(Path(f"/proc/{child}/fd").iterdir())) < 200)

    def serve_many(self, users):
        count = 5000 if IS_LONG else 400
        self.node.query("CREATE TABLE t (id int); CREATE MATERIALIZED VIEW v AS SELECT sum(id) AS total FROM t")

        def post():
            client = self.send("/topics/u", " " * 20_000, next(users))  # blank, so that the log's cache is not measured
            self.assertEqual(response_of(client)[0], 400)
            return client

        viewers = self.open_many("live streams", count, lambda: self.watch("/api/live?panel=p%3Dv", next(users)))
        producers = self.open_many("idle connections", count, post)
        self.node.query("INSERT INTO t VALUES (42)")
        for viewer in viewers:
            read_until(viewer, b'"total":42')
        for client in producers:
            self.send("/topics/u", "{}", next(users), client=client)
        self.assertEqual({response_of(client)[0] for client in producers}, {200})
