"""Mirrors between real clusters, and a comparison of their logs that does not depend on `weir mirror verify`."""

import collections
import hashlib
import json
import re
import subprocess
import urllib.error
import urllib.request

from clients import CODECS, CORRUPT_MESSAGE, POLICY_VIOLATION, BrokerError, Client, Producer
from support.cluster import ClusterTest, retry
from support.waiting import WAIT_SECONDS, Failure, eventually

SMALL_COORDINATORS = ("offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1")
FAST_CLEANUP = (
    "log.cleaner.backoff.ms=200",
    "log.cleaner.min.compaction.lag.ms=0",
    "log.retention.check.interval.ms=200",
    "log.initial.task.delay.ms=0",
)
COMPACTED = ("cleanup.policy=compact", "segment.ms=50", "min.cleanable.dirty.ratio=0")
# For conditions that take seconds and are expensive to check.
SLOW_POLL_SECONDS = (0.1, 1)
CATALOG = "__weir_sql_catalog"

# `forks` has (offset, end of the original) for each partition, by topic.
Recovery = collections.namedtuple("Recovery", "number kind has_sql forks")


def wait(read, *expected, what=None):
    return retry(read, *expected, what=what, poll_seconds=SLOW_POLL_SECONDS)


def run_weir(client, *words):
    """Runs a command against a Weir node or cluster, and returns the completed process."""
    node = getattr(client.server, "members", [client.server])[0]
    command = [node.weir, *map(str, words), "-b", client.server.bootstrap]
    options = {"env": node.environment, "cwd": node.work, "timeout": WAIT_SECONDS}
    return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, **options)


def log_of(client, topic, partition=0):
    """The offsets of a partition, and a digest of each batch without its leader epoch."""
    return {
        "start": client.start(topic, partition),
        "end": client.end(topic, partition),
        "stable end": client.stable_end(topic, partition),
        "batches": [
            (batch.base_offset, hashlib.sha256(batch.data[:12] + batch.data[16:]).hexdigest()[:12])
            for batch in client.batches(topic, partition)
        ],
        "committed": [batch.base_offset for batch in client.committed_batches(topic, partition)],
    }


def wait_until_equal(source, target, *topics):
    def differences(*place):
        ends = source.end(*place), target.end(*place)
        if ends[0] != ends[1]:
            return {"end": ends}
        original, copy = log_of(source, *place), log_of(target, *place)
        return {name: (original[name], copy[name]) for name in original if original[name] != copy[name]}

    for place in [(topic, partition) for topic in topics for partition in source.partitions(topic)]:
        wait(lambda place=place: differences(*place), {}, what=f"the source and the copy of {place} to be equal")


def write_every_kind(client, topic, partition=0):
    """Batches of every codec, and interleaved transactions of which one is aborted."""
    idempotent, committing, aborting = Producer(client), Producer(client, "committing"), Producer(client, "aborting")
    aborting.append(topic, [("a", "aborted")], partition)
    committing.append(topic, [("c", "committed")], partition, codec="gzip")
    for codec in CODECS:
        idempotent.append(topic, [(codec, "größe\r\n"), ("tombstone", None), ("", "")], partition, codec=codec)
    aborting.abort()
    client.append(topic, [("p", "without a producer ID")], partition)
    committing.commit()


def write_with_ids_of(producers, client, topic):
    """Writes the batches that these producers of another cluster would begin with."""
    for producer in producers:
        client.append(topic, ["copied"], producer_id=producer.id, producer_epoch=producer.epoch, base_sequence=0)


def wait_until_writable(client, topic, partition=0):
    """A broker learns of a promotion after the controller. The error for a corrupt batch shows that it has."""

    def error_code():
        try:
            client.append(topic, [("key", "corrupt")], partition, crc=0)
        except BrokerError as error:
            return error.code

    eventually(error_code, CORRUPT_MESSAGE, what=f"{topic} to be writable")


def compact(client, topic, is_done):
    """Rolls the segments of a topic with the options COMPACTED until is_done() is true."""

    def roll():
        client.append(topic, [("filler", "")])
        return is_done()

    wait(roll, what=f"the compaction of {topic}")


def table_of(client, topic):
    newest = {record.key: record.value for record in client.records(topic)}
    return {key: value for key, value in newest.items() if value is not None}


def sql_topics(client):
    """The IDs of the topics of the catalog and the jobs."""
    topics = client.call("Metadata", Topics=None)["Topics"]
    return {one["Name"]: one["TopicId"] for one in topics if re.fullmatch(r"__weir_sql_(catalog|job_\d+)", one["Name"])}


