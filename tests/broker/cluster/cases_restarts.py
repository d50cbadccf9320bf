"""Rolling restarts, rolling upgrades and pauses, as clients experience them."""

import os
import urllib.request
from functools import partial

import load
import pages
import transactional_load
import wire
from cases import case
from cases_growth import held, join
from harness import Skip
from nodes import WeirCluster
from support.waiting import WAIT_SECONDS, eventually

PREVIOUS = os.environ.pop("WEIR_PREVIOUS", "")  # a node would read the variable as a property
PARTITIONS = 4
ROLLING_RESTARTS = {True: 1, False: 10}  # in the short and the long run

OFFSET_OUT_OF_RANGE = 1
NOT_LEADER_OR_FOLLOWER = 6
NOT_COORDINATOR = 16
OUT_OF_ORDER_SEQUENCE_NUMBER = 45
PRODUCER_FENCED = 90


def start(cluster, internal_partitions):
    for option in "transaction.state.log.num.partitions", "offsets.topic.num.partitions":
        cluster.options += ("--override", f"{option}={internal_partitions}")
    cluster.options += ("--override", "group.initial.rebalance.delay.ms=0")
    cluster.start()


class Clients:
    """An idempotent producer, transactional producers, and a consumer group that reads the records of both."""

    def __init__(self, cluster):
        self.plain = load.begin_writing(cluster, PARTITIONS)
        load.make_topic(cluster.bootstrap(), "orders", PARTITIONS)
        self.group = transactional_load.Group(cluster.bootstrap(), ["numbers", "orders"], PARTITIONS)
        self.transactional = transactional_load.Producers(cluster, "orders", PARTITIONS)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.transactional.kill()
        self.plain.stopping.set()
        self.group.stopping.set()

    def await_progress(self):
        for client in self.plain, self.transactional, self.group:
            client.await_progress()

    def verify(self):
        self.transactional.stop()
        self.plain.finish()
        self.group.finish()
        self.transactional.verify(self.group)
        for partition, count in enumerate(self.plain.acknowledged):
            read = self.group.values("numbers", partition)
            assert read == [str(n) for n in range(count)], f"partition {partition}: the group read {len(read)} of {count} records"


def restart(cluster, node, clients):
    """One step of a rolling restart, as the manual describes it."""
    status = cluster.stop(node)
    assert status == 0, f"node {node.number} exited {status}: {node.log_tail()}"
    cluster.start(node)
    cluster.weir("cluster", "wait")
    clients.await_progress()


@case(made=WeirCluster, smoke=False)
def transactions_over_rolling_restarts(cluster, is_short):
    """Java and librdkafka transactions through ten rolling restarts and a rebalance, without a fatal error or a lost commit."""
    start(cluster, 6)
    with Clients(cluster) as clients:
        clients.await_progress()
        for node in cluster.nodes * ROLLING_RESTARTS[is_short]:
            restart(cluster, node, clients)
        (new,) = join(cluster, 1)
        cluster.weir("cluster", "balance", "--yes")
        assert held(cluster, new.id) > 0, "the rebalance moved no partition"
        clients.await_progress()
        clients.verify()
        fatal = clients.transactional.errors["fatal"]
        assert not fatal, f"{len(fatal)} fatal errors: {fatal[:3]}"


class UpgradedCluster(WeirCluster):
    """Each node runs the binary $WEIR_PREVIOUS until it is in `upgraded`."""

    def __init__(self, folder, is_short):
        if not PREVIOUS:
            raise Skip("WEIR_PREVIOUS is not set; set it to the weir binary of an earlier release")
        self.previous = os.path.abspath(PREVIOUS)
        assert os.access(self.previous, os.X_OK), f"WEIR_PREVIOUS: {self.previous} is not an executable file"
        self.upgraded = set()
        super().__init__(folder, is_short)

    def command(self, node):
        line = super().command(node)
        return line if node in self.upgraded else [self.previous, *line[1:]]


@case(made=UpgradedCluster, smoke=False)
def rolling_upgrade(cluster, _):
    """A rolling upgrade from $WEIR_PREVIOUS under load loses no record, transaction or committed offset."""
    start(cluster, 6)
    with Clients(cluster) as clients:
        clients.await_progress()
        for node in cluster.nodes:
            cluster.upgraded.add(node)
            restart(cluster, node, clients)
        # A coordinator of an earlier release can fail its producers when it stops. The new release must not.
        fatal = clients.transactional.errors["fatal"]
        during_upgrade = len(fatal)
        for node in cluster.nodes:
            restart(cluster, node, clients)
        clients.verify()
        assert len(fatal) == during_upgrade, f"fatal errors after the upgrade: {fatal[during_upgrade:][:3]}"


def produce(node, topic, sequence):
    batch = wire.batch([(None, b"x")], producer_id=4711, producer_epoch=0, base_sequence=sequence)
    data = [{"Name": topic, "PartitionData": [{"Index": 0, "Records": batch}]}]
    response = node.call("Produce", 9, {"Acks": -1, "TimeoutMs": WAIT_SECONDS * 1000, "TransactionalId": None, "TopicData": data})
    return response["Responses"][0]["PartitionResponses"][0]["ErrorCode"]


def fetch(node, topic, offset):
    topics = [{"Topic": topic, "Partitions": [{"Partition": 0, "FetchOffset": offset, "PartitionMaxBytes": 1000}]}]
    return node.call("Fetch", 11, {"MaxBytes": 1000, "Topics": topics})["Responses"][0]["Partitions"][0]


