"""The streams of endpoints. WEIR_LONG=1 uses 5,000 of them, and adds a cluster and a flood of invalid requests."""

import contextlib
import json
import random
import resource
import selectors
import socket
import time
from pathlib import Path

import test_endpoints
from support.cluster import Cluster, ClusterTest
from support.endpoints import Issuer, Listener
from support.node import IS_LONG
from support.waiting import WAIT_SECONDS

USERS = 5000 if IS_LONG else 200
# An item moves between users, so a change has an old and a new key.
CARTS = """
CREATE TABLE items (id int PRIMARY KEY, user_id bigint, product int);
CREATE TABLE products (product int PRIMARY KEY, price int);
CREATE INDEX ON items (user_id);
CREATE MATERIALIZED VIEW carts AS SELECT user_id, product, count(*) AS units FROM items GROUP BY user_id, product;
CREATE ENDPOINT cart (me bigint FROM CLAIM 'sub') AS SELECT * FROM carts WHERE user_id = :me ORDER BY product;
CREATE ENDPOINT own_items (me int FROM CLAIM 'sub') AS SELECT user_id, id FROM items WHERE user_id = :me ORDER BY id;
CREATE ENDPOINT prices (me bigint FROM CLAIM 'sub') AS
  SELECT user_id, units * price AS total FROM carts JOIN products USING (product) WHERE user_id = :me ORDER BY product
"""
QUERIES = {
    "/cart": "SELECT * FROM carts ORDER BY product",
    "/own_items": "SELECT user_id, id FROM items ORDER BY id",
    "/prices": "SELECT user_id, units * price AS total FROM carts JOIN products USING (product) ORDER BY product",
}
resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)


