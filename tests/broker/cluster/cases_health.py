"""A full disk, a lost quorum and consumers that retention overtakes, and what the operator's tools say about them."""

import json
import os
import shutil
import subprocess
import time
import urllib.request
from functools import partial

import load
import pages
from cases import case
from harness import Skip
from nodes import WeirCluster
from secure import SecureCluster
from support.server import weir_program
from support.waiting import WAIT_SECONDS, eventually

DISK_BYTES = 96 << 20  # its reserve is an eighth
LEFT_BYTES = 6 << 20
DAY_MS = 86_400_000
WARNINGS_MAX = 50
ACTIVE_CONTROLLERS = "kafka_controller_kafkacontroller_activecontrollercount"
CONTROLLER_ID = "kafka_server_metadataloader_currentcontrollerid"


def mount_small_disk(path):
    os.makedirs(path, mode=0o700)
    line = ["mount", "-t", "tmpfs", "-o", f"size={DISK_BYTES},mode=700", "tmpfs", path]
    done = subprocess.run(line, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Skip(f"mounting a file system needs root: {done.stderr}")


class SmallDisk(WeirCluster):
    """The last node has a small file system. Followers never lag long enough to leave the ISR for that reason."""

    options = ("--override", "replica.lag.time.max.ms=3600000", "--override", "offsets.topic.num.partitions=3")

    def __init__(self, folder, is_short):
        super().__init__(folder, is_short)
        self.disk = self.nodes[2].data
        mount_small_disk(self.disk)

    def end(self):
        super().end()
        subprocess.run(["umount", "--lazy", self.disk], check=True)


class SecureSmallDisk(SecureCluster):
    """The first node, which uses TLS, has a small file system."""

    def __init__(self, folder, is_short):
        super().__init__(folder, is_short)
        self.disk = self.nodes[0].data
        try:
            mount_small_disk(self.disk)
        except Skip:
            super().end()
            raise

    def end(self):
        super().end()
        subprocess.run(["umount", "--lazy", self.disk], check=True)


def attempt(cluster, *words, text=""):
    """Runs a weir command that may fail."""
    line = [weir_program(), *map(str, words), *cluster.way()]
    return subprocess.run(line, input=text, capture_output=True, text=True, timeout=WAIT_SECONDS, check=False)


def problems(cluster):
    """The doctor's warnings and errors, without those about the machine that runs the test."""
    findings = [json.loads(line) for line in attempt(cluster, "doctor", "--json").stdout.splitlines()]
    assert findings, "weir doctor printed nothing"
    lines = [f"{one['severity']} {one['about']}: {one['what']}" for one in findings if one["severity"] != "ok"]
    return [line for line in lines if "(pid " not in line and not line.endswith(" %)")]


def finds(cluster, *parts):
    return any(all(part in line for part in parts) for line in problems(cluster))


def metrics(node):
    with urllib.request.urlopen(f"http://{node.host}:{node.port + pages.PORT}/metrics", timeout=WAIT_SECONDS) as response:
        return dict(line.rsplit(" ", 1) for line in response.read().decode().splitlines() if not line.startswith("#"))


def broker_of(cluster, node):
    return next(broker for broker in cluster.picture()["brokers"] if broker["id"] == node.id)


@case(made=SecureSmallDisk)
def a_tls_node_starts_on_a_full_disk(cluster, _is_short):
    """A node with generated certificates restarts without free space, and its owner's commands show its network address."""
    node = cluster.nodes[0]
    cluster.start(node)
    eventually(lambda: attempt(cluster, "topic", "create", "kept").returncode == 0, what="the node serves")
    assert attempt(cluster, "produce", "kept", text="one\n").returncode == 0
    cluster.stop(node)
    with open(os.path.join(cluster.disk, "filler"), "wb") as file:
        os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(cluster.disk).free)
    cluster.start(node)
    eventually(lambda: attempt(cluster, "consume", "kept", "--max", 1).stdout == "one\n", what="the node serves its records")
    status = cluster.weir("cluster")
    assert f":{node.port} " in status and "owner.sock" not in status, status
    missing = attempt(cluster, "topic", "describe", "absent").stderr
    assert "does not exist on the local node" in missing, missing


