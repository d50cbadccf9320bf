"""Each user's share of the broker's request processing."""

import socket
import struct
import time
from concurrent.futures import ThreadPoolExecutor

from support.node import NodeTest
from support.secure_node import AUTHORIZER, OwnedNode
from support.waiting import WAIT_SECONDS, eventually

FETCH, METADATA = 1, 3
NAMES = [bytes([letter]) * 25_000 for letter in b"abcdefghijklmnopqrst"]
CONNECTIONS = 4


def metadata_request(correlation_id, names=NAMES):
    body = struct.pack("!hhihi", METADATA, 1, correlation_id, -1, len(names))
    body += b"".join(struct.pack("!h", len(name)) + name for name in names)
    return struct.pack("!i", len(body)) + body


def fetch_request(topics, partitions):
    topic = struct.pack("!h1si", 1, b"t", partitions) + struct.pack("!iqi", 0, 0, 1) * partitions
    body = struct.pack("!hhihiiiibi", FETCH, 4, 0, -1, -1, 0, 0, 1, 0, topics) + topic * topics
    return struct.pack("!i", len(body)) + body


def is_answered(node, request):
    with socket.create_connection(("localhost", node.port), WAIT_SECONDS) as connection:
        connection.sendall(request)
        return connection.recv(1) != b""


class RequestPaceTest(NodeTest):
    def test_large_requests_pass_a_stalled_one(self):
        """The connections of a user read them in turn, and no client can keep the turn."""
        node = self.start_node(AUTHORIZER, node_class=OwnedNode)
        request = metadata_request(1, [str(number).encode().ljust(25_000, b"x") for number in range(200)])
        stalled = [self.enterContext(socket.create_connection(("localhost", node.port), WAIT_SECONDS)) for _ in range(13)]
        for connection, sent in zip(stalled, (100, *[1 << 22] * 10, 1 << 16, 1 << 20), strict=True):
            connection.sendall(request[:sent])
        self.assertTrue(is_answered(node, request))
        stalled[0].sendall(request[100:])
        self.assertTrue(stalled[0].recv(1))

    def test_partly_received_requests_do_not_wait_for_each_other(self):
        """Together they use up the memory for requests before any of them is complete."""
        node = self.start_node("queued.max.request.bytes=1000000", "socket.request.max.bytes=1000000")
        request = metadata_request(1)
        connections = [self.enterContext(socket.create_connection(("localhost", node.port), WAIT_SECONDS)) for _ in range(40)]
        for connection in connections:
            connection.sendall(request[:50_000])

        def finish(connection):
            connection.sendall(request[50_000:])
            return connection.recv(1) != b""

        with ThreadPoolExecutor(len(connections)) as pool:
            self.assertTrue(all(pool.map(finish, connections)))

    def test_elements_of_all_arrays_are_limited(self):
        node = self.start_node(AUTHORIZER, node_class=OwnedNode)
        self.assertTrue(is_answered(node, fetch_request(500, 99)))
        too_large = fetch_request(520, 99)
        self.assertFalse(is_answered(node, too_large))
        eventually(lambda: "or increase weir.request.max.elements" in node.log)

        node.command("config", "set", "broker", "", "weir.request.max.elements=52000")
        eventually(lambda: is_answered(node, too_large))
        self.assertFalse(is_answered(node, fetch_request(530, 99)))
        node.command("topic", "create", "wide", "--partitions", "250")
        eventually(lambda: is_answered(node, fetch_request(530, 99)))

    def test_bytes_of_requests_are_limited(self):
        node = self.start_node(AUTHORIZER, node_class=OwnedNode)
        self.assertFalse(is_answered(node, metadata_request(0, NAMES * 26)))
        eventually(lambda: "exceeds the limit of 12800000" in node.log)

        node.restart()  # its log reports only a few refusals in a row
        for number in range(12):  # each counts for a second
            connection = self.enterContext(socket.create_connection(("localhost", node.port), WAIT_SECONDS))
            connection.sendall(metadata_request(number, NAMES * 24))
        eventually(lambda: "has more than 64 MiB of requests that wait" in node.log)

    def test_super_user_has_no_limit_on_elements(self):
        node = self.start_node(AUTHORIZER, "super.users=User:ANONYMOUS", node_class=OwnedNode)
        self.assertTrue(is_answered(node, fetch_request(1000, 99)))

    def test_connections_of_a_user_take_turns(self):
        """Fails if each connection has a share of its own, so that many of them can occupy the shard, or if a request is lost."""
        node = self.start_node(AUTHORIZER, node_class=OwnedNode)
        streams = []
        began = time.monotonic()
        for number in range(CONNECTIONS):
            connection = self.enterContext(socket.create_connection(("localhost", node.port), WAIT_SECONDS))
            connection.sendall(metadata_request(number))
            streams.append(self.enterContext(connection.makefile("rb")))
        self.assertEqual([struct.unpack("!ii", stream.read(8))[1] for stream in streams], list(range(CONNECTIONS)))
        # Each request counts for 50 ms, and is followed by 150 ms without another. The first 30 ms are free.
        self.assertGreater(time.monotonic() - began, (CONNECTIONS - 1) * 0.15 - 0.04)
