"""Share groups (KIP-932) with Kafka's consumer and tool, with franz-go, and on the wire."""

import json
import re
import uuid

import wire
from cases_groups import commit, coordinator_ready
from harness import LONG_MS, case
from support.waiting import eventually

GROUP_CONFIG = 32
UNKNOWN_TOPIC_OR_PARTITION = 3
INVALID_GROUP_ID = 24
GROUP_ID_NOT_FOUND = 69
UNKNOWN_TOPIC_ID = 100
INVALID_RECORD_STATE = 121


def begin_early(t, group, **settings):
    """Makes the group start at the earliest offset, and waits for its coordinator."""
    coordinator_ready(t, group)
    settings = {"share.auto.offset.reset": "earliest", **{key.replace("_", "."): str(value) for key, value in settings.items()}}
    answer = t.call(
        "IncrementalAlterConfigs",
        1,
        {
            "ValidateOnly": False,
            "Resources": [
                {
                    "ResourceType": GROUP_CONFIG,
                    "ResourceName": group,
                    "Configs": [{"Name": key, "ConfigOperation": 0, "Value": value} for key, value in settings.items()],
                }
            ],
        },
    )
    assert answer["Responses"][0]["ErrorCode"] == 0, answer


def produce_numbers(t, topic, first, end, partitions=1):
    for partition in range(partitions):
        numbers = [(None, b"%d" % number) for number in range(first, end) if number % partitions == partition]
        assert t.produce(topic, wire.batch(numbers), partition=partition)["ErrorCode"] == 0


def java_shares(t, group, topic, count, action):
    classes, libs = t.clients.get("shares")
    line = [
        "java",
        "-XX:+UseSerialGC",
        "-XX:TieredStopAtLevel=1",
        "-Xshare:auto",
        "-Xmx256m",
        "-cp",
        f"{classes}:{libs}/*",
        "Shares",
    ]
    return json.loads(t.run([*line, t.bootstrap, group, topic, str(count), action]).out)


@case(needs="shares")
def shares_java_consumer(t):
    """KafkaShareConsumer accepts, releases and rejects explicitly, resumes at the group's position, and shares a topic."""
    name, group = t.topic(partitions=2), t.topic_name("g")
    begin_early(t, group)
    produce_numbers(t, name, 0, 30, 2)
    t.note("explicit", java_shares(t, group, name, 30, "explicit"))
    assert t.notes["explicit"]["rejected"] == list(range(2, 30, 3)), t.notes["explicit"]
    assert t.notes["explicit"]["again"] == [2] * 10
    produce_numbers(t, name, 30, 40, 2)
    t.note("implicit", java_shares(t, group, name, 10, "implicit"))
    assert t.notes["implicit"]["seen"] == list(range(30, 40))


@case(smoke=False, needs="shares")
def shares_java_two_members(t):
    """Two members of a group; each record is delivered to one of them."""
    name, group = t.topic(partitions=2), t.topic_name("g")
    begin_early(t, group)
    produce_numbers(t, name, 0, 2000, 2)
    t.note("two", java_shares(t, group, name, 2000, "two"))
    assert t.notes["two"] == {"count": 2000, "different": 2000}


@case(smoke=False, needs="goshares")
def shares_franz_go(t):
    """franz-go's share consumer: accepts, releases, rejects."""
    name, group = t.topic(partitions=2), t.topic_name("g")
    begin_early(t, group)
    produce_numbers(t, name, 0, 30, 2)
    done = t.run([t.clients.get("goshares"), t.bootstrap, group, name, "30"])
    t.note("seen", json.loads(done.out))


