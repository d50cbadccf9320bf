"""The group APIs of Kafka 4.4: transactional offsets by topic ID, static members of streams groups, and topology descriptions."""

import uuid

from cases_access_members import AsUser
from cases_directories import carried
from cases_frameworks import WordCount
from cases_groups import commit, committed, coordinator_ready
from cases_security import SECURE
from cases_topics import SET, alter, describe
from cases_transactions import visible_batches
from cases_txn import Producer
from harness import LONG_MS, case
from releases import NEW_VERSIONS, NEWEST

# The cases of other files that `run --kafka-4.4` repeats with that release's broker, tools and libraries.
REPEATED = "behaviour_(0[178]|25|68_part)|access_without_rights|config_which|streams_groups_tool|transactions_copier_chain$"
UNKNOWN_ID = uuid.UUID(int=7 << 64 | 7)
NO_PLUGIN = "Kafka stores topology descriptions only with a plug-in"
NOT_STORED, FAILED, AVAILABLE = 1, 2, 3


class Application:
    """A streams group with two stateless tasks, whose members send each heartbeat explicitly."""

    def __init__(self, t):
        self.t, self.source, self.group = t, t.topic(partitions=2), t.topic_name("app")
        coordinator_ready(t, self.group)
        for option in ("streams.initial.rebalance.delay.ms", "streams.assignment.interval.ms"):
            assert self.configure(option, "0") == 0

    def configure(self, option, value):
        return alter(self.t, 32, self.group, (SET, option, value))["ErrorCode"]

    def heartbeat(self, member, epoch, version=1, **fields):
        body = {"GroupId": self.group, "MemberId": member, "MemberEpoch": epoch}
        if epoch == 0:
            body |= {"RebalanceTimeoutMs": LONG_MS, "ProcessId": "p", "ActiveTasks": [], "StandbyTasks": [], "WarmupTasks": []}
            body["Topology"] = {"Subtopologies": [{"SubtopologyId": "0", "SourceTopics": [self.source]}]}
        return self.t.call_until_settled("StreamsGroupHeartbeat", version, body | fields)

    def describe(self, user=None, graph=False):
        body = {"GroupIds": [self.group], "IncludeTopologyDescription": graph}
        return (user or self.t).call("StreamsGroupDescribe", 1, body)["Groups"][0]

    def push(self, nodes, user=None, **fields):
        graph = {"Subtopologies": [{"SubtopologyId": "0", "Nodes": nodes}]}
        body = {"GroupId": self.group, "MemberId": "a", "TopologyDescription": graph}
        return (user or self.t).call("StreamsGroupTopologyDescriptionUpdate", 0, body | fields)["ErrorCode"]


@case(kafka=NEWEST, settings=SECURE)
def kafka44_versions_and_group_options(t):
    """The new API versions, the responses of DeleteGroups 3, and the new options of groups."""
    for row in t.call("ApiVersions", 0, {})["ApiKeys"]:
        if (api := t.definitions.by_key[row["ApiKey"]]) in NEW_VERSIONS:
            t.note(api, row["MaxVersion"])
    app, idle = Application(t), t.topic_name("idle")
    app.heartbeat("a", 0)
    assert commit(t, idle, app.source, 1) == 0
    for key, group in {"live": app.group, "idle": idle, "deleted": idle}.items():
        result = t.call("DeleteGroups", 3, {"GroupsNames": [group]})["Results"][0]
        t.note(key, (result["ErrorCode"], result["ErrorMessage"]))
    t.note("options", sorted(name for name in describe(t, 32, app.group)[1] if name.startswith("streams.")))
    for change in (
        "assignor.name=sticky",
        "assignor.name=x",
        "task.offset.interval.ms=1",
        "task.offset.interval.ms=20000",
        "acceptable.recovery.lag=7",
        "rack.aware.assignment.tags=zone",
    ):
        t.note(change, app.configure(*f"streams.{change}".split("=")))
    answer = app.heartbeat("a", 0)
    t.note("sent to members", (answer["TaskOffsetIntervalMs"], answer["AcceptableRecoveryLag"]))
    for key, fields in {
        "no tag": {},
        "version 0": {"version": 0},
        "tag": {"ClientTags": [{"Key": "zone", "Value": "x"}]},
    }.items():
        t.note(key, [row["StatusCode"] for row in app.heartbeat("a", 0, **fields)["Status"]])


