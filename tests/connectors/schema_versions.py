"""Seeded, compatible versions of Avro and Protobuf schemas, with records, and the values that the formats' libraries read.

Both formats use one model. The number of a field is its identity, also in Avro.
"""

# ruff: noqa: E402

import base64
import copy
import dataclasses
import io
import itertools
import json
import random

from support.pins import require_pinned

require_pinned("confluent-kafka")

import fastavro
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory

SQL_TYPES = {
    "int": "int", "long": "bigint", "double": "float8", "boolean": "boolean", "string": "text", "bytes": "bytea", "enum": "text",
    "int32": "int", "int64": "bigint", "uint32": "bigint", "sint32": "int", "sint64": "bigint", "bool": "boolean",
}  # fmt: skip


@dataclasses.dataclass
class Field:
    number: int
    name: str
    type: str | Record
    shape: str  # one, optional, list or map
    default: object = None  # of an Avro field of the shape one
    aliases: tuple = ()

    @property
    def is_record(self):
        return isinstance(self.type, Record)

    @property
    def sql_type(self):
        if self.is_record or self.shape == "map":
            return "jsonb"
        return SQL_TYPES[self.type] + ("[]" if self.shape == "list" else "")

    def each(self, value, function):
        """Applies `function` to the value, or to each of its elements."""
        if self.shape == "list":
            return [function(item) for item in value]
        if self.shape == "map":
            return {key: function(item) for key, item in value.items()}
        return None if value is None else function(value)


@dataclasses.dataclass
class Record:
    number: int
    name: str
    fields: list
    is_imported: bool = False
    aliases: tuple = ()
    symbols: tuple = ("ZERO", "ONE", "TWO")  # of its enums

    def walk(self):
        yield self
        for field in self.fields:
            if field.is_record:
                yield from field.type.walk()


class Subject:
    """The versions of one subject. Each names only the aliases that it adds."""

    def __init__(self, name, seed, version_count):
        self.name, self.random, self.numbers = name, random.Random(f"{name} {seed}"), itertools.count(1)
        self.is_key, self.ids, self.files = name.endswith("-key"), [], []
        if self.is_key:
            self.versions = [Record(0, "Key", [Field(1, "k", self.scalars[0], "one")])]
        else:
            self.versions = [self.new_record(0)]
            imported = self.new_record(1)
            imported.is_imported = True
            self.versions[0].fields.append(Field(next(self.numbers), "imported", imported, "optional"))
        while len(self.versions) < version_count:
            self.versions.append(self.next_version())

    def new_record(self, depth):
        number = next(self.numbers)
        return Record(number, f"R{number}", [self.new_field(depth) for _ in range(3 if depth else 6)])

    def new_field(self, depth):
        number = next(self.numbers)
        if depth < 2 and self.random.random() < 0.25:
            return Field(number, f"f{number}", self.new_record(depth + 1), self.random.choice(["optional", "list", "map"]))
        kind, shape = self.random.choice(self.scalars), self.random.choice(["one", "one", "one", "optional", "list", "map"])
        return Field(number, f"f{number}", kind, shape, self.scalar(kind, Record.symbols))

    def next_version(self):
        root = copy.deepcopy(self.versions[-1])
        for record in list(root.walk()):
            for item in (record, *record.fields):
                item.aliases = ()
                if item is not record and self.random.random() < (0.7 if self.is_key else 0.3):
                    item.name, item.aliases = f"{item.name[0]}{next(self.numbers)}", (item.name,)
            if not self.is_key:
                self.change(record, 0 if record is root else 1)
        return root

    def change(self, record, depth):
        self.random.shuffle(record.fields)
        last = record.fields[-1]
        if len(record.fields) > 2 and not last.is_record and self.random.random() < 0.5:
            record.fields.pop()
        for field in record.fields:
            if not field.is_record and self.random.random() < 0.2:
                field.type = self.random.choice(self.retypes.get(field.type, [field.type]))
        if self.random.random() < 0.3:
            self.change_in_format(record)
        if self.random.random() < 0.6:
            record.fields.append(self.new_field(depth * 2))

    def scalar(self, kind, symbols):
        """Every compatible type can hold it."""
        if kind in ("string", "bytes"):
            return self.random.choice(["", "a", 'two "words"', "123"])
        choices = {"enum": symbols, "bool": (False, True), "boolean": (False, True), "double": (0.0, -1.5, 1e10)}
        return self.random.choice(choices.get(kind, (0, 1, 2, 77, 2**31 - 1)))

    def value(self, record):
        def one(field):
            if field.is_record:
                return self.value(field.type)
            value = self.scalar(field.type, record.symbols)
            return value.encode() if field.type == "bytes" else value

        def whole(field):
            count = self.random.randrange(3)
            shapes = {"one": 1, "optional": count or None, "list": range(count), "map": dict.fromkeys("xy"[:count])}
            return field.each(shapes[field.shape], lambda _: one(field))

        return {field.name: whole(field) for field in record.fields}

    def register(self, registry):
        """Registers the next version. The registry checks that it is compatible."""
        text, imported = self.texts(self.versions[len(self.ids)])
        references = []
        for name, schema in imported.items():
            subject = f"{self.name}-import-{len(self.ids)}"
            assert isinstance(registry.register(subject, schema, schemaType=self.schema_type), int), registry.message
            references.append({"name": name, "subject": subject, "version": 1})
        self.ids.append(registry.register(self.name, text, schemaType=self.schema_type, references=references))
        assert isinstance(self.ids[-1], int), registry.message

    def write(self, version, key=None):
        record = self.versions[version]
        value = {record.fields[0].name: key} if self.is_key else self.value(record)
        return b"\0" + self.ids[version].to_bytes(4) + self.encode(version, value)


