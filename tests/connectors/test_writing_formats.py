"""Sinks and tables that write Avro, Protobuf, Debezium's change events, CSV and text, read by other programs and by Weir."""

import base64
import csv
import datetime
import decimal
import io
import json
import signal
import uuid

from kafka_support import consume, produce
from registry_support import Client, RegistryTest, record
from support.waiting import Failure

# isort: split
import fastavro
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory, timestamp_pb2

COLUMNS = """id int, b boolean, s smallint, l bigint, r real, d float8, n numeric(12,2), m numeric, "2 words" text, u uuid,
    y bytea, day date, t time, ts timestamp, tz timestamptz, i interval, j jsonb, a int[]"""
UUID = "00112233-4455-6677-8899-aabbccddeeff"
ROWS = rf"""(1, true, -2, -9223372036854775808, 1.5, 0.1, -1.28, 1.500, e'é, "x"\n', '{UUID}', '\x00ff', '1969-12-31',
    '01:02:03.000004', '2026-03-29 01:30:00.5', '1969-12-31 23:59:59.25+00', '1 mon -2 days', '{{"k": [1]}}', '{{1,-2}}'),
    (2, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '{{}}')"""
COMMON = {"id": 1, "b": True, "s": -2, "r": 1.5, "d": 0.1, "m": "1.500", "_2_words": 'é, "x"\n', "i": "1 mon -2 days"}


def context(topic, field=MessageField.VALUE):
    return SerializationContext(topic, field)


