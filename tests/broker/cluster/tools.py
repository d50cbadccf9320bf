"""Runs Apache Kafka's command-line tools and parses their output."""

import re
import subprocess

from harness import PEER
from support.waiting import WAIT_SECONDS


def tool(name, *words):
    """Returns the tool's output. The tool must succeed."""
    line = [PEER, "tool", name, *map(str, words)]
    done = subprocess.run(
        line,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=WAIT_SECONDS,
        check=False,
    )
    assert done.returncode == 0, f"{name} {' '.join(line[3:])} exited {done.returncode}: {done.stdout[-1500:]}"
    return done.stdout


def partitions(described):
    """Parses TopicCommand's description into {(topic, partition): (leader, replicas, ISR)}."""
    found = {}
    for line in described.splitlines():
        match = re.search(r"Topic: (\S+)\s+Partition: (\d+)\s+Leader: (\S+)\s+Replicas: (\S*)\s+Isr: (\S*)", line)
        if match:
            topic, partition, leader, replicas, in_sync = match.groups()
            found[topic, int(partition)] = (ids(leader)[0], ids(replicas), sorted(ids(in_sync)))
    return found


def ids(text):
    return [int(one) if one.isdigit() else None for one in text.split(",")]


def roles(described):
    """Parses MetadataQuorumCommand's replication status into {node: Leader, Follower or Observer}."""
    return {int(line.split()[0]): line.split()[-1] for line in described.splitlines() if line[:1].isdigit()}
