"""Node failures and restarts under producer load."""

import load
from cases import case

PARTITIONS = 6
RECORDS = {True: 75, False: 250}  # per partition before and after each stop, in the short and the long run


def each_in_turn(cluster, rounds, end, what):
    """Stops each node with `end` and restarts it, `rounds` times, then verifies every record."""
    cluster.start()
    bootstrap = cluster.bootstrap()
    load.make_topic(bootstrap, "numbers", PARTITIONS, **{"min.insync.replicas": "2"})
    writing = load.Load(bootstrap, "numbers", PARTITIONS)
    writing.start()
    writing.await_progress()
    pauses = []
    for node in cluster.nodes * rounds:
        load.await_copies(bootstrap, "numbers")
        writing.await_progress(RECORDS[cluster.is_short])
        writing.begin_pause()
        end(node)
        writing.await_progress()
        pauses.append(writing.longest_pause())
        print(f"    node {node.number} {what}: longest acknowledgement pause {pauses[-1]:.1f} s", flush=True)
        writing.await_progress(RECORDS[cluster.is_short])
        cluster.start(node)
    load.await_copies(bootstrap, "numbers")
    writing.finish()
    print(f"    longest pause overall {max(pauses):.1f} s")


@case(seconds=20)
def each_node_killed_in_turn(cluster, is_short):
    """With three replicas, any node may be killed with SIGKILL: no acknowledged record is lost, duplicated or reordered."""
    each_in_turn(cluster, 1 if is_short else 3, cluster.kill, "killed")


@case(seconds=15)
def each_node_restarted_in_turn(cluster, is_short):
    """A rolling restart with controlled shutdown has the same guarantees, and the producer drops no record."""
    each_in_turn(cluster, 1 if is_short else 2, cluster.stop, "stopped")
