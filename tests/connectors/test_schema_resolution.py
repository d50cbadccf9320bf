"""Schema resolution beyond test_schema_evolution.py: writes to tables, unions, unusual defaults and keys."""

import io
import json
import struct
from decimal import Decimal

from kafka_support import consume, produce
from registry_support import Client, RegistryTest
from support.waiting import Failure

# isort: split
import fastavro


def field(name, kind, **attributes):
    return {"name": name, "type": kind, **attributes}


def record(*fields, name="R"):
    return {"type": "record", "name": name, "fields": list(fields)}


class Resolution(RegistryTest):
    def setUp(self):
        self.node = self.start_node("transaction.state.log.num.partitions=1", "offsets.topic.num.partitions=1")
        self.registry = Client(self.node.url + "/registry")
        self.node.command("topic", "create", "t", "--partitions", "2", "--config", "cleanup.policy=compact")

    def prefix(self, subject, text, **members):
        number = self.registry.register(subject, text, **members)
        assert isinstance(number, int), self.registry.message
        return b"\0" + number.to_bytes(4)

    def avro(self, schema, value, subject="t-value"):
        out = io.BytesIO()
        fastavro.schemaless_writer(out, schema, value)
        return self.prefix(subject, json.dumps(schema)) + out.getvalue()

    def proto(self, fields, data, syntax="proto3"):
        return self.prefix("t-value", f'syntax = "{syntax}"; message M {{ {fields} }}', schemaType="PROTOBUF") + b"\0" + data

    def send(self, key, value):
        """The partition is that of Java's and Weir's producers for the keys "1" and "2"."""
        produce(self.node, "t", [{"key": key, "value": value, "partition": int(key == "1")}])

    def newest(self, key):
        return [one.value() for one in consume(self.node, "t") if one.key() == key.encode()][-1]

    def source(self, name, columns="", options=""):
        done = self.node.psql(f"CREATE SOURCE {name} {columns} WITH (topic = 't', format = 'registry'{options})")
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stderr

    def rows(self, relation):
        return self.node.query(f"SELECT * FROM {relation} ORDER BY 1")

    def test_wider_avro_numbers(self):
        """Property: a derived column rejects what it would round, until REFRESH. Fails if digits are lost, or if a value that
        fits or a declared column is rejected."""

        def send(kind, scale, n, f=0.5, a=0.5, d="1.5"):
            decimal = {"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": scale}
            fields = field("f", ["null", kind]), field("a", {"type": "array", "items": kind}), field("d", decimal)
            self.send(str(n), self.avro(record(field("n", "int"), *fields), {"n": n, "f": f, "a": [a], "d": Decimal(d)}))

        self.registry("PUT /config/t-value", {"compatibility": "NONE"})
        send("float", 1, 1)
        self.source("s")
        self.source("declared", "(n int, f real, a real[], d numeric(9,1))")
        for n, values in enumerate([{}, {"f": 123456789.123}, {"a": 0.1}, {"d": "1.55"}], 2):
            send("double", 2, n, **values)
        done = self.node.psql("SELECT * FROM s ORDER BY n")
        self.assertEqual(done.stdout.split(), ["1|0.5|{0.5}|1.5", "2|0.5|{0.5}|1.5"])
        self.assertRegex(done.stderr, "skipped 3 .*REFRESH")
        self.assertEqual(len(self.rows("declared")), 5)
        self.node.query("ALTER SOURCE s REFRESH")
        self.assertEqual(self.rows("s")[2:], ["3|123456789.123|{0.5}|1.50", "4|0.5|{0.1}|1.50", "5|0.5|{0.5}|1.55"])

    def test_wider_protobuf_numbers(self):
        """Property: a derived real takes each float, but no longer double. Fails if either is treated like the other."""
        self.send("1", self.proto("float f = 1;", struct.pack("<Bf", 13, 1 / 3)))
        self.source("s")
        self.registry("PUT /config/t-value", {"compatibility": "NONE"})
        self.send("2", self.proto("double f = 1;", struct.pack("<Bd", 9, 1 / 3)))
        done = self.node.psql("SELECT f FROM s")
        self.assertEqual(done.stdout.split(), ["0.33333334"])
        self.assertRegex(done.stderr, "skipped 1 .*REFRESH")

    def test_update_of_avro(self):
        """Property: UPDATE changes only the fields that it sets. Fails if another becomes null, also in a newer version."""
        tags = field("tags", {"type": "map", "values": ["null", "string"]})
        first = record(
            field("n", "int"), field("note", ["null", "string"]), field("p", record(field("x", "int"), name="P")), tags
        )
        value = {"n": 1, "note": "kept", "p": {"x": 5}, "tags": {"a": "b", "c": None}}
        for key in "12":
            self.send(key, self.avro(first, value))
        self.node.query("CREATE TABLE t (id int PRIMARY KEY, n bigint, p jsonb, added text) WITH (topic = 't', format = 'avro')")
        self.node.query("UPDATE t SET n = n + id")
        self.assertEqual([self.newest(key) for key in "12"], [self.avro(first, value | {"n": n}) for n in (2, 3)])
        with self.assertRaisesRegex(Failure, 'no field for column "added"'):
            self.node.query("UPDATE t SET added = 'x'")
        inner = record(field("z", "bytes", default="\xff"), field("y", "double", aliases=["x"]), name="P")
        renamed = field("m", "long", aliases=["n"]), field("text", ["string", "null"], aliases=["note"])
        second = record(tags, field("added", "string", default="-"), field("p", ["null", inner]), *renamed)
        value = {"tags": value["tags"], "added": "-", "p": {"z": b"\xff", "y": 5.0}, "m": 2**40, "text": "kept"}
        expected = [self.avro(second, value), self.avro(second, value | {"m": 3, "added": "x"})]
        self.node.query(f"UPDATE t SET n = {2**40} WHERE id = 1", "UPDATE t SET added = 'x' WHERE id = 2")
        self.assertEqual([self.newest(key) for key in "12"], expected)
        self.assertEqual(self.node.query("SELECT n, p->'x', added FROM t ORDER BY id"), [f"{2**40}|5|-", "3|5|x"])

    def test_writes_of_protobuf(self):
        """Property: a column is written to the field that it reads. Fails if it goes by name, or UPDATE drops other fields."""
        first = "int32 a = 1; int32 b = 2;"
        self.send("1", self.proto(first, b"\x08\x01\x10\x02\x48\x09"))
        self.node.query("CREATE TABLE t (id int PRIMARY KEY, a int) WITH (topic = 't', format = 'protobuf')")
        inserted = self.proto("int32 b = 1; int32 a = 2;", b"\x08\x05")
        self.node.query("UPDATE t SET a = 7", "INSERT INTO t VALUES (2, 5)")
        self.assertEqual([self.newest(key) for key in "12"], [self.proto(first, b"\x10\x02\x48\x09\x08\x07"), inserted])
        self.assertEqual(self.rows("t"), ["1|7", "2|5"])
        self.assertIn('"a" reads field 2', self.source("late"))

    def test_replaced_tables(self):
        """Property: the fields of derived schemas are matched by name. Fails if a column gets the values of its old position."""
        for name in ("avro", "protobuf"):
            create = f"CREATE OR REPLACE TABLE {name} (id int PRIMARY KEY, {{}}) WITH (format = '{name}')"
            self.node.query(create.format("a int, b int"), f"INSERT INTO {name} VALUES (1, 10, 20), (2, 11, 21)")
            self.node.query(create.format("b int, c int"), f"UPDATE {name} SET c = 30 WHERE id = 1")
            self.assertEqual(self.rows(name), ["1|20|30", "2|21|"])

    def test_unions(self):
        """Property: each branch of a union is read like a record. Fails if one is skipped, or gets another's fields."""
        paid = record(field("n", "int"), field("amount", "double"), name="shop.Paid")
        sent = record(field("city", "string"), field("n", "long"), name="shop.Sent")
        self.send("1", self.avro([paid, sent], {"n": 1, "amount": 1.5}))
        self.send("2", self.avro([paid, sent], {"n": 2, "city": "Oslo"}))
        expected = ["shop.Paid|1|1.5|", "shop.Sent|2||Oslo"]
        self.assertEqual(self.rows("topics.t"), expected)
        for name, columns in (("derived", ""), ("one", "(n int)"), ("whole", "(doc jsonb)")):
            self.source(name, columns)
        self.assertEqual([self.rows("derived"), self.rows("one")], [expected, ["1", "2"]])
        self.assertIn('{"n": 2, "city": "Oslo"}', self.rows("whole"))
        self.node.query("CREATE TABLE t (id int PRIMARY KEY, n int) WITH (topic = 't', format = 'avro')", "UPDATE t SET n = 9")
        self.assertEqual(self.newest("2"), self.avro([paid, sent], {"n": 9, "city": "Oslo"}))
        self.send("2", self.avro([record(field("why", "string"), name="Lost"), sent, paid], {"why": "?"}))
        self.assertIn("REFRESH", self.node.psql("SELECT * FROM derived").stderr)
        self.node.query("ALTER SOURCE derived REFRESH")
        self.assertEqual(self.rows("derived")[0], "Lost||||?")

    def test_avro_defaults_and_former_names(self):
        """Property: a default is converted like a value, and any name finds a field. Fails if a column is NULL instead."""
        self.send("1", self.avro(record(field("a", "int")), {"a": 1}))
        self.source("early", "(a int, b int)")
        day = {"type": "int", "logicalType": "date"}
        inner = record(field("day", day), field("raw", "bytes", default="\xff"), name="P")
        added = field("p", inner, default={"day": 1}), field("day", day, default=2), field("raw", "bytes", default="ab")
        self.prefix("t-value", json.dumps(record(field("b", "int", aliases=["a"]), *added)))
        self.source("late", "(a int, b int, p jsonb, day int, raw text)")
        self.node.restart()
        self.assertEqual(self.rows("late"), ['1|1|{"day": "1970-01-02", "raw": "/w=="}|2|ab'])
        self.assertEqual(self.rows("early"), ["1|"])
        self.node.query("ALTER SOURCE early REFRESH")
        self.assertEqual(self.rows("early"), ["1|1"])

    def test_protobuf_defaults_and_ranges(self):
        """Property: proto2 defaults apply, also without the subject. Fails if one is NULL, or if a wider number is truncated."""
        self.send("1", self.proto("optional int32 a = 1;", b"\x08\x01", "proto2"))
        rest = (
            'enum E { X = 1; Y = 2; } optional E e = 2 [default = Y]; optional string s = 3 [default = "x"]; optional bool b = 4;'
        )
        self.send("2", self.proto("optional int32 n = 1;" + rest, b"\x08\x02\x10\x01", "proto2"))
        self.node.query("CREATE VIEW direct AS SELECT * FROM topics.t")
        self.source("t")
        self.send("3", self.proto("optional int64 m = 1;", b"\x08\x80\x80\x80\x80\x10", "proto2"))
        self.registry("DELETE /subjects/t-value")
        self.node.restart()
        self.assertEqual([self.rows("t"), self.rows("direct")], [["1|Y|x|", "2|X|x|"]] * 2)
        self.assertIn("4294967296", self.node.psql("SELECT n FROM t").stderr)

    def test_changed_keys(self):
        """Property: a key has the defaults of its schema, or is reported. Fails if rows replace each other in silence."""
        value = self.avro(record(field("n", "int")), {"n": 1})
        first = record(field("id", "int"), name="K")
        second = record(field("id", "int"), field("zone", "string", default="eu"), name="K")
        for number in (1, 2):
            self.send(self.avro(first, {"id": number}, "t-key"), value)
        self.source("early")
        self.send(self.avro(second, {"id": 2, "zone": "eu"}, "t-key"), None)
        self.send(self.avro(record(field("other", "int"), name="K"), {"other": 1}, "other-key"), value)
        self.source("late")
        self.assertEqual(self.rows("late"), ["1|1|eu"])
        self.assertIn('no field for key column "id"', self.node.psql("SELECT * FROM late").stderr)
        self.assertIn('new field "zone"', self.node.psql("ALTER SOURCE early REFRESH").stderr)

    def test_java_keys(self):
        """Property: keys are big-endian integers of one size. Fails if a sign is lost, or another size is read in silence."""
        value = self.avro(record(field("n", "int"), field("unit", "string", default="kg")), {"n": 1})
        for name, layout, number in (("long", ">q", -(2**63)), ("integer", ">i", -2)):
            self.send(struct.pack(layout, number), value)
            self.source(f"s_{name}", options=f", key_format = '{name}'")
            self.assertEqual(self.rows(f"s_{name}"), [f"1|kg|{number}"])
            options = f"topic = 'w_{name}', format = 'avro', subject = 't-value', key_format = '{name}'"
            self.node.query(f"CREATE TABLE w_{name} (id bigint PRIMARY KEY, n int) WITH ({options})")
            self.node.query(f"INSERT INTO w_{name} VALUES (258, 1)")
            self.assertEqual(
                [(one.key(), one.value()) for one in consume(self.node, f"w_{name}")], [(struct.pack(layout, 258), value)]
            )
        self.assertIn("the key has 4 bytes", self.node.psql("SELECT * FROM s_long").stderr)
        self.assertIn("out of range", self.node.psql(f"INSERT INTO w_integer VALUES ({2**31}, 1)").stderr)
        self.source("plain", "(id bigint PRIMARY KEY, n int)")
        self.assertIn("set key_format = 'integer'", self.node.psql("SELECT * FROM plain").stderr)
