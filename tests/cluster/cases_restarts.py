"""Rolling restarts, rolling upgrades and pauses, as clients experience them."""

import os
import signal
import urllib.request

import load
import pages
import transactional_load
import wire
from cases import case
from cases_growth import held, join, voters
from harness import Skip, definitions
from nodes import WeirCluster

from tools import until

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
    until("three nodes are voters", lambda: len(voters(cluster)) == 3)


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
    cluster.stop(node)
    assert node.process.returncode == 0, f"node {node.number} exited {node.process.returncode}: {node.last_words()}"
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


def call(node, name, version, body):
    with wire.Connection(definitions(), node.host, node.port) as connection:
        return connection.call(name, version, body)


def produce(node, topic, sequence):
    batch = wire.batch([(None, b"x")], producer_id=4711, producer_epoch=0, base_sequence=sequence)
    data = [{"Name": topic, "PartitionData": [{"Index": 0, "Records": batch}]}]
    response = call(node, "Produce", 9, {"Acks": -1, "TimeoutMs": 5000, "TransactionalId": None, "TopicData": data})
    return response["Responses"][0]["PartitionResponses"][0]["ErrorCode"]


def fetch(node, topic, offset):
    topics = [{"Topic": topic, "Partitions": [{"Partition": 0, "FetchOffset": offset, "PartitionMaxBytes": 1000}]}]
    return call(node, "Fetch", 11, {"MaxBytes": 1000, "Topics": topics})["Responses"][0]["Partitions"][0]


def end_of_epoch(node, topic, epoch):
    topics = [{"Topic": topic, "Partitions": [{"Partition": 0, "LeaderEpoch": epoch}]}]
    return call(node, "OffsetForLeaderEpoch", 3, {"Topics": topics})["Topics"][0]["Partitions"][0]["ErrorCode"]


def delete_records(node, topic, offset):
    topics = [{"Name": topic, "Partitions": [{"PartitionIndex": 0, "Offset": offset}]}]
    return call(node, "DeleteRecords", 1, {"Topics": topics, "TimeoutMs": 5000})["Topics"][0]["Partitions"][0]["ErrorCode"]


def init_producer(node):
    response = call(node, "InitProducerId", 4, {"TransactionalId": "shop", "TransactionTimeoutMs": 60000})
    return response if response["ErrorCode"] == 0 else None


def commit(node, producer):
    body = {"TransactionalId": "shop", "Committed": True, **{key: producer[key] for key in ("ProducerId", "ProducerEpoch")}}
    return call(node, "EndTxn", 3, body)["ErrorCode"]


def coordinator(cluster, asked):
    response = call(asked, "FindCoordinator", 2, {"Key": "shop", "KeyType": 1})
    return next((node for node in cluster.nodes if response["ErrorCode"] == 0 and node.id == response["NodeId"]), None)


def elect_preferred_leader(node, topic):
    partitions = [{"Topic": topic, "Partitions": [0]}]
    call(node, "ElectLeaders", 1, {"ElectionType": 0, "TopicPartitions": partitions, "TimeoutMs": 5000})


def create_topic(node, name, replicas):
    assignments = [{"PartitionIndex": 0, "BrokerIds": [replica.id for replica in replicas]}]
    topic = {"Name": name, "NumPartitions": -1, "ReplicationFactor": -1, "Assignments": assignments}
    assert call(node, "CreateTopics", 5, {"Topics": [topic], "TimeoutMs": 30000})["Topics"][0]["ErrorCode"] == 0


@case(made=WeirCluster)
def paused_leader_returns_retriable_errors(cluster, _):
    """A leader and coordinator that was replaced during a pause, and reaches no controller, gives clients no fatal error."""
    start(cluster, 1)
    paused = until("the transaction coordinator is known", coordinator, cluster, cluster.nodes[0])
    others = [node for node in cluster.nodes if node is not paused]
    create_topic(paused, "replicated", [paused, *others])
    create_topic(paused, "local", [paused])
    for topic in "replicated", "local":
        until("the first batch is accepted", lambda topic=topic: produce(paused, topic, 0) == 0)
    first = until("the producer is initialized", init_producer, paused)
    until("a gap is rejected", lambda: produce(paused, "replicated", 5) == OUT_OF_ORDER_SEQUENCE_NUMBER)
    until("an offset beyond the end is rejected", lambda: fetch(paused, "replicated", 2)["ErrorCode"] == OFFSET_OUT_OF_RANGE)

    paused.process.send_signal(signal.SIGSTOP)
    until("another leader accepts the next batch", lambda: any(produce(node, "replicated", 1) == 0 for node in others))
    second = until("another coordinator bumps the epoch", lambda: init_producer(others[0]) or init_producer(others[1]))
    for node in others:
        cluster.kill(node)
    paused.process.send_signal(signal.SIGCONT)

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
    with urllib.request.urlopen(f"http://{paused.host}:{paused.port + pages.PORT}/metrics", timeout=pages.LIMIT) as page:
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

    until("only the leader rejects an offset beyond the end", only_the_leader_rejects_the_offset)
    until("the first producer is fenced", lambda: any(commit(node, first) == PRODUCER_FENCED for node in cluster.nodes))