def end_of_epoch(node, topic, epoch):
    topics = [{"Topic": topic, "Partitions": [{"Partition": 0, "LeaderEpoch": epoch}]}]
    return node.call("OffsetForLeaderEpoch", 3, {"Topics": topics})["Topics"][0]["Partitions"][0]["ErrorCode"]


def delete_records(node, topic, offset):
    topics = [{"Name": topic, "Partitions": [{"PartitionIndex": 0, "Offset": offset}]}]
    return node.call("DeleteRecords", 1, {"Topics": topics, "TimeoutMs": WAIT_SECONDS * 1000})["Topics"][0]["Partitions"][0][
        "ErrorCode"
    ]


def init_producer(node):
    response = node.call("InitProducerId", 4, {"TransactionalId": "shop", "TransactionTimeoutMs": 60000})
    return response if response["ErrorCode"] == 0 else None


def commit(node, producer):
    body = {"TransactionalId": "shop", "Committed": True, **{key: producer[key] for key in ("ProducerId", "ProducerEpoch")}}
    return node.call("EndTxn", 3, body)["ErrorCode"]


def coordinator(cluster, asked):
    response = asked.call("FindCoordinator", 2, {"Key": "shop", "KeyType": 1})
    return next((node for node in cluster.nodes if response["ErrorCode"] == 0 and node.id == response["NodeId"]), None)


def elect_preferred_leader(node, topic):
    partitions = [{"Topic": topic, "Partitions": [0]}]
    node.call("ElectLeaders", 1, {"ElectionType": 0, "TopicPartitions": partitions, "TimeoutMs": WAIT_SECONDS * 1000})


def create_topic(node, name, replicas):
    assignments = [{"PartitionIndex": 0, "BrokerIds": [replica.id for replica in replicas]}]
    topic = {"Name": name, "NumPartitions": -1, "ReplicationFactor": -1, "Assignments": assignments}
    assert node.call("CreateTopics", 5, {"Topics": [topic], "TimeoutMs": WAIT_SECONDS * 1000})["Topics"][0]["ErrorCode"] == 0


@case(made=WeirCluster, seconds=20)
def paused_leader_returns_retriable_errors(cluster, _):
    """A leader and coordinator that was replaced during a pause, and reaches no controller, gives clients no fatal error."""
    start(cluster, 1)
    paused = eventually(partial(coordinator, cluster, cluster.nodes[0]), what="the transaction coordinator is known")
    others = [node for node in cluster.nodes if node is not paused]
    create_topic(paused, "replicated", [paused, *others])
    create_topic(paused, "local", [paused])
    for topic in "replicated", "local":
        eventually(lambda topic=topic: produce(paused, topic, 0) == 0, what="the first batch is accepted")
    first = eventually(partial(init_producer, paused), what="the producer is initialized")
    eventually(lambda: produce(paused, "replicated", 5) == OUT_OF_ORDER_SEQUENCE_NUMBER, what="a gap is rejected")
    eventually(
        lambda: fetch(paused, "replicated", 2)["ErrorCode"] == OFFSET_OUT_OF_RANGE, what="an offset beyond the end is rejected"
    )

    paused.pause()
    eventually(lambda: any(produce(node, "replicated", 1) == 0 for node in others), what="another leader accepts the next batch")
    second = eventually(lambda: init_producer(others[0]) or init_producer(others[1]), what="another coordinator bumps the epoch")
    for node in others:
        cluster.kill(node)
    paused.resume()

    ahead = {
        "Produce": produce(paused, "replicated", 2),
        "Fetch": fetch(paused, "replicated", 2)["ErrorCode"],
        "OffsetForLeaderEpoch": end_of_epoch(paused, "replicated", 1),
        "DeleteRecords": delete_records(paused, "replicated", 2),
    }
    assert set(ahead.values()) == {NOT_LEADER_OR_FOLLOWER}, f"error codes for clients that are ahead: {ahead}"
    assert (code := commit(paused, second)) == NOT_COORDINATOR, f"error {code} for the current producer"
    # What no other leader can have changed is still served.
    assert fetch(paused, "replicated", 0)["Records"], "committed records are not served"
    local = [produce(paused, "local", sequence) for sequence in (1, 5)]
    assert local == [0, OUT_OF_ORDER_SEQUENCE_NUMBER], f"error codes of the only replica: {local}"
    with urllib.request.urlopen(f"http://{paused.host}:{paused.port + pages.PORT}/metrics", timeout=WAIT_SECONDS) as page:
        metrics = page.read().decode().splitlines()
    row = 'kafka_network_requestmetrics_errors_total{request="EndTxn",error="NOT_COORDINATOR"} 1'
    assert row in metrics, f"the metrics lack {row}"

    # With a session, every node reports real errors again.
    cluster.start(*others)
    cluster.weir("cluster", "wait")
    create_topic(paused, "later", [paused, *others])

    def only_the_leader_rejects_the_offset():
        # Another replica leads the topic if the controller had not yet unfenced the paused node.
        elect_preferred_leader(paused, "later")
        codes = [fetch(node, "later", offset)["ErrorCode"] for node, offset in ((paused, 9), (others[0], 0), (others[0], 9))]
        return codes == [OFFSET_OUT_OF_RANGE, 0, NOT_LEADER_OR_FOLLOWER]

    eventually(only_the_leader_rejects_the_offset, what="only the leader rejects an offset beyond the end")
    eventually(lambda: any(commit(node, first) == PRODUCER_FENCED for node in cluster.nodes), what="the first producer is fenced")
