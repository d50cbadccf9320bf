"""Share groups across Apache Kafka and Weir brokers, with partitions, share state and coordinators on both."""

import os
import subprocess
import threading
import time

import load
from apache import MixedCluster
from cases import case
from cases_apache import spread, spread_coordinators
from programs import Clients
from support.waiting import eventually

from tools import tool

PARTITIONS = 2  # one led by each


class Member(threading.Thread):
    """A share group member that accepts every record."""

    def __init__(self, cluster, clients, group, topic):
        super().__init__(daemon=True)
        self.group, self.got, self.done, self.wrong = group, set(), set(), []
        classes, libs = clients.get("shares")
        line = ["java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx128m", "-cp", f"{classes}:{libs}/*", "Shares"]
        with open(os.path.join(cluster.folder, f"{group}.log"), "wb") as log:
            self.process = subprocess.Popen(
                [*line, cluster.bootstrap(), group, topic, "0", "follow"],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=log,
                text=True,
            )
        self.start()

    def run(self):
        for line in self.process.stdout:
            what, *record = line.split()
            record = tuple(map(int, record))
            if what == "done":
                self.done.add(record)
            elif record in self.done:
                self.wrong.append(record)
            else:
                self.got.add(record)

    def await_all(self, records):
        def missing():
            assert self.process.poll() is None, f"the member of {self.group} exited"
            return records - self.got

        eventually(missing, set(), what=f"{self.group} receives all records")
        assert not self.wrong, f"{self.group} received {len(self.wrong)} accepted records again: {self.wrong[:5]}"

    def end(self):
        self.process.kill()
        self.process.wait()
        self.join()


@case(made=MixedCluster, smoke=False)
def shares_beside_kafka(cluster, _):
    """Share groups with a coordinator on each kind of broker, killed in turn: all records arrive, none after acceptance."""
    cluster.begin()
    spread_coordinators(cluster)
    spread(cluster, "shared", PARTITIONS)
    groups, at = ["group0", "group1"], ["--bootstrap-server", cluster.kafka.address]
    for group in groups:  # the names hash to different coordinators
        about = ["--entity-type", "groups", "--entity-name", group]
        tool("ConfigCommand", *at, "--alter", *about, "--add-config", "share.auto.offset.reset=earliest")
    writing = load.Load(cluster.bootstrap(), "shared", PARTITIONS)
    writing.start()
    clients = Clients(cluster.folder)
    members = [Member(cluster, clients, group, "shared") for group in groups]

    def await_written():
        written = {(partition, number) for partition, end in enumerate(writing.acknowledged) for number in range(end)}
        for member in members:
            member.await_all(written)

    try:
        await_written()
        for end in cluster.kill, cluster.stop:
            for node in cluster.guest, cluster.kafka:
                for topic in "shared", "__share_group_state", "__consumer_offsets":
                    load.await_copies(cluster.bootstrap(), topic, 2)
                end(node)
                began = time.monotonic()
                writing.await_progress()
                await_written()
                kind = "Weir" if node is cluster.guest else "Kafka"
                print(f"    {kind}, {end.__name__}: both groups resume after {time.monotonic() - began:.1f} s", flush=True)
                cluster.start(node)
        writing.stop()
        await_written()
    finally:
        for member in members:
            member.end()