@case(made=SmallDisk, seconds=20)
def one_of_three_disks_is_full(cluster, _is_short):
    """A node with a full disk leads nothing and delays no write, and it catches up when there is space."""
    cluster.start()
    writing = load.begin_writing(cluster, 3)
    cluster.weir("consume", "numbers", "--group", "readers", "--max", 1)
    cluster.weir("cluster", "wait")
    node = cluster.nodes[2]
    cluster.weir("cluster", "balance", "--yes")
    eventually(lambda: broker_of(cluster, node)["leads"] > 0, what="the node leads partitions")
    log = os.path.join(node.folder, "log")
    logged = os.path.getsize(log)

    ballast = os.path.join(cluster.disk, "ballast")
    with open(ballast, "wb") as file:
        os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(cluster.disk).free - LEFT_BYTES)
    eventually(lambda: broker_of(cluster, node)["leads"] == 0, what="the node leads nothing")
    writing.await_progress()
    cluster.weir("consume", "numbers", "--group", "readers", "--max", 1)
    load.make_topic(cluster.bootstrap(), "later", 3)
    balanced = cluster.weir("cluster", "balance", "--yes")
    assert "out of disk space" in balanced and "are balanced" not in balanced, balanced
    load.write(cluster.bootstrap(), "later", 10, 3)
    cluster.weir("topic", "delete-records", "later", "--before", "end")
    described = broker_of(cluster, node)
    assert described["leads"] == 0 and described["log_dirs"][0]["full"], described
    assert [value for name, value in metrics(node).items() if name.startswith("weir_disk_full")] == ["1"]
    assert finds(cluster, f"error broker {node.id}", "writes are rejected"), problems(cluster)
    with open(log, encoding="utf-8") as file:
        file.seek(logged)
        warnings = [line for line in file if "WARN" in line or "ERROR" in line]
    assert 0 < len(warnings) < WARNINGS_MAX, warnings[:WARNINGS_MAX]

    os.remove(ballast)
    cluster.weir("cluster", "wait")
    eventually(lambda: "are balanced" in cluster.weir("cluster", "balance", "--yes"), what="all preferred leaders are elected")
    eventually(lambda: broker_of(cluster, node)["leads"] > 0, what="the node leads again")
    writing.await_progress()
    writing.finish()


def lose_quorum(cluster, keeps_controller):
    cluster.start()
    cluster.weir("topic", "create", "orders", "--partitions", 3)
    eventually(lambda: not problems(cluster), what="the doctor finds no problem")
    controller = cluster.picture()["controller"]
    leader = next(node for node in cluster.nodes if node.id == controller)
    first, other = (node for node in cluster.nodes if node is not leader)
    survivor, second = (leader, other) if keeps_controller else (other, leader)

    cluster.kill(first)
    eventually(partial(finds, cluster, f"node {first.id}", "cannot survive another failure"), what="the doctor misses a voter")
    cluster.kill(second)
    eventually(lambda: metrics(survivor)[CONTROLLER_ID] == "-1", what="the metrics show no controller")
    found = metrics(survivor)
    assert found[ACTIVE_CONTROLLERS] == "0" and "kafka_controller_kafkacontroller_offlinepartitionscount" not in found
    return survivor, first


@case(made=WeirCluster, seconds=15)
def lost_quorum_is_reported(cluster, _is_short):
    """Metrics and the doctor report a quorum without margin, and its loss on the former controller."""
    lose_quorum(cluster, keeps_controller=True)
    done = attempt(cluster, "doctor", "--all")
    assert done.returncode == 1 and done.stdout.startswith("error    cluster: no active controller"), done
    assert "have a leader" not in done.stdout, done.stdout


