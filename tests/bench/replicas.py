#!/usr/bin/env python3
"""Compares clusters of three Weir and three Apache Kafka nodes on this machine, with replication factor 3 and acks=all.

  tests/bench/replicas.py [--runs N] [--scale X] [--only PATTERN] [--sides weir,kafka]

The sides have their default options; the side `auto` is Weir with weir.flush.on.ack=auto. Of two sides, the ratio is printed.

Each node leads a topic of four partitions and has a load generator of its own. CPU time is the total of the three nodes. The
end-to-end latency lasts from the time at which a batch of 100 records is due until a consumer has received it. The clusters take
turns, and each figure is the median of the runs. Before them, each cluster repeats the workload until JIT compilation takes less
than a tenth of its CPU time, which takes the JVMs minutes.

The Java client and librdkafka have their default options, and one producer writes to a topic of twelve partitions. The Java
client's latency lasts until the acknowledgment, and includes its linger.ms of 5.

weir is build/release/weir, or $WEIR. Results: build/bench/replicas.json.
"""

import argparse
import functools
import json
import operator
import re
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

sys.dont_write_bytecode = True

import lab  # noqa: E402
from support.waiting import eventually  # noqa: E402

NODES = (1, 2, 3)
PARTITIONS = 4
CLIENT_PARTITIONS = 12
RECORD_BYTES = 1024
JAVA_WARM_UP_SECONDS = 8
WARM_UP_RUNS_MAX = 40
CLUSTER_ID = "YmVuY2gtcmVwbGljYXMtMQ"

# Takes a bootstrap address, a topic and a number of records, and returns the output of the client.
Producer = Callable[[str, str, int], str]


def start_weir(folder, nodes, flush="true"):
    for node in NODES:
        overrides = [f"node.id={node}", f"weir.flush.on.ack={flush}", lab.QUICK_DELETE]
        broker = lab.harness.Weir(lab.harness.require_weir(), f"{folder}/weir-{flush}-{node}", overrides)
        if nodes:
            broker.arguments = ("--join", f"localhost:{nodes[0].port}")
        nodes.append(broker)
        broker.start()


def start_kafka(folder, nodes):
    nodes += [lab.harness.Kafka(f"{folder}/kafka-{node}") for node in NODES]
    voters = ",".join(f"{node}@127.0.0.1:{broker.port + 1}" for node, broker in zip(NODES, nodes, strict=True))
    for node, broker in zip(NODES, nodes, strict=True):
        properties = Path(broker.folder, "run", "server.properties")
        properties.parent.mkdir()
        properties.write_text(
            f"process.roles=broker,controller\nnode.id={node}\ncontroller.quorum.voters={voters}\n"
            f"listeners=PLAINTEXT://127.0.0.1:{broker.port},CONTROLLER://127.0.0.1:{broker.port + 1}\n"
            f"controller.listener.names=CONTROLLER\nlog.dirs={broker.data}\n{lab.QUICK_DELETE}\n"
        )
        formatting = [lab.harness.PEER, "tool", "kafka.tools.StorageTool", "format", "-t", CLUSTER_ID, "-c", properties]
        subprocess.run(formatting, check=True, stdout=subprocess.DEVNULL)
        broker.process = broker.launch()
        broker.pid = broker.process.pid


SIDES = {"weir": start_weir, "auto": functools.partial(start_weir, flush="auto"), "kafka": start_kafka}


def wait_for_cluster(bench, nodes):
    def knows_all(broker):
        with bench.wire.connect(broker) as connection:
            return len(connection.call("Metadata", 12, {"Topics": []})["Brokers"]) == len(NODES)

    eventually(lambda: all(map(knows_all, nodes)), what=f"the {nodes[0].name} cluster to start", ignoring=ConnectionError)