class Member:
    """A share group member on the wire."""

    def __init__(self, t, group, topic):
        self.t, self.group, self.topic = t, group, topic
        self.id, self.member, self.epoch = t.topic_id(topic), str(uuid.uuid4()), 0
        self.session = 0

    def heartbeat(self, epoch=None, topics=None, member=None):
        return self.t.call(
            "ShareGroupHeartbeat",
            1,
            {
                "GroupId": self.group,
                "MemberId": member or self.member,
                "MemberEpoch": self.epoch if epoch is None else epoch,
                "RackId": None,
                "SubscribedTopicNames": topics,
            },
        )

    def join(self):
        """Sends heartbeats until it is assigned a partition."""
        topics = [self.topic]

        def assigned():
            nonlocal topics
            answer = self.heartbeat(topics=topics)
            assert answer["ErrorCode"] == 0, answer
            self.epoch, topics = answer["MemberEpoch"], None
            assignment = answer["Assignment"]
            return assignment and assignment["TopicPartitions"] and answer

        return eventually(assigned, what="an assignment")

    def fetch(self, acks=(), session=None, version=2, member=None, **fields):
        body = {
            "GroupId": self.group,
            "MemberId": member or self.member,
            "ShareSessionEpoch": self.session if session is None else session,
            "MaxWaitMs": 500,
            "MinBytes": 1,
            "MaxBytes": 1 << 20,
            "MaxRecords": 500,
            "BatchSize": 500,
            "Topics": [{"TopicId": self.id, "Partitions": [{"PartitionIndex": 0, "AcknowledgementBatches": list(acks)}]}],
            "ForgottenTopicsData": [],
        }
        if version >= 2:
            body.update({"ShareAcquireMode": 0, "IsRenewAck": False})
        body.update(fields)
        answer = self.t.call("ShareFetch", version, body)
        if answer["ErrorCode"] == 0 and session is None:
            self.session += 1
        return answer

    def acknowledge(self, first, last, kinds, session=None, renew=False):
        """The error code of the partition, or of the whole request."""
        answer = self.t.call(
            "ShareAcknowledge",
            2,
            {
                "GroupId": self.group,
                "MemberId": self.member,
                "ShareSessionEpoch": self.session if session is None else session,
                "IsRenewAck": renew,
                "Topics": [
                    {
                        "TopicId": self.id,
                        "Partitions": [
                            {
                                "PartitionIndex": 0,
                                "AcknowledgementBatches": [{"FirstOffset": first, "LastOffset": last, "AcknowledgeTypes": kinds}],
                            }
                        ],
                    }
                ],
            },
        )
        if answer["ErrorCode"]:
            return "all", answer["ErrorCode"]
        if session is None:
            self.session += 1
        return answer["Responses"][0]["Partitions"][0]["ErrorCode"]

    def take(self, **fields):
        """Fetches until records are acquired, and returns them."""

        def acquired():
            answer = self.fetch(**fields)
            assert answer["ErrorCode"] == 0, answer
            return [
                (row["FirstOffset"], row["LastOffset"], row["DeliveryCount"])
                for topic in answer["Responses"]
                for partition in topic["Partitions"]
                for row in partition["AcquiredRecords"]
            ]

        return eventually(acquired, what="acquired records")


@case()
def behaviour_79_share_sessions_and_verdicts(t):
    """Share session epochs; acquiring, accepting, releasing, rejecting and renewing records; the errors of each."""
    name, group = t.topic(), t.topic_name("g")
    begin_early(t, group)
    produce_numbers(t, name, 0, 10)
    one = Member(t, group, name)
    t.note("unknown member", one.heartbeat(epoch=3)["ErrorCode"])
    joined = one.join()
    t.note("interval", joined["HeartbeatIntervalMs"])
    t.note("stale epoch", one.heartbeat(epoch=one.epoch + 7)["ErrorCode"])
    t.note("no session", one.fetch(session=4)["ErrorCode"])
    t.note("acquired", one.take())
    t.note("wrong session epoch", one.fetch(session=99)["ErrorCode"])
    t.note("acknowledge opens none", one.acknowledge(0, 0, [1], session=0))
    t.note("accept", one.acknowledge(0, 2, [1]))
    t.note("below the start", one.acknowledge(0, 1, [1]))
    t.note("never acquired", one.acknowledge(500, 501, [1]))
    t.note("one for each", one.acknowledge(3, 5, [1, 2, 3]))
    t.note("not acquired any more", one.acknowledge(5, 5, [1]))
    t.note("unknown verdict", one.acknowledge(6, 6, [9]))
    t.note("verdicts for others", one.acknowledge(6, 8, [1, 1]))
    t.note("renew without its flag", one.acknowledge(6, 6, [4]))
    t.note("renew", one.acknowledge(6, 6, [4], renew=True))
    t.note("released comes again", one.take())
    t.note("of another", Member.acknowledge(another := opened(t, one), 6, 6, [1]))
    t.note("close", one.fetch(session=-1, MaxWaitMs=0, Topics=[])["ErrorCode"])
    t.note("the rest goes to the other", another.take())
    t.note("closed", one.fetch(session=one.session)["ErrorCode"])
    t.note("leave", (one.heartbeat(epoch=-1)["MemberEpoch"], one.heartbeat(epoch=one.epoch)["ErrorCode"]))


@case()
def behaviour_79_share_batch_size_renewal_and_deleted_topic(t):
    """batch_size splits acquired ranges; a disabled RENEW and requests for a deleted topic have their own errors."""
    name, group = t.topic(), t.topic_name("g")
    begin_early(t, group, share_renew_acknowledge_enable="false")
    for first, end in (0, 1), (1, 2), (2, 7), (7, 8):
        produce_numbers(t, name, first, end)
    one = Member(t, group, name)
    one.join()
    assert one.take(BatchSize=2) == [(0, 1, 1), (2, 6, 1), (7, 7, 1)]
    assert one.acknowledge(0, 1, [4], renew=True) == INVALID_RECORD_STATE
    assert one.acknowledge(0, 1, [1]) == 0
    assert t.call("DeleteTopics", 5, {"TopicNames": [name], "TimeoutMs": LONG_MS})["Responses"][0]["ErrorCode"] == 0
    t.until(
        lambda: t.call("Metadata", 12, {"Topics": [{"Name": name}], "AllowAutoTopicCreation": False})["Topics"][0]["ErrorCode"]
    )
    assert one.acknowledge(2, 6, [1]) == UNKNOWN_TOPIC_ID
    answer = one.fetch([{"FirstOffset": 7, "LastOffset": 7, "AcknowledgeTypes": [1]}])
    rows = [(row["ErrorCode"], row["AcknowledgeErrorCode"]) for topic in answer["Responses"] for row in topic["Partitions"]]
    t.note("fetch", (answer["ErrorCode"], rows), differs="Kafka fails the whole request with UNKNOWN_SERVER_ERROR")
    assert t.is_kafka or rows == [(UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_ID)], answer


