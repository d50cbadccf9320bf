"""Nodes and clusters whose bucket is a directory, and the offsets that show what has been tiered."""

import contextlib
import functools
import glob
import json
import struct
import subprocess
import urllib.request
from pathlib import Path
from typing import NamedTuple

from broker.crash.protocol import Connection, Gone
from support.cluster import ClusterTest, Members
from support.node import temporary_directory
from support.waiting import WAIT_SECONDS, Failure, eventually

TOPIC = "events"
LATEST, EARLIEST, MAX_TIMESTAMP, EARLIEST_LOCAL, LATEST_TIERED, EARLIEST_PENDING = -1, -2, -3, -4, -5, -6
SHORT_INTERVALS = (
    "remote.log.manager.task.interval.ms=100",
    "weir.tier.roll.ms=100",
    "log.retention.check.interval.ms=100",
    "log.initial.task.delay.ms=0",
    "log.segment.delete.delay.ms=0",
)
retry = functools.partial(eventually, ignoring=(OSError, Failure, Gone))


class Marks(NamedTuple):
    """The responses to ListOffsets -2, -4, -5, -6 and -1."""

    start: int
    local_start: int
    last_tiered: int
    first_pending: int
    end: int


class Bucket:
    """Nodes reach the directory `path` through a symbolic link, so that a test can make it unavailable."""

    def __init__(self, work):
        self.path, self.link = Path(work, "objects"), Path(work, "bucket")
        self.path.mkdir()
        self.link.symlink_to(self.path)
        self.url = f"file://{self.link}"
        self.overrides = (f"weir.tier.url={self.url}", *SHORT_INTERVALS)

    def set_available(self, is_available):
        replacement = self.link.with_suffix(".new")
        replacement.symlink_to(self.path if is_available else self.link)
        replacement.replace(self.link)

    def segments(self):
        """The paths of the segment objects, by partition and offset. Path.glob() fails if a directory disappears."""
        return sorted(self.path / name for name in glob.glob("*/*/*/*.segment", root_dir=self.path))


def live_nodes(target):
    """Here and below, `target` is a Node or a Cluster."""
    return target.all_live() if isinstance(target, Members) else [target]


def connect(node):
    return contextlib.closing(Connection(node.port))


def compact_string(text):
    return bytes([len(text) + 1]) + text.encode()


def list_offset(node, topic, timestamp, partition=0, replica=-1):
    """(error code, offset) from ListOffsets version 11."""
    head = struct.pack(">xibb", replica, 0, 2) + compact_string(topic)
    with connect(node) as connection:
        response = connection.call(2, 11, head + struct.pack(">biiqxxix", 2, partition, -1, timestamp, WAIT_SECONDS * 1000))
    return response.take(f"{12 + len(topic)}xh8xq")


def leader(target, topic, partition=0):
    def find():
        return next((node for node in live_nodes(target) if list_offset(node, topic, LATEST, partition)[0] == 0), None)

    return retry(find, what=f"a leader of {topic}-{partition}")


def offset_at(target, topic, timestamp, partition=0):
    def offsets():
        responses = [list_offset(node, topic, timestamp, partition) for node in live_nodes(target)]
        return [offset for error, offset in responses if error == 0]

    return retry(offsets, what=f"ListOffsets {timestamp} of {topic}-{partition}")[0]


def marks(target, topic, partition=0):
    timestamps = (EARLIEST, EARLIEST_LOCAL, LATEST_TIERED, EARLIEST_PENDING, LATEST)
    return Marks(*(offset_at(target, topic, timestamp, partition) for timestamp in timestamps))


def wait_until_tiered(target, topic, partitions=1, mark=EARLIEST_LOCAL):
    """Waits until the leaders have uploaded all records so far and, unless mark=EARLIEST_PENDING, deleted their local copies."""

    def wait_for(partition):
        end = offset_at(target, topic, LATEST, partition)
        eventually(
            lambda: max(offset_at(target, topic, mark, partition), 0) >= end,
            what=lambda: f"{topic}-{partition} to be tiered: {marks(target, topic, partition)}",
        )

    for partition in range(partitions):
        wait_for(partition)


def config_arguments(configs):
    options = dict(config.split("=", 1) for config in configs)
    return [word for name, value in options.items() for word in ("--config", f"{name}={value}")]


def create_tiered_topic(target, topic, *configs, partitions=1, replicas=None):
    """Each config is "option=value". By default, a segment is deleted locally as soon as it is uploaded."""
    nodes = live_nodes(target)
    sizes = ["--partitions", str(partitions), "--replicas", str(replicas or min(len(nodes), 3))]
    configs = ["remote.storage.enable=true", "local.retention.bytes=0", *configs]
    nodes[0].command("topic", "create", topic, *sizes, *config_arguments(configs))
    for partition in range(partitions):
        leader(target, topic, partition)


def alter_topic(target, topic, *configs):
    live_nodes(target)[0].command("topic", "alter", topic, *config_arguments(configs))


def metric(node, name):
    """The sum over all labels."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(node.url + "/metrics", timeout=WAIT_SECONDS) as page:
        rows = [line for line in page.read().decode().splitlines() if line.startswith((name + " ", name + "{"))]
    if not rows:
        raise Failure(f"the node has no metric {name}")
    return sum(float(row.split()[-1]) for row in rows)


def doctor(node):
    command = [node.weir, "doctor", "--json", "-b", node.bootstrap]
    done = subprocess.run(command, capture_output=True, text=True, env=node.environment, timeout=WAIT_SECONDS, check=False)
    return [json.loads(line) for line in done.stdout.splitlines()]


def wait_for_finding(node, text):
    return eventually(
        lambda: next((one for one in doctor(node) if text in one["what"]), None), what=lambda: f"{text!r} in {doctor(node)}"
    )


class TierTest(ClusterTest):
    def setUp(self):
        self.bucket = self.new_bucket()

    def new_bucket(self):
        return Bucket(self.enterContext(temporary_directory()))

    def start_tiered_node(self, *overrides):
        return self.start_node(*self.bucket.overrides, *overrides)

    def start_tiered_cluster(self, count=3, *overrides):
        return self.start_cluster(count, *self.bucket.overrides, *overrides)
