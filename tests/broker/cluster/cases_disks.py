"""One of a node's disks fails while it is running, or all disks fill up."""

import json
import os
import shutil
import subprocess
import urllib.error
import urllib.request

import load
import pages
from cases import case
from cases_health import LEFT_BYTES, attempt, metrics, mount_small_disk
from nodes import WeirCluster
from power import PoweredCluster
from support.waiting import WAIT_SECONDS, eventually

PARTITIONS = 12
OBJECTS = """
CREATE SOURCE readings (sensor int) WITH (topic = 'readings');
CREATE MATERIALIZED VIEW paused AS SELECT sensor, count(*) FROM readings GROUP BY sensor;
CREATE MATERIALIZED VIEW dropped AS SELECT sensor, max(sensor) FROM readings GROUP BY sensor;
CREATE MATERIALIZED VIEW kept AS SELECT sensor, min(sensor) FROM readings GROUP BY sensor;
CREATE SINK copies FROM readings;
CREATE TABLE notes (id int PRIMARY KEY);
"""
SENSORS = 2000


class TwoDirectories(PoweredCluster):
    """The last node stores its metadata outside the disk that will fail."""

    def command(self, node):
        line = super().command(node)
        if node is self.nodes[2]:
            at = line.index("--data-dir")  # it would take precedence over log.dirs
            line[at : at + 2] = ["--override", f"log.dirs={os.path.join(node.folder, 'first')},{node.data}"]
        return line


def leads(cluster, node_id):
    return next(broker["leads"] for broker in cluster.picture()["brokers"] if broker["id"] == node_id)


@case(made=TwoDirectories, smoke=False)
def one_of_two_disks_fails(cluster, is_short):
    """The partitions of the failed disk fail over to other nodes, and no acknowledged record is lost."""
    cluster.start()
    load.make_topic(cluster.bootstrap(), "numbers", PARTITIONS)
    load.await_copies(cluster.bootstrap(), "numbers")
    writing = load.Load(cluster.bootstrap(), "numbers", PARTITIONS)
    writing.start()
    writing.await_progress()
    node = cluster.nodes[2]
    node_id = node.id
    before = leads(cluster, node_id)
    cluster.disks[node].cut_power()
    eventually(lambda: leads(cluster, node_id) < before, what="the disk's partitions fail over")
    assert node.is_alive(), f"the node exited after one of its two disks failed: {node.log_tail()}"
    writing.await_progress()
    writing.finish()


class SmallDisks(WeirCluster):
    """Each node has a small file system."""

    options = ("--override", "offsets.topic.num.partitions=2", "--override", "transaction.state.log.num.partitions=2")

    def __init__(self, folder, is_short):
        super().__init__(folder, is_short)
        for node in self.nodes:
            mount_small_disk(node.data)

    def end(self):
        super().end()
        for node in self.nodes:
            subprocess.run(["umount", "--lazy", node.data], check=True)


def post(node, path, body):
    """The status and the body of the response."""
    request = urllib.request.Request(f"http://{node.host}:{node.port + pages.PORT}{path}", body.encode())
    if path != "/sql":
        request.add_header("Content-Type", "application/json")
    try:
        with urllib.request.urlopen(request, timeout=WAIT_SECONDS) as response:
            return response.status, json.load(response)
    except urllib.error.HTTPError as error:
        return error.code, json.load(error)


def sql(node, text):
    status, body = post(node, "/sql", text)
    assert status == 200, f"{text}: {body}"
    return body["results"][-1]


def register(node, subject):
    schema = {"type": "record", "name": subject, "fields": []}
    return post(node, f"/registry/subjects/{subject}/versions", json.dumps({"schema": json.dumps(schema)}))


def is_full(node):
    return [value for name, value in metrics(node).items() if name.startswith("weir_disk_full")] == ["1"]


def manage_objects_on_full_disks(cluster):
    nodes = [node for node in cluster.nodes if node.is_alive()]
    node = nodes[0]

    def produce(first):
        lines = "".join(json.dumps({"sensor": first + number}) + "\n" for number in range(SENSORS))
        assert attempt(cluster, "produce", "readings", text=lines).returncode == 0

    def await_rows(view, count):
        eventually(lambda: sql(node, f"SELECT count(*) FROM {view}")["rows"], [[count]], ignoring=AssertionError)

    cluster.weir("topic", "create", "readings", "--partitions", 1)
    sql(node, OBJECTS)
    assert register(node, "before")[0] == 200
    produce(0)
    await_rows("kept", SENSORS)
    sql(node, "ALTER SINK copies PAUSE")
    produce(SENSORS)
    await_rows("kept", 2 * SENSORS)
    for one in nodes:
        with open(os.path.join(one.data, "ballast"), "wb") as file:
            os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(one.data).free - 3 * LEFT_BYTES // 2)
    eventually(lambda: all(map(is_full, nodes)), what="all disks are at their reserve")

    sql(node, "ALTER SINK copies RESUME")  # it has rows that it cannot write
    status, body = register(node, "during")
    assert status == 500 and "the disk of log directory" in body["message"], body
    for statement in (
        "ALTER MATERIALIZED VIEW paused PAUSE",
        "DROP MATERIALIZED VIEW dropped",
        "ALTER SINK copies PAUSE",
        "ALTER SINK copies RESUME",
        "DROP SINK copies",
        "DROP TABLE notes",
    ):
        result = sql(nodes[-1], statement)
        assert "has not applied" not in json.dumps(result), f"{statement}: {result}"

    for one in nodes:
        os.remove(os.path.join(one.data, "ballast"))
    eventually(lambda: not any(map(is_full, nodes)), what="the disks have space")
    produce(2 * SENSORS)
    sql(node, "ALTER MATERIALIZED VIEW paused RESUME")
    await_rows("paused", 3 * SENSORS)
    await_rows("kept", 3 * SENSORS)
    assert register(node, "after")[0] == 200


@case(made=SmallDisks, seconds=25)
def all_disks_are_full(cluster, _is_short):
    """With every disk at its reserve, DROP and PAUSE take effect, and the schema registry names the disk."""
    cluster.start()
    manage_objects_on_full_disks(cluster)


@case(made=SmallDisks, smoke=False)
def the_only_disk_is_full(cluster, _is_short):
    """On a single node at its reserve, DROP and PAUSE take effect, and the schema registry names the disk."""
    cluster.start(cluster.nodes[0])
    manage_objects_on_full_disks(cluster)
