"""Consumer groups that start before their topic exists."""

from concurrent.futures import ThreadPoolExecutor

import wire
from cases_groups import coordinator_ready, join, sync
from harness import case

UNKNOWN_TOPIC_OR_PARTITION = 3


@case(smoke=False, needs="kafkago")
def groups_kafka_go_reads_an_auto_created_topic(t):
    """A kafka-go reader with WatchPartitionChanges, whose own Metadata request creates the topic, receives a record."""
    name, group = t.topic_name(), t.topic_name("g")
    coordinator_ready(t, group)
    if t.is_kafka:  # there the reader depends on a race between the creation and its SyncGroup
        t.topic()
    with ThreadPoolExecutor(1) as pool:
        reader = pool.submit(t.run, [t.clients.get("kafkago"), t.bootstrap, group, name])
        t.await_topic(name)
        assert t.produce(name, wire.batch([(None, b"first")]))["ErrorCode"] == 0
        assert reader.result().out == "first\n"


@case()
def groups_leader_sees_the_topic_it_creates(t):
    """Metadata reports a topic that it creates as unknown; Weir describes it to a group leader that computes an assignment."""
    group = t.topic_name("g")

    def create(suffix):
        answer = t.call("Metadata", 6, {"Topics": [{"Name": t.topic_name(suffix)}], "AllowAutoTopicCreation": True})
        return answer["Topics"][0]["ErrorCode"], len(answer["Topics"][0]["Partitions"])

    coordinator_ready(t, group)
    member = join(t, group)["MemberId"]
    assert create("before") == (UNKNOWN_TOPIC_OR_PARTITION, 0)
    joined = join(t, group, member)
    assert create("during") == ((UNKNOWN_TOPIC_OR_PARTITION, 0) if t.is_kafka else (0, 1))
    assert sync(t, group, member, joined["GenerationId"])["ErrorCode"] == 0
    assert create("after") == (UNKNOWN_TOPIC_OR_PARTITION, 0)
