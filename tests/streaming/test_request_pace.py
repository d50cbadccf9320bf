"""Each user's share of the broker's request processing."""

import socket
import struct
import time

from support.node import NodeTest
from support.secure_node import AUTHORIZER, OwnedNode
from support.waiting import WAIT_SECONDS

METADATA = 3
NAMES = [bytes([letter]) * 25_000 for letter in b"abcdefghijklmnopqrst"]
CONNECTIONS = 4


def metadata_request(correlation_id):
    body = struct.pack("!hhihi", METADATA, 1, correlation_id, -1, len(NAMES))
    body += b"".join(struct.pack("!h", len(name)) + name for name in NAMES)
    return struct.pack("!i", len(body)) + body


class RequestPaceTest(NodeTest):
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
