"""Topics whose retention waits for readers, and the groups in which SQL objects publish their offsets."""

import json

from numbered import BATCH_RECORDS, SMALL_SEGMENTS, TopicPartition, new_consumer
from tiered import TOPIC, config_arguments, leader, live_nodes, retry

FAST_RETENTION = ("log.retention.check.interval.ms=100", "log.initial.task.delay.ms=0", "offsets.topic.num.partitions=3")
ONE_HOUR = "weir.retention.hold.max.ms=3600000"
SEGMENT = BATCH_RECORDS


def create_held_topic(target, readers, *configs, topic=TOPIC):
    """Unless `configs` override it, records expire at once, and are held for an hour."""
    nodes = live_nodes(target)
    options = config_arguments(["retention.ms=1", SMALL_SEGMENTS, f"weir.retention.readers={readers}", ONE_HOUR, *configs])
    nodes[0].command("topic", "create", topic, "--partitions", "1", "--replicas", str(len(nodes)), *options)
    leader(target, topic)


def commit(target, group, offset, topic=TOPIC):
    with new_consumer(target, options={"group.id": group}) as consumer:
        consumer.commit(offsets=[TopicPartition(topic, 0, offset)], asynchronous=False)


def describe(target, topic=TOPIC):
    return json.loads(live_nodes(target)[0].command("topic", "describe", topic, "--json"))["partitions"][0]


def holds(target, topic=TOPIC):
    return {hold["reader"]: hold for hold in describe(target, topic)["holds"] or []}


def expect_holds(target, start, offsets, topic=TOPIC):
    """Waits for a round in which the readers have these offsets and one of them holds records, and checks the log start."""

    def read():
        found = holds(target, topic)
        return {name: hold["offset"] for name, hold in found.items()}, any(hold["held_bytes"] for hold in found.values())

    retry(read, (offsets, True))
    retry(lambda: describe(target, topic)["start"] >= start)
    assert describe(target, topic)["start"] == start, describe(target, topic)


def published(node):
    """The committed offsets of the groups of SQL objects, summed over their partitions."""
    rows = node.sql("SELECT group_id, sum(committed_offset)::int FROM weir.consumer_lag GROUP BY 1")["rows"]
    return {group.removeprefix("weir-sql."): offset for group, offset in rows if group.startswith("weir-sql.")}


def sql_groups(node):
    groups = [json.loads(line)["group"] for line in node.command("group", "list", "--json").splitlines()]
    return [group.removeprefix("weir-sql.") for group in groups if group.startswith("weir-sql.")]