class Shoppers:
    """A stream for each user. Most follow /cart. A stream that ends is opened again, at the next listener."""

    def __init__(self, test, listeners):
        self.test, self.listeners, self.random = test, listeners, random.Random(80)
        self.selector, self.streams = test.enterContext(selectors.DefaultSelector()), {}
        test.addCleanup(lambda: [stream.socket.close() for stream in self.streams.values()])
        for user in range(USERS):
            self.open(user)

    @staticmethod
    def path_of(user):
        return {0: "/prices", 1: "/own_items"}.get(user % 10, "/cart")

    def open(self, user):
        self.streams[user] = self.random.choice(self.listeners).stream(self.path_of(user), user)
        self.selector.register(self.streams[user].socket, selectors.EVENT_READ, user)

    def write(self, node, rounds):
        choose = self.random.randrange
        for _ in range(rounds):
            items = ", ".join(
                f"({item}, {choose(USERS)}, {choose(5)})" for item in self.random.sample(range(3 * USERS), USERS // 4)
            )
            for sql in (
                f"INSERT INTO items VALUES {items}",
                f"DELETE FROM items WHERE id % 17 = {choose(17)}",
                f"INSERT INTO products VALUES ({choose(5)}, {choose(100)})",
            ):
                self.test.eventually(lambda sql=sql: node.psql(sql).returncode, 0)

    def verify(self, node):
        """Waits until the last event of each stream equals its query over psql."""
        self.test.eventually(lambda: node.psql("REFRESH MATERIALIZED VIEW carts").returncode, 0)
        expected = {user: {"rows": []} for user in self.streams}
        for path, query in QUERIES.items():
            for row in map(json.loads, node.query(f"SELECT to_jsonb(q) FROM ({query}) q")):
                if self.path_of(row["user_id"]) == path:
                    expected[row["user_id"]]["rows"].append(row)
        self.test.assertGreater(sum(len(result["rows"]) for result in expected.values()), USERS // 8)
        deadline = time.monotonic() + WAIT_SECONDS
        while True:
            for key, _ in self.selector.select(0.05):
                self.receive(key.data)
            wrong = [user for user, stream in self.streams.items() if stream.results[-1:] != [expected[user]]]
            if not wrong:
                return
            self.test.assertLess(time.monotonic(), deadline, [(self.streams[user].results, expected[user]) for user in wrong[:3]])

    def receive(self, user):
        stream = self.streams[user]
        stream.receive()
        self.test.assertLessEqual({row["user_id"] for result in stream.results for row in result["rows"]}, {user})
        if stream.is_closed:
            self.selector.unregister(stream.socket)
            stream.socket.close()
            self.open(user)


class StreamTest(test_endpoints.EndpointTest):
    def test_streams_follow_random_writes(self):
        """Fails if a stream misses a change of its old or new key, of a table or of a joined input, or has another's row."""
        self.start(CARTS)
        shoppers = Shoppers(self, [self.listener])
        for _ in range(4):
            shoppers.write(self.node, 2)
            shoppers.verify(self.node)

    def test_ends_and_staleness(self):
        """Fails if a stream outlives its token or its endpoint, or hides that its view is paused."""
        self.start()
        hat = [{"product": "hat", "score": 1}]
        with self.listener.stream("/recommended", 1) as lasting:
            self.rows("/viewed", {"product": "hat"}, 1)
            lasting.wait_for({"rows": hat})
            short = {"Authorization": f"Bearer {self.listener.issuer.token(1, 2)}"}
            with self.listener.stream("/recommended", headers=short) as stream:
                # A slow machine may connect after the expiration.
                self.assertIn(
                    stream.wait_for_end(), ["the token has expired"] if stream.results else [None, "the token has expired"]
                )
            self.assertEqual(self.call("/recommended", headers=short)[0], 401)
            self.node.query("ALTER MATERIALIZED VIEW interests PAUSE")
            lasting.wait_for({"rows": hat, "stale": True})
            self.rows("/viewed", {"product": "hat"}, 1)
            self.node.query("ALTER MATERIALIZED VIEW interests RESUME")
            lasting.wait_for({"rows": [{"product": "hat", "score": 2}]})
            self.node.query("CREATE OR REPLACE ENDPOINT recommended AS SELECT now() > '2000-01-01' AS late, now() AS at")
            self.assertEqual(lasting.wait_for_end(), "the endpoint was replaced")
        with self.listener.stream("/recommended", 1) as stream:
            self.eventually(lambda: stream.receive() or len(stream.results) > 1)
            self.node.query("DROP ENDPOINT recommended")
            self.assertEqual(stream.wait_for_end(), "no such endpoint")

    def test_a_stalled_reader_skips_results(self):
        """Fails if a reader that takes nothing delays another, or gets a backlog instead of the latest result."""
        self.start(
            "CREATE TABLE state (id int PRIMARY KEY, n int);"
            "CREATE ENDPOINT large WITH (access = 'public') AS SELECT n, repeat('x', 2000000) AS filler FROM state"
        )
        with self.listener.stream("/large") as stalled, self.listener.stream("/large") as reading:
            for n in range(12):
                self.node.query(f"INSERT INTO state VALUES (1, {n})")
                latest = {"rows": [{"n": n, "filler": "x" * 2_000_000}]}
                reading.wait_for(latest)
            stalled.wait_for(latest)
            self.assertLess(len(stalled.results), 12)
            self.assertEqual(self.node.stop(), 0)


if IS_LONG:

    class FailoverTest(ClusterTest):
        def test_streams_survive_the_owner(self):
            """Fails if a stream at another node, or one that reconnects, stays behind after the view's owner is killed."""
            cluster = self.manage(Cluster())
            issuer, listeners = Issuer(cluster.work), {}
            for _ in range(3):
                node = cluster.add()
                listeners[node] = Listener(node, issuer)
                node.start()
            cluster.grow(0)[0].query(CARTS)
            for listener in listeners.values():
                self.eventually(lambda listener=listener: listener.call("/cart", user=1), (200, {"rows": []}), ignoring=OSError)
            shoppers = Shoppers(self, list(listeners.values()))
            shoppers.write(cluster[0], 2)
            shoppers.verify(cluster[0])
            cluster.wait_for_replicas()
            owner = cluster.owner("carts")
            owner.kill()
            shoppers.listeners.remove(listeners[owner])
            for _ in range(2):
                shoppers.write(cluster.live(), 2)
                shoppers.verify(cluster.live())

    class FloodTest(test_endpoints.EndpointTest):
        def test_invalid_requests(self):
            """Fails if mutated requests or unfinished bodies crash the process, get status 500, or take more than 512 MiB."""
            self.start(test_endpoints.SHOP, "weir.http.max.upload.memory=134217728")
            token, rounds = self.listener.issuer.token(1), random.Random(80)
            post = f"POST /viewed HTTP/1.1\r\nAuthorization: Bearer {token}\r\n"
            part = '--B\r\nContent-Disposition: form-data; name="product"\r\n\r\nhat\r\n--B--'
            valid = [
                f"GET /recommended?n=5 HTTP/1.1\r\nAuthorization: Bearer {token}\r\nOrigin: https://shop.example\r\n\r\n",
                "GET /best_sellers HTTP/1.1\r\nAccept: text/event-stream\r\n\r\n",
                "OPTIONS /viewed HTTP/1.1\r\nOrigin: https://shop.example\r\nAccess-Control-Request-Headers: a\r\n\r\n",
                f'{post}Content-Length: 17\r\n\r\n{{"product":"hat"}}',
                f'{post}Transfer-Encoding: chunked\r\n\r\n11\r\n{{"product":"hat"}}\r\n0\r\n\r\n',
                f"{post}Content-Type: multipart/form-data; boundary=B\r\nContent-Length: {len(part)}\r\n\r\n{part}",
            ]
            statuses = set()
            for _ in range(30_000):
                request = bytearray(rounds.choice(valid).encode())
                for _ in range(rounds.randrange(4)):
                    at = rounds.choice(
                        [rounds.randrange(40), len(request) - rounds.randrange(80), rounds.randrange(len(request))]
                    )
                    inserted = bytes([rounds.choice(b'\0\xff\r\n%&=[{"\\ 09-/.')]) * rounds.choice([0, 1, 1, 3000])
                    request[at : at + rounds.randrange(3)] = inserted
                with (
                    socket.create_connection(("127.0.0.1", self.listener.port), WAIT_SECONDS) as connection,
                    contextlib.suppress(OSError),
                ):
                    connection.sendall(request)
                    connection.shutdown(socket.SHUT_WR)
                    statuses.add(connection.recv(100)[9:12])
            for _ in range(2000):
                connection = self.enterContext(socket.create_connection(("127.0.0.1", self.listener.port)))
                connection.setblocking(False)
                with contextlib.suppress(OSError):
                    connection.send(b"POST /viewed HTTP/1.1\r\nContent-Length: 1000000\r\n\r\n" + b" " * 999_999)
            self.rows("/viewed", {"product": "last"}, 2)
            self.eventually(lambda: self.rows("/recommended", user=2), [{"product": "last", "score": 1}])
            self.assertLessEqual({b"200", b"400", b"401", b"404"}, statuses)
            self.assertNotIn(b"500", statuses)
            self.assertEqual(self.node.log.count("serving endpoints"), 1)
            status = Path(f"/proc/{self.node.children()[0]}/status").read_text()
            self.assertLess(int(status.partition("VmHWM:")[2].split()[0]), 512 << 10)
