"""Network partitions: nodes that are running but unreachable."""

import load
from cases import case
from machines import MachinesCluster

PARTITIONS = 6
# A client gets no signal from an unreachable machine. Its own timeouts are not under test.
IMPATIENT = {"request.timeout.ms": 1000, "socket.timeout.ms": 1500, "socket.connection.setup.timeout.ms": 1000}


@case(made=MachinesCluster, seconds=10)
def cut_off(cluster, is_short):
    """Each node is disconnected and reconnected. The others stay available, and no acknowledged record is lost."""
    cluster.start()
    load.make_topic(cluster.bootstrap(), "numbers", PARTITIONS)
    writing = load.Load(cluster.bootstrap(), "numbers", PARTITIONS, **IMPATIENT)
    writing.start()
    writing.await_progress()
    for node in cluster.nodes[:1] if is_short else cluster.nodes * 2:
        load.await_copies(cluster.bootstrap(), "numbers")
        writing.begin_pause()
        cluster.pull_cable(node)
        writing.await_progress()
        writing.report(f"node {node.number} cut off")
        cluster.plug_in(node)
        writing.await_progress()
    load.await_copies(cluster.bootstrap(), "numbers")
    writing.finish()