@case(kafka=NEWEST, settings=SECURE)
def kafka44_transactional_offsets(t):
    """TxnOffsetCommit 6 authorizes and resolves topic IDs, and returns the errors that version 5 maps to ILLEGAL_GENERATION."""
    app, producer = Application(t), Producer(t, t.topic_name("id"))
    epoch, known = app.heartbeat("a", 0)["MemberEpoch"], t.topic_id(app.source)

    def send(version=6, topic=known, partition=0, offset=1, user=t, **fields):
        rows = [{"Name": app.source, "TopicId": topic, "Partitions": [{"PartitionIndex": partition, "CommittedOffset": offset}]}]
        body = producer.who(GroupId=app.group, MemberId="a", GenerationIdOrMemberEpoch=epoch, Topics=rows) | fields
        (result,) = user.call("TxnOffsetCommit", version, body)["Topics"]
        assert result.get("TopicId", topic) == topic, result
        return result["Partitions"][0]["ErrorCode"]

    t.until(lambda: send(offset=42), 0)
    t.note("unknown", [send(topic=UNKNOWN_ID), send(topic=uuid.UUID(int=0)), send(partition=9), send(MemberId="x")])
    t.note("stale epoch", [send(version, GenerationIdOrMemberEpoch=epoch + 1) for version in (5, 6)])
    t.note("no group", [send(version, GroupId=t.topic_name("none")) for version in (5, 6)])
    gina = AsUser(t, "gina")
    for kind, name in (("transactional-id", producer.name), ("group", app.group), ("topic", app.source)):
        t.note(f"without access to the {kind}", [send(user=gina), send(user=gina, topic=UNKNOWN_ID)])
        t.weir("acl", "allow", "gina", "all", kind, name)
    assert send(user=gina, partition=1, offset=43) == 0
    assert committed(t, app.group, app.source, 0)[0] == -1
    assert producer.end(True, 5)["ErrorCode"] == 0
    t.until(lambda: [committed(t, app.group, app.source, index)[0] for index in range(2)], [42, 43])


@case(kafka=NEWEST, settings=SECURE)
def kafka44_streams_static_members(t):
    """A static member keeps its tasks and the group epoch while it is away, and its former member ID is fenced."""
    app = Application(t)

    def step(key, member, epoch, **fields):
        answer, group = app.heartbeat(member, epoch, **{"InstanceId": "one", **fields}), app.describe()
        tasks = [sorted(row["Partitions"]) for row in answer["ActiveTasks"] or []]
        members = [
            [row[field] for field in ("MemberId", "InstanceId", "MemberEpoch", "TaskOffsets", "TaskEndOffsets")]
            for row in group["Members"]
        ]
        t.note(key, (answer["ErrorCode"], answer["MemberEpoch"], tasks, group["GroupEpoch"], members))
        return answer["MemberEpoch"]

    offsets = [{"SubtopologyId": "0", "Partition": 1, "Offset": 5}]
    epoch = step("joins", "a", 0, TaskOffsets=[], TaskEndOffsets=[])
    step("reports offsets", "a", epoch, TaskOffsets=offsets)
    step("reports end offsets", "a", epoch, TaskEndOffsets=offsets)
    step("duplicate", "b", 0)
    step("unknown instance", "a", epoch, InstanceId="two")
    step("empty instance", "b", 0, InstanceId="")
    step("pauses", "a", -2)
    step("returns", "b", 0, UserEndpoint={"Host": "localhost", "Port": 1})
    step("fenced", "a", epoch)
    step("fenced when leaving", "a", -1)
    step("pauses again", "b", -2)
    step("returns in another process", "c", 0, ProcessId="q")
    step("leaves", "c", -1)
    t.note("assignor", app.describe()["AssignorName"])


@case(kafka=NEWEST, settings=SECURE)
def kafka44_topology_description(t):
    """A description is validated, limited in size, hidden without access to its topics, and requested after a restart."""
    app, gina = Application(t), AsUser(t, "gina")
    joined = app.heartbeat("a", 0)
    sink = {
        "Name": "größe\n",
        "NodeType": 3,
        "SourceTopics": [],
        "SinkTopic": t.topic_name("out"),
        "Stores": [],
        "Successors": [],
    }
    t.note("at first", [app.describe(graph=graph)["TopologyDescriptionStatus"] for graph in (False, True)])
    t.note("unauthorized", app.push([sink], gina))
    t.note("requested", joined["TopologyDescriptionRequired"], differs=NO_PLUGIN)
    if t.is_kafka:
        return

    def state():
        required = app.heartbeat("a", joined["MemberEpoch"])["TopologyDescriptionRequired"]
        return required, app.describe(graph=True)["TopologyDescriptionStatus"]

    assert [app.push([sink], **wrong) for wrong in ({"GroupId": "none"}, {"MemberId": "x"}, {"TopologyEpoch": 1})] == [69, 25, 42]
    assert app.push([sink | {"NodeType": 4}]) == 42
    assert state() == (True, NOT_STORED)
    assert app.push([sink | {"Stores": ["x" * 30_000] * 150}]) == 135
    assert state() == (False, FAILED)
    assert app.push([sink]) == 0
    assert state() == (False, AVAILABLE)
    t.weir("acl", "allow", "gina", "describe", "group", app.group)
    t.weir("acl", "allow", "gina", "describe", "topic", app.source)
    assert [app.describe(gina, graph)["ErrorCode"] for graph in (False, True)] == [0, 29]
    t.weir("acl", "allow", "gina", "describe", "topic", sink["SinkTopic"])
    assert app.describe(gina, True)["TopologyDescription"]["Subtopologies"][0]["Nodes"] == [sink]
    t.restart()
    coordinator_ready(t, app.group)
    assert state() == (True, NOT_STORED)


@case(smoke=False, kafka=NEWEST, starts_kafka=True)
@carried
def kafka44_streams_group_changes_coordinator(t, home, first, second):
    """Each broker loads the other's streams group, with a pending revocation and a static member that is away."""
    app = Application(home.open(first))
    assert app.configure("streams.session.timeout.ms", "60000") == 0
    both = {"ActiveTasks": [{"SubtopologyId": "0", "Partitions": [0, 1]}], "StandbyTasks": [], "WarmupTasks": []}
    epoch = app.heartbeat("a", 0)["MemberEpoch"]
    static = {"InstanceId": "one", "ProcessId": "q"}
    app.heartbeat("b", 0, **static)
    kept = app.heartbeat("a", epoch, **both)["ActiveTasks"]
    app.heartbeat("b", -2, **static)
    home.close()
    app.t = home.open(second)
    coordinator_ready(app.t, app.group)
    assert app.heartbeat("a", epoch, **both)["MemberEpoch"] == epoch
    returned = app.heartbeat("c", 0, **static)
    assert (returned["MemberEpoch"], returned["ActiveTasks"]) == (epoch + 1, []), returned
    assert app.heartbeat("a", epoch, **both | {"ActiveTasks": kept})["MemberEpoch"] == epoch + 1
    (moved,) = app.heartbeat("c", epoch + 1, **static)["ActiveTasks"]
    assert sorted(moved["Partitions"] + kept[0]["Partitions"]) == [0, 1]
    assert app.describe()["GroupState"] == "Stable"
    home.close()


@case(smoke=False, kafka=NEWEST)
def kafka44_streams_application(t):
    """Kafka Streams with exactly_once_v2 and a static member counts across a restart; the tool shows its topology."""
    group = t.topic_name("app")
    words = WordCount(
        t, application__id=group, group__protocol="streams", processing__guarantee="exactly_once_v2", group__instance__id="one"
    )

    def described():
        return t.call("StreamsGroupDescribe", 1, {"GroupIds": [group]})["Groups"][0]

    def is_counted():
        rows = [
            row
            for partition in range(2)
            for batch in visible_batches(t, "streams-wordcount-output", partition)
            for row in batch.records()
        ]
        return {row[2].decode(): int.from_bytes(row[3], "big") for row in rows} == words.wanted

    for text in ("one two\ntwo three", "three\nthree four"):
        with words.run() as program:
            words.write(text)
            program.until("the words are counted", is_counted)
            program.stop()
        assert [(row["InstanceId"], row["MemberEpoch"]) for row in described()["Members"]] == [("one-1", -2)], described()
    if not t.is_kafka:
        out = t.java("StreamsGroupCommand", "--describe", "--group", group, "--topology").out
        assert "KSTREAM-AGGREGATE" in out and "streams-wordcount-output" in out, out


@case(smoke=False, kafka=NEWEST)
def kafka44_tools(t):
    """kafka-cluster.sh lists the API versions, and the producer performance tool writes a range of keys."""
    out = t.java("ClusterTool", "api-versions", "--bootstrap-server", t.bootstrap, bootstrap=False).out
    assert "TxnOffsetCommit(28): 0 to 6" in out, out
    topic, keys = t.topic(), ("--key-distribution", "range", "--record-key-range", 3)
    t.java("ProducerPerformance", "--topic", topic, "--num-records", 6, "--record-size", 1, "--throughput", -1, *keys)
    assert len({row[2] for batch in visible_batches(t, topic) for row in batch.records()}) == 3
