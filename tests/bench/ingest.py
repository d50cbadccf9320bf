"""Load generators for HTTP and MQTT. Each sends prepared bytes on one connection, and returns the MiB of records."""

import functools
import gzip
import http.client
import json
import random
import socket
import struct

HTTP_RECORDS = 10_000  # per request
MQTT_RECORDS = 500  # in flight
PUBACK_BYTES = 4


@functools.cache
def events(count: int) -> list[bytes]:
    """JSON objects of about 200 bytes."""
    draw = random.Random(1).randrange
    return [
        json.dumps(
            {
                "user": f"user-{draw(100_000)}",
                "time": 1_800_000_000_000 + index,
                "page": f"https://shop.example/products/{draw(5000)}?from=search",
                "items": [{"id": draw(5000), "price": draw(10_000) / 100} for _ in range(3)],
            }
        ).encode()
        for index in range(count)
    ]


@functools.cache
def http_body(compressed: bool) -> bytes:
    return gzip.compress(http_body(False), 6) if compressed else b"\n".join(events(HTTP_RECORDS))


def post(port: int, topic: str, count: int, compressed: bool = False) -> float:
    headers = {"Content-Type": "application/x-ndjson", "Content-Encoding": "gzip" if compressed else "identity"}
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    for _ in range(count):
        connection.request("POST", f"/topics/{topic}?key=user", http_body(compressed), headers)
        response = json.load(connection.getresponse())
        assert response.get("stored") == HTTP_RECORDS, response
    connection.close()
    return count * len(http_body(False)) / 2**20


def mqtt_packet(first_byte: int, body: bytes) -> bytes:
    """For a body below 16 KiB."""
    high, low = divmod(len(body), 128)
    return bytes([first_byte, low | 128, high] if high else [first_byte, low]) + body


def publish(port: int, topic: str, count: int) -> float:
    """MQTT 3.1.1 at QoS 1."""
    packets = b""
    for number, event in enumerate(events(MQTT_RECORDS), 1):
        name = f"{topic}/device-{number}".encode()
        packets += mqtt_packet(0x32, struct.pack(">H", len(name)) + name + struct.pack(">H", number) + event)
    with socket.create_connection(("127.0.0.1", port), timeout=60) as connection, connection.makefile("rb") as responses:
        connection.sendall(mqtt_packet(0x10, b"\0\4MQTT\4\2\0\0\0\0"))
        assert responses.read(4) == b"\x20\2\0\0"
        for _ in range(count):
            connection.sendall(packets)
            assert responses.read(PUBACK_BYTES * MQTT_RECORDS).endswith(struct.pack(">H", MQTT_RECORDS))
    return count * sum(map(len, events(MQTT_RECORDS))) / 2**20
