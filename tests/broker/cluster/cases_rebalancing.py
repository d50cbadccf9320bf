"""Moving partitions with weir cluster balance and remove."""

import contextlib
import signal
import subprocess

import load
from cases import case
from cases_throttle import MIB, fill
from confluent_kafka.admin import AdminClient, NewTopic
from nodes import WeirCluster
from support.server import weir_program
from support.waiting import WAIT_SECONDS, eventually

SIZE = 30 * MIB  # takes minutes at 1 KiB/s, although each quota window admits one fetch response
TOPIC, BROKER = 2, 4  # resource types
OWN_SOURCES = (1, 2)  # set for this topic or broker
LEADER_RATE = "leader.replication.throttled.rate"
FOLLOWER_REPLICAS = "follower.replication.throttled.replicas"
NOT_LEADER = 6
INTERRUPTED = 130


def metadata(node, topic):
    return node.call("Metadata", 12, {"Topics": [{"Name": topic}], "AllowAutoTopicCreation": False})["Topics"][0]


def create_on(cluster, topic, node):
    """Creates a topic whose only replica is on `node`."""
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap(), **load.RECONNECT})
    admin.create_topics([NewTopic(topic, 1, replica_assignment=[[node.id]])])[topic].result(WAIT_SECONDS)
    eventually(lambda: all(metadata(one, topic)["ErrorCode"] == 0 for one in cluster.nodes), what="all nodes know the topic")


def throttles(cluster, *topics):
    """The throttle options and their undo records, as {(resource, option): value}."""
    found = {}
    for node in cluster.nodes:
        names = [(BROKER, str(node.id)), *((TOPIC, topic) for topic in topics)]
        resources = [{"ResourceType": kind, "ResourceName": name, "ConfigurationKeys": None} for kind, name in names]
        for result in node.call("DescribeConfigs", 4, {"Resources": resources})["Results"]:
            assert result["ErrorCode"] == 0, result
            for option in result["Configs"]:
                if "throttled" in option["Name"] and option["ConfigSource"] in OWN_SOURCES:
                    found[result["ResourceName"], option["Name"]] = option["Value"]
    return found


def is_moving(cluster):
    return bool(
        cluster.nodes[0].call("ListPartitionReassignments", 0, {"TimeoutMs": WAIT_SECONDS * 1000, "Topics": None})["Topics"]
    )


@contextlib.contextmanager
def slowly(cluster, *words):
    """Runs a command at 1 KiB/s. Enters the block once its moves have started, and kills it at the end."""
    line = [weir_program(), "cluster", *map(str, words), "--yes", "--throttle", "1k", *cluster.way()]
    with subprocess.Popen(line, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as command:
        try:
            eventually(lambda: command.poll() is not None or is_moving(cluster), what="the moves have started")
            assert command.poll() is None, command.communicate()[0]
            yield command
        finally:
            command.kill()


@case(made=WeirCluster, seconds=10)
def throttled_moves(cluster, _):
    """--throttle limits the moves and restores the operator's throttles: at the end, after Ctrl-C, and after a killed run."""
    cluster.start()
    first, _, third = cluster.nodes
    create_on(cluster, "a", third)
    fill(cluster.bootstrap(), "a", SIZE)
    cluster.weir("config", "set", "broker", first.id, f"{LEADER_RATE}=777777777")
    cluster.weir("config", "set", "topic", "a", f"{FOLLOWER_REPLICAS}=7:7")
    of_operator = {(str(first.id), LEADER_RATE): "777777777", ("a", FOLLOWER_REPLICAS): "7:7"}

    def expect_restored(topic, replicas):
        eventually(lambda: throttles(cluster, "a", topic) == of_operator, what="only the operator's throttles are left")
        eventually(lambda: not is_moving(cluster), what="the moves have ended")
        eventually(lambda: len(metadata(first, topic)["Partitions"][0]["ReplicaNodes"]) == replicas, what=f"{replicas} replicas")

    with slowly(cluster, "remove", third.id):
        eventually(lambda: throttles(cluster).get((str(third.id), LEADER_RATE)), "1024")
    plan = cluster.weir("cluster", "balance", "--replicas", 1, "--dry-run")
    assert "wait for 1 reassignment" in plan and "throttle of an earlier run" in plan, plan
    cluster.weir("cluster", "remove", third.id, "--yes", "--throttle", "1g")
    cluster.stop(third)
    cluster.nodes.remove(third)
    expect_restored("a", 1)

    with slowly(cluster, "balance") as command:
        eventually(lambda: throttles(cluster).get((str(first.id), LEADER_RATE)), "1024")
        command.send_signal(signal.SIGINT)
        said = command.communicate(timeout=WAIT_SECONDS)[0]
        assert command.returncode == INTERRUPTED and "the throttle was removed" in said, said
    expect_restored("a", 2)

    create_on(cluster, "b", first)
    fill(cluster.bootstrap(), "b", SIZE)
    with slowly(cluster, "balance"):
        pass
    assert ("b", FOLLOWER_REPLICAS) in throttles(cluster, "b")
    cluster.weir("cluster", "balance", "--yes")
    expect_restored("b", 2)


@case(made=WeirCluster)
def share_requests_at_the_wrong_node(cluster, _):
    """A node without a replica redirects ShareFetch and ShareAcknowledge to the leader."""
    cluster.start()
    leader, other = cluster.nodes[:2]
    create_on(cluster, "jobs", leader)
    topic = metadata(other, "jobs")["TopicId"]
    accepted = [{"FirstOffset": 0, "LastOffset": 0, "AcknowledgeTypes": [1]}]
    requests = [("ShareFetch", [], {"MaxRecords": 1, "BatchSize": 1}), ("ShareAcknowledge", accepted, {})]
    with other.connect() as connection:
        for epoch, (api, batches, fields) in enumerate(requests):
            topics = [{"TopicId": topic, "Partitions": [{"PartitionIndex": 0, "AcknowledgementBatches": batches}]}]
            answer = connection.call(
                api, 1, {"GroupId": "g", "MemberId": "m", "ShareSessionEpoch": epoch, "Topics": topics, **fields}
            )
            row = answer["Responses"][0]["Partitions"][0]
            assert (row["ErrorCode"], row["CurrentLeader"]["LeaderId"]) == (NOT_LEADER, leader.id), answer
            assert [one["Port"] for one in answer["NodeEndpoints"]] == [leader.port], answer