@case()
def behaviour_91_offsets_of_a_new_share_group(t):
    """A share group that does not exist has no offsets to describe or delete; setting one creates the group."""
    name, unread, group = t.topic(), t.topic("unread"), t.topic_name("g")
    coordinator_ready(t, group)
    produce_numbers(t, name, 0, 4)
    produce_numbers(t, name, 4, 10)

    def describe(*names):
        topics = [{"TopicName": one, "Partitions": [0]} for one in names] or None
        answer = t.call("DescribeShareGroupOffsets", 1, {"Groups": [{"GroupId": group, "Topics": topics}]})["Groups"][0]
        assert answer["ErrorCode"] == 0, answer
        return [(row["ErrorCode"], row["StartOffset"], row["Lag"]) for one in answer["Topics"] for row in one["Partitions"]]

    def alter(group_id):
        topics = [{"TopicName": name, "Partitions": [{"PartitionIndex": 0, "StartOffset": 4}]}]
        return t.call("AlterShareGroupOffsets", 0, {"GroupId": group_id, "Topics": topics})["ErrorCode"]

    def delete(topic):
        answer = t.call("DeleteShareGroupOffsets", 0, {"GroupId": group, "Topics": [{"TopicName": topic}]})
        return answer["ErrorCode"] or answer["Responses"][0]["ErrorCode"]

    assert describe() == []
    assert describe(name, t.topic_name("missing")) == [(0, -1, -1)] * 2
    assert delete(name) == GROUP_ID_NOT_FOUND
    assert alter("") == INVALID_GROUP_ID
    classic = t.topic_name("classic")
    coordinator_ready(t, classic)
    assert commit(t, classic, name, 1) == 0
    assert alter(classic) == GROUP_ID_NOT_FOUND
    assert alter(group) == 0
    assert describe() == [(0, 4, 6)]
    assert delete(unread) == UNKNOWN_TOPIC_OR_PARTITION
    one = Member(t, group, name)
    one.join()
    assert one.take() == [(4, 9, 1)]


def opened(t, first):
    another = Member(t, first.group, first.topic)
    another.join()
    another.fetch(MaxWaitMs=0)
    return another


def group_tool(t, tool, group, topic, *words):
    """Runs one of Kafka's group tools and returns its rows as words, with names normalized across both brokers."""
    done = t.java(tool, *words, check=False)
    text = (done.out + done.err).replace(group, "GROUP").replace(topic, "TOPIC").replace(f"127.0.0.1:{t.port}", "ADDRESS")
    text = text.replace(f"localhost:{t.port}", "ADDRESS")
    text = re.sub(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|(?<![\w.-])[\w-]{22}(?![\w.-])", "ID", text)
    return [done.returncode, *(line.split() for line in text.splitlines() if line.strip())]


def share_tool(t, group, topic, *words):
    return group_tool(t, "ShareGroupCommand", group, topic, *words)


@case(smoke=False)
def shares_kafka_share_groups_tool(t):
    """kafka-share-groups.sh lists, describes, resets and deletes, with a member and without."""
    name, group = t.topic(), t.topic_name("g")
    begin_early(t, group)
    produce_numbers(t, name, 0, 10)
    one = Member(t, group, name)
    one.join()
    one.take()
    assert one.acknowledge(0, 3, [1]) == 0 and one.acknowledge(6, 6, [1]) == 0
    t.note("list", [line for line in share_tool(t, group, name, "--list") if line and "GROUP" in str(line)])
    t.note("members", share_tool(t, group, name, "--describe", "--group", group, "--members"))
    reset = ("--reset-offsets", "--group", group, "--topic", name, "--to-earliest", "--execute")
    t.note("reset refused", share_tool(t, group, name, *reset))
    one.fetch(session=-1, MaxWaitMs=0, Topics=[])
    assert one.heartbeat(epoch=-1)["ErrorCode"] == 0
    t.note("state", share_tool(t, group, name, "--describe", "--group", group, "--state"))
    t.note("offsets", share_tool(t, group, name, "--describe", "--group", group, "--offsets"))
    t.note("reset", share_tool(t, group, name, *reset))
    t.note("offsets after", share_tool(t, group, name, "--describe", "--group", group, "--offsets"))
    t.note("delete offsets", share_tool(t, group, name, "--delete-offsets", "--group", group, "--topic", name))
    t.note("delete", share_tool(t, group, name, "--delete", "--group", group))
    t.note("delete again", share_tool(t, group, name, "--delete", "--group", group))
