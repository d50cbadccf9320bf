"""Replaced and copied disks, the choice of voters, and recovery from one surviving node."""

import json
import os
import shutil
import subprocess

import load
from cases import case
from confluent_kafka import Consumer, ElectionType, KafkaError, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
from nodes import WeirCluster
from secure import SecureCluster
from support.server import weir_program
from support.waiting import WAIT_SECONDS, eventually

PARTITIONS = 3
RECORDS = 100


def voters(cluster):
    return sorted(voter["id"] for voter in cluster.picture()["voters"])


def await_nodes(cluster):
    """Waits until all nodes are unfenced and three of them vote."""

    def is_complete():
        picture = cluster.picture()
        return len(picture["voters"]) == 3 and sum(not broker["fenced"] for broker in picture["brokers"]) == len(cluster.nodes)

    eventually(is_complete, what="all nodes serve")


def admin_of(cluster):
    return AdminClient({"bootstrap.servers": cluster.bootstrap(), **load.RECONNECT})


def make_single_replica_topic(cluster, name, node):
    admin = admin_of(cluster)
    admin.create_topics([NewTopic(name, 1, replica_assignment=[[node.id]])])[name].result(WAIT_SECONDS)
    load.write(cluster.bootstrap(), name, RECORDS)


def await_exit(node, message):
    eventually(lambda: not node.is_alive(), what=f"node {node.number} exits")
    assert node.process.returncode != 0 and message in node.log_tail(), node.log_tail()


def replace_disk(cluster, node):
    """Restarts the node at once with its ID and an empty disk, and checks that it leads and votes again."""
    await_nodes(cluster)
    writing = load.begin_writing(cluster, PARTITIONS)
    load.await_copies(cluster.bootstrap(), "numbers")
    node_id, plain = node.id, cluster.command
    cluster.command = lambda one: [*plain(one), *(["--override", f"node.id={node_id}"] if one is node else [])]
    cluster.lose(node)
    cluster.start(node)
    cluster.weir("cluster", "wait")

    def leads_again():
        admin = admin_of(cluster)
        admin.elect_leaders(ElectionType.PREFERRED).result(WAIT_SECONDS)
        return any(broker["id"] == node_id and broker["leads"] for broker in cluster.picture()["brokers"])

    eventually(leads_again, what="the node leads its partitions")
    cluster.kill(next(other for other in cluster.nodes if other is not node))
    writing.await_progress()
    eventually(lambda: node_id in voters(cluster), what="the quorum accepts changes")
    cluster.weir("topic", "create", "later", "--replicas", 2)
    writing.finish()


@case(made=WeirCluster, seconds=10)
def a_new_disk_under_the_same_id(cluster, is_short):
    """A node with a new disk catches up, leads and votes again, so the cluster survives the next failure."""
    cluster.start()
    replace_disk(cluster, cluster.nodes[2])


@case(made=SecureCluster, smoke=False)
def a_new_disk_in_a_secure_cluster(cluster, is_short):
    """The same with TLS: the node enrolls again with a join secret."""
    cluster.begin()
    replace_disk(cluster, cluster.nodes[2])


@case(made=WeirCluster, smoke=False)
def copies_of_running_nodes(cluster, is_short):
    """Old copies of a follower's and of the active controller's disk exit with an explanation, and no record is lost."""
    cluster.start()
    copies = {}
    for node in list(cluster.nodes):
        make_single_replica_topic(cluster, f"single{node.id}", node)
        cluster.stop(node)
        copies[node.id] = cluster.add()
        cluster.nodes.remove(copies[node.id])
        shutil.copytree(node.data, copies[node.id].data, ignore=shutil.ignore_patterns("*.sock"))
        cluster.start(node)
        cluster.weir("cluster", "wait")
        load.write(cluster.bootstrap(), f"single{node.id}", RECORDS)
    originals = list(cluster.nodes)
    cluster.nodes += copies.values()
    for copy in copies.values():
        copy.launch()
    for node_id, copy in copies.items():
        await_exit(copy, f"node {node_id} is already running")
    cluster.nodes = originals
    for node in originals:
        assert node.is_alive(), node.log_tail()
        assert load.end_of(cluster.bootstrap(), f"single{node.id}") == 2 * RECORDS


@case(made=WeirCluster, smoke=False)
def voters_follow_the_racks(cluster, is_short):
    """A node of a third rack becomes a voter when it joins, and its successor comes from that rack too."""
    racks, plain = {1: "a", 2: "b", 3: "a", 4: "c", 5: "b", 6: "c"}, cluster.command
    cluster.command = lambda node: [*plain(node), "--override", f"broker.rack={racks[node.number]}"]

    def racks_of_voters():
        now = voters(cluster)
        return sorted(racks[node.number] for node in cluster.nodes if node.id in now)

    def join():
        node = cluster.add()
        cluster.start(node)
        await_nodes(cluster)
        return node

    cluster.start()
    fourth = join()
    eventually(lambda: racks_of_voters() == ["a", "b", "c"], what="each rack has one voter")
    join()
    sixth = join()
    cluster.weir("cluster", "remove", fourth.id, "--yes")
    eventually(
        lambda: racks_of_voters() == ["a", "b", "c"] and sixth.id in voters(cluster), what="the successor is in the same rack"
    )


