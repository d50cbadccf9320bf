"""Authorization, API by API: the responses to a user without permissions reveal nothing and change nothing."""

import re
import uuid

import cases_consumer_protocol
import cases_shares
import wire
from cases_groups import coordinator_ready
from cases_security import PLAIN_USERS, SECURE
from cases_txn import transaction_coordinator_ready
from harness import LONG_MS, case
from messages import covers
from releases import common_version

# The value for each request field, by field name, or by API and name where they differ.
TOPIC_FIELDS = {"Name", "Topic", "TopicName", "TopicNames", "SubscribedTopicNames", "ResourceName", "ResourceNameFilter"}
GROUP_FIELDS = {"GroupId", "Groups", "GroupsNames", "GroupIds", "Key", "CoordinatorKeys"}
NUMBERS = {
    "Acks": -1,
    "TimeoutMs": LONG_MS,
    "MaxWaitMs": 0,
    "MaxBytes": 1 << 20,
    "PartitionMaxBytes": 1 << 20,
    "ReplicaId": -1,
    "SessionEpoch": -1,
    "Timestamp": -1,
    "NumPartitions": 1,
    "ReplicationFactor": 1,
    "Count": 5,
    "ResourceType": 2,
    "ResourceTypeFilter": 2,
    "PatternTypeFilter": 3,
    "ResourcePatternType": 3,
    "Operation": 3,
    "PermissionType": 3,
    "SessionTimeoutMs": 30000,
    "RebalanceTimeoutMs": 30000,
    "ProducerId": -1,
    "ProducerEpoch": -1,
    "TransactionTimeoutMs": 60000,
    "ResponsePartitionLimit": 100,
    "EndpointType": 1,
    "GenerationIdOrMemberEpoch": -1,
    "MemberEpoch": -1,
    "CurrentLeaderEpoch": -1,
    "ShareSessionEpoch": 0,
    "DurationFilter": -1,
    "LeaderEpoch": 0,
    "Mechanism": 1,
    "Iterations": 4096,
    "BrokerId": 1,
    "FeatureUpdates": 0,
    "CommittedLeaderEpoch": -1,
    "MaxRecords": 10,
    "BatchSize": 10,
}
TEXTS = {
    "PrincipalFilter": "User:x",
    "Principal": "User:x",
    "HostFilter": "*",
    "Host": "*",
    "ProtocolType": "consumer",
    "EntityType": "client-id",
    "EntityName": "compat-quota",
    "ClientId": "x",
}
EMPTY = {
    "Assignments",
    "ForgottenTopicsData",
    "StatesFilter",
    "TypesFilter",
    "ProducerIdFilters",
    "Configs",
    "Replicas",
    "ConfigurationKeys",
}
NULL = {
    "Cursor",
    "Topology",
    "TransactionalIdPattern",
    "InstanceId",
    "GroupInstanceId",
    "ServerAssignor",
    "RackId",
    "SubscribedTopicRegex",
}


class Names:
    """Existing or nonexistent resource names for a request. They have equal lengths, so that responses can be compared."""

    def __init__(self, word, topic_id):
        self.topic, self.group, self.transaction, self.topic_id = (
            f"rights-topic-{word}",
            f"rights-group-{word}",
            f"rights-txn-{word}",
            topic_id,
        )

    def all(self):
        return self.topic, self.group, self.transaction

    def of_text(self, api, name):
        if "TransactionalId" in name or (api, name) == ("AddPartitionsToTxn", "V3AndBelowTransactionalId"):
            return self.transaction
        if name in GROUP_FIELDS and (api, name) not in {("AlterClientQuotas", "Key")}:
            return self.group
        return self.topic if name in TOPIC_FIELDS else TEXTS.get(name, "")

    def value(self, api, field, kind, structs, version):
        name = field["name"]
        if name in NULL and covers(field.get("nullableVersions"), version):
            return None
        if kind.startswith("[]"):
            return [] if name in EMPTY else [self.value(api, field, kind[2:], structs, version)]
        if kind == "string":
            return self.of_text(api, name)
        if kind == "uuid":
            return self.topic_id if name == "TopicId" else uuid.UUID(int=0)
        if kind == "records" or name == "Records":
            return wire.batch([(b"k", b"v")])
        if kind == "bytes":
            return b"x"
        if kind == "bool":
            return name == "AllowAutoTopicCreation" or name.startswith("Include")
        if kind == "float64":
            return 1000.0
        return NUMBERS.get(name, 0) if kind not in structs else self.struct(api, structs[kind], structs, version)

    def struct(self, api, fields, structs, version):
        names = {field["name"] for field in fields if covers(field["versions"], version)}
        body = {
            field["name"]: self.value(api, field, field["type"], structs, version)
            for field in fields
            if covers(field["versions"], version)
        }
        if "TopicId" in names and names & {"Name", "Topic"}:
            body["TopicId"] = uuid.UUID(int=0)
        return body


