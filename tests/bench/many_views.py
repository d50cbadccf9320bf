#!/usr/bin/env python3
"""Compares the CPU time and memory of many views that were created one by one with those of the same views in one file.

  tests/bench/many_views.py [--views N] [--records N] [--seconds N]

CPU time is that of the broker and its SQL process: for a burst of records, for ten records per second, and without records.
weir is build/release/weir, or $WEIR.
"""

import argparse
import json
import re
import sys
import time
import urllib.request
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests"))

from support.node import running_node  # noqa: E402
from support.waiting import WAIT_SECONDS  # noqa: E402

QUIET_SECONDS = 0.25
QUIET_CORES = 0.1


def processes(node):
    return [node.process.pid, *node.children()]


def cpu_ms(node):
    tasks = [task for pid in processes(node) for task in Path(f"/proc/{pid}/task").iterdir()]
    return sum(int((task / "schedstat").read_text().split()[0]) for task in tasks) / 1e6


def peak_mib(node):
    return sum(int(re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())[0]) for pid in processes(node)) / 1024


def record(i):
    return {"i": i, "k": i % 10, "v": i % 977, "note": "x" * 100}


def wait_for_views(node, views, records):
    """Returns the CPU time at which all views had read the records. Polls only a quiet node, because polling costs CPU time."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    deadline = time.monotonic() + WAIT_SECONDS
    while time.monotonic() < deadline:
        before = cpu_ms(node)
        time.sleep(QUIET_SECONDS)
        used = cpu_ms(node)
        if used - before > QUIET_CORES * QUIET_SECONDS * 1000:
            continue
        with opener.open(node.url + "/metrics") as response:
            if len(re.findall(rf"^weir_view_records_total.* {records}$", response.read().decode(), re.MULTILINE)) == views:
                return used
    sys.exit(f"the views did not read {records} records within {WAIT_SECONDS} s")


def measure(node, options, is_one_file):
    node.create_topic("e")
    node.produce("e", [{"value": record(0)}])
    node.query("CREATE SOURCE e (i bigint, k int, v int) WITH (topic = 'e', format = 'json')")
    views = [
        f"CREATE MATERIALIZED VIEW v{n} AS SELECT k, count(*) FROM e WHERE v = {n} GROUP BY k;" for n in range(options.views)
    ]
    if is_one_file:
        node.sql("\n".join(views))
    else:
        node.query(*views)
    wait_for_views(node, options.views, 1)
    figures = {}

    lines = [json.dumps(record(i)) for i in range(options.records)]
    before = cpu_ms(node)
    node.produce_lines("e", lines)
    figures[f"CPU for {options.records} records, ms"] = wait_for_views(node, options.views, 1 + options.records) - before

    before = cpu_ms(node)
    for i in range(10 * options.seconds):
        node.produce("e", [{"value": record(i)}])
        time.sleep(0.1)
    figures["CPU at 10 records/s, ms/s"] = (cpu_ms(node) - before) / options.seconds

    wait_for_views(node, options.views, 1 + options.records + 10 * options.seconds)
    time.sleep(options.seconds)  # the last changes are stored
    before = cpu_ms(node)
    time.sleep(options.seconds)
    figures["CPU when idle, ms/s"] = (cpu_ms(node) - before) / options.seconds
    figures["peak memory, MiB"] = peak_mib(node)
    return figures


def run(options, is_one_file):
    with running_node() as node:
        return measure(node, options, is_one_file)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--views", type=int, default=200)
    parser.add_argument("--records", type=int, default=30_000)
    parser.add_argument("--seconds", type=int, default=10, help="the length of the phases with few and without records")
    options = parser.parse_args()
    together, apart = run(options, True), run(options, False)
    print(f"{f'{options.views} views':32}{'one file':>10}{'one by one':>12}{'ratio':>8}")
    for name, figure in together.items():
        print(f"{name:32}{figure:10.1f}{apart[name]:12.1f}{apart[name] / figure:8.2f}")


if __name__ == "__main__":
    main()
