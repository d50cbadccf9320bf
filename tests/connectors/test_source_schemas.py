"""Sources read what Confluent's serializers write: Avro, Protobuf and JSON Schema, with this registry or an external one."""

# ruff: noqa: E402

import base64
import datetime
import decimal
import http.server
import io
import json
import os
import socket
import ssl
import subprocess
import threading
import uuid

from registry_support import Client, RegistryTest
from support.pins import require_pinned
from support.waiting import WAIT_SECONDS

require_pinned("confluent-kafka")

import fastavro
from confluent_kafka import Producer
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory, timestamp_pb2

NOON = datetime.datetime(2026, 3, 1, 12, tzinfo=datetime.UTC)


def logical(base, name, **attributes):
    return {"type": base, "logicalType": name, **attributes}


def avro(name="Click", **fields):
    """A field is its type, or a tuple of its type and other attributes."""
    pairs = {key: value if isinstance(value, tuple) else (value, {}) for key, value in fields.items()}
    return {
        "type": "record",
        "name": name,
        "fields": [{"name": key, "type": kind, **more} for key, (kind, more) in pairs.items()],
    }


# For each field: its Avro type, a value, its SQL type, and the value's text.
FIELDS = {
    "userId": ("long", -(2**63), "bigint", "-9223372036854775808"),
    "note": (["null", "string"], "Grüße", "text", "Grüße"),
    "absent": (["int", "null"], None, "integer", ""),
    "paid": ("boolean", True, "boolean", "t"),
    "ratio": ("float", 0.1, "real", "0.1"),
    "exact": ("double", 1e300, "double precision", "1e+300"),
    "raw": ("bytes", b"\0\xff", "bytea", "\\x00ff"),
    "state": ({"type": "enum", "name": "State", "symbols": ["NEW", "PAID"]}, "PAID", "text", "PAID"),
    "price": (logical("bytes", "decimal", precision=10, scale=2), decimal.Decimal("-19.90"), "numeric(10,2)", "-19.90"),
    "wide": (logical("bytes", "decimal", precision=30, scale=1), decimal.Decimal(10**25), "numeric(30,1)", f"{10**25}.0"),
    "day": (logical("int", "date"), datetime.date(1969, 12, 31), "date", "1969-12-31"),
    "opens": (logical("int", "time-millis"), datetime.time(8, 30), "time without time zone", "08:30:00"),
    "at": (logical("long", "timestamp-millis"), NOON, "timestamp with time zone", "2026-03-01 12:00:00+00"),
    "token": (logical("string", "uuid"), uuid.UUID(int=1), "uuid", str(uuid.UUID(int=1))),
    "tags": ({"type": "array", "items": ["null", "string"]}, ["a", None], "text[]", "{a,NULL}"),
    "counts": ({"type": "map", "values": "int"}, {"x": 1}, "jsonb", '{"x": 1}'),
    "either": (["int", "string"], "12", "jsonb", '"12"'),
    "place": (
        ["null", avro("Place", city="string", zip="int")],
        {"city": "Oslo", "zip": 1},
        "jsonb",
        '{"zip": 1, "city": "Oslo"}',
    ),
}


def encode(schema, value, schema_id=None):
    out = io.BytesIO()
    fastavro.schemaless_writer(out, schema, value)
    return (b"" if schema_id is None else b"\0" + schema_id.to_bytes(4)) + out.getvalue()


def order_class():
    field = descriptor_pb2.FieldDescriptorProto
    file = descriptor_pb2.FileDescriptorProto(
        name="order.proto", package="shop", syntax="proto3", dependency=["google/protobuf/timestamp.proto"]
    )
    fields = file.message_type.add(name="Order").field
    fields.add(name="id", number=1, type=field.TYPE_INT64, label=field.LABEL_OPTIONAL)
    fields.add(name="sizes", number=2, type=field.TYPE_INT32, label=field.LABEL_REPEATED)
    fields.add(name="at", number=3, type=field.TYPE_MESSAGE, type_name=".google.protobuf.Timestamp", label=field.LABEL_OPTIONAL)
    pool = descriptor_pool.DescriptorPool()
    pool.AddSerializedFile(timestamp_pb2.DESCRIPTOR.serialized_pb)
    pool.AddSerializedFile(file.SerializeToString())
    return message_factory.GetMessageClass(pool.FindMessageTypeByName("shop.Order"))