def create_topics(bench, nodes):
    """One topic for each node, which leads all of its partitions."""
    bench.made += 1
    topics = [f"bench-{bench.made}-{node}" for node in NODES]
    for index, (broker, topic) in enumerate(zip(nodes, topics, strict=True)):
        replicas = [*NODES[index:], *NODES[:index]]
        assignments = [{"PartitionIndex": partition, "BrokerIds": replicas} for partition in range(PARTITIONS)]
        wanted = {"Name": topic, "NumPartitions": -1, "ReplicationFactor": -1, "Assignments": assignments}
        with bench.wire.connect(broker) as connection:
            response = connection.call("CreateTopics", 7, {"TimeoutMs": 30000, "Topics": [wanted]})
            assert response["Topics"][0]["ErrorCode"] == 0, response
            bench.wire.await_served(connection, [topic], PARTITIONS)
        # Waits until the followers fetch all partitions.
        bench.lone(broker, "produce", topic, count=PARTITIONS, partitions=PARTITIONS)
    return topics


def run_load(bench, nodes, mode, **options):
    """Returns the figures of the load generators, and the CPU time of the cluster."""
    topics = create_topics(bench, nodes)
    options |= {"count": int(options["count"] * bench.scale), "partitions": PARTITIONS}
    before = sum(lab.cpu_seconds(broker.pid) for broker in nodes)
    done = lab.in_parallel(
        [lab.line_of("lone", broker, [mode, topic], options) for broker, topic in zip(nodes, topics, strict=True)]
    )
    cpu = sum(lab.cpu_seconds(broker.pid) for broker in nodes) - before
    with bench.wire.connect(nodes[0]) as connection:
        connection.call("DeleteTopics", 6, {"TimeoutMs": 20000, "Topics": [{"Name": topic} for topic in topics]})
    time.sleep(1)
    return done, cpu


def cpu_per_gib(bench, nodes, **options):
    done, cpu = run_load(bench, nodes, "produce", window=5, **options)
    return cpu / (sum(one["mib"] for one in done) / 1024), cpu


def latency_ms(bench, nodes):
    done, cpu = run_load(bench, nodes, "follow", count=3340, records=100, bytes=100, rate=334)
    return max(one["p99_us"] for one in done) / 1000, cpu


def steady_cpu(bench, nodes):
    cpu = run_load(bench, nodes, "follow", count=670, records=100, bytes=100, rate=67)[1]
    return cpu / (10 * bench.scale) * 100, cpu


def java_produce(address: str, topic: str, count: int, size: int = RECORD_BYTES, rate: int = -1) -> str:
    line = [lab.harness.PEER, "tool", "ProducerPerformance", "--bootstrap-server", address, "--topic", topic]
    line += ["--num-records", str(count), "--record-size", str(size), "--throughput", str(rate)]
    if rate > 0:
        line += ["--warmup-records", str(JAVA_WARM_UP_SECONDS * rate)]
    return subprocess.run(line, check=True, stdout=subprocess.PIPE, text=True, timeout=900).stdout


def librdkafka_produce(address: str, topic: str, count: int) -> str:
    records = ("x" * RECORD_BYTES + "\n") * count
    line = ["kcat", "-P", "-b", address, "-t", topic]
    return subprocess.run(line, input=records, check=True, stdout=subprocess.PIPE, text=True, timeout=900).stdout


def stored_records(bench: lab.Bench, nodes: list, topic: str) -> int | None:
    """Returns None while a partition has no leader."""
    partitions = [{"PartitionIndex": index, "Timestamp": -1} for index in range(CLIENT_PARTITIONS)]
    ends = []
    for broker in nodes:
        with bench.wire.connect(broker) as connection:
            response = connection.call("ListOffsets", 7, {"ReplicaId": -1, "Topics": [{"Name": topic, "Partitions": partitions}]})
        ends += [row["Offset"] for row in response["Topics"][0]["Partitions"] if row["ErrorCode"] == 0]
    return sum(ends) if len(ends) == CLIENT_PARTITIONS else None


def run_client(bench: lab.Bench, nodes: list, produce: Producer, count: int) -> tuple[str, float]:
    """Returns the output of the producer, and the CPU time of the cluster."""
    bench.made += 1
    topic = f"bench-{bench.made}"
    wanted = {"Name": topic, "NumPartitions": CLIENT_PARTITIONS, "ReplicationFactor": len(NODES)}
    with bench.wire.connect(nodes[0]) as connection:
        connection.call("CreateTopics", 7, {"TimeoutMs": 30000, "Topics": [wanted]})
    eventually(lambda: stored_records(bench, nodes, topic) is not None, what=f"the leaders of {topic}")
    before = sum(lab.cpu_seconds(broker.pid) for broker in nodes)
    output = produce(f"127.0.0.1:{nodes[0].port}", topic, count)
    cpu = sum(lab.cpu_seconds(broker.pid) for broker in nodes) - before
    assert stored_records(bench, nodes, topic) == count, output
    bench.drop(nodes[0], topic)
    return output, cpu