# Their latest versions identify topics by ID: error 29 for an unauthorized topic and 100 for an unknown one, as in Kafka.
BY_ID = {"Produce", "Fetch"}
# These APIs concern only authentication and the caller itself.
APART = {
    "SaslHandshake",
    "SaslAuthenticate",
    "ApiVersions",
    "GetTelemetrySubscriptions",
    "PushTelemetry",
}
DROPPED = {
    "ThrottleTimeMs",
    "Host",
    "Port",
    "ClusterId",
    "ControllerId",
    "NodeId",
    "Rack",
    "BrokerId",
    "NodeEndpoints",
    "Brokers",
}


def make_hidden(t, names):
    """Creates a topic with a record, a group with a committed offset, and a transactional ID."""
    made = t.call(
        "CreateTopics", 7, {"TimeoutMs": LONG_MS, "Topics": [{"Name": names.topic, "NumPartitions": 1, "ReplicationFactor": 1}]}
    )
    assert made["Topics"][0]["ErrorCode"] == 0, made
    t.await_topic(names.topic)
    names.topic_id = made["Topics"][0]["TopicId"]
    assert t.produce(names.topic, wire.batch([(b"k", b"v")]))["ErrorCode"] == 0
    coordinator_ready(t, names.group)
    transaction_coordinator_ready(t)
    commit = {
        "GroupId": names.group,
        "GenerationIdOrMemberEpoch": -1,
        "Topics": [{"Name": names.topic, "Partitions": [{"CommittedOffset": 1}]}],
    }
    t.until(lambda: t.call("OffsetCommit", 8, commit)["Topics"][0]["Partitions"][0]["ErrorCode"] == 0)
    begin = {"TransactionalId": names.transaction, "TransactionTimeoutMs": 60000, "ProducerId": -1, "ProducerEpoch": -1}
    t.until(lambda: t.call("InitProducerId", 4, begin)["ErrorCode"] == 0)


def state_of(t, names):
    """Everything that the unauthorized user's requests could have changed."""
    resources = [{"ResourceType": 2, "ResourceName": names.topic}, {"ResourceType": 4, "ResourceName": "1"}]
    described = t.call("DescribeConfigs", 4, {"Resources": [{**one, "ConfigurationKeys": None} for one in resources]})
    topics = t.call("Metadata", 12, {"Topics": None, "AllowAutoTopicCreation": False})["Topics"]
    questions = {
        "topics": [topic for topic in topics if topic["Name"] != "__weir_audit"],  # it records the attempts
        "end": t.list_offset(names.topic, -1)["Offset"],
        "start": t.list_offset(names.topic, -2)["Offset"],
        "configs": [[(row["Name"], row["Value"]) for row in one["Configs"]] for one in described["Results"]],
        "groups": t.call("ListGroups", 4, {})["Groups"],
        "positions": t.call("OffsetFetch", 7, {"GroupId": names.group, "Topics": None}),
        "transactions": t.call("ListTransactions", 1, {"DurationFilter": -1})["TransactionStates"],
        "producer": t.call("DescribeTransactions", 0, {"TransactionalIds": [names.transaction]}),
        "rules": t.call(
            "DescribeAcls", 3, {"ResourceTypeFilter": 1, "PatternTypeFilter": 1, "Operation": 1, "PermissionType": 1}
        )["Resources"],
        "quotas": t.call("DescribeClientQuotas", 1, {"Components": []})["Entries"],
        "users": t.call("DescribeUserScramCredentials", 0, {"Users": None})["Results"],
        "moves": t.call("ListPartitionReassignments", 0, {"TimeoutMs": LONG_MS, "Topics": None})["Topics"],
    }
    return {key: repr(value) for key, value in questions.items()}


class Stranger:
    """A user without permissions that reconnects whenever the broker closes the connection."""

    def __init__(self, t, name="nobody"):
        self.t, self.name, self.connection = t, name, None

    def ask(self, api, version, body):
        """The response bytes after the correlation ID, or "closed" without a response."""
        if self.connection is None:
            self.connection = wire.Connection(self.t.definitions, self.t.host, self.t.port + 4)
            self.t.connections.append(self.connection)
            self.connection.log_in(self.name, PLAIN_USERS[self.name])
        try:
            self.connection.send(api, version, body)
            return self.connection.receive_raw()
        except wire.Closed:
            self.connection = None
            return "closed"

    def told(self, api, version, body):
        """The decoded response, without broker-specific values."""
        raw = self.ask(api, version, body)
        return brief(wire.Connection.decode(self.connection, api, version, raw)) if isinstance(raw, bytes) else raw


def brief(value):
    """Removes broker-specific values from a response."""
    if isinstance(value, str) and value.startswith("Request Request("):  # Kafka dumps the request
        return "Cluster authorization failed."
    if isinstance(value, dict):
        return {key: brief(item) for key, item in value.items() if key not in DROPPED}
    if isinstance(value, list):
        return [brief(item) for item in value]
    return "<id>" if isinstance(value, uuid.UUID) and value.int else value


def served(t):
    """{API: versions} of the listener that the unauthorized user connects to."""
    with wire.Connection(t.definitions, t.host, t.port + 4) as connection:
        rows = connection.call("ApiVersions", 3, {"ClientSoftwareName": "compat", "ClientSoftwareVersion": "1"})["ApiKeys"]
    names = {
        t.definitions.by_key[row["ApiKey"]]: range(row["MinVersion"], row["MaxVersion"] + 1)
        for row in rows
        if row["ApiKey"] in t.definitions.by_key
    }
    return {
        name: [one for one in versions if one == common_version(name, one)]
        for name, versions in names.items()
        if name not in APART
    }


@case(settings=SECURE)
def access_without_rights(t):
    """Every version of every API as a user without permissions: Kafka's responses, no name revealed, nothing changed."""
    hidden, absent = Names("hidden", None), Names("absent", uuid.UUID(int=7 << 64 | 7))
    make_hidden(t, hidden)
    before, stranger, told = state_of(t, hidden), Stranger(t), []
    for api, versions in sorted(served(t).items()):
        message = t.definitions.requests[api]
        for version in versions:
            answers = {}
            for names in (hidden, absent):
                raw = stranger.ask(api, version, names.struct(api, message["fields"], message["structs"], version))
                if isinstance(raw, bytes):
                    answers[names] = re.sub(rb"hidden|absent", b"******", raw[4:].replace(names.topic_id.bytes, bytes(16)))
                    t.note(
                        f"{api} v{version} {names.topic[-6:]}",
                        brief(wire.Connection.decode(stranger.connection, api, version, raw)),
                    )
                    if names is absent and b"hidden" in raw:
                        told.append(f"{api} v{version}")
                else:
                    answers[names] = raw
                    t.note(f"{api} v{version} {names.topic[-6:]}", raw)
            if not t.is_kafka and api not in BY_ID and answers[hidden] != answers[absent]:
                told.append(f"{api} v{version} by its answer")
    assert not told, f"names were revealed by {', '.join(told)}"
    after = state_of(t, hidden)
    assert after == before, {key: (before[key], after[key]) for key in before if before[key] != after[key]}


@case(settings=SECURE)
def access_groups_of_hidden_topics(t):
    """With access to groups but not their topics, offsets, members and start offsets do not reveal the topic names."""
    hidden, seen = t.topic("hidden"), t.topic("seen")
    groups = {kind: t.topic_name(kind) for kind in ("classic", "consumer", "share")}
    t.weir("acl", "allow", "gina", "all", "group", t.topic_name("*"))
    t.weir("acl", "allow", "gina", "describe", "topic", seen)
    coordinator_ready(t, groups["classic"])
    partitions = [{"CommittedOffset": 0}]
    body = {
        "GroupId": groups["classic"],
        "GenerationIdOrMemberEpoch": -1,
        "Topics": [{"Name": name, "Partitions": partitions} for name in (hidden, seen)],
    }
    t.until(lambda: t.call("OffsetCommit", 8, body)["Topics"][0]["Partitions"][0]["ErrorCode"] == 0)
    member = cases_consumer_protocol.Member(t, groups["consumer"])
    member.join(hidden)
    t.until(lambda: member.report()[1])
    cases_shares.Member(t, groups["share"], hidden).join()
    gina = Stranger(t, "gina")
    for version in range(1, 10):
        named = [{"Name": name, "PartitionIndexes": [0]} for name in (hidden, seen)]
        for label, topics in (("named", named), ("all", None)):
            if topics or version > 1:
                one = {"GroupId": groups["classic"], "Topics": topics}
                answer = gina.told("OffsetFetch", version, one if version < 8 else {"Groups": [one]})
                rows = answer["Topics"] if version < 8 else answer["Groups"][0]["Topics"]
                t.note(f"positions v{version} {label}", sorted(repr(row) for row in rows))
    t.note("members", gina.told("ConsumerGroupDescribe", 1, {"GroupIds": [groups["consumer"]]}))
    t.note("readers", gina.told("ShareGroupDescribe", 1, {"GroupIds": [groups["share"]]}))
    for label, topics in (("named", [{"TopicName": hidden, "Partitions": [0]}]), ("all", None)):
        t.note(
            f"beginnings {label}",
            gina.told("DescribeShareGroupOffsets", 1, {"Groups": [{"GroupId": groups["share"], "Topics": topics}]}),
        )
