"""The registry and sources accept schemas in the forms that Kafka Connect, Debezium and the Java serializers produce."""

# ruff: noqa: E402

import base64
import json

from registry_support import Client, RegistryTest, record
from support.pins import require_pinned
from support.waiting import WAIT_SECONDS

require_pinned("confluent-kafka")

import fastavro
from confluent_kafka import Producer
from google.protobuf import descriptor_pb2

PROTO3 = 'syntax = "proto3"; '
TRIP = (
    PROTO3 + "message Trip { map<string, int32> tags = 1;"
    " message Start { int32 x = 1; int32 y = 2; } message Stop { int32 y = 1; int32 x = 2; } }"
)


def prefix(schema_id):
    return b"\0" + schema_id.to_bytes(4)


def references(**versions):
    return [{"name": name, "subject": name, "version": version} for name, version in versions.items()]


def json_object(**properties):
    return {"type": "object", "properties": {k: {"type": v} if isinstance(v, str) else v for k, v in properties.items()}}


def optional(schema):
    return {"oneOf": [{"type": "null"}, schema]}


DAY = {"type": "integer", "title": "io.debezium.time.Date", "connect.type": "int32"}
PRICE = {
    "type": "number",
    "title": "org.apache.kafka.connect.data.Decimal",
    "connect.type": "bytes",
    "connect.parameters": {"scale": "2", "connect.decimal.precision": "8"},
}


