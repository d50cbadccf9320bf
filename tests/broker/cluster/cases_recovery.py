"""Leaderless partitions, removed nodes, and shutdown without a quorum."""

import json
import os
import shutil
from pathlib import Path

import load
from cases import case
from cases_growth import join, voters
from cases_health import attempt, finds
from cases_restarts import create_topic, start
from cases_seeds import DedicatedCluster
from cases_views import await_answer
from nodes import WeirCluster
from power import PoweredCluster
from support.waiting import WAIT_SECONDS, eventually

PARTITIONS = 6
RECORDS = 10
INTERNAL_PARTITIONS = 2


def partitions_of(node, topic):
    return node.call("Metadata", 1, {"Topics": [{"Name": topic}]})["Topics"][0]["Partitions"]


def count_records(cluster, topic):
    return len(attempt(cluster, "consume", topic).stdout.splitlines())


def leaderless(cluster):
    return json.loads(cluster.weir("cluster", "elect", "--dry-run", "--json"))["partitions"]


@case(made=PoweredCluster, seconds=7)
def two_of_three_return_after_a_power_failure(cluster, _):
    """Flushed topics get leaders automatically and lose nothing. weir cluster elect recovers the other topics."""
    start(cluster, INTERNAL_PARTITIONS)
    returning = cluster.nodes[:2]
    load.make_topic(cluster.bootstrap(), "flushed", PARTITIONS)
    load.await_copies(cluster.bootstrap(), "flushed")
    load.write(cluster.bootstrap(), "flushed", RECORDS, PARTITIONS)
    load.make_topic(cluster.bootstrap(), "unflushed", PARTITIONS, **{"weir.flush.on.ack": "false"})
    load.await_copies(cluster.bootstrap(), "unflushed")
    cluster.weir("consume", "flushed", "--group", "readers", "-n", 1)
    cluster.cut_power(*cluster.nodes)
    for node in returning:  # a checkpoint can reach the disk before unflushed records
        Path(node.data, "log", "replication-offset-checkpoint").write_text("0\n1\nunflushed 0 10\n")
    cluster.start(*returning)
    load.await_copies(cluster.bootstrap(), "flushed", copies=2)
    assert count_records(cluster, "flushed") == RECORDS * PARTITIONS
    load.write(cluster.bootstrap(), "flushed", 1, PARTITIONS, first=RECORDS)
    eventually(lambda: {one["topic"] for one in leaderless(cluster)} <= {"unflushed"}, what="internal topics have leaders")
    cluster.weir("cluster", "elect", "--yes")
    load.await_copies(cluster.bootstrap(), "unflushed", copies=2)
    for node in returning:
        assert "high watermark" in node.log and "NOT_ENOUGH_REPLICAS_AFTER_APPEND" not in node.log, node.log_tail()


@case(made=WeirCluster, seconds=5)
def elect_chooses_the_longest_log(cluster, _):
    """Of two stale replicas, weir cluster elect chooses the longer one, although the assignment prefers the other."""
    start(cluster, INTERNAL_PARTITIONS)
    first, _, complete = cluster.nodes
    short, longer = join(cluster, 2)
    replicas = [short, longer, complete]
    create_topic(first, "t", replicas)
    create_topic(first, "alone", [complete])
    eventually(lambda: finds(cluster, "only one replica", "alone"), what="weir doctor warns about the single replica")
    cluster.weir("config", "set", "topic", "t", "min.insync.replicas=1")
    for number, node in enumerate(replicas):
        load.await_copies(first.address, "t", copies=len(replicas) - number)
        load.write(first.address, "t", RECORDS, first=number * RECORDS)
        assert cluster.stop(node) == 0
    cluster.start(short, longer)

    assert "weir cluster elect" in attempt(cluster, "doctor").stdout
    (plan,) = (one for one in leaderless(cluster) if one["topic"] == "t")
    assert [log["end_offset"] for log in plan["logs"]] == [RECORDS, 2 * RECORDS], plan
    assert plan["logs"][0]["last_epoch"] < plan["logs"][1]["last_epoch"], plan
    assert (plan["candidate"], plan["unavailable"], plan["may_lose_from_offset"]) == (longer.id, [complete.id], 2 * RECORDS), plan
    assert "--yes" in attempt(cluster, "cluster", "elect").stderr
    assert "does not exist" in attempt(cluster, "cluster", "elect", "--topic", "typo", "--yes").stderr
    done = attempt(cluster, "cluster", "elect", "--topic", "alone", "--yes")
    assert done.returncode == 1 and "still without a leader: alone-0" in done.stderr, done
    assert partitions_of(first, "t")[0]["LeaderId"] == -1

    (result,) = json.loads(cluster.weir("cluster", "elect", "--topic", "t", "--yes", "--json"))["partitions"]
    assert result["leader"] == longer.id, result
    eventually(lambda: partitions_of(first, "t")[0]["ReplicaNodes"], [node.id for node in replicas])
    cluster.start(complete)
    load.await_copies(first.address, "t")
    assert count_records(cluster, "t") == 2 * RECORDS


