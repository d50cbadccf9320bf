"""Power failures, which lose unsynced data."""

import load
from cases import case
from power import PoweredCluster

PARTITIONS = 6
RECORDS = 1000
RECENT_RECORDS = 125  # per partition, written just before a power failure


@case(made=PoweredCluster, seconds=10)
def two_power_cuts_at_once(cluster, is_short):
    """Two of three nodes lose power at once, including while the third is down. No acknowledged record is lost."""
    cluster.start()
    load.make_topic(cluster.bootstrap(), "numbers", PARTITIONS)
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
    load.make_topic(cluster.bootstrap(), "careless", 1, **{"weir.flush.on.ack": "false"})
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
