"""Group members that lack permissions on some topics, or whose permissions change while they consume."""

import uuid

import cases_consumer_protocol
import cases_shares
import wire
from cases_groups import coordinator_ready
from cases_security import PLAIN_USERS, SECURE
from harness import case

REFRESHED = (*SECURE, "group.consumer.regex.refresh.interval.ms=10000")


class AsUser:
    """The test context as another user, for members to send requests through."""

    def __init__(self, t, name):
        self.t = t
        self.connection = wire.Connection(t.definitions, t.host, t.port + 4)
        t.connections.append(self.connection)
        self.connection.log_in(name, PLAIN_USERS[name])

    def call(self, api, version, body):
        return self.connection.call(api, version, body)

    def topic_id(self, name):
        return self.t.topic_id(name)


@case(smoke=False, settings=REFRESHED)
def access_patterns_match_what_is_seen(t):
    """A pattern matches the topics that its member may DESCRIBE, and follows ACL changes when it is resolved again."""
    names = {t.topic_id(name): name for name in (t.topic("seen"), t.topic("hidden"))}
    seen, hidden, group = *names.values(), t.topic_name("g")
    t.weir("acl", "allow", "gina", "all", "group", group)
    t.weir("acl", "allow", "gina", "describe", "topic", seen)
    coordinator_ready(t, group)
    member = cases_consumer_protocol.Member(AsUser(t, "gina"), group)
    member.join(SubscribedTopicRegex=t.topic_name(".*"))

    def matched():
        member.report()
        return sorted(names[row["TopicId"]] for row in member.owned)

    t.until(matched)
    t.note("at first", matched())
    t.weir("acl", "allow", "gina", "describe", "topic", hidden)
    t.until(lambda: len(matched()) == 2)
    t.weir("acl", "remove", "gina", "describe", "topic", seen)
    t.until(lambda: matched() == [hidden])


@case(settings=SECURE)
def access_share_session_outlives_right(t):
    """A share session can neither fetch nor acknowledge records of a topic after its user's access is revoked."""
    name, group = t.topic(), t.topic_name("g")
    cases_shares.begin_early(t, group)
    cases_shares.produce_numbers(t, name, 0, 10)
    t.weir("acl", "allow", "gina", "all", "group", group)
    t.weir("acl", "allow", "gina", "read", "topic", name)
    member = cases_shares.Member(AsUser(t, "gina"), group, name)
    member.join()
    t.note("acquired", member.take(MaxRecords=5, BatchSize=5, ShareAcquireMode=1))
    t.weir("acl", "remove", "gina", "read", "topic", name)

    def rows(**fields):
        answer = member.fetch(**fields)
        return [
            (row["ErrorCode"], row["AcknowledgeErrorCode"], len(row["AcquiredRecords"]))
            for topic in answer["Responses"]
            for row in topic["Partitions"]
        ]

    t.until(lambda: rows(MaxWaitMs=0, Topics=[]) != [])
    t.note("unnamed", rows(Topics=[]))
    t.note("named", rows())
    t.note("accepted", rows(acks=[{"FirstOffset": 0, "LastOffset": 0, "AcknowledgeTypes": [1]}]))
    t.note("acknowledged", member.acknowledge(1, 1, [1]))


@case(settings=SECURE)
def access_streams_internal_topics(t):
    """A streams group needs CREATE only for missing internal topics, whenever they are created."""
    source, group = t.topic("source"), t.topic_name("app")
    made = f"{group}-store-changelog"
    t.weir("acl", "allow", "gina", "all", "group", group)
    coordinator_ready(t, group)
    gina, member, epoch = AsUser(t, "gina"), str(uuid.uuid4()), 0
    part = {"SubtopologyId": "0", "SourceTopics": [source], "StateChangelogTopics": [{"Name": made}]}
    joining = {
        "RebalanceTimeoutMs": 60000,
        "Topology": {"Epoch": 0, "Subtopologies": [part]},
        "ActiveTasks": [],
        "StandbyTasks": [],
        "WarmupTasks": [],
        "ProcessId": member,
    }

    def heartbeat(**fields):
        nonlocal epoch
        names = ("InstanceId", "RackId", "Topology", "ActiveTasks", "StandbyTasks", "WarmupTasks", "ProcessId", "UserEndpoint")
        nothing = dict.fromkeys([*names, "ClientTags", "TaskOffsets", "TaskEndOffsets"])
        body = {"GroupId": group, "MemberId": member, "MemberEpoch": epoch, "RebalanceTimeoutMs": -1, **nothing, **fields}
        answer = gina.call("StreamsGroupHeartbeat", 0, body)
        epoch = answer["MemberEpoch"] if answer["ErrorCode"] == 0 else epoch
        status = [(row["StatusCode"], row["StatusDetail"]) for row in answer["Status"] or [] if row["StatusCode"] == 3]
        return answer["ErrorCode"], status

    def exists():
        body = {"Topics": [{"Name": made}], "AllowAutoTopicCreation": False}
        return t.call("Metadata", 12, body)["Topics"][0]["ErrorCode"] == 0

    t.note("hidden", heartbeat(**joining))
    t.weir("acl", "allow", "gina", "describe", "topic", source)
    t.weir("acl", "allow", "gina", "describe", "topic", made)
    t.until(lambda: heartbeat(**joining)[0] == 0)
    t.note("may not create", heartbeat())
    t.note("made without a right", exists())
    t.weir("acl", "allow", "gina", "create", "topic", made)
    t.until(lambda: heartbeat()[0] == 0 and exists())


def rules_found(t, question):
    try:
        answer = t.connect().call("DescribeAcls", 3, question)
    except wire.Closed:
        return "closed"
    return answer["ErrorCode"], len(answer["Resources"]) > 0


@case(settings=SECURE)
def access_filters_and_pages(t):
    """DescribeAcls with unknown enum values; DescribeTopicPartitions lists denied topics in addition to a full page."""
    t.weir("acl", "allow", "gina", "read", "topic", "filters")
    usual = {"ResourceTypeFilter": 1, "PatternTypeFilter": 1, "Operation": 1, "PermissionType": 1}
    for field in usual:
        for number in (0, 4, 77, -3):
            differs = number == 0 and "Kafka closes, Weir says what is wrong"
            t.note(f"{field} {number}", rules_found(t, {**usual, field: number}), differs)
    topics = [t.topic(suffix, partitions=2) for suffix in ("a", "b", "c")]
    t.weir("acl", "allow", "gina", "describe", "topic", topics[0])
    t.weir("acl", "allow", "gina", "describe", "topic", topics[2])
    gina = AsUser(t, "gina")
    for limit in (1, 2, 3, 9):
        for cursor in (None, {"TopicName": topics[2], "PartitionIndex": 1}):
            body = {"Topics": [{"Name": name} for name in topics], "ResponsePartitionLimit": limit, "Cursor": cursor}
            answer = gina.call("DescribeTopicPartitions", 0, body)
            rows = [(row["Name"], row["ErrorCode"], len(row["Partitions"])) for row in answer["Topics"]]
            t.note(f"{limit} from {cursor and 'c'}", (rows, answer["NextCursor"]))