class SchemaVariants(RegistryTest):
    def setUp(self):
        super().setUp()
        self.node = self.start_node("transaction.state.log.num.partitions=1")
        self.api = Client(self.node.url + "/registry")

    def register(self, subject, schema, query="", **members):
        """A string is Protobuf, and anything else a JSON Schema."""
        kind, text = ("PROTOBUF", schema) if isinstance(schema, str) else ("JSON", json.dumps(schema))
        answer = self.api(f"POST /subjects/{subject}/versions{query}", {"schemaType": kind, "schema": text, **members})
        self.assertIsInstance(answer, dict, getattr(self.api, "message", ""))
        return answer["id"]

    def json_records(self, subject, schema, *values):
        start = prefix(self.register(subject, schema))
        return [start + json.dumps(value).encode() for value in values]

    def fill(self, topic, values, keys=None):
        self.node.create_topic(topic)
        producer = Producer({"bootstrap.servers": self.node.bootstrap, "log_level": 3})
        for i, value in enumerate(values):
            producer.produce(topic, key=keys and keys[i], value=value, partition=0)
        self.assertEqual(producer.flush(WAIT_SECONDS), 0)

    def read(self, topic, columns="", options=""):
        """The rows of a new source `s`, and its warnings."""
        self.node.query("DROP SOURCE IF EXISTS s")
        self.node.query(f"CREATE SOURCE s {columns} WITH (topic = '{topic}', format = 'registry'{options})")
        done = self.node.psql("SELECT * FROM s ORDER BY 1")
        return done.stdout.splitlines() + done.stderr.splitlines()

    def test_change_events_in_json_schema(self):
        """Property: a keyed source has the table's rows. Fails if the envelope or one of Connect's encodings is not decoded."""
        row = json_object(day=DAY, price=optional(PRICE), note="string")
        events = [
            {"op": "r", "after": {"day": 1, "price": "AQ==", "note": "long"}},
            {"op": "c", "after": {"day": 2, "price": 2.5, "note": "b"}},
            {"op": "c", "after": {"day": 3, "price": None, "note": "c"}},
            {"op": "u", "after": {"day": 1, "price": "B8Y=", "note": "__debezium_unavailable_value"}},
            {"op": "d", "before": {"day": 3}, "after": None},
        ]
        keys = self.json_records("t-key", json_object(day=DAY), *({"day": day} for day in (1, 2, 3, 1, 3)))
        envelope = json_object(before=optional(row), after=optional(row), op="string")
        self.fill("t", self.json_records("t-value", envelope, *events), keys)
        for columns in ("", "(day date PRIMARY KEY, price numeric(8,2), note text)"):
            self.assertEqual(self.read("t", columns), ["1970-01-02|19.90|long", "1970-01-03|2.50|b"])
        self.assertEqual(self.read("t", "(op text)"), list("ccdru"))
        self.assertEqual(self.read("t", "(day int PRIMARY KEY, op text, before jsonb)"), ["1|u|", "2|c|", '3|d|{"day": 3}'])
        self.assertIn("declare a PRIMARY KEY", self.read("t", "(note text)")[0])
        self.fill("flat", self.json_records("flat-value", row, events[0]["after"]))
        self.assertEqual(self.read("flat"), ["1970-01-02|0.01|long"])

    def test_columns_from_combined_schemas(self):
        """Property: every declared property is a column. Fails if one is omitted, or has the type of only one branch."""
        schema = {
            "allOf": [{"$ref": "#/$defs/base"}, json_object(id="integer", day={"allOf": [{"$ref": "#/$defs/day"}]})],
            "properties": {"own": {"type": ["boolean", "null"]}},
            "oneOf": [json_object(size="integer", code="string"), json_object(code="integer", city="string")],
            "$defs": {"base": json_object(id="number", size="number"), "day": {"type": "string", "format": "date"}},
        }
        value = {"id": 2**53 + 1, "size": 0.5, "day": "2026-03-01", "own": True, "code": 7, "city": "Oslo"}
        self.fill("t", self.json_records("t-value", schema, value))
        self.assertEqual(self.read("t"), [f"{2**53 + 1}|0.5|2026-03-01|t|7|Oslo"])
        types = ["id bigint", "size double precision", "day date", "own boolean", "code jsonb", "city text"]
        self.assertEqual(self.node.query("DESCRIBE s")[:6], types)

    def test_nearest_version_of_an_import(self):
        """Property: SQL uses the version that a schema names. Fails if an indirect reference replaces it, in either order."""
        self.register("unit", PROTO3 + "message Unit { int32 a = 1; }")
        self.register("box", PROTO3 + 'import "unit"; message Box { Unit u = 1; }', references=references(unit=1))
        self.register("unit", PROTO3 + "message Unit { int32 a = 1; int32 b = 2; }")
        text = PROTO3 + 'import "unit"; import "box"; message M { Unit u = 1; }'
        for topic, listed in {"x": references(unit=2, box=1), "y": references(box=1, unit=2)}.items():
            self.fill(topic, [prefix(self.register(f"{topic}-value", text, references=listed)) + b"\0\x0a\x02\x10\x05"])
            self.assertEqual(self.read(topic), ['{"a": 0, "b": 5}'])

    def test_message_indexes_after_a_map(self):
        """Property: a nested message is found however its serializer counts maps. Fails if it is read as its neighbor."""
        second, third = b"\4\0\2\x08\x09\x10\x01", b"\4\0\4\x08\x09\x10\x01"
        normalized = self.register("normalized-value", TRIP, "?normalize=true")
        self.assertEqual(self.register("normalized-value", TRIP, "?normalize=true"), normalized)
        self.fill("normalized", [prefix(normalized) + second])
        counted = self.register("counted-value", TRIP)
        self.fill("counted", [prefix(counted) + third])
        descriptor = self.api(f"GET /schemas/ids/{counted}?format=serialized")["schema"]
        self.fill("python", [prefix(self.register("python-value", descriptor, "?normalize=true")) + third])
        self.api("PUT /mode/imported-value", {"mode": "IMPORT"})
        self.fill("imported", [prefix(self.register("imported-value", TRIP, id=100)) + second])
        for topic in ("normalized", "counted", "python", "imported"):
            self.assertEqual(self.read(topic, options=", message = 'Trip.Stop'"), ["9|1"], topic)
        self.assertEqual(self.register("mixed-value", TRIP), counted)
        self.assertEqual(self.register("mixed-value", TRIP, "?normalize=true"), counted)
        self.fill("mixed", [prefix(counted) + second])
        self.assertIn("map entries", self.read("mixed", options=", message = 'Trip.Stop'")[0])

    def test_protobuf_of_kafka_connect(self):
        """Property: the converter's schema is accepted. Fails if its option needs an import, or its dates fit no column."""
        text = """import "google/type/date.proto"; import "google/type/timeofday.proto";
            message Value { google.type.Date day = 1; google.type.TimeOfDay opens = 2;
              int32 n = 3 [(confluent.field_meta) = { params: [{ value: "int8", key: "connect.type" }] }]; }"""
        self.fill(
            "t", [prefix(self.register("t-value", PROTO3 + text)) + bytes.fromhex("00 0a0708ea0f10031801 12040808101e 1805")]
        )
        self.assertEqual(self.read("t", "(day date, opens time, n smallint)"), ["2026-03-01|08:30:00|5"])

    def test_newer_options(self):
        """Property: debug_redact is stored. Fails if it is dropped, or if a schema that was stored without it gets a new ID."""
        file = descriptor_pb2.FileDescriptorProto(name="m.proto", syntax="proto3")
        message = file.message_type.add(name="New")
        message.field.add(name="pin", number=1, type="TYPE_STRING", label="LABEL_OPTIONAL").options.debug_redact = True
        new = self.register("new", base64.b64encode(file.SerializeToString()).decode())
        self.assertEqual(self.register("new", PROTO3 + "message New { string pin = 1 [debug_redact = true]; }"), new)
        returned = base64.b64decode(self.api(f"GET /schemas/ids/{new}?format=serialized")["schema"])
        self.assertTrue(file.FromString(returned).message_type[0].field[0].options.debug_redact)
        old = self.register("old", PROTO3 + "message Old { string pin = 1; }")
        message.name = "Old"
        for subject in ("old", "other"):
            self.assertEqual(self.register(subject, base64.b64encode(file.SerializeToString()).decode()), old)

    def test_top_level_unions(self):
        """Property: a union of references can grow, and is complete when resolved. Fails if a type is missing or repeated."""
        self.api.register("a.Item", record("n", name="a.Item"))
        cart = {"type": "record", "name": "b.Cart", "fields": [{"name": "item", "type": "a.Item"}]}
        self.api.register("b.Cart", json.dumps(cart), references=references(**{"a.Item": 1}))
        both = references(**{"a.Item": 1, "b.Cart": 1})
        self.api.register("t-value", '["a.Item"]', references=both[:1])
        self.assertEqual(self.api.register("t-value", '["b.Cart", /* older */ "a.Item"]', references=both), 4)
        self.assertEqual(self.api.register("t-value", '["b.Cart"]', references=both[1:]), "error 409")
        resolved = self.api("GET /schemas/ids/4/schema?format=resolved")
        self.assertTrue(fastavro.validate({"item": {"n": 1}}, fastavro.parse_schema(resolved)))
        self.assertEqual(json.loads(self.api("GET /subjects/t-value/versions/2?format=resolved")["schema"]), resolved)
        for name in "xy":
            self.register(name, {**json_object(**{name: "string"}), "required": [name]})
        self.register("j", {"oneOf": [{"$ref": "x"}]}, references=references(x=1))
        last = self.register("j", {"oneOf": [{"$ref": "y"}, {"$ref": "x"}]}, references=references(x=1, y=1))
        self.assertEqual(self.api(f"GET /schemas/ids/{last}?format=resolved"), self.api(f"GET /schemas/ids/{last}"))
