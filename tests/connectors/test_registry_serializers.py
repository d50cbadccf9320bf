"""Confluent's Python serializers against the schema registry."""

# ruff: noqa: E402

import json

from registry_support import RegistryTest, record
from support.pins import require_pinned

require_pinned("confluent-kafka")

from confluent_kafka.schema_registry import SchemaRegistryClient, SchemaRegistryError
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory


def order_class():
    """The class of a Protobuf message that imports another file."""
    field = descriptor_pb2.FieldDescriptorProto
    item = descriptor_pb2.FileDescriptorProto(name="shop/item.proto", package="shop", syntax="proto3")
    item.message_type.add(name="Item").field.add(name="sku", number=1, type=field.TYPE_STRING, label=field.LABEL_OPTIONAL)
    order = descriptor_pb2.FileDescriptorProto(name="shop/order.proto", package="shop", syntax="proto3", dependency=[item.name])
    order.message_type.add(name="Unused")
    order.message_type.add(name="Order").field.add(
        name="items", number=1, type=field.TYPE_MESSAGE, type_name=".shop.Item", label=field.LABEL_REPEATED
    )
    pool = descriptor_pool.DescriptorPool()
    for file in (item, order):
        pool.AddSerializedFile(file.SerializeToString())
    return message_factory.GetMessageClass(pool.FindMessageTypeByName("shop.Order"))


class Serializers(RegistryTest):
    def test_round_trips_across_a_crash(self):
        """Property: the serializers work unchanged.

        Fails if a serializer cannot register or find its schema, or if old records do not decode after a restart.
        """
        server = self.start_server()

        def client():
            """A new client has an empty cache."""
            return self.enterContext(SchemaRegistryClient({"url": server.registry_url}))

        order = order_class()
        json_schema = json.dumps({"title": "Order", "type": "object", "properties": {"a": {"type": "integer"}}})
        formats = {
            "avro": (lambda conf: AvroSerializer(client(), record("a"), conf=conf), lambda: AvroDeserializer(client()), {"a": 1}),
            "json": (
                lambda conf: JSONSerializer(json_schema, client(), conf=conf),
                lambda: JSONDeserializer(None, schema_registry_client=client()),
                {"a": 2},
            ),
            "protobuf": (
                lambda conf: ProtobufSerializer(order, client(), conf),
                lambda: ProtobufDeserializer(order, {}, client()),
                order(items=[{"sku": "tea"}]),
            ),
        }
        contexts = {topic: SerializationContext(topic, MessageField.VALUE) for topic in formats}
        written = {topic: serializer({})(value, contexts[topic]) for topic, (serializer, _, value) in formats.items()}
        server.restart()
        for topic, (serializer, deserializer, value) in formats.items():
            with self.subTest(topic):
                self.assertEqual(deserializer()(written[topic], contexts[topic]), value)
                for conf in ({}, {"auto.register.schemas": False}, {"auto.register.schemas": False, "use.latest.version": True}):
                    self.assertEqual(serializer(conf)(value, contexts[topic]), written[topic], conf)
        self.assertEqual(client().get_subjects(), ["avro-value", "json-value", "protobuf-value", "shop/item.proto"])

        with self.assertRaises(SchemaRegistryError) as raised:
            AvroSerializer(client(), record("a", "b"))({"a": 1, "b": 2}, contexts["avro"])
        self.assertEqual(raised.exception.http_status_code, 409)
        self.assertEqual(AvroDeserializer(client(), record("a", "b?"))(written["avro"], contexts["avro"]), {"a": 1, "b": 0})
