"""Confluent's deserializer decodes mirrored records with the destination's registry, after the source is gone."""

import json

from mirrored import MirrorTest, wait
from support.pins import require_pinned

require_pinned("confluent-kafka")

from confluent_kafka.schema_registry import SchemaRegistryClient  # noqa: E402
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer  # noqa: E402
from confluent_kafka.serialization import MessageField, SerializationContext  # noqa: E402

CONTEXT = SerializationContext("orders", MessageField.VALUE)
ROWS = [{"a": "größe"}, {"a": "1", "b": "2"}, {"a": "3", "b": "4", "c": "5"}]


def registry_of(client):
    return SchemaRegistryClient({"url": client.server.url + "/registry"})


def write(client, row):
    schema = {"type": "record", "name": "Order", "fields": [{"name": name, "type": "string", "default": ""} for name in row]}
    client.append("orders", [AvroSerializer(registry_of(client), json.dumps(schema))(row, CONTEXT)])


class AvroTest(MirrorTest):
    def check_switch(self, uses_rest):
        source, target = self.start_weir(), self.start_weir()
        source.create_topic("orders")
        write(source, ROWS[0])
        mirror = self.create_mirror(source, target, *(["--registry", source.server.url + "/registry"] if uses_rest else []))
        write(source, ROWS[1])
        mirror.promote()
        source.server.stop()
        write(target, ROWS[2])
        decode = AvroDeserializer(registry_of(target))
        wait(lambda: [decode(batch.records()[0][3], CONTEXT) for batch in target.batches("orders")], ROWS)

    def test_mirrored_topic(self):
        self.check_switch(uses_rest=False)

    def test_import_through_rest(self):
        self.check_switch(uses_rest=True)
