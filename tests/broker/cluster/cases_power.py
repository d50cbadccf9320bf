"""Power failures, which lose unsynced data."""

import random
import time

import load
import pipeline_load
import transactional_load
from cases import case
from power import PipelineCluster, PoweredCluster
from support.postgres import running_postgres

PARTITIONS = 6
RECORDS = 1000
RECENT_RECORDS = 125  # per partition, written just before a power failure
FLUSH = "weir.flush.on.ack"
LOAD_SECONDS_MAX = 1.0  # between the recovery and the next power failure


@case(made=PoweredCluster, seconds=10)
def two_power_cuts_at_once(cluster, is_short):
    """Two of three nodes lose power at once, including while the third is down. Even with auto, no record is lost."""
    cluster.start()
    load.make_topic(cluster.bootstrap(), "numbers", PARTITIONS, **{FLUSH: "auto"})
    writing = load.Load(cluster.bootstrap(), "numbers", PARTITIONS)
    writing.start()
    for number in range(2 if is_short else 12):
        load.await_copies(cluster.bootstrap(), "numbers")
        writing.await_progress()
        third = cluster.nodes[number % 3]
        others = [node for node in cluster.nodes if node is not third]
        is_down = number % 2 == 1
        if is_down:
            cluster.kill(third)
            writing.await_progress()
        writing.await_progress(RECENT_RECORDS)
        cluster.cut_power(*others)
        cluster.start(*([third] if is_down else []), *others)
    writing.await_progress()
    load.await_copies(cluster.bootstrap(), "numbers")
    writing.finish()
    if not is_short:
        lose_what_is_not_synced(cluster)


def lose_what_is_not_synced(cluster):
    """Without fsync the same power failure must lose records; otherwise the case proves nothing."""
    load.make_topic(cluster.bootstrap(), "careless", 1, **{FLUSH: "false"})
    load.await_copies(cluster.bootstrap(), "careless")
    third, *others = cluster.nodes
    cluster.kill(third)
    load.write(cluster.bootstrap(), "careless", RECORDS)
    cluster.cut_power(*others)
    cluster.start()
    load.await_copies(cluster.bootstrap(), "careless")
    left = load.end_of(cluster.bootstrap(), "careless")
    assert left < RECORDS, "no record was lost without fsync: the simulated power failures have no effect"
    print(f"    without fsync {RECORDS - left} of {RECORDS} records were lost, as expected")


@case(made=PipelineCluster, seconds=40)
def all_nodes_lose_power(cluster, is_short):
    """With default options, transactions, views, sinks, alerts, tables, change capture, schemas and MQTT stay exact."""
    cut_all_power(cluster, 1 if is_short else 30)


@case(made=PipelineCluster, seconds=40)
def all_nodes_lose_power_with_auto(cluster, is_short):
    """The same with weir.flush.on.ack=auto, except in the topics that receive records without a transaction."""
    cluster.options = ("--override", f"{FLUSH}=auto")
    cut_all_power(cluster, 1 if is_short else 10, **{FLUSH: "true"})


def cut_all_power(cluster, cuts, **input_options):
    cluster.start()
    load.make_topic(cluster.bootstrap(), "payments", 2)
    delays = random.Random(cuts)
    with running_postgres() as server:
        transactions = transactional_load.Producers(cluster, "payments", 2, count=1)
        try:
            group = transactional_load.Group(cluster.bootstrap(), ["payments"], 2)
            loads = [
                pipeline_load.Streams(cluster, **input_options),
                pipeline_load.Table(cluster),
                pipeline_load.ChangeCapture(cluster, server),
                pipeline_load.Registry(cluster),
                pipeline_load.Mqtt(cluster, **input_options),
            ]
            for number in range(cuts + 1):
                if number > 0:
                    time.sleep(delays.uniform(0, LOAD_SECONDS_MAX))
                    cluster.cut_power(*cluster.nodes)
                    cluster.start()
                for one in transactions, *loads:
                    one.await_progress()
                # With fewer replicas in sync, auto would flush every record.
                for topic in "payments", "plain_copy", "inserted":
                    load.await_copies(cluster.bootstrap(), topic)
            transactions.stop()
            for one in *loads, group:
                one.finish()
            transactions.verify(group)
        finally:
            transactions.kill()
    print(f"    exact after {cuts} power failures of all nodes")