class ExternalRegistry(http.server.ThreadingHTTPServer):
    """Has schema 7 for every value subject, and requires the login reader:secret."""

    schema = avro(a="int")

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.server.requests.append(self.path)
            status, body = 404, {"error_code": 40403, "message": "Schema not found"}
            if self.server.is_down or self.headers["Authorization"] != "Basic " + base64.b64encode(b"reader:secret").decode():
                status, body = 503, {}
            elif self.path.endswith(("/ids/7", "-value/versions/latest")):
                status, body = 200, {"id": 7, "schema": json.dumps(self.server.schema)}
            self.send_response(status)
            self.end_headers()
            self.wfile.write(json.dumps(body).encode())

        def log_message(self, *_):
            pass

    def __init__(self, tls=None):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.requests, self.is_down = [], False
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_address[1]}/sr"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class SourceSchemas(RegistryTest):
    def start(self, *topics):
        self.node = self.start_node("transaction.state.log.num.partitions=1")
        for topic in topics:
            self.node.create_topic(topic)

    def send(self, topic, *records):
        """A record is a value, or a tuple of a key and a value."""
        producer = Producer({"bootstrap.servers": self.node.bootstrap, "log_level": 3})
        for one in records:
            key, value = one if isinstance(one, tuple) else (None, one)
            producer.produce(topic, key=key, value=value)
        self.assertEqual(producer.flush(WAIT_SECONDS), 0)

    def registry(self):
        return self.enterContext(SchemaRegistryClient({"url": self.node.url + "/registry"}))

    def serialize(self, topic, schema, value, part=MessageField.VALUE):
        return AvroSerializer(self.registry(), json.dumps(schema))(value, SerializationContext(topic, part))

    def assert_rows(self, relation, expected):
        self.eventually(lambda: self.node.query(f"SELECT * FROM {relation} ORDER BY 1"), expected)

    def test_avro_types(self):
        """Property: every Avro type arrives unchanged, whichever columns are read. Fails if a field is skipped wrongly."""
        self.start("clicks")
        create = "CREATE SOURCE clicks WITH (topic = 'clicks', format = 'registry')"
        self.assertIn('subject "clicks-value" does not exist', self.node.psql(create).stderr)
        schema = avro(**{name: spec[0] for name, spec in FIELDS.items()})
        value = self.serialize("clicks", schema, {name: spec[1] for name, spec in FIELDS.items()})
        self.send("clicks", value)
        row = "|".join(spec[3] for spec in FIELDS.values())
        self.assertEqual(self.node.query("SELECT * FROM topics.clicks"), [row])
        self.send("clicks", value[:-1], value + b"\0", b"\0\0\0\0\x63" + value[5:], b"{}")
        self.node.query(create, "CREATE MATERIALIZED VIEW copy AS SELECT * FROM clicks")
        self.assertEqual(self.node.query("DESCRIBE clicks")[: len(FIELDS)], [f"{n.lower()} {s[2]}" for n, s in FIELDS.items()])
        self.assertEqual(self.node.query("SHOW CREATE clicks"), [create])
        self.assert_rows("copy", [row])
        done = self.node.psql("SELECT token FROM clicks")
        self.assertEqual(done.stdout.splitlines(), [FIELDS["token"][3]])
        self.assertIn("skipped 4 records", done.stderr)
        self.node.query(
            "CREATE SOURCE declared (place ROW(city text), at bigint, price text, missing int, note int)"
            " WITH (topic = 'clicks', format = 'avro')"
        )
        self.assertEqual(self.node.query("SELECT place.city, at, price, missing FROM declared"), ["Oslo|1772366400000|-19.90|"])
        self.assertEqual(self.node.query("SELECT note FROM declared"), [])

    def test_evolution(self):
        """Property: columns change only with REFRESH, and defaults and aliases apply. Fails if a restart needs the subject."""
        self.start("t")
        self.send("t", self.serialize("t", avro(a="int", b="string"), {"a": 1, "b": "x"}))
        file = self.node.work / "t.sql"
        file.write_text("CREATE SOURCE t WITH (topic = 't', format = 'avro'); CREATE MATERIALIZED VIEW v AS SELECT a, b FROM t;")
        self.node.command("sql", "load", file)
        second = avro(c=(logical("int", "date"), {"default": 1}), renamed=("string", {"aliases": ["b"]}), a="int")
        self.send("t", self.serialize("t", second, {"a": 2, "renamed": "y", "c": 0}))
        self.node.command("sql", "load", file)
        self.assertEqual(self.node.query("SELECT * FROM t ORDER BY 1"), ["1|x", "2|y"])
        self.assertNotIn("rebuilt", json.dumps(self.node.request("/sql", "ALTER SOURCE t REFRESH")))
        self.node.query("CREATE SOURCE late WITH (topic = 't', format = 'avro')")
        self.assertEqual(Client(self.node.url + "/registry")("DELETE /subjects/t-value"), [1, 2])
        self.node.restart()
        self.assertEqual(self.node.query("SELECT * FROM t ORDER BY 1"), ["1|x|1970-01-02", "2|y|1970-01-01"])
        self.assertEqual(self.node.query("SELECT renamed FROM late ORDER BY 1"), ["x", "y"])
        self.assert_rows("v", ["1|x", "2|y"])

    def send_version(self, topic, schema, value):
        self.send(topic, self.serialize(topic, schema, value))

    def derive(self, name, topic=None):
        """Returns the warnings."""
        done = self.node.psql(f"CREATE SOURCE {name} WITH (topic = '{topic or name}', format = 'registry')")
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stderr

    def test_renamed_and_nested_fields(self):
        """Property: aliases of all versions apply, at any depth. Fails if a value becomes NULL or changes its type in silence."""
        self.start("t")
        self.send_version("t", avro(a="int", p=avro("P", x="int"), u="string"), {"a": 1, "p": {"x": 1}, "u": "123"})
        self.derive("t")
        inner = avro("P", y=("int", {"aliases": ["x"]}), z=("int", {"default": 7}))
        either = ["null", "string", "int"]
        self.send_version("t", avro(b=("int", {"aliases": ["a"]}), p=inner, u=either), {"b": 2, "p": {"y": 2, "z": 3}, "u": 123})
        third = avro(c=("int", {"aliases": ["b"]}), p=avro("P", y="int", z=("int", {"default": 7})), u=either)
        self.send_version("t", third, {"c": 3, "p": {"y": 3, "z": 4}, "u": None})
        done = self.node.psql("SELECT a FROM t ORDER BY 1")
        self.assertEqual(done.stdout.split(), ["1", "2", "3"])
        self.assertIn('column "u" keeps the type text', self.node.psql("ALTER SOURCE t REFRESH").stderr)
        self.derive("late", "t")
        self.node.restart()
        self.assert_rows("t", ['1|{"x": 1, "z": 7}|123', '2|{"x": 2, "z": 3}|123', '3|{"x": 3, "z": 4}|'])
        self.assert_rows("late", ['1|{"y": 1, "z": 7}|"123"', '2|{"y": 2, "z": 3}|123', '3|{"y": 3, "z": 4}|'])
        self.send("t", self.serialize("other", avro(d="int"), {"d": 4}))
        self.assertIn('unknown field "d"', self.node.psql("SELECT a FROM t").stderr)

    def test_widened_and_unusual_fields(self):
        """Property: REFRESH widens numbers, and no field is lost. Fails if a record is skipped or a surprise has no warning."""
        self.start()
        self.node.command("topic", "create", "t", "--partitions", "1", "--config", "cleanup.policy=compact")

        def send(key_type, key, schema, value):
            self.send(
                "t",
                (
                    self.serialize("t", avro("Key", id=key_type), {"id": key}, MessageField.KEY),
                    self.serialize("t", schema, value),
                ),
            )

        narrow, wide = (logical("bytes", "decimal", precision=digits, scale=2) for digits in (4, 10))
        send("int", 1, avro(d=narrow, f="int", _offset="string"), {"d": decimal.Decimal("1.23"), "f": 1, "_offset": "x"})
        self.assertIn('read as column "_offset_field"', self.derive("t"))
        second = avro(d=wide, f="double", _offset="string", e=(wide, {"default": "AA=="}))
        send("long", 2**40, second, {"d": decimal.Decimal("12345.67"), "f": 1.5, "_offset": "y", "e": decimal.Decimal(0)})
        self.node.psql("ALTER SOURCE t REFRESH")
        self.assertEqual(
            self.node.query("SELECT id, d, f, _offset_field FROM t ORDER BY 1"), ["1|1.23|1|x", f"{2**40}|12345.67|1.5|y"]
        )
        self.assertIn("looks like base64", self.node.psql("ALTER SOURCE t REFRESH").stderr)

    def test_protobuf_versions_and_other_types(self):
        """Property: compatible Protobuf types keep their values. Fails if bytes become base64, or another type a row of NULLs."""
        self.start("t", "pings", "mixed")

        def send(topic, messages, payload):
            schema = {"schemaType": "PROTOBUF", "schema": 'syntax = "proto3"; ' + messages}
            reply = Client(self.node.url + "/registry")(f"POST /subjects/{topic}-value/versions", schema)
            self.send(topic, b"\0" + reply["id"].to_bytes(4) + payload)

        send("t", "message M { string s = 1; int32 e = 2; }", b"\0\x0a\x04abcd\x10\x01")
        self.derive("t")
        send("t", "message M { enum E { A = 0; B = 1; } bytes s = 1; E e = 2; }", b"\0\x0a\x04abcd\x10\x01")
        self.derive("late", "t")
        self.assert_rows("t", ["abcd|1"] * 2)
        self.assertEqual(self.node.query("SELECT s FROM late"), ["\\x61626364"] * 2)
        send("pings", "message Pos { int32 bus = 1; double lat = 2; } message Ping { int32 bus = 1; }", b"\x02\x02\x08\x05")
        self.assertEqual(self.node.query("SELECT * FROM topics.pings"), ["5"])
        self.derive("pings")
        self.assertIn("message = 'Ping'", self.node.psql("SELECT * FROM pings").stderr)
        self.send("mixed", self.serialize("other", avro("Other", b="int"), {"b": 1}))
        self.node.query("CREATE SOURCE mixed (a int) WITH (topic = 'mixed', format = 'avro')")
        self.assertIn("type Other, which has none of the columns", self.node.psql("SELECT * FROM mixed").stderr)

    def test_keys_and_change_events(self):
        """Property: only compacted topics and change events are keyed. Fails if events collapse, or a deleted row stays."""
        self.start("events", "changes")
        self.node.command("topic", "create", "latest", "--partitions", "1", "--config", "cleanup.policy=compact")
        for topic, expected in (("events", ["1|k", "2|k"]), ("latest", ["2|k"])):
            key = self.serialize(topic, "string", "k", MessageField.KEY)
            self.send(topic, *((key, self.serialize(topic, avro(a="int"), {"a": a})) for a in (1, 2)))
            self.node.query(f"CREATE SOURCE {topic} WITH (topic = '{topic}', format = 'registry')")
            self.assert_rows(topic, expected)
        row = avro("Value", id="int", note="string", at={"type": "long", "connect.name": "io.debezium.time.MicroTimestamp"})
        envelope = avro("Envelope", before=["null", row], after=["null", "Value"], op="string")
        for op, number, note in (("c", 1, "long"), ("c", 2, ""), ("u", 1, "__debezium_unavailable_value"), ("d", 2, "")):
            value = {
                "before": None,
                "after": None,
                "op": op,
                "before" if op == "d" else "after": {"id": number, "note": note, "at": 1},
            }
            key = self.serialize("changes", avro("Key", id="int"), {"id": number}, MessageField.KEY)
            self.send("changes", (key, self.serialize("changes", envelope, value)))
        self.node.query("CREATE SOURCE changes WITH (topic = 'changes', format = 'registry')")
        self.assert_rows("changes", ["1|long|1970-01-01 00:00:00.000001"])

    def test_checks_of_avro_change_events(self):
        """Fails if half of a transaction is visible, or if a renamed column of a derived or a declared source becomes NULL."""
        self.start("db.shop.fees", "db.transaction")

        def change(number, transaction, **fields):
            row = avro("Value", id="int", **dict.fromkeys(fields, (["null", "int"], {"default": None})))
            block = ["null", avro("block", id="string", total_order="long")]
            envelope = avro("Envelope", before=["null", row], after=["null", "Value"], op="string", transaction=block)
            value = {"before": None, "after": {"id": number, **fields}, "op": "c"}
            value["transaction"] = transaction and {"id": transaction, "total_order": number}
            key = self.serialize("db.shop.fees", avro("Key", id="int"), {"id": number}, MessageField.KEY)
            self.send("db.shop.fees", (key, self.serialize("db.shop.fees", envelope, value)))

        change(1, None, fee=1)
        for name, columns in (("derived", ""), ("declared", "(id int PRIMARY KEY, fee int)")):
            self.node.query(f"CREATE SOURCE {name} {columns} WITH (topic = 'db.shop.fees', format = 'registry')")
        change(2, "t", fee=2)
        counts = {"type": "array", "items": avro("collection", data_collection="string", event_count="long")}
        end = {"status": "END", "id": "t", "data_collections": [{"data_collection": "shop.fees", "event_count": 2}]}
        marker = avro("Marker", status="string", id="string", data_collections=["null", counts])
        self.send("db.transaction", self.serialize("db.transaction", marker, end))
        self.assertEqual(self.node.query("SELECT * FROM derived", "SELECT * FROM declared"), ["1|1", "1|1"])
        change(3, "t", fee=3)
        self.assert_rows("declared", ["1|1", "2|2", "3|3"])
        change(4, None, cents=4)
        for name in ("derived", "declared"):
            self.assertRegex(self.node.psql(f"SELECT * FROM {name}").stderr, "ERROR.*field fee.*renamed or dropped")
            self.node.query(f"ALTER SOURCE {name} REFRESH")
            self.assertEqual(self.node.query(f"SELECT count(*), sum(fee) FROM {name}"), ["4|6"])

    def test_protobuf_json_and_inline_schemas(self):
        """Property: each schema type gives columns and rows, with and without a prefix. Fails if one is misread."""
        self.start("proto", "json", "bare_proto", "bare_avro")
        order = order_class()(id=2**60, sizes=[1, 2], at={"seconds": 1})
        self.send(
            "proto", ProtobufSerializer(type(order), self.registry())(order, SerializationContext("proto", MessageField.VALUE))
        )
        properties = {"n": {"type": ["integer", "null"]}, "day": {"type": "string", "format": "date"}, "more": {"type": "object"}}
        serializer = JSONSerializer(json.dumps({"title": "T", "type": "object", "properties": properties}), self.registry())
        self.send("json", serializer({"n": 1, "day": "2026-01-02", "more": {}}, SerializationContext("json", MessageField.VALUE)))
        self.send("bare_proto", order.SerializeToString())
        self.send("bare_avro", encode(avro(a="long"), {"a": 5}))
        proto = 'syntax = "proto3"; message Other {} message Order { int64 id = 1; }'
        cases = {
            "proto": ("format = 'protobuf'", f"{2**60}|{{1,2}}|1970-01-01 00:00:01+00"),
            "json": ("format = 'registry'", "1|2026-01-02|{}"),
            "bare_proto": (f"format = 'protobuf', schema = '{proto}', message = 'Order'", str(2**60)),
            "bare_avro": (f"format = 'avro', schema = '{json.dumps(avro(a='long'))}'", "5"),
        }
        for topic, (options, row) in cases.items():
            self.node.query(f"CREATE SOURCE s_{topic} WITH (topic = '{topic}', {options})")
            self.assertEqual(self.node.query(f"SELECT * FROM s_{topic}"), [row])

    def test_external_registry(self):
        """Property: while the registry is down, a view waits and says so. Fails if it skips a record or fetches an ID twice."""
        self.start("t")
        registry = self.enterContext(ExternalRegistry())
        (self.node.work / "secret").write_text("password=secret\n")
        options = (
            f"topic = 't', format = 'registry', registry_url = '{registry.url}', registry_user = 'reader', registry_password ="
        )
        self.assertNotIn("hunter2", self.node.psql(f"CREATE SOURCE t WITH ({options} 'hunter2')").stderr)
        statements = (
            f"CREATE SOURCE t WITH ({options} '${{file:{self.node.work}/secret:password}}');"
            "CREATE MATERIALIZED VIEW v AS SELECT sum(a) FROM t"
        )
        self.node.query(statements)
        registry.is_down = True
        self.node.restart()
        self.send("t", encode(registry.schema, {"a": 1}, 7), encode(registry.schema, {"a": 10}, 8))
        self.eventually(lambda: "waiting for schema 7" in self.node.psql("SELECT * FROM v").stderr, True)
        self.assertIn("waiting for schema 7", self.node.psql("SELECT * FROM t").stderr)
        registry.is_down = False
        self.assert_rows("v", ["1"])
        registry.requests.clear()
        self.send("t", encode(registry.schema, {"a": 2}, 7))
        self.assert_rows("v", ["3"])
        self.assertEqual(registry.requests, [])

    def test_external_registry_with_tls(self):
        """Property: the certificate is verified, and a replaced login applies at once. Fails if a view keeps the old one."""
        self.start("t")
        key, certificate = self.node.work / "key.pem", self.node.work / "certificate.pem"
        command = ["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-keyout", key, "-out", certificate]
        subprocess.run([*command, "-subj", "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1"], check=True, capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        registry = self.enterContext(ExternalRegistry(context))
        (self.node.work / "secret").write_text("old=wrong\nnew=secret\n")

        def source(columns, password, more=f", registry_ca_file = '{certificate}'"):
            return (
                f"CREATE OR REPLACE SOURCE t {columns} WITH (topic = 't', format = 'avro', registry_url = '{registry.url}',"
                f" registry_user = 'reader', registry_password = '${{file:{self.node.work}/secret:{password}}}'{more})"
            )

        self.assertIn("certificate", self.node.psql(source("", "new", "")).stderr)
        self.assertEqual(registry.requests, [])
        self.send("t", encode(registry.schema, {"a": 1}, 7))
        self.node.query(source("(a int)", "old"), "CREATE MATERIALIZED VIEW v AS SELECT sum(a) FROM t")
        self.eventually(lambda: "HTTP status 503" in self.node.psql("SELECT * FROM v").stderr, True)
        self.node.query(source("(b int, a int)", "new"))
        self.assert_rows("v", ["1"])

    def test_sql_run(self):
        """Property: `weir sql run` finds schemas in the cluster's topic. Fails if it needs a node's registry."""
        self.start("t")
        self.send("t", self.serialize("t", avro(a="int"), {"a": 7}))
        file = self.node.work / "t.sql"
        file.write_text("CREATE SOURCE t WITH (topic = 't', format = 'registry'); CREATE MATERIALIZED VIEW v AS SELECT a FROM t;")
        runner = self.start_sql_runner(file, self.node.bootstrap)
        self.eventually(lambda: runner.psql("SELECT a FROM v").stdout, "7\n")

    def test_permissions(self):
        """Property: READ on a topic suffices to read its schemas. Fails if a denied statement reaches a registry or a topic."""
        server = self.start_server("--host", socket.gethostname(), scheme="https")
        password = server.work / "password"
        password.write_text("a long test password")
        server.command("user", "add", "admin", "--password-file", password)
        server.command("user", "add", "reader", "--password-file", password, "--read", "orders")
        server.command("acl", "allow", "reader", "create", "topic", "orders")

        def psql(user, statement):
            command = ["psql", "-XAt", "-h", "127.0.0.1", "-p", str(server.port + 3), "-U", user, "weir", "-c", statement]
            environment = {**os.environ, "PGPASSWORD": password.read_text()}
            done = subprocess.run(command, capture_output=True, text=True, env=environment, timeout=WAIT_SECONDS)
            return (done.stdout + done.stderr).strip()

        for topic in ("orders", "wages"):
            table = f"CREATE TABLE {topic}_table (a int) WITH (topic = '{topic}', format = 'avro')"
            self.assertEqual(psql("admin", table), "CREATE TABLE")
            self.assertEqual(psql("admin", f"INSERT INTO {topic}_table VALUES (1)"), "INSERT 0 1")
        registry = self.enterContext(ExternalRegistry())
        for statement in (
            f"CREATE SOURCE orders WITH (topic = 'wages', format = 'avro', registry_url = '{registry.url}')",
            f"CREATE SOURCE other WITH (topic = 'orders', format = 'avro', registry_url = '{registry.url}')",
            "CREATE SOURCE orders WITH (topic = 'orders', format = 'avro', subject = 'wages-value')",
            "CREATE VIEW orders AS SELECT missing FROM topics.wages",
        ):
            self.assertIn("permission denied", psql("reader", statement))
        self.assertEqual(registry.requests, [])
        server.command("acl", "allow", "reader", "create,write", "topic", "exact")
        self.assertIn("create topic 'exact-*'", psql("reader", "CREATE TABLE exact AS SELECT 1 AS a"))
        self.assertEqual(psql("reader", "CREATE SOURCE orders WITH (topic = 'orders', format = 'avro')"), "CREATE SOURCE")
        self.assertEqual(psql("reader", "SELECT * FROM orders"), "1")
        # The reader sees these objects, but not their definitions.
        psql("admin", "CREATE OR REPLACE SOURCE orders WITH (topic = 'wages', format = 'avro')")
        self.assertIn("permission denied", psql("reader", "ALTER SOURCE public.orders REFRESH"))
        psql("admin", "CREATE TABLE notes (a int) WITH (on_error = 'dead_letter')")
        server.command("acl", "allow", "reader", "write", "topic", "notes")
        self.assertEqual(psql("reader", "INSERT INTO notes VALUES (1)"), "INSERT 0 1")
        self.assertIn("permission denied", psql("reader", "TRUNCATE notes"))