class Writing(RegistryTest):
    def setUp(self):
        self.node = self.start_node("transaction.state.log.num.partitions=1", "offsets.topic.num.partitions=1")
        self.registry = Client(self.node.url + "/registry")

    def schemas(self, url=None):
        return self.enterContext(SchemaRegistryClient({"url": url or self.registry.url}))

    def records(self, topic, count):
        self.eventually(lambda: len(consume(self.node, topic)), count)
        return consume(self.node, topic)

    def protobuf_class(self, subject, name):
        """Builds the class from the descriptor that the registry returns, as a generic consumer does."""
        number = self.registry(f"GET /subjects/{subject}/versions/latest")["id"]
        serialized = self.registry(f"GET /schemas/ids/{number}?format=serialized")["schema"]
        file = descriptor_pb2.FileDescriptorProto.FromString(base64.b64decode(serialized))
        pool = descriptor_pool.DescriptorPool()
        pool.AddSerializedFile(timestamp_pb2.DESCRIPTOR.serialized_pb)
        pool.Add(file)
        return message_factory.GetMessageClass(pool.FindMessageTypeByName(name))

    def test_all_types_in_all_formats(self):
        """Property: other programs decode the values that were written, and Weir reads each format back unchanged.

        Fails if a type is mapped wrongly, if a name is invalid, or if NULL and an empty string are confused.
        """
        node = self.node
        node.query(f"CREATE TABLE plain ({COLUMNS}, PRIMARY KEY (id))", f"INSERT INTO plain VALUES {ROWS}")
        expected = node.query("SELECT * FROM plain ORDER BY id")
        for name in ("avro", "protobuf", "registry", "debezium", "csv"):
            options = f"format = '{name}'" + ("" if name == "debezium" else f", key_format = '{name}'")
            with self.subTest(name):
                node.query(f"CREATE SINK {name}_out FROM plain WITH ({options})")
                node.query(f"CREATE TABLE {name}_in ({COLUMNS}, PRIMARY KEY (id)) WITH (topic = '{name}_out', {options})")
                self.records(f"{name}_out", 2)
                self.assertEqual(node.query(f"SELECT * FROM {name}_in ORDER BY id"), expected)
                node.query(f"CREATE TABLE {name}_table ({COLUMNS}, PRIMARY KEY (id)) WITH ({options})")
                node.query(f"INSERT INTO {name}_table VALUES {ROWS}")
                self.assertEqual(node.query(f"SELECT * FROM {name}_table ORDER BY id"), expected)
                node.query(f"UPDATE {name}_table SET s = 7 WHERE id = 1", f"DELETE FROM {name}_table WHERE id = 2")
                self.assertEqual(node.query(f"SELECT id, s, n FROM {name}_table"), ["1|7|-1.28"])

        def first(topic):
            return min(consume(node, topic), key=lambda one: one.key())

        avro = AvroDeserializer(self.schemas())
        self.assertEqual(avro(first("avro_out").key(), context("avro_out", MessageField.KEY)), {"id": 1})
        typed = {
            "l": -(2**63),
            "n": decimal.Decimal("-1.28"),
            "u": uuid.UUID(UUID),
            "y": b"\x00\xff",
            "day": datetime.date(1969, 12, 31),
            "t": datetime.time(1, 2, 3, 4),
            "ts": datetime.datetime.fromisoformat("2026-03-29T01:30:00.5"),
            "tz": datetime.datetime.fromisoformat("1969-12-31T23:59:59.25Z"),
        }
        rest = {"j": '{"k": [1]}', "a": [1, -2]}
        self.assertEqual(avro(first("avro_out").value(), context("avro_out")), COMMON | typed | rest)

        protobuf = ProtobufDeserializer(self.protobuf_class("protobuf_out-value", "weir.protobuf_out.Value"), {})
        message = protobuf(first("protobuf_out").value(), context("protobuf_out"))
        texts = {"l": str(-(2**63)), "n": "-1.28", "u": UUID, "y": "AP8=", "day": "1969-12-31", "t": "01:02:03.000004"}
        times = {"ts": "2026-03-29T01:30:00.5", "tz": "1969-12-31T23:59:59.250Z"}
        self.assertEqual(json_format.MessageToDict(message, preserving_proto_field_name=True), COMMON | texts | times | rest)

        fields = next(csv.reader(io.StringIO(first("csv_out").value().decode(), newline="")))
        self.assertEqual((len(fields), fields[1], fields[8], fields[17]), (18, "true", 'é, "x"\n', "{1,-2}"))

    def test_change_events(self):
        """Property: every change is an event with its previous row, and a tombstone follows a delete.

        Fails if the tombstone replaces the delete event in an outbox, or if an update is written as a delete and an insert.
        """
        node = self.node
        node.query("CREATE TABLE t (id int PRIMARY KEY, v text)", "CREATE SINK plain FROM t WITH (format = 'debezium')")
        node.query("CREATE SINK atomic FROM t WITH (format = 'debezium', transactional = true)")
        for statement, count in (("INSERT INTO t VALUES (1, 'a')", 1), ("UPDATE t SET v = 'b'", 2), ("DELETE FROM t", 4)):
            node.query(statement)
            topics = [self.records(topic, count) for topic in ("plain", "atomic")]
        a, b = {"id": 1, "v": "a"}, {"id": 1, "v": "b"}
        for records in topics:
            self.assertEqual({one.key() for one in records}, {b'{"id":1}'})
            events = [json.loads(one.value()) for one in records[:3]]
            self.assertEqual([(e["op"], e["before"], e["after"]) for e in events], [("c", None, a), ("u", a, b), ("d", b, None)])
            self.assertIsNone(records[3].value())

    def test_tables_that_other_producers_write(self):
        """Property: writes use the schemas and the keys that the topic already has.

        Fails if INSERT registers another schema, or if UPDATE or DELETE writes another key than the row's record has.
        """
        node = self.node
        node.query("CREATE TABLE j (id int PRIMARY KEY, v int) WITH (partitions = 1)")
        produce(node, "j", [{"key": '{"id": 1}', "value": '{"id":1,"v":1}'}])
        node.query("UPDATE j SET v = 2", "DELETE FROM j")
        self.assertEqual([one.key() for one in consume(node, "j")], [b'{"id": 1}'] * 3)

        key = AvroSerializer(self.schemas(), '"long"')(5, context("a", MessageField.KEY))
        value = AvroSerializer(self.schemas(), record("amount", "id"))({"id": 5, "amount": 7}, context("a"))
        node.query("CREATE TABLE a (id bigint PRIMARY KEY, amount bigint) WITH (format = 'avro')", "INSERT INTO a VALUES (5, 7)")
        self.assertEqual([(one.key(), one.value()) for one in consume(node, "a")], [(key, value)])
        for row, message in (("(6, NULL)", "does not allow NULL"), ("(6, 3000000000)", "out of range")):
            with self.assertRaisesRegex(Failure, f'column "amount": .*{message}'):
                node.query(f"INSERT INTO a VALUES (8, 8), {row}")
        node.query("CREATE TABLE wider (id int, amount int, note text) WITH (topic = 'a', format = 'avro')")
        with self.assertRaisesRegex(Failure, 'cannot write to table "wider": the schema has no field for column "note"'):
            node.query("INSERT INTO wider VALUES (1, 1, 'x')")
        self.assertEqual(len(consume(node, "a")), 1)

    def test_given_schemas_and_values_that_do_not_fit(self):
        """Property: a value is written exactly, or its row is omitted with a warning.

        Fails if a decimal or a timestamp is rounded, or if a NULL array becomes an empty one.
        """
        node = self.node
        price = {"type": "fixed", "name": "Price", "size": 4, "logicalType": "decimal", "precision": 6, "scale": 1}
        types = {
            "n": price,
            "at": {"type": "long", "logicalType": "timestamp-millis"},
            "e": {"type": "enum", "name": "E", "symbols": ["x", "y"]},
            "absent": ["string", "null"],
        }
        schema = {"type": "record", "name": "R", "fields": [{"name": name, "type": type_} for name, type_ in types.items()]}
        node.query(
            "CREATE TABLE t (n numeric, at timestamptz, e text, a int[])",
            "INSERT INTO t VALUES (1.25, 'epoch', 'x', NULL), (1, '1970-01-01 00:00:00.0001+00', 'x', '{NULL}'),"
            "(1, 'epoch', 'z', NULL), (100000, 'epoch', 'x', NULL), (-2, '1970-01-01 00:00:01+00', 'y', '{3}')",
            f"CREATE SINK s AS SELECT n, at, e FROM t WITH (format = 'avro', schema = '{json.dumps(schema)}')",
            "CREATE SINK p AS SELECT a FROM t WITH (format = 'protobuf', schema = 'syntax = \"proto3\"; "
            "message M { repeated sint32 a = 2; }')",
        )
        row = fastavro.schemaless_reader(io.BytesIO(self.records("s", 1)[0].value()), schema)
        self.assertEqual(row, {"n": -2, "at": datetime.datetime.fromtimestamp(1, datetime.UTC), "e": "y", "absent": None})
        self.assertEqual(self.records("p", 1)[0].value(), b"\x10\x06")
        warnings = node.psql("SHOW SINKS").stderr
        for sink in "sp":
            self.assertRegex(warnings, f'sink "{sink}" omitted 4 rows .* cannot encode column')
        self.assertEqual(self.registry("GET /subjects"), [])
        node.query("""CREATE TABLE raw (b bytea) WITH (format = 'avro', schema = '"bytes"')""", "INSERT INTO raw VALUES ('ab')")
        self.assertEqual(node.query("SELECT * FROM raw"), ["\\x6162"])
        with self.assertRaisesRegex(Failure, "would be read as a header"):
            node.query("CREATE TABLE c (name text) WITH (format = 'csv', header = true)", "INSERT INTO c VALUES ('Name')")
        for query, message in {
            """AS SELECT n AS "a b", e AS a_b FROM t WITH (format = 'avro')""": 'would both be the field "a_b"',
            "FROM t WITH (format = 'avro', schema = '\"int\"')": "can hold only one column",
            "FROM t WITH (key_format = 'avro')": "requires a sink with key columns",
            "FROM t WITH (format = 'csv', header = true)": "cannot write a header",
        }.items():
            with self.subTest(query), self.assertRaisesRegex(Failure, message):
                node.query("CREATE SINK bad " + query)

    def test_replacement_and_incompatible_schemas(self):
        """Property: CREATE fails if the registry rejects the schema, and a replacement deletes old keys with their own bytes.

        Fails if the sink is created anyway, or if a tombstone has another schema ID than the record that it deletes.
        """
        node = self.node
        sink = "CREATE OR REPLACE SINK s AS SELECT {} WITH (format = 'avro', key_format = 'avro', partitions = 1)"
        node.query("CREATE TABLE t (id int PRIMARY KEY, v int)", "INSERT INTO t VALUES (1, 1), (2, 2)")
        node.query(sink.format("id, v FROM t"))
        keys = [one.key() for one in self.records("s", 2)]
        with self.assertRaisesRegex(Failure, 'sink "s": cannot register a schema for subject "s-value"'):
            node.query(sink.format("id, v::text FROM t"))
        node.query(sink.format("id, v, 'new' AS added FROM t WHERE id = 2"))
        self.assertEqual({one.key(): one.value() is None for one in self.records("s", 4)}, {keys[0]: True, keys[1]: False})
        self.assertEqual(self.registry("GET /subjects/s-value/versions"), [1, 2])
        node.query("CREATE SINK d FROM t")
        self.records("d", 2)
        self.assertIn("does not delete the keys", node.psql("CREATE OR REPLACE SINK d FROM t WITH (format = 'debezium')").stderr)

    def test_an_unreachable_registry(self):
        """Property: a sink waits for its registry and says so, while the views of its job continue.

        Fails if records are sent without a schema ID, or are lost in a crash during the wait.
        """
        node, server = self.node, self.start_server()
        server.stop(signal.SIGKILL)
        url = f"http://127.0.0.1:{server.port + 2}/registry"
        node.query("CREATE TABLE t (id int)", "INSERT INTO t VALUES (1), (2)")
        done = node.psql(
            "CREATE MATERIALIZED VIEW v AS SELECT count(*) FROM t;"
            f"CREATE SINK s FROM t WITH (format = 'avro', registry_url = '{url}', partitions = 1)"
        )
        self.assertIn('sink "s" is waiting for the schema registry', done.stderr)
        self.eventually(lambda: node.query("SELECT * FROM v"), ["2"])
        self.eventually(lambda: "waiting for the schema registry" in node.psql("SHOW SINKS").stderr, True)
        self.assertEqual(consume(node, "s"), [])
        server.start()
        node.restart()
        avro = AvroDeserializer(self.schemas(url))
        self.assertCountEqual([avro(one.value(), context("s")) for one in self.records("s", 2)], [{"id": 1}, {"id": 2}])
