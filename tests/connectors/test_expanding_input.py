"""Small schemas and records that expand, and stalled uploads, do not exhaust a node or block its other clients."""

import base64
import contextlib
import http.client
import json
import re
import resource
import select
import struct
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from kafka_support import Consumer, Producer, TopicPartition, connection, produce
from mqtt_support import MqttTest
from registry_support import Client
from support.node import NodeTest
from support.waiting import WAIT_SECONDS

MIB = 1 << 20


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def prefix(schema_id):
    return struct.pack(">BI", 0, schema_id)


def status_mib(pid, field):
    return int(re.search(field + r":\s*(\d+)", Path(f"/proc/{pid}/status").read_text())[1]) // 1024


def cpu_ticks(path):
    return sum(map(int, Path(path, "stat").read_text().rpartition(")")[2].split()[11:13]))


def avro_row(**fields):
    return json.dumps({"type": "record", "name": "Row", "fields": [{"name": k, "type": v} for k, v in fields.items()]})


class Expansion(NodeTest):
    def setUp(self):
        self.node = self.start_node("transaction.state.log.num.partitions=1")
        # A sanitizer maps terabytes and keeps freed memory, so only the results are checked under one.
        self.is_sanitized = status_mib(self.node.process.pid, "VmData") > MIB
        if not self.is_sanitized:
            resource.prlimit(self.node.process.pid, resource.RLIMIT_DATA, (2048 * MIB, 2048 * MIB))
        self.api = Client(self.node.url + "/registry")

    def expect_peak_below(self, pid, mib):
        if not self.is_sanitized:
            self.assertLess(status_mib(pid, "VmHWM"), mib)

    def produce_compressed(self, topic, *batches):
        producer = Producer(connection(self.node) | {"compression.type": "zstd", "message.max.bytes": 200 * MIB})
        for record in batches:
            producer.produce(topic, **(record if isinstance(record, dict) else {"value": record}))
            self.assertEqual(producer.flush(WAIT_SECONDS), 0)

    def send(self, path, csv=None):
        """Returns the response before its body is read."""
        client = http.client.HTTPConnection("127.0.0.1", self.node.port + 2, timeout=WAIT_SECONDS)
        self.addCleanup(client.close)
        client.request("POST" if csv else "GET", path, csv, {"Content-Type": "text/csv"} if csv else {})
        return self.enterContext(client.getresponse())

    @contextlib.contextmanager
    def mostly_offloaded(self):
        process = f"/proc/{self.node.process.pid}"
        loop = f"{process}/task/{self.node.process.pid}"
        in_loop, in_process = cpu_ticks(loop), cpu_ticks(process)
        yield
        self.assertLess(cpu_ticks(loop) - in_loop, (cpu_ticks(process) - in_process) / 2)

    def test_records_above_the_limits(self):
        """Property: each limit is named, and other records are listed. Fails if a record is expanded before it is measured."""
        text = self.api.register("text", '"string"')
        control = b"\1" * 24 * MIB
        records = [prefix(text) + varint(2 * len(control)) + control, {"headers": [("h", control)]}, bytes(65 * MIB)]
        self.produce_compressed("t", *records, {"headers": [("", b"")] * 100_001}, b"small")
        paths = [f"/api/topics/t/records/0/{i % 4}" for i in range(12)]
        with self.mostly_offloaded(), ThreadPoolExecutor(12) as pool:
            responses = list(pool.map(self.send, paths))
        # On a slow machine, the last requests time out while they wait for the others.
        responses = [self.send(path) if one.status == 503 else one for path, one in zip(paths, responses, strict=True)]
        for response, limit in zip(responses, [128 * MIB, 128 * MIB, 64 * MIB, 100_000] * 3, strict=True):
            self.assertEqual(response.status, 413)
            self.assertRegex(json.load(response)["error"], f"limit of {limit} .*weir consume")
        listed = self.node.request("/api/topics/t/records?offset=0")["records"]
        self.assertEqual(["error" in record for record in listed], [False, False, True, False, False])
        self.assertIn(f"limit of {16 * MIB}", listed[0]["value_decode_error"])
        self.assertEqual(listed[4]["value"], "small")
        self.expect_peak_below(self.node.process.pid, 600)

    def test_lookup_by_timestamp(self):
        """Property: a lookup finds a batch that expands. Fails if the broker decompresses all of it."""
        self.produce_compressed("t", {"value": b"small", "timestamp": 1000}, {"value": bytes(190 * MIB), "timestamp": 3000})
        before = status_mib(self.node.process.pid, "VmHWM")
        with contextlib.closing(Consumer(connection(self.node) | {"group.id": "unused"})) as consumer:
            self.assertEqual(consumer.offsets_for_times([TopicPartition("t", 0, 2000)], WAIT_SECONDS)[0].offset, 1)
        self.expect_peak_below(self.node.process.pid, before + 180)

    def test_large_records(self):
        """Property: 16 MiB are returned whole, but not to any number of stalled clients. Fails if responses are not counted."""
        value = bytes(range(32)) * (MIB // 2 - 1) + b"\xff" * 32
        self.produce_compressed("t", value, b"small")
        with self.mostly_offloaded():
            responses = [self.send("/api/topics/t/records/0/0") for _ in range(3)]
        self.assertEqual([response.status for response in responses], [200, 200, 503])
        self.assertEqual(self.node.request("/api/topics/t/records/0/1")["value"], "small")
        record = json.load(responses[0])
        self.assertTrue(record["value"] == value.decode(errors="replace") and base64.b64decode(record["value_base64"]) == value)
        self.assertEqual(self.send("/api/topics/t/records/0/0").status, 200)

    def test_records_of_a_firing(self):
        """Property: a value above its share is flagged, and the others are returned. Fails if values have no limit."""
        self.node.create_topic("t")
        self.node.query("CREATE SOURCE t (id int) WITH (topic = 't', format = 'json')")
        rows = "SELECT id, count(*) AS n FROM t GROUP BY id HAVING count(*) >= 40"
        self.node.query(f"CREATE ALERT a AS {rows} KEY (id) DELAY '1 hour' NOTIFY email(to => 'a@b.example')")
        self.produce_compressed("t", json.dumps({"id": 1, "pad": "x" * 2 * MIB}), *['{"id":1}'] * 39)
        self.eventually(lambda: len(self.node.request("/api/firings")["firings"]), 1)
        records = self.node.request("/api/firings/" + self.node.request("/api/firings")["firings"][0]["id"])["records"]
        self.assertEqual([record["value"] for record in records], [None] + [{"id": 1}] * 39)
        self.assertIn(f"limit of {64 * MIB // 40} bytes", records[0]["error"])

    def test_wide_oneof(self):
        """Property: unset fields are neither printed nor counted. Fails if they count towards the limit of the JSON."""
        members = "".join(f"int32 f{i} = {i};" for i in range(2, 1000))
        item = f"message Item {{ int32 a = 1; oneof one {{ {members} }} repeated int32 z = 1000; }}"
        text = f'syntax = "proto3"; message Row {{ repeated Item items = 1; }} {item}'
        schema_id = self.api.register("t-value", text, schemaType="PROTOBUF")
        self.produce_compressed("t", prefix(schema_id) + b"\0" + b"\n\2\x10\7" * 20_000)
        record = self.node.request("/api/topics/t/records/0/0")
        self.assertIsNone(record.get("value_decode_error"))
        self.assertEqual(record["value"].count('{"a":0,"f2":7,"z":[]}'), 20_000)

    def test_deep_avro(self):
        """Property: SQL names the limit on nesting. Fails if the record is reported as truncated."""
        schema_id = self.api.register("t-value", avro_row(next=["null", "Row"]))
        self.produce_compressed("t", prefix(schema_id) + b"\2" * 500 + b"\0")
        self.node.query("CREATE SOURCE t WITH (topic = 't', format = 'avro')")
        self.assertIn("nesting exceeds the limit of 100 levels", self.node.psql("SELECT * FROM t").stderr)

    def test_csv(self):
        """Property: another thread converts CSV, and an unclosed quote is named. Fails if the event loop converts the rows."""
        self.node.create_topic("t")
        table = ",".join(f"c{i}" for i in range(300)) + "\n" + ("1," * 299 + "1\n") * 3000
        with self.mostly_offloaded():
            self.assertEqual(json.load(self.send("/topics/t", table))["stored"], 3000)
        self.assertRegex(json.load(self.send("/topics/t", 'a,b\n"' + "x\n" * 8 * MIB))["error"], "line 2.*closing quote")

    def test_schemas(self):
        """Property: each schema gets an ID or an error within little memory. Fails if a name or reference is copied often."""
        fields = "".join(f"int32 f{i}={i};" for i in range(1, 15_000))
        wide = f'syntax = "proto3"; message {"A" * 200_000} {{ {fields} }}'
        self.assertEqual(self.api.register("wide", wide, schemaType="PROTOBUF"), "error 42201")
        self.assertIn("expanded size", self.api.message)

        aliases = {"type": "fixed", "size": 1, "name": "n" * 1000 + ".F", "aliases": [f"a{i}" for i in range(150_000)]}
        self.assertEqual(self.api.register("aliases", json.dumps(aliases)), 1)

        self.assertEqual(self.api.register("large", json.dumps({"title": "t" * MIB}), schemaType="JSON"), 2)
        references = [{"name": f"r{i}", "subject": "large", "version": 1} for i in range(1000)]
        self.assertEqual(self.api.register("many", "{}", schemaType="JSON", references=references), "error 42201")
        self.assertIn("references exceed", self.api.message)

        self.assertEqual(self.api.register("body", "{}", guid=[0] * 20_000), "error 422")
        self.expect_peak_below(self.node.process.pid, 300)

    def test_large_schemas_do_not_occupy_the_broker(self):
        """Property: other threads parse schemas and decode records. Fails if the broker's event loop does that work."""
        messages = "".join(f"message M{i} {{ int32 a = 1; string b = 2; }}" for i in range(10_000))
        large = self.api.register("large", f'syntax = "proto3"; {messages}', schemaType="PROTOBUF")
        nulls = self.api.register("nulls", json.dumps({"type": "array", "items": "null"}))
        topics = {"large": [prefix(large) + b"\0\x08\x07"], "nulls": [prefix(nulls) + varint(2 * 50_000) + b"\0"] * 200}
        for topic, values in topics.items():
            self.node.create_topic(topic)
            produce(self.node, topic, values)
        for path in (
            f"/registry/schemas/ids/{large}?format=serialized",
            "/api/topics/large/records",
            "/api/topics/nulls/records?limit=200",
        ):
            with self.subTest(path), self.mostly_offloaded():
                self.assertNotIn("_error", json.dumps(self.node.request(path)))

    def test_avro_arrays(self):
        """Property: an array that expands is a bad field, and other rows are read. Fails if it is built, or read in silence."""
        symbol = {"type": "enum", "name": "E", "symbols": ["S" * 100_000]}
        arrays = {"nulls": {"type": "array", "items": "null"}, "symbols": {"type": "array", "items": symbol}}
        schema_id = self.api.register("arrays-value", avro_row(id="int", pad="bytes", **arrays))

        def row(number, nulls, symbols):
            pad = varint(2 * 130_000) + bytes(130_000)
            blocks = varint(2 * nulls) + b"\0" + varint(2 * symbols) + bytes(symbols) + b"\0"
            return prefix(schema_id) + varint(2 * number) + pad + blocks

        self.node.create_topic("arrays")
        produce(self.node, "arrays", [row(1, 130_000_000, 1), row(2, 10_000_000, 1), row(3, 1, 100_000), row(4, 1000, 2)])
        self.node.query("CREATE SOURCE arrays WITH (topic = 'arrays', format = 'avro')")
        done = self.node.psql("SELECT id, cardinality(nulls), cardinality(symbols) FROM arrays")
        self.assertEqual(done.stdout.split(), ["4|1000|2"], done.stderr)
        self.assertIn("the limit of", done.stderr)
        self.assertEqual(self.node.query("SELECT id FROM arrays ORDER BY id"), ["2", "3", "4"])
        self.expect_peak_below(self.node.children()[0], 200)

    def test_sparse_protobuf(self):
        """Property: each sparse record is read once, a few at a time. Fails if a fetch is decoded whole, or its rest is lost."""
        fields = "".join(f"int32 {'f' * 100}{i} = {i};" for i in range(1, 16))
        text = f'syntax = "proto3"; message Row {{ int32 id = 1; repeated Item items = 2; }} message Item {{ {fields} }}'
        schema_id = self.api.register("sparse-value", text, schemaType="PROTOBUF")
        self.node.create_topic("sparse", partitions=2)
        count, items = 250, 600  # 1 MB of JSON for each record
        values = [prefix(schema_id) + b"\0\x08" + varint(i) + b"\x12\0" * items for i in range(count)]
        produce(self.node, "sparse", [{"value": value, "partition": i % 2} for i, value in enumerate(values)])
        self.node.query("CREATE SOURCE sparse WITH (topic = 'sparse', format = 'protobuf')")
        totals = "SELECT count(*) AS n, sum(id) AS ids, count(items) AS filled FROM sparse"
        self.assertEqual(self.node.query(totals), [f"{count}|{sum(range(count))}|{count}"])
        self.expect_peak_below(self.node.children()[0], 250)

        produce(self.node, "sparse", [prefix(schema_id) + b"\0" + b"\x12\0" * 15_000])
        done = self.node.psql("SELECT count(*) FROM sparse WHERE _offset >= 125")
        self.assertIn("exceeds the limit", done.stderr)


class StalledUploads(MqttTest):
    def test_mqtt(self):
        """Property: stalled packets do not block a large one. Fails if a header takes memory, or a stalled client keeps it."""
        self.start()
        publisher = self.connect(level=5)
        large = publisher.publish_packet("t", "x" * 1_000_000)
        announcing = [self.connect(level=5) for _ in range(70)]
        for client in announcing:
            client.send(large[:100])
        self.assertEqual(publisher.publish("t", "x" * 1_000_000), 0)

        stalled = [self.connect(level=5) for _ in range(70)]
        for client in stalled:
            client.send(large[:-1])
        closed = select.select([client.socket for client in stalled], [], [], WAIT_SECONDS)[0][0]
        self.assertEqual(next(client for client in stalled if client.socket is closed).disconnect_reason(), 0x89)
        self.assertEqual(publisher.publish("t", "x" * 1_000_000), 0)
        # Those that held no memory are still connected, and together need more than there is.
        for client in announcing:
            client.send(large[100:])
        self.assertEqual({client.receive()[0] for client in announcing}, {0x40})
