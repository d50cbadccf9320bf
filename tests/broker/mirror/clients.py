"""A Kafka client that shares no code with Weir, and gives a test control over each batch, marker and commit."""

import collections
import functools
import sys

from support.server import ROOT
from support.waiting import WAIT_SECONDS, Failure, eventually

sys.path.append(str(ROOT / "tests/broker/compat"))

import harness
import wire

# Both Kafka 2.8 and Kafka 4 support these.
VERSIONS = {
    "AddPartitionsToTxn": 1,
    "AlterPartitionReassignments": 0,
    "CreateAcls": 1,
    "CreatePartitions": 1,
    "CreateTopics": 4,
    "DeleteRecords": 1,
    "DeleteTopics": 3,
    "DescribeConfigs": 2,
    "ElectLeaders": 1,
    "EndTxn": 1,
    "Fetch": 11,
    "FindCoordinator": 2,
    "IncrementalAlterConfigs": 0,
    "InitProducerId": 1,
    "ListOffsets": 5,
    "Metadata": 10,
    "OffsetCommit": 7,
    "OffsetFetch": 5,
    "Produce": 8,
    # These need Kafka 4.
    "AlterShareGroupOffsets": 0,
    "DescribeShareGroupOffsets": 0,
}
CORRUPT_MESSAGE, POLICY_VIOLATION = 2, 44
# A topic, leader, controller or coordinator is not ready yet.
RETRIABLE = {3, 5, 6, 7, 9, 14, 15, 16, 19, 20, 41, 51, 72, 74, 75, 78}
TIMEOUT_MS = WAIT_SECONDS * 1000
TRANSACTIONAL, CONTROL = 0x10, 0x20
CODECS = tuple(wire.CODECS)

Record = collections.namedtuple("Record", "offset key value")
Commit = collections.namedtuple("Commit", "offset metadata leader_epoch")
definitions = functools.cache(harness.definitions)


class BrokerError(Failure):
    def __init__(self, code, response):
        super().__init__(f"error {code}: {response}")
        self.code = code


class NotReady(BrokerError):
    pass


def first_error(value):
    if isinstance(value, dict):
        return value.get("ErrorCode") or value.get("PartitionErrorCode") or first_error(list(value.values()))
    return next(filter(None, map(first_error, value)), 0) if isinstance(value, list) else 0


def request(address, api, body):
    with wire.Connection(definitions(), *address) as connection:
        response = connection.call(api, VERSIONS[api], body)
    if code := first_error(response):
        raise (NotReady if code in RETRIABLE else BrokerError)(code, response)
    return response


def with_retries(attempt, what):
    return eventually(attempt, what=what, ignoring=(OSError, wire.Closed, NotReady))


def encode(record):
    pair = record if isinstance(record, tuple) else (None, record)
    return tuple(part if isinstance(part, bytes | None) else str(part).encode() for part in pair)


def config_entries(configs):
    return [{"Name": name, "Value": value} for name, value in dict(config.split("=", 1) for config in configs).items()]


