"""Compares sources with fastavro and protobuf over random compatible versions. WEIR_TEST_SEEDS=FIRST-LAST selects the seeds."""

import base64
import json
import os

from kafka_support import produce
from registry_support import Client, RegistryTest
from schema_versions import AvroSubject, ProtobufSubject

FIRST_SEED, LAST_SEED = map(int, os.environ.get("WEIR_TEST_SEEDS", "1-1").split("-"))
VERSIONS = 5


def is_row(field):
    return field.is_record and field.shape == "optional"


def declaration(record):
    return ", ".join(f"{f.name} " + (f"ROW({declaration(f.type)})" if is_row(f) else f.sql_type) for f in record.fields)


def columns(record, has_rows, path=()):
    """The path and the field of each column."""
    for field in record.fields:
        yield (*path, field.name), field
        if has_rows and is_row(field):
            yield from columns(field.type, has_rows, (*path, field.name))


def known_part(field, value):
    """A jsonb value also has the fields that the reader lacks, which the libraries leave out."""
    if value is None or not field.is_record:
        return value
    return field.each(value, lambda item: {f.name: known_part(f, item[f.name]) for f in field.type.fields if f.name in item})


def column_value(value, path, field):
    """Converts a library's JSON to that of a column."""
    for name in path:
        value = (value or {}).get(name)
    conversions = {"bigint": int, "text": str, "bytea": lambda text: "\\x" + base64.b64decode(text).hex()}
    convert = conversions.get(field.sql_type.removesuffix("[]"))
    return field.each(value, convert) if convert and value is not None else value


class History:
    """A compacted topic with a source for each version of its subjects."""

    def __init__(self, node, subject_class, seed):
        self.node, self.topic = node, f"t{seed}"
        self.key, self.value = (subject_class(f"{self.topic}-{part}", seed, VERSIONS) for part in ("key", "value"))
        self.rows = {}  # by key: the writer's version and the data
        self.readers = []  # a query, the reader's version and its columns

    def source(self, name, version, is_declared):
        """Returns the statements for a source and a view of it."""
        name, record, key = f"{self.topic}_{name}", self.value.versions[version], self.key.versions[version].fields[0].name
        declared = f"({key} int PRIMARY KEY, {declaration(record)})" if is_declared else ""
        selected = list(columns(record, is_declared))
        query = f"SELECT jsonb_build_array({key}, {', '.join('.'.join(path) for path, _ in selected)}) AS r FROM {name}"
        self.readers += [(query, version, selected), (f"SELECT r FROM {name}_view", version, selected)]
        return (
            f"CREATE SOURCE {name} {declared} WITH (topic = '{self.topic}', format = 'registry');"
            f"CREATE MATERIALIZED VIEW {name}_view AS {query};"
        )

    def run(self):
        node, registry = self.node, Client(self.node.url + "/registry")
        node.command("topic", "create", self.topic, "--partitions", "1", "--config", "cleanup.policy=compact")
        node.query(self.source("before_subject", 0, True))
        for version in range(VERSIONS):
            self.key.register(registry)
            self.value.register(registry)
            self.write(version)
            statements = self.source(f"derived{version}", version, False) + self.source(f"declared{version}", version, True)
            node.query(
                statements, f"ALTER SOURCE {self.topic}_refreshed REFRESH" if version else self.source("refreshed", 0, False)
            )

    def write(self, latest):
        """Adds rows, replaces one with any version, and deletes one."""
        records, random = [], self.value.random
        keys = range(4 * latest + 4)
        for key, version in [(key, latest) for key in keys[-4:]] + [(random.choice(keys), random.randint(0, latest))]:
            self.rows[key] = version, self.value.write(version)
            records.append({"key": self.key.write(version, key), "value": self.rows[key][1]})
        deleted = random.choice(list(self.rows))
        del self.rows[deleted]
        produce(self.node, self.topic, [*records, {"key": self.key.write(latest, deleted), "value": None}])

    def differences(self):
        self.node.query(*(f"REFRESH MATERIALIZED VIEW {query.split()[-1]}" for query, _, _ in self.readers[1::2]))
        done = self.node.psql(*(f"SELECT jsonb_agg(r) FROM ({query}) q" for query, _, _ in self.readers))
        if done.stderr:
            return done.stderr.splitlines()[:1]
        values = [{key: self.value.read(version, *row) for key, row in self.rows.items()} for version in range(VERSIONS)]
        found = []
        for line, (query, version, selected) in zip(done.stdout.splitlines(), self.readers, strict=True):
            name, rows = query.split()[-1], {row[0]: row[1:] for row in json.loads(line or "[]")}
            if rows.keys() != self.rows.keys():
                found.append(f"{name} has the keys {list(rows)}, not {list(self.rows)}")
                continue
            for key, row in rows.items():
                for value, (path, field) in zip(row, selected, strict=True):
                    if known_part(field, value) != (expected := column_value(values[version][key], path, field)):
                        found.append(f"{name}, key {key} of version {self.rows[key][0]}: {path} is {value!r}, not {expected!r}")
        return found[:3]


class Evolution(RegistryTest):
    maxDiff = None

    def compare(self, subject_class):
        node = self.start_node("transaction.state.log.num.partitions=1")
        for seed in range(FIRST_SEED, LAST_SEED + 1):
            with self.subTest(seed=seed):
                history = History(node, subject_class, seed)
                history.run()
                self.assertEqual(history.differences(), [])
                node.restart()
                node.wait_for_views()
                self.assertEqual(history.differences(), [], "after a restart")
                node.query(";".join(f"DROP SOURCE {query.split()[-1]} CASCADE" for query, _, _ in history.readers[::2]))

    def test_avro(self):
        """Property: each reader has fastavro's values for all versions. Fails if an alias or a default is not applied."""
        self.compare(AvroSubject)

    def test_protobuf(self):
        """Property: each reader has protobuf's values for all versions. Fails if a number or a default is ignored."""
        self.compare(ProtobufSubject)