def recover(node, *words, exit_code=0):
    line = [weir_program(), "cluster", "recover", "--data-dir", node.data, *words]
    done = subprocess.run(line, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=WAIT_SECONDS, check=False)
    assert done.returncode == exit_code, f"{' '.join(line[1:])} exited {done.returncode}: {done.stdout}{done.stderr}"
    return done.stdout + done.stderr


def commit_in_transaction(cluster, offset):
    """Writes one record to "orders" and commits `offset` for a group. Returns the group's previous offset."""
    settings = {"bootstrap.servers": cluster.bootstrap(), **load.RECONNECT}
    consumer = Consumer({**settings, "group.id": "billing"})

    def committed():
        """Right after __consumer_offsets is created, its leader may not know that it is the coordinator."""
        try:
            return consumer.committed([TopicPartition("orders", 0)], WAIT_SECONDS)
        except KafkaException as error:
            if error.args[0].code() != KafkaError.NOT_COORDINATOR:
                raise
            return None

    eventually(committed, what="the group has a coordinator")
    before = committed()[0].offset
    producer = Producer({**settings, "transactional.id": "billing"})
    producer.init_transactions(WAIT_SECONDS)
    producer.begin_transaction()
    producer.produce("orders", b"0", partition=1)
    producer.send_offsets_to_transaction([TopicPartition("orders", 0, offset)], consumer.consumer_group_metadata(), WAIT_SECONDS)
    producer.commit_transaction(WAIT_SECONDS)
    assert consumer.committed([TopicPartition("orders", 0)], WAIT_SECONDS)[0].offset == offset
    consumer.close()
    return before


def lose_two_of_three(cluster, survivor, lost):
    """Writes to the cluster and kills its nodes. Checks that the command rejects a cluster that is not lost."""
    load.make_topic(cluster.bootstrap(), "orders", PARTITIONS)
    load.write(cluster.bootstrap(), "orders", RECORDS, PARTITIONS)
    make_single_replica_topic(cluster, "single", lost[0])
    commit_in_transaction(cluster, 7)
    cluster.weir("cluster", "wait")
    assert "stop it first" in recover(survivor, "--yes", exit_code=1)
    cluster.kill(survivor)
    assert "accepts connections" in recover(survivor, "--yes", exit_code=1)
    for node in lost:
        cluster.kill(node)
        cluster.nodes.remove(node)


@case(made=WeirCluster, seconds=10)
def two_of_three_nodes_are_lost(cluster, is_short):
    """The survivor becomes a working cluster that can grow, and the lost nodes cannot rejoin or split it."""
    cluster.start()
    lost, survivor = cluster.nodes[:2], cluster.nodes[2]
    lose_two_of_three(cluster, survivor, lost)
    assert "single-0" in recover(survivor, "--dry-run")
    assert "--yes" in recover(survivor, exit_code=2)
    assert "not a member" in recover(survivor, "--lost", "9", "--yes", exit_code=2)
    report = json.loads(recover(survivor, "--yes", "--json"))
    assert report["recovered"] and report["empty"] == ["single-0"] and report["lost"] == sorted(node.id for node in lost), report
    assert "needs no recovery" in recover(survivor, "--yes")

    cluster.start(survivor)
    assert load.end_of(cluster.bootstrap(), "orders") == RECORDS
    load.write(cluster.bootstrap(), "single", 1)
    assert commit_in_transaction(cluster, 8) == 7
    cluster.nodes += lost
    for node in lost:
        node.launch()
    for node in lost:
        await_exit(node, "the cluster was recovered")
    cluster.nodes = [survivor]
    if is_short:
        return
    cluster.start(cluster.add(), cluster.add())
    await_nodes(cluster)
    cluster.weir("cluster", "balance", "--yes")
    cluster.weir("cluster", "wait")
    cluster.kill(survivor)
    assert commit_in_transaction(cluster, 9) == 8
    assert load.end_of(cluster.bootstrap(), "orders") == RECORDS
    cluster.start(survivor)
    cluster.weir("cluster", "wait")


@case(made=WeirCluster, smoke=False)
def recovery_keeps_other_brokers(cluster, is_short):
    """A broker that survives beside the recovered node rejoins with its records."""
    cluster.start()
    lost, survivor, kept = cluster.nodes[1:], cluster.nodes[0], cluster.add()
    cluster.start(kept)
    await_nodes(cluster)
    make_single_replica_topic(cluster, "kept", kept)
    lose_two_of_three(cluster, survivor, lost)
    assert json.loads(recover(survivor, "--yes", "--json"))["kept"] == [kept.id]
    cluster.start(survivor)
    await_exit(kept, "the cluster was recovered")
    shutil.rmtree(os.path.join(kept.data, "log", "__cluster_metadata-0"))
    cluster.start(kept)
    cluster.weir("cluster", "wait")
    assert load.end_of(cluster.bootstrap(), "kept") == RECORDS
    assert commit_in_transaction(cluster, 8) == 7