class Client:
    """`server` is a node or cluster of Weir or Kafka. Each method waits for its topic and broker, or raises BrokerError."""

    def __init__(self, server):
        self.server = server

    def ask_any(self, api, body):
        for address in self.server.bootstrap.split(","):
            try:
                return request(address.split(":"), api, body)
            except ConnectionRefusedError:
                continue
        raise ConnectionRefusedError(self.server.bootstrap)

    def call(self, api, **body):
        return with_retries(lambda: self.ask_any(api, body), f"{api} {body}")

    def call_leader(self, topic, partition, api, **body):
        def attempt():
            leader = self.partition(topic, partition)["LeaderId"]
            broker = next((one for one in self.call("Metadata", Topics=[])["Brokers"] if one["NodeId"] == leader), None)
            return broker and request((broker["Host"], broker["Port"]), api, body)

        return with_retries(attempt, f"{api} of {topic}-{partition}")

    def call_coordinator(self, key, api, **body):
        def attempt():
            found = self.ask_any("FindCoordinator", {"Key": key, "KeyType": int("GroupId" not in body)})
            return request((found["Host"], found["Port"]), api, body)

        return with_retries(attempt, f"{api} of {key}")

    def topics(self):
        return sorted(one["Name"] for one in self.call("Metadata", Topics=None)["Topics"] if not one["Name"].startswith("__"))

    def describe(self, topic):
        return self.call("Metadata", Topics=[{"Name": topic}], AllowAutoTopicCreation=False)["Topics"][0]

    def partitions(self, topic):
        return range(len(self.describe(topic)["Partitions"]))

    def partition(self, topic, partition=0):
        def find():
            return [one for one in self.describe(topic)["Partitions"] if one["PartitionIndex"] == partition]

        return eventually(find, what=f"{topic}-{partition}")[0]

    def create_topic(self, topic, *configs, partitions=1, replicas=-1):
        """Each config is "option=value"."""
        entry = {"Name": topic, "NumPartitions": partitions, "ReplicationFactor": replicas, "Configs": config_entries(configs)}
        self.call("CreateTopics", Topics=[entry], TimeoutMs=TIMEOUT_MS)
        self.end(topic)

    def delete_topic(self, topic):
        self.call("DeleteTopics", TopicNames=[topic], TimeoutMs=TIMEOUT_MS)
        eventually(lambda: topic not in self.topics(), what=f"the deletion of {topic}")

    def set_partition_count(self, topic, count):
        self.call("CreatePartitions", Topics=[{"Name": topic, "Count": count, "Assignments": None}], TimeoutMs=TIMEOUT_MS)
        self.end(topic, count - 1)

    def config(self, topic):
        response = self.call("DescribeConfigs", Resources=[{"ResourceType": 2, "ResourceName": topic, "ConfigurationKeys": None}])
        return {one["Name"]: one["Value"] for one in response["Results"][0]["Configs"]}

    def alter(self, topic, *configs):
        resource = {"ResourceType": 2, "ResourceName": topic, "Configs": config_entries(configs)}
        self.call("IncrementalAlterConfigs", Resources=[resource])

    def elect_next(self, topic, partition=0):
        """Makes another replica the leader, and waits for it."""
        before = self.partition(topic, partition)
        replicas = sorted(before["ReplicaNodes"], key=lambda node: (node <= before["LeaderId"], node))
        assignment = {"Name": topic, "Partitions": [{"PartitionIndex": partition, "Replicas": replicas}]}
        self.call("AlterPartitionReassignments", Topics=[assignment], TimeoutMs=TIMEOUT_MS)

        def elect():
            if self.partition(topic, partition)["LeaderId"] == replicas[0]:
                return True
            self.call("ElectLeaders", TopicPartitions=[{"Topic": topic, "Partitions": [partition]}], TimeoutMs=TIMEOUT_MS)
            return False

        eventually(elect, what=f"broker {replicas[0]} to lead {topic}-{partition}", ignoring=BrokerError)

    def list_offset(self, topic, partition, timestamp, is_committed=False):
        topics = [{"Name": topic, "Partitions": [{"PartitionIndex": partition, "Timestamp": timestamp}]}]
        response = self.call_leader(topic, partition, "ListOffsets", ReplicaId=-1, IsolationLevel=is_committed, Topics=topics)
        return response["Topics"][0]["Partitions"][0]["Offset"]

    def start(self, topic, partition=0):
        return self.list_offset(topic, partition, -2)

    def end(self, topic, partition=0):
        return self.list_offset(topic, partition, -1)

    def stable_end(self, topic, partition=0):
        return self.list_offset(topic, partition, -1, is_committed=True)

    def delete_records(self, topic, before, partition=0):
        topics = [{"Name": topic, "Partitions": [{"PartitionIndex": partition, "Offset": before}]}]
        self.call_leader(topic, partition, "DeleteRecords", Topics=topics, TimeoutMs=TIMEOUT_MS)

    def append(self, topic, records, partition=0, transactional_id=None, **header):
        """Writes one batch of values or (key, value), and returns its offset. `header` has options of wire.batch()."""
        data = [{"Name": topic, "PartitionData": [{"Index": partition, "Records": wire.batch(map(encode, records), **header)}]}]
        body = {"TransactionalId": transactional_id, "Acks": -1, "TimeoutMs": TIMEOUT_MS, "TopicData": data}
        return self.call_leader(topic, partition, "Produce", **body)["Responses"][0]["PartitionResponses"][0]["BaseOffset"]

    def fetch(self, topic, partition, is_committed):
        """Yields the batches and the aborted transactions of each response, from the log start to the current end."""
        offset, end = self.start(topic, partition), self.list_offset(topic, partition, -1, is_committed)
        while offset < end:
            topics = [
                {"Topic": topic, "Partitions": [{"Partition": partition, "FetchOffset": offset, "PartitionMaxBytes": 2**24}]}
            ]
            response = self.call_leader(topic, partition, "Fetch", IsolationLevel=is_committed, Topics=topics)
            data = response["Responses"][0]["Partitions"][0]
            if not (batches := wire.batches(data["Records"])):
                return
            yield batches, data["AbortedTransactions"] or []
            offset = batches[-1].last_offset + 1

    def batches(self, topic, partition=0):
        """All wire.Batch of the partition, including markers and aborted ones."""
        return [batch for batches, _ in self.fetch(topic, partition, False) for batch in batches]

    def committed_batches(self, topic, partition=0):
        """Those that a read_committed consumer returns."""
        for batches, aborted in self.fetch(topic, partition, True):
            pending, aborting = sorted((one["FirstOffset"], one["ProducerId"]) for one in aborted), set()
            for batch in batches:
                while pending and pending[0][0] <= batch.last_offset:
                    aborting.add(pending.pop(0)[1])
                if batch.attributes & CONTROL:
                    if any(key == bytes(4) for _, _, key, _, _ in batch.records()):
                        aborting.discard(batch.producer_id)
                elif not (batch.attributes & TRANSACTIONAL and batch.producer_id in aborting):
                    yield batch

    def records(self, topic, partition=0):
        """The committed records, as text. Reads only uncompressed and gzip batches."""
        start = self.start(topic, partition)
        return [
            Record(offset, *(None if part is None else part.decode() for part in (key, value)))
            for batch in self.committed_batches(topic, partition)
            for offset, _, key, value, _ in batch.records()
            if offset >= start
        ]

    def values(self, topic, partition=0):
        return [record.value for record in self.records(topic, partition)]

    def commit(self, group, topic, offset, partition=0, metadata="", leader_epoch=-1):
        entry = {"CommittedOffset": offset, "CommittedMetadata": metadata, "CommittedLeaderEpoch": leader_epoch}
        topics = [{"Name": topic, "Partitions": [{"PartitionIndex": partition, **entry}]}]
        self.call_coordinator(group, "OffsetCommit", GroupId=group, Topics=topics)

    def committed(self, group, topic, partition=0):
        """The offset is -1 if there is no commit."""
        topics = [{"Name": topic, "PartitionIndexes": [partition]}]
        entry = self.call_coordinator(group, "OffsetFetch", GroupId=group, Topics=topics)["Topics"][0]["Partitions"][0]
        return Commit(entry["CommittedOffset"], entry["Metadata"], entry["CommittedLeaderEpoch"])


