"""Models of hosted services on loopback ports: a Kafka-compatible source, and a schema registry with a rate limit."""

import http.server
import json
import re
import socketserver
import struct
import threading
import time

FETCH, LIST_OFFSETS, METADATA, LIST_GROUPS, API_VERSIONS, DESCRIBE_CONFIGS = 1, 2, 3, 16, 18, 32
UNSUPPORTED_VERSION = 35
EARLIEST = -2
TOPIC = "events"
NO_THROTTLE = struct.pack(">i", 0)


class Fake(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self, session):
        super().__init__(("127.0.0.1", 0), session)
        self.port = self.server_address[1]
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def server_close(self):
        self.shutdown()
        super().server_close()


def text(value):
    return struct.pack(">h", len(value)) + value.encode()


def array(*items):
    return struct.pack(">i", len(items)) + b"".join(items)


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82F63B78 * (crc & 1)
    return crc ^ 0xFFFFFFFF


class RegroupingBroker(Fake):
    """Stores single records in one partition, and builds a batch from the fetch offset to the end for each fetch.

    It holds fewer than 64 short values, so that each varint is one byte.
    """

    def __init__(self, has_describe_configs):
        self.versions = {FETCH: 6, LIST_OFFSETS: 2, METADATA: 4, LIST_GROUPS: 1, API_VERSIONS: 0}
        self.versions |= {DESCRIBE_CONFIGS: 1} if has_describe_configs else {}
        self.values = []
        self.timestamp = int(time.time() * 1000)
        super().__init__(BrokerSession)

    def batch(self, first, values):
        records = [bytes([0, 0, 2 * delta, 1, 2 * len(value)]) + value.encode() + b"\0" for delta, value in enumerate(values)]
        body = struct.pack(">hiqqqhii", 0, len(values) - 1, self.timestamp, self.timestamp, -1, -1, -1, len(values))
        body += b"".join(bytes([2 * len(record)]) + record for record in records)
        return struct.pack(">qiibI", first, len(body) + 9, -1, 2, crc32c(body)) + body

    def fetch(self, offset):
        if offset >= len(self.values):
            time.sleep(0.05)  # as a broker waits for records
        values = list(self.values)
        records = self.batch(offset, values[offset:]) if offset < len(values) else b""
        return struct.pack(">ihqqqii", 0, 0, len(values), len(values), 0, 0, len(records)) + records

    def respond(self, api, version, body):
        if api == API_VERSIONS:
            ranges = (struct.pack(">hhh", key, only, only) for key, only in self.versions.items())
            return struct.pack(">h", UNSUPPORTED_VERSION if version > 0 else 0) + array(*ranges)
        if api == METADATA:
            node = struct.pack(">i", 0)
            brokers = array(node + text("127.0.0.1") + struct.pack(">ih", self.port, -1))
            partition = struct.pack(">hi", 0, 0) + node + array(node) + array(node)
            return NO_THROTTLE + brokers + text("hub.example") + node + array(b"\0\0" + text(TOPIC) + b"\0" + array(partition))
        if api == LIST_OFFSETS:
            offset = 0 if struct.unpack(">q", body[-8:])[0] == EARLIEST else len(self.values)
            return NO_THROTTLE + array(text(TOPIC) + array(struct.pack(">ihqq", 0, 0, -1, offset)))
        if api == FETCH:
            return NO_THROTTLE + array(text(TOPIC) + array(self.fetch(struct.unpack(">q", body[-20:-12])[0])))
        if api == LIST_GROUPS:
            return NO_THROTTLE + b"\0\0" + array()
        assert api == DESCRIBE_CONFIGS and api in self.versions, api
        return NO_THROTTLE + array(struct.pack(">hhb", 0, -1, 2) + text(TOPIC) + array())


class BrokerSession(socketserver.StreamRequestHandler):
    def handle(self):
        try:
            while size := self.rfile.read(4):
                request = self.rfile.read(struct.unpack(">i", size)[0])
                api, version, correlation_id, name_length = struct.unpack(">hhih", request[:10])
                response = struct.pack(">i", correlation_id) + self.server.respond(
                    api, version, request[10 + max(name_length, 0) :]
                )
                self.wfile.write(struct.pack(">i", len(response)) + response)
        except ConnectionError:
            pass  # the node was killed


class ThrottlingRegistry(Fake):
    """After every tenth request, it answers 429 for a second, as its Retry-After says. Subject sN-value has ID N."""

    def __init__(self, subjects):
        self.schemas = {number: {"type": "fixed", "name": "f", "size": number} for number in range(1, subjects + 1)}
        self.served, self.closed_until = 0, 0
        self.throttled = []  # (path, when it may be requested again)
        self.early = []  # the paths that were requested before that
        super().__init__(RegistrySession)

    def respond(self, path):
        now = time.monotonic()
        self.early += [path for other, allowed in self.throttled if other == path and now < allowed]
        if now < self.closed_until:
            self.throttled.append((path, now + 1))
            return 429, {"error_code": 42901, "message": "too many requests"}
        self.served += 1
        if self.served % 10 == 0:
            self.closed_until = now + 1
        if path == "/subjects":
            return 200, [f"s{number}-value" for number in self.schemas]
        if path == "/config":
            return 200, {"compatibilityLevel": "BACKWARD"}
        if found := re.fullmatch(r"/subjects/(s(\d+)-value)/versions(/1)?", path):
            version = {"subject": found[1], "version": 1, "id": int(found[2]), "schema": json.dumps(self.schemas[int(found[2])])}
            return 200, version if found[3] else [1]
        return 404, {"error_code": 40401, "message": "not found"}


class RegistrySession(http.server.BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def do_GET(self):
        status, value = self.server.respond(self.path.partition("?")[0])
        body = json.dumps(value).encode()
        self.send_response(status)
        if status == 429:
            self.send_header("Retry-After", "1")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass
