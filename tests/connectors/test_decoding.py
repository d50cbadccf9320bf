"""weir consume and the console show Avro, Protobuf and JSON Schema records as JSON. fastavro and protobuf are the oracles."""

import base64
import contextlib
import datetime
import decimal
import io
import json
import os
import pty
import socket
import ssl
import subprocess
import unittest
import uuid

from record_support import encode
from registry_support import Client, RegistryTest
from support.node import NodeTest
from support.pins import require_pinned
from support.server import weir_program
from support.waiting import WAIT_SECONDS


def logical(base, name, **attributes):
    return {"type": base, "logicalType": name, **attributes}


AVRO_FIELDS = {
    "id": "long",
    "note": ["null", "string"],
    "ratio": "double",
    "raw": "bytes",
    "state": {"type": "enum", "name": "State", "symbols": ["NEW", "PAID"]},
    "counts": {"type": "map", "values": {"type": "array", "items": "int"}},
    "total": logical("bytes", "decimal", precision=25, scale=4),
    "day": logical("int", "date"),
    "at": logical("long", "time-micros"),
    "placed": logical("long", "timestamp-micros"),
    "token": logical("string", "uuid"),
    "parent": ["null", "Order"],
}
AVRO = {"type": "record", "name": "shop.Order", "fields": [{"name": name, "type": kind} for name, kind in AVRO_FIELDS.items()]}

PROTO = """
syntax = "proto3";
package shop;
import "google/protobuf/duration.proto";
import "google/protobuf/struct.proto";
import "google/protobuf/timestamp.proto";
import "google/protobuf/wrappers.proto";
message Unused {}
message Order {
  map<string, int64> counts = 1;
  message Line {
    enum State { NEW = 0; PAID = 1; }
    int32 a = 1; uint64 b = 2; sint32 c = 3; sfixed64 d = 4; fixed32 e = 5; float f = 6; double g = 7; bytes h = 8;
    string item_name = 9; State state = 10; repeated sint64 packed = 11; optional bool flag = 12; map<int32, Line> parts = 13;
    oneof choice { string text = 14; Order order = 15; }
    google.protobuf.Timestamp placed = 16; google.protobuf.Duration took = 17;
    google.protobuf.Struct extra = 18; google.protobuf.Int64Value wrapped = 19;
  }
}
"""
PROTO_LINES = [
    {},
    {"a": -(2**31), "b": 2**64 - 1, "c": -7, "d": -(2**63), "e": 2**32 - 1, "f": 0.1, "g": "NaN", "h": "/wA=", "flag": False},
    {"item_name": 'é"\n', "state": "PAID", "packed": [-1, 2**62], "parts": {"-3": {"text": ""}}, "order": {"counts": {"x": 1}}},
    {"placed": "1969-12-31T23:59:59.250Z", "took": "-0.000001s", "extra": {"k": [1.5, None, {"b": True}]}, "wrapped": 0},
]


def avro_order(number, parent=None):
    moment = datetime.datetime(1970, 1, 1, tzinfo=datetime.UTC) + datetime.timedelta(days=number * 7919, microseconds=number)
    return {
        "id": number * 2**56,
        "note": None if number % 2 else f'é"\n{number}',
        "ratio": number / 7,
        "raw": bytes([255, number % 256]),
        "state": "PAID",
        "counts": {"a": [number, -(2**31)], "": []},
        "total": decimal.Decimal(number**13).scaleb(-4),
        "day": moment.date(),
        "at": moment.time(),
        "placed": moment,
        "token": uuid.UUID(int=abs(number)),
        "parent": parent,
    }


def expected_json(value):
    """What docs/decoding.md specifies for a value that fastavro read, as json.loads returns it with decimal numbers."""
    match value:
        case dict():
            return {key: expected_json(item) for key, item in value.items()}
        case bytes():
            return base64.b64encode(value).decode()
        case float():
            return decimal.Decimal(repr(value))
        case datetime.datetime() | datetime.time():
            return value.isoformat(timespec="microseconds").replace("+00:00", "Z")
        case datetime.date() | uuid.UUID():
            return str(value)
    return value


def prefixed(schema_id, payload):
    return b"\0" + schema_id.to_bytes(4, "big") + payload


class DecodingTest(NodeTest):
    def setUp(self):
        self.node = self.start_node("transaction.state.log.num.partitions=1")
        self.node.create_topic("orders")

    def register(self, subject, schema_type, text):
        return Client(f"{self.node.url}/registry").register(subject, text, schemaType=schema_type)

    def weir(self, *words, stdout=subprocess.PIPE, **options):
        command = [self.node.weir, *words, "--bootstrap-server", self.node.bootstrap]
        environment = self.node.environment
        return subprocess.run(command, stdout=stdout, stderr=subprocess.PIPE, env=environment, timeout=WAIT_SECONDS, **options)

    def produce(self, values, key=b"k"):
        lines = [{"key_base64": base64.b64encode(key).decode(), "value_base64": base64.b64encode(v).decode()} for v in values]
        self.weir("produce", "orders", "--input", "json", input="\n".join(map(json.dumps, lines)).encode(), check=True)

    def consume(self, *options):
        return self.weir("consume", "orders", *options, check=True).stdout

    def consume_on_terminal(self, *options):
        master, slave = pty.openpty()
        self.weir("consume", "orders", *options, stdout=slave, check=True)
        os.close(slave)
        output = b""
        with open(master, "rb", buffering=0) as terminal, contextlib.suppress(OSError):  # EIO is the end
            while part := terminal.read(4096):
                output += part
        return output.decode().splitlines()

    # Property: Avro records decode to the values that fastavro reads, and encode to its bytes. Fails if a type is misread.
    def test_avro(self):
        require_pinned("fastavro")
        import fastavro

        schema_id = self.register("orders-value", "AVRO", json.dumps(AVRO))
        payloads = []
        for number in range(-40, 40):
            out = io.BytesIO()
            fastavro.schemaless_writer(out, AVRO, avro_order(number, avro_order(1)))
            payloads.append(out.getvalue())
        self.produce([prefixed(schema_id, payload) for payload in payloads])
        decoded = [json.loads(line, parse_float=decimal.Decimal) for line in self.consume("--decode").splitlines()]
        self.assertEqual(decoded, [expected_json(fastavro.schemaless_reader(io.BytesIO(one), AVRO)) for one in payloads])
        encoded = [encode(self.node, schema_id, line.decode()) for line in self.consume("--decode").splitlines()[::7]]
        self.assertEqual(encoded, [prefixed(schema_id, payload) for payload in payloads[::7]])

    # Property: a schema is the same as text and as a descriptor, and its messages decode as in Protobuf's JSON mapping.
    # Fails if a field is misread, or a nested message changes its index.
    def test_protobuf(self):
        require_pinned("protobuf")
        from google.protobuf import descriptor_pool, json_format, message_factory

        for name in ("duration", "struct", "timestamp", "wrappers"):
            __import__(f"google.protobuf.{name}_pb2")
        schema_id = self.register("orders-value", "PROTOBUF", PROTO)
        serialized = self.node.request(f"/registry/schemas/ids/{schema_id}?format=serialized")["schema"]
        self.assertEqual(self.register("copy-value", "PROTOBUF", serialized), schema_id)
        file = descriptor_pool.Default().AddSerializedFile(base64.b64decode(serialized))
        line = message_factory.GetMessageClass(file.message_types_by_name["Order"].nested_types[1])
        messages = [json_format.ParseDict(one, line()) for one in PROTO_LINES]
        self.produce([prefixed(schema_id, b"\4\2\2" + one.SerializeToString()) for one in messages])
        options = {"preserving_proto_field_name": True, "always_print_fields_with_no_presence": True}
        decoded = [json.loads(one) for one in self.consume("--decode").splitlines()]
        self.assertEqual(decoded, [json_format.MessageToDict(one, **options) for one in messages])
        encoded = [encode(self.node, schema_id, json.dumps(one), message="shop.Order.Line") for one in decoded]
        self.assertEqual(encoded, [prefixed(schema_id, b"\4\2\2" + one.SerializeToString()) for one in messages])

    # Property: a pipe gets the stored bytes unless --decode is given, and a terminal gets JSON unless --no-decode is given.
    # Fails if a script's input changes, or a way of consuming does not decode.
    def test_when_records_are_decoded(self):
        key = prefixed(self.register("orders-key", "AVRO", '"int"'), b"\x0e")
        value = prefixed(self.register("orders-value", "JSON", "{}"), b'{"a": "\xc2\x9b"}')
        self.produce([value, b"plain"], key)
        self.assertEqual(self.consume(), value + b"\nplain\n")
        self.assertEqual(self.consume_on_terminal("--format", "%k %V\\n"), [f"7 {len(value)}", "7 5"])
        self.assertRegex(self.consume_on_terminal()[0], r'^{"a":"\\[ -~]+"}$')  # the control character is escaped
        self.assertTrue(self.consume_on_terminal("--no-decode")[0].startswith("\\x00"))
        self.assertEqual(self.consume("--decode", "--max", "1", "--format", "%k %k{hex}"), b"7 " + key.hex().encode())
        self.assertEqual(json.loads(self.consume("--decode", "--max", "1", "--json"))["key"], "7")
        self.assertEqual(self.weir("consume", "orders", "--decode", "--format", "hex").returncode, 2)
        self.node.command("config", "set", "group", "queue", "share.auto.offset.reset=earliest")
        for option, group in (("--group", "billing"), ("--share-group", "queue")):
            self.assertEqual(self.consume("--decode", "--max", "2", "--format", "%k", option, group), b"77")

    # Property: data that cannot be decoded is shown as stored, with the reason, and other records are decoded.
    # Fails if such a record is lost, stops the output or passes without a message.
    def test_undecodable_records_and_the_console(self):
        unknown = prefixed(999, b"x")
        self.produce([unknown])
        self.assertEqual(self.consume("--decode"), unknown + b"\n")
        self.assertNotIn("_schemas", self.node.command("topic", "list", "--all"))
        schema_id = self.register("orders-value", "AVRO", '"string"')
        truncated = prefixed(schema_id, b"\x08a")
        self.produce([truncated, truncated, prefixed(schema_id, b"\xa0\x1f" + b"a" * 2000)])
        text = '"' + "a" * 2000 + '"'
        done = self.weir("consume", "orders", "--decode", check=True)
        self.assertEqual(done.stdout.splitlines(), [unknown, truncated, truncated, text.encode()])
        first, second = done.stderr.decode().splitlines()
        self.assertIn("offset 0 with schema 999", first)
        self.assertIn(f"offset 1 with schema {schema_id}: the payload has a truncated", second)

        records = self.node.request("/api/topics/orders/records?offset=0")["records"]
        self.assertEqual([one["value_schema_id"] for one in records], [999, schema_id, schema_id, schema_id])
        self.assertEqual(["value_decode_error" in one for one in records], [True, True, True, False])
        self.assertEqual(records[3]["value"], text[:1000])
        self.assertEqual(self.node.request("/api/topics/orders/records/0/3")["value"], text)


class PermissionTest(RegistryTest):
    # Property: --decode fails without READ on _schemas, and commits nothing. Fails if stored bytes pass for decoded ones.
    def test_reading_schemas_needs_permission(self):
        server = self.start_server("--host", socket.gethostname(), scheme="https")
        password, properties = server.work / "password", server.work / "alice.properties"
        password.write_text("a long test password")
        server.command("user", "add", "admin", "--password-file", password)
        properties.write_text(server.command("user", "add", "alice", "--read", "orders"))
        context = ssl.create_default_context(cafile=next(server.work.glob("data/**/ca.pem")))
        schema_id = Client(server.registry_url, f"admin:{password.read_text()}", context).register("orders-value", '"int"')
        server.command("topic", "create", "orders")
        server.command("produce", "orders", text=prefixed(schema_id, b"\x0e\n").decode())

        def consume():
            line = [weir_program(), "consume", "orders", "--decode", "-n", "1", "-G", "alice", "--command-config", properties]
            return subprocess.run(line, capture_output=True, text=True, env=server.environment, timeout=WAIT_SECONDS)

        denied = consume()
        self.assertEqual((denied.returncode, denied.stdout), (1, ""))
        self.assertIn("weir acl allow alice read topic _schemas", denied.stderr)
        server.command("acl", "allow", "alice", "read", "topic", "_schemas")
        self.assertEqual(consume().stdout, "7\n")


if __name__ == "__main__":
    unittest.main()