class Producer:
    """An idempotent producer. With a transactional ID, append() begins a transaction."""

    def __init__(self, client, transactional_id=None):
        self.client, self.transactional_id = client, transactional_id
        self.call = functools.partial(client.call_coordinator, transactional_id) if transactional_id else client.call
        response = self.call("InitProducerId", TransactionalId=transactional_id, TransactionTimeoutMs=900_000)
        self.id, self.epoch = response["ProducerId"], response["ProducerEpoch"]
        self.identity = {"TransactionalId": transactional_id, "ProducerId": self.id, "ProducerEpoch": self.epoch}
        self.sequences, self.open = collections.Counter(), {}

    def append(self, topic, records, partition=0, **header):
        if self.transactional_id:
            body = self.identity | {"Topics": [{"Name": topic, "Partitions": [partition]}]}
            self.call("AddPartitionsToTxn", **{f"V3AndBelow{name}": value for name, value in body.items()})
            header["attributes"] = TRANSACTIONAL
        header |= {"producer_id": self.id, "producer_epoch": self.epoch, "base_sequence": self.sequences[topic, partition]}
        self.open[topic, partition] = self.client.append(topic, records, partition, self.transactional_id, **header)
        self.sequences[topic, partition] += len(records)
        return self.open[topic, partition]

    def commit(self):
        self.finish(True)

    def abort(self):
        self.finish(False)

    def finish(self, is_committed):
        """Returns when the markers are readable, provided that nothing else writes to their partitions meanwhile."""
        ends = {place: self.client.end(*place) for place in self.open}
        self.call("EndTxn", **self.identity, Committed=is_committed)
        eventually(lambda: all(self.client.end(*place) > end for place, end in ends.items()), what="the transaction's markers")
        self.open.clear()
