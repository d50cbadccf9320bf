"""The record browser's search finds every matching record, and JSON is encoded with a schema."""

import json
import unittest

from kafka_support import Producer, connection, produce
from record_support import encode, search
from registry_support import Client
from support.node import Failure, running_node
from support.waiting import eventually

MIXED = [
    {"key": "c1", "value": '{"Plan":"gold","n":5,"user":"ann","at":"2026-03-01T09:30:00Z","tags":["a"],"to":{"zip":7}}'},
    {"key": "c2", "value": '{"plan":"Z\\u00fcrich","n":"12.5","ok":true,"geo":{"city":"Oslo"}}', "timestamp": 5},
    {"key": "c1", "value": None, "timestamp": 2**62},
    {"key": b"\xff", "value": b"\xfe Gold \x00", "headers": [("trace", b"T-1"), ("none", None)]},
    {"key": '{"id":7}', "value": '{"n":"many","plan":"free"}', "timestamp": -1},
    {"value": '{"schema":null,"payload":{"n":9007199254740993}}'},
]
CONDITIONS = {
    "_key = 'c1'": [0, 2],
    "_value IS NULL": [2],
    "_key IS NULL": [5],
    "_key = '\\xff'::bytea": [3],
    "_key.id = 7": [4],
    "_key->>'id' = '7'": [4],
    "_value LIKE '%Gold%'": [3],
    "_headers->>'trace' = 'T-1'": [3],
    "_timestamp < '1971-01-01'": [1],
    "_timestamp > now() + interval '1 day'": [2],
    "_timestamp IS NULL": [4],
    "_offset BETWEEN 2 AND 3 AND _partition = 0": [2, 3],
    "plan IN ('gold', 'Zürich')": [0, 1],
    "NOT plan = 'gold'": [1, 4],
    "plan IS NULL": [2, 3, 5],
    "user = 'ann'": [0],
    "ok": [1],
    "n > 10": [1, 5],
    "n > 10 OR plan = 'free'": [1, 4, 5],
    "n = 9007199254740992": [],
    "n / 2 = 2": [0],
    "n / 2.0 = 2.5": [0],
    "n < '5.5'": [0, 1],
    "n = 'many'": [4],
    "coalesce(absent, 1) + n * n = 26": [0],
    "at < '2026-03-01 10:00'": [0],
    "at LIKE '%T09%'": [0],
    "extract(year FROM at) = 2026": [0],
    "'a' = ANY(tags)": [0],
    "tags ? 'a'": [0],
    "(\"to\"->>'zip')::int > n": [0],
    "geo.city ~ '^O'": [1],
}
TEXTS = {"GOLD": [0, 3], "ZÜR": [1], "t-1": [3], "c1": [0, 2], "%": []}


class RecordSearchTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        overrides = [
            "transaction.state.log.num.partitions=1",
            f"log.message.timestamp.after.max.ms={2**63 - 1}",
            "log.retention.ms=-1",
        ]
        cls.node = cls.enterClassContext(running_node(overrides=overrides))

    def offsets(self, topic, **parameters):
        return [record["offset"] for record in reversed(search(self.node, topic, **parameters)["records"])]

    def register(self, subject, schema_type, schema):
        text = schema if schema_type == "PROTOBUF" else json.dumps(schema)
        return Client(f"{self.node.url}/registry").register(subject, text, schemaType=schema_type)

    # Fails if a match depends on a source, on the other records, or on the record's format or timestamp.
    def test_any_record_matches(self):
        self.node.create_topic("mixed")
        produce(self.node, "mixed", MIXED)
        self.node.sql("CREATE SOURCE narrow (ok int) WITH (topic = 'mixed')")
        for name, cases in (("where", CONDITIONS), ("text", TEXTS)):
            for argument, expected in cases.items():
                with self.subTest(argument):
                    self.assertEqual(self.offsets("mixed", **{name: argument}), expected)
        page = search(self.node, "mixed", where="n > 10 OR plna = 1")
        self.assertEqual((page["searched"], page["skipped"], list(page["missing_fields"])), (6, 1, ["plna"]))
        page = search(self.node, "mixed", text="c", where="ok", field=["geo.city", "absent", "n"])
        self.assertEqual([record["fields"] for record in page["records"]], [["Oslo", None, "12.5"]])
        self.assertEqual(len(self.node.request("/api/topics/mixed?buckets=9")["histogram"]["records"]), 9)
        for invalid in (
            "n >",
            "true; SELECT 1",
            "nope(n)",
            "n IN (SELECT 1)",
            "count(*) > 1",
            "_timestamp > 'x'",
            "$1",
            "1",
            "*",
        ):
            with self.subTest(invalid), self.assertRaisesRegex(Failure, "400.*sqlstate"):
                search(self.node, "mixed", where=invalid)

    # Fails if a byte-order mark, a repeated header or the case of a letter hides a record.
    def test_spellings(self):
        self.node.create_topic("spelled")
        headers = [("Trace-Id", b"A1"), ("h", b"one"), ("h", b"two")]
        produce(self.node, "spelled", [{"value": '\ufeff{"n":60,"s":"ΟΔΟΣ"}', "headers": headers}, {"value": "{}"}])
        self.assertEqual(self.offsets("spelled", text="οδος"), [0])
        for where in (
            "n > 10 AND _value.n = 60",
            "_headers->>'trace-id' = 'A1' AND _headers ? 'TRACE-ID'",
            "_headers->>'h' = 'one' AND _headers->>'h' = 'two' AND _headers.h = 'one'",
        ):
            self.assertEqual(self.offsets("spelled", where=where), [0], where)

    # Fails if a number has the type of its JSON form instead of that of its schema.
    def test_declared_numbers(self):
        members = "int64 a = 1; sint64 b = 2; uint64 u = 3; double d = 4; string s = 5; map<string, int64> m = 6;"
        proto = self.register("np", "PROTOBUF", f'syntax = "proto3"; message M {{ {members} }}')
        decimal = {"type": "bytes", "logicalType": "decimal", "precision": 20}
        types = {
            "a": "long",
            "b": "long",
            "u": decimal,
            "d": ["null", "double"],
            "s": "string",
            "m": {"type": "map", "values": "long"},
        }
        fields = [{"name": name, "type": kind} for name, kind in types.items()]
        avro = self.register("na", "AVRO", {"type": "record", "name": "N", "fields": fields})
        rows = [(9, 10, 9, 9, "9", {"k": 9}), (100, 20, 2**64 - 1, 8, "100", {"k": 100})]
        texts = [json.dumps(dict(zip(types, row, strict=True))) for row in rows]
        self.node.create_topic("numbers")
        produce(self.node, "numbers", [{"value": encode(self.node, one, text)} for text in texts for one in (proto, avro)])
        for where in ("a < b", "a < '10'", "u < b", "a / 2 = 4", "u / 2 = 4.5", "d / 2 = 4.5", "s > '50'", "m.k < _value.b"):
            page = search(self.node, "numbers", where=where, offset=0)
            self.assertEqual(([record["offset"] for record in page["records"]], page["skipped"]), ([0, 1], 0), where)

    # Fails if a number is rounded more than its union requires.
    def test_union_branches(self):
        union = self.register("u", "AVRO", ["null", "float", "long", "string", "double"])
        for text, branch in (("16777216", 1), ("16777217", 2), ("0.5", 1), ("0.123456789", 4), ('"x"', 3), ("null", 0)):
            self.assertEqual(encode(self.node, union, text)[5], 2 * branch, text)

    # Fails if an out-of-order timestamp distorts a histogram that is not marked as approximate.
    def test_histogram(self):
        self.node.create_topic("late")
        produce(self.node, "late", [{"value": "x", "timestamp": time} for time in (1, 100, *range(2, 100))])
        histogram = self.node.request("/api/topics/late?buckets=5")["histogram"]
        self.assertEqual((histogram["records"], histogram["is_approximate"]), ([20] * 5, False))
        produce(self.node, "late", ["x"] * 10_000)
        histogram = self.node.request("/api/topics/late?buckets=5")["histogram"]
        self.assertEqual((sum(histogram["records"]), histogram["is_approximate"]), (10_100, True))

    # Fails if a cursor loses or repeats a match, or a record is counted twice.
    def test_pages(self):
        self.node.create_topic("many", 3)
        values = [json.dumps({"n": n if n % 100 else "x"}) for n in range(1500)]
        produce(
            self.node,
            "many",
            [{"value": v, "partition": n % 5 % 3, "timestamp": 1 + n * 7919 % 1000} for n, v in enumerate(values)],
        )
        for start in ({}, {"offset": 0}):
            page = search(self.node, "many", where="n % 7 = 0", limit=23, **start)
            self.assertCountEqual([record["value"] for record in page["records"]], [v for v in values[::7] if "x" not in v])
            self.assertEqual((page["searched"], page["skipped"]), (1500, 15))

    # Fails if a condition on the position or the time does not limit the scan, or hides a record that is out of order.
    def test_ranges(self):
        self.node.create_topic("ranges", 2)
        times = [*range(1, 99), 7, 100]
        produce(self.node, "ranges", [{"value": "{}", "partition": p, "timestamp": t * 1000} for p in (0, 1) for t in times])
        for where, found, searched in [
            ("_timestamp >= to_timestamp(98)", 4, 6),
            ("_partition = 1 AND (_offset = 5 OR _offset = 7)", 2, 3),
            ("_offset > 500", 0, 0),
            ("NOT _offset > 0", 2, 200),
            ("_offset = 5 OR _value = 'x'", 2, 200),
        ]:
            for start in ({}, {"offset": 0}):
                page = search(self.node, "ranges", where=where, limit=1, **start)
                self.assertEqual((len(page["records"]), page["searched"]), (found, searched), where)

    # Fails if a record has the outcome of another transaction, or an open transaction hides records.
    def test_transactions(self):
        def states(**parameters):
            return [record.get("transaction") for record in search(self.node, "paid", offset=0, **parameters)["records"]]

        self.node.create_topic("paid")
        producer = Producer(connection(self.node) | {"transactional.id": "pay", "transaction.timeout.ms": 600_000})
        producer.init_transactions()
        for end in (producer.abort_transaction, producer.commit_transaction, producer.flush):
            producer.begin_transaction()
            for _ in range(2):
                producer.produce("paid", "x")
                producer.flush()
            end()
        produce(self.node, "paid", ["x"])
        ended = ["aborted", "aborted", "committed", "committed"]
        for parameters in ({}, {"limit": 1}, {"text": "x"}):
            self.assertEqual(states(**parameters), [*ended, "pending", "pending", None])
        self.assertEqual(self.node.request("/api/topics/paid/records/0/1")["transaction"], "aborted")
        producer.abort_transaction()
        eventually(lambda: self.offsets("paid", where="_transaction = 'aborted'") == [0, 1, 6, 7], what="the abort is visible")

    # Fails if encoded data is not searched as JSON, or JSON that does not match its schema is encoded.
    def test_schemas(self):
        price = {"type": "fixed", "name": "P", "size": 3, "logicalType": "decimal", "precision": 4, "scale": 2}
        fields = [{"name": "n", "type": "int"}, {"name": "p", "type": ["null", price], "default": None}]
        avro = self.register("a", "AVRO", {"type": "record", "name": "A", "fields": fields})
        proto = self.register(
            "p", "PROTOBUF", 'syntax = "proto3"; message M { int64 n = 1; oneof o { bool a = 2; bool b = 3; } }'
        )
        rules = {
            "n": {"type": "integer", "minimum": 1},
            "l": {"items": {"$ref": "#"}},
            "s": {"anyOf": [{"pattern": "^a"}, {"enum": ["b"]}]},
        }
        checked = self.register("j", "JSON", {"properties": rules, "required": ["n"], "additionalProperties": False})
        key = encode(self.node, self.register("k", "AVRO", "string"), '"k1"')
        values = [encode(self.node, schema_id, '{"n":70}') for schema_id in (avro, proto, checked)]
        self.node.create_topic("typed")
        produce(self.node, "typed", [{"key": key, "value": value} for value in [*values, b"\0\0\0\1\0?"]])
        self.assertEqual(self.offsets("typed", where="_key = 'k1'"), [0, 1, 2, 3])
        for parameters in ({"where": "n > 9"}, {"text": "70"}):
            page = search(self.node, "typed", **parameters)
            self.assertEqual((len(page["records"]), page["skipped"]), (3, 1))
        self.assertEqual(encode(self.node, avro, '{"n":1,"p":-1.29}')[5:], b"\2\2\xff\xff\x7f")
        self.assertEqual(encode(self.node, checked, '{"n": 1, "s": "b"}')[5:], b'{"n":1,"s":"b"}')
        for schema_id, text, error in (
            (avro, "{}", "$.n is required"),
            (avro, '{"n":2147483648}', "$.n is not a valid int"),
            (avro, '{"n":1,"p":1.234}', "$.p is not a valid decimal(4,2)"),
            (avro, '{"n":1,"p":100}', "$.p is not a valid decimal(4,2)"),
            (avro, '{"n":1,"x":1}', "$.x is not a field"),
            (proto, '{"n":1.5}', "$.n is not a valid int64"),
            (proto, '{"a":true,"b":true}', "oneof"),
            (checked, '{"n":1,"l":[{"n":0}]}', '$.l[0].n does not satisfy "minimum"'),
            (checked, '{"n":1,"s":"c"}', "anyOf"),
            (checked, '{"n":1,"x":1}', "$.x is not allowed"),
            (999, "1", "does not exist"),
        ):
            self.assertIn(error, encode(self.node, schema_id, text))
        for envelope in ('{"value_base64":"?"}', '{"value_base64":"AA==","value":1}'):
            with self.assertRaisesRegex(Failure, "400.*base64"):
                self.node.request("/topics/typed?envelope=true", envelope)