def client_cpu_per_gib(bench: lab.Bench, nodes: list, produce: Producer) -> tuple[float, float]:
    count = int(400_000 * bench.scale)
    cpu = run_client(bench, nodes, produce, count)[1]
    return cpu / (count * RECORD_BYTES / 2**30), cpu


def java_latency_ms(bench: lab.Bench, nodes: list) -> tuple[float, float]:
    rate = 20_000
    count = int(rate * (JAVA_WARM_UP_SECONDS + 10 * bench.scale))
    output, cpu = run_client(bench, nodes, functools.partial(java_produce, size=100, rate=rate), count)
    return float(re.findall(r"steady state.* (\d+) ms 99th", output)[-1]), cpu


def warm_up(bench, nodes, workload):
    """Returns the number of runs. A steady CPU time proves nothing: the compilers can be saturated for minutes."""
    for runs in range(1, WARM_UP_RUNS_MAX + 1):
        before = lab.compiler_seconds(nodes)
        cpu = workload(bench, nodes)[1]
        if lab.compiler_seconds(nodes) - before < lab.COMPILER_SHARE_MAX * cpu:
            return runs
    sys.exit(f"the JVMs are still compiling after {WARM_UP_RUNS_MAX} runs")


# Each returns its figure and the CPU time of the cluster.
WORKLOADS = {
    "produce, 128 KiB batches, CPU s per GiB": lambda bench, nodes: cpu_per_gib(bench, nodes, count=2000, records=125),
    "produce, 16 KiB batches, CPU s per GiB": lambda bench, nodes: cpu_per_gib(bench, nodes, count=8000, records=15),
    "20,000 records per second, % of a core": steady_cpu,
    "end-to-end p99 at 100,000 records per second, ms": latency_ms,
    "produce with the Java client, CPU s per GiB": functools.partial(client_cpu_per_gib, produce=java_produce),
    "produce with librdkafka, CPU s per GiB": functools.partial(client_cpu_per_gib, produce=librdkafka_produce),
    "p99 of the Java client at 20,000 records per second, ms": java_latency_ms,
}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--runs", type=int, default=3)
    parser.add_argument("--scale", type=float, default=1.0)
    parser.add_argument("--only", metavar="PATTERN", default="")
    parser.add_argument("--sides", default="weir,kafka")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    lab.build_programs()
    bench = lab.Bench(lab.harness.definitions(), options.scale, flush=False)
    clusters = {name: [] for name in options.sides.split(",")}
    results = {}
    with tempfile.TemporaryDirectory(prefix="weir-bench-") as folder:
        try:
            for name, nodes in clusters.items():
                SIDES[name](folder, nodes)
                wait_for_cluster(bench, nodes)
            for title, workload in WORKLOADS.items():
                if not re.search(options.only, title):
                    continue
                figures = {name: [] for name in clusters}
                for name, nodes in clusters.items():
                    print(f"  {name}: {warm_up(bench, nodes, workload)} warm-up runs", file=sys.stderr, flush=True)
                for turn in range(options.runs):
                    for name in list(clusters)[:: 1 if turn % 2 == 0 else -1]:
                        figures[name].append(workload(bench, clusters[name])[0])
                medians = {name: statistics.median(runs) for name, runs in figures.items()}
                results[title] = medians
                Path(lab.BUILD, "replicas.json").write_text(json.dumps(results, indent=1))
                ratio = f", ratio {operator.truediv(*medians.values()):.2f}" if len(medians) == 2 else ""
                print(f"{title}: {', '.join(f'{name} {value:.2f}' for name, value in medians.items())}{ratio}", flush=True)
        finally:
            for nodes in clusters.values():
                for broker in nodes:
                    if process := getattr(broker, "process", None):
                        process.kill()
                        process.wait()


if __name__ == "__main__":
    main()
