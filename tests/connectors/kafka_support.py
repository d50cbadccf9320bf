"""Reads and writes raw records with Confluent's Python client."""

# ruff: noqa: E402

from support.pins import require_pinned
from support.waiting import WAIT_SECONDS

require_pinned("confluent-kafka")

from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition


def connection(node):
    return {"bootstrap.servers": node.bootstrap, "enable.metrics.push": False}


def produce(node, topic, records):
    """Each record is a value, or a dictionary with arguments of Producer.produce."""
    producer = Producer(connection(node))
    for record in records:
        producer.produce(topic, **(record if isinstance(record, dict) else {"value": record}))
    assert producer.flush(WAIT_SECONDS) == 0


def consume(node, topic):
    """All committed records of the topic, partition by partition."""
    settings = {"group.id": "test", "enable.partition.eof": True, "enable.auto.commit": False, "fetch.wait.max.ms": 10}
    consumer = Consumer(connection(node) | settings)
    try:
        unfinished = set(consumer.list_topics(topic, WAIT_SECONDS).topics[topic].partitions)
        consumer.assign([TopicPartition(topic, partition, 0) for partition in unfinished])
        records = []
        while unfinished:
            record = consumer.poll(WAIT_SECONDS)
            if record.error() is None:
                records.append(record)
            else:
                assert record.error().code() == KafkaError._PARTITION_EOF, record.error()
                unfinished.discard(record.partition())
        return sorted(records, key=lambda record: (record.partition(), record.offset()))
    finally:
        consumer.close()
