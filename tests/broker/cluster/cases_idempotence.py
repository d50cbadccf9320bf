"""An idempotent librdkafka producer with several batches in flight when a partition becomes writable."""

import contextlib
import socket
import socketserver
import struct
import threading

import load
import wire
from cases import case
from cases_restarts import OUT_OF_ORDER_SEQUENCE_NUMBER, create_topic, produce
from confluent_kafka import Producer
from nodes import WeirCluster
from support.waiting import WAIT_SECONDS, eventually

PRODUCE = 0
TOPIC_RESOURCE = 2
NOT_ENOUGH_REPLICAS = 19


def encoded_address(port):
    return b"localhost" + struct.pack(">i", port)


def framed(message):
    return struct.pack(">i", len(message)) + message


class Relay(socketserver.ThreadingTCPServer):
    """Relays Kafka connections to a node, and can delay Produce responses. Responses name the `relays` instead of their nodes."""

    daemon_threads = True

    def __init__(self, node, relays):
        super().__init__(("127.0.0.1", 0), RelayedConnection)
        self.node, self.relays, self.port = node, relays, self.server_address[1]
        self.lock = threading.Lock()
        self.is_delaying = False
        self.delayed = {}  # responses by client socket
        self.produce_responses = 0
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def respond(self, client, api_key, response):
        for relay in self.relays:
            response = response.replace(encoded_address(relay.node.port), encoded_address(relay.port))
        with self.lock:
            self.produce_responses += api_key == PRODUCE
            if client in self.delayed or (self.is_delaying and api_key == PRODUCE):
                self.delayed.setdefault(client, []).append(framed(response))
            else:
                client.sendall(framed(response))

    @contextlib.contextmanager
    def awaiting_response(self):
        before = self.produce_responses
        yield
        eventually(lambda: self.produce_responses > before, what="the node responds to a Produce request")

    def disconnect(self):
        with self.lock:
            client, _ = self.delayed.popitem()
            client.shutdown(socket.SHUT_RDWR)

    def deliver(self):
        with self.lock:
            self.is_delaying = False
            client, responses = self.delayed.popitem()
            client.sendall(b"".join(responses))


class RelayedConnection(socketserver.StreamRequestHandler):
    def handle(self):
        with contextlib.suppress(OSError, wire.Closed), self.server.node.connect() as node:
            while size := self.rfile.read(4):
                request = self.rfile.read(int.from_bytes(size, "big"))
                node.send_raw(framed(request))
                self.server.respond(self.request, int.from_bytes(request[:2], "big"), node.receive_raw())


class Writer:
    """Writes 0, 1, 2, ..., each in its own batch, to a topic that has one of two replicas in sync."""

    def __init__(self, relay, topic):
        self.relay, self.topic, self.count = relay, topic, 0
        options = {"enable.idempotence": True, "enable.metrics.push": False, "broker.address.family": "v4", **load.RECONNECT}
        self.producer = Producer({"bootstrap.servers": f"localhost:{relay.port}", **options})
        self.set_writable(True)
        relay.is_delaying = True

    def set_writable(self, is_writable):
        config = {"Name": "min.insync.replicas", "ConfigOperation": 0, "Value": "1" if is_writable else "2"}
        resource = {"ResourceType": TOPIC_RESOURCE, "ResourceName": self.topic, "Configs": [config]}

        def alter_and_probe():
            self.relay.node.call("IncrementalAlterConfigs", 1, {"Resources": [resource]})
            return produce(self.relay.node, self.topic, 0)

        eventually(alter_and_probe, 0 if is_writable else NOT_ENOUGH_REPLICAS, what="min.insync.replicas takes effect")

    def send(self):
        with self.relay.awaiting_response():
            self.producer.produce(self.topic, str(self.count))
        self.count += 1

    def finish(self):
        """Sends a batch before and a batch after the partition becomes writable. Returns the numbers in the topic."""
        self.send()
        self.set_writable(True)
        self.send()
        self.relay.deliver()
        assert self.producer.flush(WAIT_SECONDS) == 0, "a record was not acknowledged"
        return [int(line) for line in self.relay.node.cluster.weir("consume", self.topic).splitlines() if line.isdigit()]


def reject_stored_batch(writer):
    writer.send()
    writer.set_writable(False)
    with writer.relay.awaiting_response():
        writer.relay.disconnect()
    return writer.finish()


def reject_first_batch(writer):
    writer.set_writable(False)
    return writer.finish()


def check_gap_is_reported(writer):
    """A producer that abandons a rejected batch must not retry the next one forever."""

    def send(sequence):
        return produce(connection, writer.topic, sequence)

    with writer.relay.node.connect() as connection:
        writer.set_writable(False)
        codes = [send(1)]
        writer.set_writable(True)
        codes += map(send, (2, 3, 2, 1, 2))
    assert codes == [NOT_ENOUGH_REPLICAS] * 3 + [OUT_OF_ORDER_SEQUENCE_NUMBER, 0, 0], f"error codes: {codes}"


@case(made=WeirCluster)
def batches_behind_a_rejected_batch(cluster, _):
    """No record is duplicated or lost when a partition becomes writable between two batches in flight."""
    cluster.start()
    leader, _, follower = cluster.nodes
    for topic in "stored", "first":
        create_topic(leader, topic, [leader, follower])
    cluster.stop(follower)
    relays = []
    relays.extend(Relay(node, relays) for node in cluster.nodes)
    try:
        found = [reject_stored_batch(Writer(relays[0], "stored")), reject_first_batch(Writer(relays[0], "first"))]
        assert found == [[0, 1, 2], [0, 1]], f"the topics contain {found}"
        check_gap_is_reported(Writer(relays[0], "first"))
    finally:
        for relay in relays:
            relay.shutdown()
            relay.server_close()
