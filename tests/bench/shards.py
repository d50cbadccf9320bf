#!/usr/bin/env python3
"""Measures how the broker's CPU time and throughput change with weir.shards.

  tests/bench/shards.py [--shards 1,2,4] [--runs N] [--scale X] [--only PATTERN] [--previous PROGRAM] [--override KEY=VALUE]

Eight connections (64 for "many") use 12 partitions, without fsync. The brokers take turns, and each figure is the median of the
runs after a warm-up. The load generators share the machine, so with few cores the wall time shows little. "speedup" is the CPU
time of the first broker divided by that of the busiest thread: the gain in throughput that enough cores would allow. --previous
adds another build of weir, with its defaults, as the first broker.

weir is build/release/weir, or $WEIR.
"""

import argparse
import re
import signal
import statistics
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.dont_write_bytecode = True

import ingest  # noqa: E402
import lab  # noqa: E402

CONNECTIONS = 8
LARGE = {"count": 2000, "records": 125, "partitions": 12, "window": 5}
# The broker decompresses a batch only if it must check the records, as for a compacted topic.
COMPACTED = {"cleanup.policy": "compact"}

# name: (the load generator's mode, its options, the topic's configuration)
WORKLOADS = {
    "plain": ("produce", LARGE, None),
    "tls": ("produce", LARGE | {"count": 1000, "tls": 1}, None),
    "zstd": ("produce", LARGE | {"zstd": 1}, None),
    "zstd-compacted": ("produce", LARGE | {"zstd": 1}, COMPACTED),
    "recompress": ("produce", LARGE | {"count": 600, "zstd": 1}, {"compression.type": "gzip"}),
    "16k": ("produce", LARGE | {"count": 8000, "records": 15}, None),
    "single": ("produce", {"count": 10000, "partitions": 12}, None),
    "many": ("produce", {"count": 1500, "partitions": 12, "connections": 64}, None),
    "consume": ("fetch", {"partitions": 12, "bytes": 1 << 20}, None),
    "tls-consume": ("fetch", {"partitions": 12, "bytes": 1 << 20, "tls": 1}, None),
    "http": ("http", {"count": 20}, None),
    "http-gzip": ("http", {"count": 20, "compressed": True}, None),
    "mqtt": ("mqtt", {"count": 300}, None),
}
# mode: (its load generator, the offset of its port)
INGESTION = {"http": (ingest.post, 2), "mqtt": (ingest.publish, 4)}
MQTT_LISTENER = "weir.mqtt.listener=127.0.0.1:{port+4}"


def thread_times(pid):
    """CPU seconds by thread ID."""
    return {task.name: int((task / "schedstat").read_text().split()[0]) / 1e9 for task in Path(f"/proc/{pid}/task").iterdir()}


def run_load(broker: lab.harness.Weir, mode: str, topic: str, options: dict[str, int], connections: int) -> float:
    """Returns the MiB that were transferred."""
    if mode not in INGESTION:
        return sum(one["mib"] for one in lab.in_parallel([lab.line_of("lone", broker, [mode, topic], options)] * connections))
    generate, offset = INGESTION[mode]
    with ThreadPoolExecutor(connections) as pool:
        return sum(pool.map(lambda _: generate(broker.port + offset, topic, **options), range(connections)))


def measure(bench, broker, workload):
    mode, options, configuration = WORKLOADS[workload]
    options = dict(options)
    connections = options.pop("connections", CONNECTIONS)
    topic = bench.topic(broker, 12, configuration)
    if mode == "fetch":
        bench.lone(broker, "produce", topic, **LARGE | {"count": int((2000 if "tls" in options else 8000) * bench.scale)})
    else:
        options = options | {"count": max(1, int(options["count"] * bench.scale))}
    before = thread_times(broker.pid)
    with lab.Measured(broker) as measured:
        gib = run_load(broker, mode, topic, options, connections) / 1024
    used = [seconds - before.get(thread, 0) for thread, seconds in thread_times(broker.pid).items()]
    bench.drop(broker, topic)
    return {"cpu": sum(used) / gib, "busiest": max(used) / gib, "rate": gib * 1024 / measured.wall}


def compare(bench, brokers, workload, runs):
    figures = {name: [] for name in brokers}
    for turn in range(-1, runs):
        for name in list(brokers)[:: 1 if turn % 2 == 0 else -1]:
            figures[name].append(measure(bench, brokers[name], workload))
    medians = {name: {key: statistics.median(run[key] for run in all[1:]) for key in all[0]} for name, all in figures.items()}
    first = next(iter(medians.values()))
    for name, one in medians.items():
        print(
            f"{workload:<15} {name:<9} {one['cpu']:9.2f} {one['cpu'] / first['cpu']:6.2f} {first['cpu'] / one['busiest']:8.2f}"
            f" {one['rate']:7.0f} {one['rate'] / first['rate']:6.2f}",
            flush=True,
        )


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--shards", default="1,2,4")
    parser.add_argument("--runs", type=int, default=5)
    parser.add_argument("--scale", type=float, default=1.0)
    parser.add_argument("--only", metavar="PATTERN", default="")
    parser.add_argument("--previous", metavar="PROGRAM")
    parser.add_argument("--override", action="append", default=[], metavar="KEY=VALUE")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    lab.build_programs()
    bench = lab.Bench(lab.harness.definitions(), options.scale, flush=False)
    settings = ["weir.flush.on.ack=false", lab.QUICK_DELETE, *lab.TLS_LISTENER, MQTT_LISTENER]
    with tempfile.TemporaryDirectory(prefix="weir-bench-") as folder:
        brokers = {"previous": lab.harness.Weir(options.previous, f"{folder}/previous", settings)} if options.previous else {}
        for count in options.shards.split(","):
            own = [*settings, f"weir.shards={count}", *options.override]
            brokers[count] = lab.harness.Weir(lab.harness.require_weir(), f"{folder}/{count}", own)
        try:
            for broker in brokers.values():
                broker.start()
            print("workload        shards    CPU s/GiB  ratio  speedup   MiB/s  ratio")
            for workload in WORKLOADS:
                if re.search(options.only, workload):
                    compare(bench, brokers, workload, options.runs)
        finally:
            lab.wipe(brokers.values())


if __name__ == "__main__":
    main()
