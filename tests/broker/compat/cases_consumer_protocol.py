"""KIP-848 consumer groups: on the wire, with real consumers, and migration from and to the classic protocol."""

import time
import uuid

import wire
from cases_clients import CLIENTS
from cases_groups import commit, coordinator_ready, partition_of
from cases_members import Group
from harness import case


class Member:
    """A group member whose requests the case controls."""

    def __init__(self, t, group, version=1, **settings):
        self.t, self.group, self.version, self.settings = t, group, version, settings
        self.id, self.epoch, self.owned = str(uuid.uuid4()), 0, []

    def say(self, **fields):
        body = {
            "GroupId": self.group,
            "MemberId": self.id,
            "MemberEpoch": self.epoch,
            "InstanceId": None,
            "RackId": None,
            "RebalanceTimeoutMs": -1,
            "SubscribedTopicNames": None,
            "ServerAssignor": None,
            "TopicPartitions": None,
        }
        if self.version > 0:
            body["SubscribedTopicRegex"] = None
        body.update(self.settings)
        body.update(fields)
        return self.t.call("ConsumerGroupHeartbeat", self.version, body)

    def take(self, answer):
        assert answer["ErrorCode"] == 0, answer
        self.epoch = answer["MemberEpoch"]
        if answer["Assignment"] is not None:
            self.owned = [
                {"TopicId": row["TopicId"], "Partitions": sorted(row["Partitions"])}
                for row in answer["Assignment"]["TopicPartitions"]
            ]
        return self.epoch, self.partitions()

    def partitions(self):
        return [partition for row in self.owned for partition in row["Partitions"]]

    def join(self, *topics, **fields):
        return self.take(
            self.say(MemberEpoch=0, RebalanceTimeoutMs=60000, SubscribedTopicNames=list(topics), TopicPartitions=[], **fields)
        )

    def report(self):
        return self.take(self.say(TopicPartitions=self.owned))


def described(t, group):
    row = t.call("ConsumerGroupDescribe", 1, {"GroupIds": [group], "IncludeAuthorizedOperations": False})["Groups"][0]
    return (
        row["ErrorCode"],
        row["GroupState"],
        row["GroupEpoch"],
        row["AssignmentEpoch"],
        row["AssignorName"],
        [
            (sum(len(part["Partitions"]) for part in one["Assignment"]["TopicPartitions"]), one["MemberEpoch"], one["MemberType"])
            for one in row["Members"]
        ],
    )


@case()
def behaviour_68_epochs_and_errors(t):
    """ConsumerGroupHeartbeat: the responses to a join, a heartbeat, a rejoin, a wrong epoch and a leave."""
    topic, group = t.topic(partitions=3), t.topic_name("g")
    coordinator_ready(t, group)
    one = Member(t, group)
    t.note("unknown group", one.say(MemberEpoch=3)["ErrorCode"])
    t.note("without a timeout", one.say(SubscribedTopicNames=[topic], TopicPartitions=[])["ErrorCode"])
    t.note(
        "assignor",
        one.say(RebalanceTimeoutMs=1, SubscribedTopicNames=[topic], TopicPartitions=[], ServerAssignor="x")["ErrorCode"],
    )
    t.note("pattern", one.say(RebalanceTimeoutMs=1, SubscribedTopicRegex="a(", TopicPartitions=[])["ErrorCode"])
    t.note("joined", one.join(topic))
    t.note("interval", one.say()["HeartbeatIntervalMs"], differs="the heartbeat interval is shorter during a rebalance")
    t.note("nothing new", one.say()["Assignment"])
    t.note("joined again", one.join(topic))
    t.note("wrong epoch", one.say(MemberEpoch=7)["ErrorCode"])
    t.note("unknown member", Member(t, group).say(MemberEpoch=2)["ErrorCode"])
    t.note("described", described(t, group))
    t.note(
        "by the old request",
        [t.call("DescribeGroups", version, {"Groups": [group]})["Groups"][0]["ErrorCode"] for version in (5, 6)],
    )
    listed = t.call("ListGroups", 5, {"StatesFilter": [], "TypesFilter": ["consumer"]})["Groups"]
    t.note("listed", [(row["ProtocolType"], row["GroupState"], row["GroupType"]) for row in listed if row["GroupId"] == group])
    t.note(
        "commits",
        [
            commit(t, group, topic, 1, version=version, member=one.id, generation=epoch)
            for version, epoch in ((9, 2), (9, 1), (9, 3), (8, 2))
        ],
    )
    fetched = t.call(
        "OffsetFetch",
        9,
        {
            "RequireStable": False,
            "Groups": [{"GroupId": group, "MemberId": one.id, "MemberEpoch": epoch, "Topics": None} for epoch in (2, 1)],
        },
    )["Groups"]
    t.note("fetches", [row["ErrorCode"] for row in fetched])
    t.note("deleted in use", t.call("DeleteGroups", 2, {"GroupsNames": [group]})["Results"][0]["ErrorCode"])
    t.note("left", one.say(MemberEpoch=-1)["MemberEpoch"])
    t.note("empty", described(t, group))
    t.note("deleted", t.call("DeleteGroups", 2, {"GroupsNames": [group]})["Results"][0]["ErrorCode"])
    t.note("gone", described(t, group)[0])


@case(smoke=False)
def behaviour_68_partitions_move(t):
    """A second member gets partitions once the first revokes them; a static member keeps its own; regex subscriptions."""
    topic, group = t.topic(partitions=4), t.topic_name("g")
    coordinator_ready(t, group)
    one, two = Member(t, group, InstanceId="i"), Member(t, group)
    t.note("alone", one.join(topic))
    time.sleep(1.1)  # the assignment interval
    t.note("second", two.join(topic))
    asked = one.report()
    t.note("asked to give up", (asked[0], len(asked[1])))
    t.note("still waits", two.report())
    t.note("gave up", one.report()[0])
    t.note("got it", len(two.report()[1]))
    t.note("stable", described(t, group)[:4])
    t.note("leaves for a while", one.say(MemberEpoch=-2)["MemberEpoch"])
    again = Member(t, group, InstanceId="i")
    back = again.join(topic)
    t.note("has its own back", (back[0], sorted(back[1]) == sorted(one.partitions())))
    t.note("the former", one.say()["ErrorCode"])
    t.note(
        "its double",
        Member(t, group, InstanceId="i").say(
            MemberEpoch=0, RebalanceTimeoutMs=1, SubscribedTopicNames=[topic], TopicPartitions=[]
        )["ErrorCode"],
    )


def logged(t, group, hidden):
    """A group's records in the log, with their types. `hidden` names the values that vary between runs."""
    found = t.fetch_one("__consumer_offsets", partition=partition_of(group))["Records"]
    rows = []
    for batch in wire.batches(found):
        for _, _, key, value, _ in batch.records():
            if key is None or group.encode() not in key:
                continue
            kind = int.from_bytes(key[:2], "big")
            if kind in (3, 6) and len(value or b"") > 8:  # a hash that includes the topic ID; a timestamp
                value = value[:-8] + bytes(8)
            text = (key + b"|" + (b"none" if value is None else value)).hex()
            for name, what in hidden.items():
                text = text.replace(what.hex(), f"<{name}>")
            rows.append((kind, text))
    return rows


@case()
def behaviour_consumer_group_records(t):
    """The __consumer_offsets records for a join, a static leave, a rejoin and a leave are byte-identical."""
    topic, group = t.topic(partitions=2), t.topic_name("g")
    coordinator_ready(t, group)
    one, two = Member(t, group, InstanceId="i"), Member(t, group, InstanceId="i")
    one.join(topic)
    one.say(MemberEpoch=-2)
    two.join(topic)
    two.say(MemberEpoch=-1)
    hidden = {
        "topic": topic.encode(),
        "group": group.encode(),
        "topic id": t.topic_id(topic).bytes,
        "one": one.id.encode(),
        "two": two.id.encode(),
    }
    for index, (kind, text) in enumerate(logged(t, group, hidden)):
        t.note(f"{index}: type {kind}", text)


def shares(t, client):
    with Group(t, 6) as group:
        group.produce(5)
        first, second = (group.add(client, protocol="consumer") for _ in range(2))
        group.until("three each", lambda: len(first.owned) == len(second.owned) == 3)
        group.await_shared(first, second)
        group.await_read()
        group.until("stable", lambda: described(t, group.name)[1] == "Stable")
        second.leave()
        group.await_shared(first)
        group.produce(3)
        group.await_read()
        first.leave()
        t.note("left", [member.process.returncode for member in group.members])


def rolls(t, client):
    """A rolling migration from the classic protocol to the new one and back."""
    with Group(t, 4) as group:
        group.produce(5)
        members = [group.add(client) for _ in range(2)]
        group.await_shared(*members)
        group.await_read()
        for protocol in ("consumer", "classic"):
            for place in range(2):
                members[place].leave()
                members[place] = group.add(client, protocol=protocol)
                group.await_shared(*members)
                group.produce(3)
                group.await_read()
            listed = t.call("ListGroups", 5, {"StatesFilter": [], "TypesFilter": []})["Groups"]
            t.note(f"all members use {protocol}", [row["GroupType"] for row in listed if row["GroupId"] == group.name])
        reads = [tuple(read) for member in group.members for read in member.told("read")]
        t.note("read twice", len(reads) - len(set(reads)))


def make(client):
    title, needs, _ = CLIENTS[client]

    def shared(t):
        shares(t, client)

    shared.__name__ = f"{client}_consumer_protocol"
    shared.__doc__ = f"{title}, group.protocol=consumer: two members share a topic, one leaves; every record read and committed."
    case(smoke=False, needs=needs)(shared)

    def rolled(t):
        rolls(t, client)

    rolled.__name__ = f"{client}_consumer_protocol_rolling"
    rolled.__doc__ = f"{title}: a group goes to the new protocol and back, member by member; no offset is lost or read twice."
    case(smoke=False, needs=needs)(rolled)


for _client in ("librdkafka", "java440"):
    make(_client)


@case(smoke=False, needs="java-4.4.0")
def consumer_protocol_tools(t):
    """kafka-consumer-groups.sh and kafka-configs.sh on a group of the new protocol."""
    with Group(t, 2) as group:
        group.produce(2)
        member = group.add("java440", protocol="consumer")
        group.await_shared(member)
        group.await_read()
        tool = ("ConsumerGroupCommand", "--describe", "--group", group.name)

        def row(*words):
            lines = t.java(*tool, *words).out.splitlines()
            return next(line.split() for line in lines if line.startswith(group.name))

        state = row("--state", "--verbose")
        t.note("state", [word for word in state[1:] if ":" not in word])
        members = row("--members", "--verbose")
        t.note("members", [word for word in members if word.isdigit()])
        t.note("offsets", row()[2:6])
        entity = ("--entity-type", "groups", "--entity-name", group.name)
        t.java("ConfigCommand", "--alter", *entity, "--add-config", "consumer.session.timeout.ms=50000")
        refused = t.java("ConfigCommand", "--alter", *entity, "--add-config", "consumer.session.timeout.ms=1000", check=False)
        t.note("too short", "InvalidConfigurationException" in refused.out + refused.err)
        member.leave()
        t.java("ConsumerGroupCommand", "--delete", "--group", group.name)