def recoveries(client):
    """The records of promotions, oldest first, as docs/formats/recovery.md describes them."""
    resource = {"ResourceType": 4, "ResourceName": "", "ConfigurationKeys": ["weir.recovery.state"]}
    entries = {one["Name"]: one["Value"] for one in client.call("DescribeConfigs", Resources=[resource])["Results"][0]["Configs"]}
    found = []
    for key in filter(re.compile(r"weir\.recovery\.state\.[^.]+").fullmatch, entries):
        header = dict(line.split("=", 1) for line in entries[key].splitlines())
        forks = {
            re.match("name=(.*)", topic)[1]: [tuple(map(int, one)) for one in re.findall(r"at=(\d+).*end=(-?\d+)", topic)]
            for topic in entries[f"{key}.forks.000000"].strip().split("\n\n")
        }
        found.append(Recovery(int(header["number"]), ("clean", "forced")[int(header["kind"])], header["sql"] == "1", forks))
    return sorted(found)


def registry(client, path, body=None, method=None):
    data = body and json.dumps(body).encode()
    request = urllib.request.Request(
        f"{client.server.url}/registry{path}", data, {"Content-Type": "application/json"}, method=method
    )
    try:
        with urllib.request.urlopen(request) as response:
            return json.load(response)
    except urllib.error.HTTPError as error:
        return json.load(error)


def register(client, subject, kind):
    return registry(client, f"/subjects/{subject}/versions", {"schema": json.dumps(kind)})


class Mirror:
    """The commands for one mirror. `source` and `target` are Clients."""

    def __init__(self, source, target, name="old"):
        self.source, self.target, self.name = source, target, name

    def run(self, verb, *options):
        return run_weir(self.target, "mirror", verb, self.name, *options)

    def command(self, verb, *options):
        """Must succeed. Returns the standard output."""
        done = self.run(verb, *options)
        if done.returncode != 0:
            raise Failure(f"weir mirror {verb} exited with {done.returncode}: {done.stdout}{done.stderr}")
        return done.stdout

    def fails(self, text, verb, *options):
        done = self.run(verb, *options)
        if done.returncode == 0 or text not in done.stderr:
            raise Failure(f"weir mirror {verb} did not fail with {text!r}: {done.stdout}{done.stderr}")

    def create(self, *options, address=None):
        self.command("create", "--from", address or self.source.server.bootstrap, *options)
        return self

    def status(self):
        done = self.run("status", "--json")
        if not done.stdout:
            raise Failure(f"weir mirror status: {done.stderr}")
        return json.loads(done.stdout)

    def partition_status(self, topic, partition=0):
        return wait(lambda: [one for one in self.status()["topics"] if one["topic"] == topic])[0]["partitions"][partition]

    def wait_for_error(self, topic, pattern):
        """Waits for an error of the first partition that matches the regular expression."""
        wait(lambda: re.search(pattern, self.partition_status(topic)["error"] or ""), what=f"the error {pattern!r} of {topic}")

    def pause(self):
        """Returns when the single node of the target fetches nothing more."""
        self.command("pause")
        self.target.server.restart()

    def promote(self, *options):
        """Returns the result when every leader accepts writes."""
        result = json.loads(self.command("promote", "--json", *options))
        for topic in result["topics"]:
            for partition in self.target.partitions(topic):
                wait_until_writable(self.target, topic, partition)
        return result

    def wait_for_text(self, *texts):
        """Waits until the status for people contains all of these."""
        wait(lambda: all(map(self.log_tail().__contains__, texts)), what=lambda: f"{texts} in {self.log_tail()}")

    def wait_until_equal(self, *topics):
        wait_until_equal(self.source, self.target, *topics)

    def log_tail(self):
        done = self.run("status")
        return done.stdout + done.stderr


class MirrorTest(ClusterTest):
    def start_weir(self, *overrides, nodes=1, **options):
        """A Client, whose `server` is a Node or a Cluster."""
        overrides = (*SMALL_COORDINATORS, *overrides)
        return Client(self.start_node(*overrides, **options) if nodes == 1 else self.start_cluster(nodes, *overrides))

    def create_mirror(self, source, target, *options, name="old", address=None):
        return self.show_log_on_failure(Mirror(source, target, name).create(*options, address=address))

    def assert_stored(self, producer, topic):
        """The broker acknowledges a batch that it takes for a duplicate, but does not store it."""
        end, value = producer.client.end(topic), f"record {producer.sequences[topic, 0]} of producer {producer.id}"
        self.assertEqual(producer.append(topic, [value]), end)
        wait(lambda: producer.client.records(topic)[-1], (end, None, value))

    def assert_rejected(self, write, *arguments):
        """Returns the response as text."""
        with self.assertRaises(BrokerError) as raised:
            write(*arguments)
        self.assertEqual(raised.exception.code, POLICY_VIOLATION, raised.exception)
        return str(raised.exception)
