#!/usr/bin/env python3
"""Measures large SQL state in the real program, which is build/release/weir or $WEIR.

spill      builds a GROUP BY view without a memory limit and with one, then updates groups that are spread over all keys
restart    builds a sorted table, and measures the time from the start of the process until the view can be read

CPU time and peak memory are those of a `weir sql run` process; the broker is not counted. Needs kcat.
"""

import argparse
import contextlib
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.dont_write_bytecode = True
HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent), str(HERE / "nexmark")]

from engine import Engine, cpu_seconds, peak_mib  # noqa: E402
from support.server import ROOT  # noqa: E402
from support.waiting import Failure  # noqa: E402
from topics import Broker  # noqa: E402

LINES_PER_CALL = 1_000_000
KEY_STEP = 2_654_435_761  # a prime, so that multiples of it visit every key once, in scattered order


class LimitedEngine(Engine):
    def __init__(self, broker, text, memory_max):
        super().__init__(broker, text, [f"weir.sql.memory.max={memory_max}", "weir.sql.memory.budget=0"])

    @contextlib.contextmanager
    def running(self):
        self.launch()
        try:
            yield
        except Failure:
            print(self.log_tail(), file=sys.stderr)
            raise
        finally:
            self.stop()

    def cpu_seconds(self):
        return cpu_seconds(self.process.pid)

    def measure_restart(self, rows):
        """Prints how long a start takes until the view has `rows` rows."""
        began = time.monotonic()
        with self.running():
            self.wait("rows", rows, interval=0.02)
            print(
                f"  restart: {time.monotonic() - began:.2f} s, {self.cpu_seconds():.2f} CPU s, "
                f"peak {peak_mib(self.process.pid)} MiB"
            )


def produce(broker, topic, count, record_of):
    for first in range(0, count, LINES_PER_CALL):
        lines = "\n".join(map(record_of, range(first, min(count, first + LINES_PER_CALL))))
        subprocess.run(["kcat", "-P", "-b", f"127.0.0.1:{broker.port}", "-t", topic], input=lines, text=True, check=True)


def measure_groups(broker, groups, updates, memory_max):
    """Returns the records per CPU second of inserting and of updating."""
    topic = f"groups-{memory_max}"
    broker.create_topic(topic)
    text = f"""CREATE SOURCE events (k bigint, v bigint) WITH (topic = '{topic}');
        CREATE MATERIALIZED VIEW result AS SELECT k, count(*) AS n, sum(v) AS total FROM events GROUP BY k"""
    engine = LimitedEngine(broker, text, memory_max)
    print(f"{groups:,} groups, " + (f"limit {memory_max >> 20} MiB" if memory_max else "no limit"))
    rates = []
    for title, count in (("insert", groups), ("update", updates)):
        # The records are produced first, so that the engine reads a backlog.
        if title == "update":
            engine.measure_restart(groups)
        produce(broker, topic, count, lambda i: f'{{"k":{i * KEY_STEP % groups},"v":{i % 100}}}')
        with engine.running():
            engine.wait("rows", 0 if title == "insert" else groups, interval=0.02)
            cpu, began = engine.cpu_seconds(), time.monotonic()
            metrics = engine.wait("records_total", count)
            rates.append(count / max(engine.cpu_seconds() - cpu, 0.01))
            if metrics["rows"] != groups:
                raise Failure(f"the view has {metrics['rows']} rows")
            print(
                f"  {title}: {rates[-1]:,.0f} records per CPU second, {time.monotonic() - began:.1f} s, "
                f"peak {peak_mib(engine.process.pid)} MiB, state {metrics['state_bytes'] >> 20} MiB, "
                f"spilled {metrics['spilled_bytes'] >> 20} MiB"
            )
    return rates


def spill(broker, options):
    updates = options.groups // 10
    in_memory = measure_groups(broker, options.groups, updates, 0)
    spilled = measure_groups(broker, options.groups, updates, options.limit_mib << 20)
    print(f"rate with the limit: {spilled[0] / in_memory[0]:.2f} of inserts, {spilled[1] / in_memory[1]:.2f} of updates")


def restart(broker, options):
    broker.create_topic("ordered")
    produce(broker, "ordered", options.rows, lambda i: f'{{"k":{i % 1000},"v":{i * KEY_STEP % options.rows}}}')
    # The window function keeps every row in order. The result is small.
    text = """CREATE SOURCE events (k bigint, v bigint) WITH (topic = 'ordered');
        CREATE MATERIALIZED VIEW result AS SELECT k, sum(step) AS span
        FROM (SELECT k, v - lag(v) OVER (PARTITION BY k ORDER BY v) AS step FROM events) AS steps GROUP BY k"""
    engine = LimitedEngine(broker, text, 0)
    print(f"{options.rows:,} rows of ordered state")
    with engine.running():
        metrics = engine.wait("records_total", options.rows)
        print(f"  build: {engine.cpu_seconds():.2f} CPU s, state {metrics['state_bytes'] >> 20} MiB")
    engine.measure_restart(metrics["rows"])


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", choices=["spill", "restart"])
    parser.add_argument("--groups", type=int, default=20_000_000)
    parser.add_argument("--limit-mib", type=int, default=256)
    parser.add_argument("--rows", type=int, default=1_000_000, help="of ordered state")
    options = parser.parse_args()
    (ROOT / "build").mkdir(exist_ok=True)
    # /tmp may be in memory.
    with tempfile.TemporaryDirectory(prefix="bench-state-", dir=ROOT / "build") as work, Broker(work) as broker:
        broker.start()
        for case in (restart, spill):
            if options.only in (None, case.__name__):
                case(broker, options)


if __name__ == "__main__":
    main()