def expect_removed(node):
    assert node.launch().wait(WAIT_SECONDS) == 1
    assert f"node {node.id} was removed from the cluster; disable its service" in node.log[node.log_start :], node.log_tail()
    node.stop()


@case(made=WeirCluster, seconds=3)
def a_removed_node_stays_removed(cluster, _):
    """A removed voter that is restarted neither registers nor takes the vacant vote. Both ways to add it again work."""
    start(cluster, INTERNAL_PARTITIONS)
    *others, removed = cluster.nodes
    remaining = sorted(node.id for node in others)

    def members():
        return sorted(broker["id"] for broker in cluster.picture(others[0])["brokers"])

    cluster.weir("cluster", "remove", removed.id, "--yes", node=others[0])
    removed.process.wait(WAIT_SECONDS)
    expect_removed(removed)
    assert members() == voters(cluster) == remaining

    os.remove(os.path.join(removed.data, "log", "weir-incarnation"))
    cluster.start(removed)
    cluster.await_voters()
    cluster.stop(removed)
    cluster.weir("cluster", "remove", removed.id, "--yes")  # while it is down
    expect_removed(removed)
    assert members() == voters(cluster) == remaining

    shutil.rmtree(removed.data)
    cluster.start(removed)
    cluster.await_voters()


@case(made=DedicatedCluster, seconds=10)
def a_removed_controller_stays_removed(cluster, _):
    """A dedicated controller that is removed while it runs does not take the vacant vote, also after a restart."""
    cluster.add()
    cluster.start()
    removed = cluster.seeds[-1]
    marker = os.path.join(removed.data, "log", "weir-voter")
    eventually(lambda: os.path.exists(marker), what="the controller records its vote")

    def expect_observer():
        eventually(lambda: "this controller was removed from the quorum" in removed.log[removed.log_start :])
        assert voters(cluster) == [1, 2]

    cluster.weir("cluster", "remove", removed.number, "--yes")
    expect_observer()
    cluster.stop(removed)
    cluster.start(removed)
    expect_observer()
    cluster.stop(removed)
    os.remove(marker)
    cluster.start(removed)
    eventually(lambda: voters(cluster), [1, 2, 3])


@case(made=WeirCluster, smoke=False)
def shutdown_without_a_quorum(cluster, _):
    """A node with a SQL job stops without waiting for timeouts while the other voters do not respond, and the job resumes."""
    start(cluster, INTERNAL_PARTITIONS)
    node, *others = cluster.nodes
    for sql in (
        "CREATE TABLE IF NOT EXISTS t (n bigint PRIMARY KEY)",
        "CREATE MATERIALIZED VIEW IF NOT EXISTS v AS SELECT sum(n) FROM t",
        "INSERT INTO t VALUES (41)",
    ):
        await_answer(cluster, node, sql, lambda answer: "ERROR" not in answer)
    await_answer(cluster, node, "SELECT * FROM v", lambda answer: answer.endswith("41"))
    for other in others:
        other.pause()
    node.pause(node.children())  # like a SQL process that waits for a commit
    node.process.terminate()
    assert node.process.wait(WAIT_SECONDS) == 0
    node.stop()
    assert "stopping without moving partition leadership: no controller responds" in node.log, node.log_tail()
    assert "ending the SQL process" in node.log, node.log_tail()
    for other in others:
        other.resume()
    cluster.start(node)
    await_answer(cluster, node, "INSERT INTO t VALUES (1)", lambda answer: "ERROR" not in answer)
    await_answer(cluster, node, "SELECT * FROM v", lambda answer: answer.endswith("42"))