@case(made=WeirCluster, smoke=False)
def lost_quorum_is_reported_by_a_follower(cluster, _is_short):
    """A surviving follower does not name the dead controller, and `weir cluster` fails until the quorum returns."""
    survivor, stopped = lose_quorum(cluster, keeps_controller=False)
    done = attempt(cluster, "cluster", "--json")
    picture = json.loads(done.stdout)
    assert done.returncode == 1 and not picture["quorum"] and "no active controller" in done.stderr, done
    assert [broker["id"] for broker in picture["brokers"] if broker["reachable"]] == [survivor.id], picture
    cluster.start(stopped)
    eventually(lambda: attempt(cluster, "cluster").returncode == 0, what="the quorum returns")
    eventually(lambda: metrics(survivor)[CONTROLLER_ID] != "-1", what="the metrics show a controller")


@case(made=SecureCluster, smoke=False)
def default_secure_cluster_has_no_warning(cluster, _is_short):
    """The doctor finds nothing wrong with three secure nodes, except that a topic has only one replica."""
    cluster.begin()
    cluster.weir("topic", "create", "default")
    for replicas in (1, 2):
        cluster.weir("topic", "create", f"with{replicas}", "--replicas", replicas)
    cluster.weir("cluster", "wait")
    found = problems(cluster)
    assert len(found) == 1 and "only one replica" in found[0] and found[0].endswith(": with1"), found


@case(made=WeirCluster, smoke=False)
def retention_overtakes_consumers(cluster, _is_short):
    """The doctor names a group and a view whose unread records are near a retention limit, and then deleted."""
    node = cluster.nodes[0]
    cluster.start(node)

    def produce(count, age_ms):
        record = json.dumps({"value": '{"n":1}', "timestamp": int(time.time() * 1000) - age_ms})
        done = attempt(cluster, "produce", "clicks", "--input", "json", text=f"{record}\n" * count)
        assert done.returncode == 0, done

    def sql(statement):
        url = f"http://{node.host}:{node.port + pages.PORT}/sql"
        urllib.request.urlopen(url, statement.encode(), timeout=WAIT_SECONDS).close()

    def view_offsets():
        objects = pages.ask(node, None, "GET", "/views")[1]["objects"]
        return [row["offset"] for one in objects for row in one.get("offsets", ())]

    def warns_both(*parts):
        lines = [line for line in problems(cluster) if all(part in line for part in parts)]
        return sorted(line.split(":")[0] for line in lines) == ["warning group readers", "warning materialized view total"]

    cluster.weir("topic", "create", "clicks", "--partitions", 1)
    cluster.weir("config", "set", "topic", "clicks", f"retention.ms={7 * DAY_MS}")
    produce(5, 0)
    cluster.weir("consume", "clicks", "--group", "readers", "--max", 5)
    sql("CREATE SOURCE clicks (n integer) WITH (topic = 'clicks'); CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM clicks")
    eventually(lambda: view_offsets() == [5], what="the view has read the topic")
    sql("ALTER MATERIALIZED VIEW total PAUSE")
    cluster.weir("topic", "delete-records", "clicks", "--before", 5)
    produce(100, 6 * DAY_MS)
    eventually(partial(warns_both, "100 records older than 80% of retention.ms"), what="the time limit is near")
    cluster.weir("config", "set", "topic", "clicks", "retention.ms=-1")
    assert not finds(cluster, "retention"), problems(cluster)
    cluster.weir("topic", "delete-records", "clicks", "--before", 45)
    assert warns_both("has deleted 40 records of topic clicks"), problems(cluster)

    done = attempt(cluster, "consume", "clicks", "--until", 20)
    assert (done.returncode, done.stdout) == (0, "") and "is not after the log start offset 45" in done.stderr, done

    cluster.weir("consume", "clicks", "--group", "slow", "--max", 1)
    cluster.weir("config", "set", "topic", "clicks", "retention.bytes=100")
    assert finds(cluster, "group slow", "retention.bytes=100"), problems(cluster)