class AvroSubject(Subject):
    schema_type = "AVRO"
    scalars = ("int", "long", "double", "boolean", "string", "bytes", "enum")
    retypes = {"int": ["long"], "string": ["bytes"], "bytes": ["string"]}  # noqa: RUF012

    def change_in_format(self, record):
        record.name, record.aliases = f"R{next(self.numbers)}", (record.name,)

    def schema(self, record, imported=None):
        """Moves imported records into the dictionary `imported`, if there is one."""
        fields = []
        for field in record.fields:
            kind = self.schema(field.type) if field.is_record else field.type
            if kind == "enum":
                kind = {"type": "enum", "name": f"E{field.number}", "symbols": list(record.symbols)}
            if field.is_record and field.type.is_imported and imported is not None:
                imported[field.type.name], kind = json.dumps(kind), field.type.name
            kind, default = {
                "one": (kind, field.default),
                "optional": (["null", kind], None),
                "list": ({"type": "array", "items": kind}, [] if field.is_record else [field.default]),
                "map": ({"type": "map", "values": kind}, {} if field.is_record else {"d": field.default}),
            }[field.shape]
            fields.append({"name": field.name, "type": kind, "aliases": list(field.aliases)})
            if not self.is_key:
                fields[-1]["default"] = default
        return {"type": "record", "name": record.name, "aliases": list(record.aliases), "fields": fields}

    def texts(self, record):
        imported = {}
        return json.dumps(self.schema(record, imported)), imported

    def encode(self, version, value):
        out = io.BytesIO()
        fastavro.schemaless_writer(out, self.schema(self.versions[version]), value)
        return out.getvalue()

    def read(self, reader, writer, data):
        """The library sees only two versions, so the reader gets the writer's names as aliases, and its integers are long."""
        names = {item.number: item.name for record in self.versions[writer].walk() for item in (record, *record.fields)}
        root = copy.deepcopy(self.versions[reader])
        for record in root.walk():
            for item in (record, *record.fields):
                item.aliases = (names.get(item.number, item.name),)
            for field in record.fields:
                field.type = "long" if field.type == "int" else field.type
        value = fastavro.schemaless_reader(io.BytesIO(data[5:]), self.schema(self.versions[writer]), self.schema(root))
        return self.as_json(root, value)

    def as_json(self, kind, value):
        if isinstance(kind, Record):
            return {f.name: f.each(value[f.name], lambda item, f=f: self.as_json(f.type, item)) for f in kind.fields}
        if kind == "bytes":
            return base64.b64encode(value.encode() if isinstance(value, str) else value).decode()
        return value.decode() if isinstance(value, bytes) else value


class ProtobufSubject(Subject):
    schema_type = "PROTOBUF"
    varints = ("int32", "int64", "uint32", "bool", "enum")
    scalars = (*varints, "sint32", "double", "string", "bytes")
    retypes = dict.fromkeys(varints, varints) | {"sint32": ["sint64"], "string": ["bytes"], "bytes": ["string"]}

    def change_in_format(self, record):
        record.symbols = tuple(self.random.choice([name, f"S{next(self.numbers)}"]) for name in record.symbols)
        a, b = record.fields[:2]
        a.name, b.name = b.name, a.name
        for field in record.fields:
            if field.type in ("string", "bytes"):
                field.shape = {"one": "list", "list": "one"}.get(field.shape, field.shape)

    def add_message(self, record, messages, imported):
        message = messages.add(name=record.name)
        message.enum_type.add(name="E", value=[{"name": name, "number": i} for i, name in enumerate(record.symbols)])
        for field in record.fields:
            if field.is_record:
                self.add_message(field.type, imported if field.type.is_imported else message.nested_type, imported)
                kind = {"type": "TYPE_MESSAGE", "type_name": field.type.name}
            else:
                kind = {"type": "TYPE_" + field.type.upper(), "type_name": "E" if field.type == "enum" else None}
            if field.shape == "map":
                entry = message.nested_type.add(name=field.name.capitalize() + "Entry", options={"map_entry": True})
                entry.field.add(name="key", number=1, type="TYPE_STRING", label="LABEL_OPTIONAL")
                entry.field.add(name="value", number=2, label="LABEL_OPTIONAL", **kind)
                kind = {"type": "TYPE_MESSAGE", "type_name": entry.name}
            if field.shape == "optional" and not field.is_record:
                kind |= {"proto3_optional": True, "oneof_index": len(message.oneof_decl)}
                message.oneof_decl.add(name="_" + field.name)
            label = "LABEL_REPEATED" if field.shape in ("list", "map") else "LABEL_OPTIONAL"
            message.field.add(name=field.name, number=field.number, label=label, **kind)

    def texts(self, record):
        part = descriptor_pb2.FileDescriptorProto(name="part.proto", package="shop", syntax="proto3")
        main = descriptor_pb2.FileDescriptorProto(name="main.proto", package="shop", syntax="proto3", dependency=[part.name])
        self.add_message(record, main.message_type, part.message_type)
        pool = descriptor_pool.DescriptorPool()
        pool.Add(part)
        pool.Add(main)
        self.files.append(pool.FindFileByName(main.name))
        text, imported = (base64.b64encode(file.SerializeToString()).decode() for file in (main, part))
        return text, {part.name: imported}

    def message_class(self, version):
        return message_factory.GetMessageClass(self.files[version].message_types_by_name[self.versions[version].name])

    def encode(self, version, value):
        text = json.dumps(value, default=lambda data: base64.b64encode(data).decode())
        return b"\0" + json_format.Parse(text, self.message_class(version)()).SerializeToString()

    def read(self, reader, _writer, data):
        message = self.message_class(reader).FromString(data[6:])
        return json_format.MessageToDict(message, always_print_fields_with_no_presence=True, preserving_proto_field_name=True)
