#!/usr/bin/env python3
"""Measures how the backfill of one view, sink or alert uses the threads of the SQL process.

  tests/bench/cores.py [--bids N] [--threads 1,2,4] [--only NAME ...] [--light]

Each workload is created once for each number of worker threads, over JSON bids in four partitions. The figures are the elapsed
time, the CPU time of the SQL process, and the shares of the engine's thread and of the busiest thread in it. With --light,
records are sent to a small view of another job meanwhile, and the longest time until one was visible is added.
weir is build/release/weir, or $WEIR.
"""

import argparse
import json
import random
import re
import sys
import time
import urllib.request
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests"))

from support.node import running_node  # noqa: E402
from support.waiting import WAIT_SECONDS  # noqa: E402

BIDS_PER_AUCTION = 15
BIDS_PER_SECOND = 2000
POLL_SECONDS = 0.02
SCHEMA = """
CREATE SOURCE bids (auction bigint, bidder bigint, price bigint, channel text, url text, at timestamptz,
  WATERMARK FOR at AS at - INTERVAL '4 seconds') WITH (topic = 'bids', time_unit = 'milliseconds');
CREATE SOURCE auctions (id bigint, category int, seller bigint, item text) WITH (topic = 'auctions');
CREATE SOURCE ticks (n int) WITH (topic = 'ticks');
CREATE MATERIALIZED VIEW light AS SELECT max(n) AS n FROM ticks;
"""
TOTALS = "SELECT auction, count(*) AS bids, max(price) AS best FROM bids GROUP BY auction"
BUSY_AUCTIONS = f"{TOTALS} HAVING count(*) > 35"
WORKLOADS = {
    "aggregation": """MATERIALIZED VIEW measured AS SELECT auction, bidder, count(*) AS bids, max(price) AS best
                      FROM bids GROUP BY auction, bidder""",
    "join": """MATERIALIZED VIEW measured AS SELECT b.auction, b.bidder, b.price, b.url, a.seller, a.item
               FROM bids AS b JOIN auctions AS a ON b.auction = a.id WHERE a.category < 2""",
    "top-n": """MATERIALIZED VIEW measured AS SELECT * FROM (SELECT auction, bidder, price, url,
                row_number() OVER (PARTITION BY auction ORDER BY price DESC) AS place FROM bids) AS ranked WHERE place <= 10""",
    "totals": f"MATERIALIZED VIEW measured AS {TOTALS}",
    "sink": f"SINK measured AS {TOTALS}",
    "rows": "MATERIALIZED VIEW measured AS SELECT auction, bidder, price, channel FROM bids",
    "row-sink": "SINK measured AS SELECT auction, bidder, price, channel FROM bids",
    "busy": f"MATERIALIZED VIEW measured AS {BUSY_AUCTIONS}",
    "alert": f"ALERT measured AS {BUSY_AUCTIONS}",
}


def load(node, bids):
    """Returns the number of auctions."""
    numbers = random.Random(1)
    auctions = bids // BIDS_PER_AUCTION
    start_ms = int(time.time() - bids / BIDS_PER_SECOND - 7200) * 1000

    def bid(i):
        auction = max(0, i // BIDS_PER_AUCTION - numbers.randrange(1000))
        fields = {"auction": auction, "bidder": numbers.randrange(bids // 10), "price": numbers.randrange(1_000_000)}
        url = f"https://example.com/{numbers.getrandbits(96):x}/item.htm?query=1"
        return fields | {"channel": f"channel-{i % 100}", "url": url, "at": start_ms + i * 1000 // BIDS_PER_SECOND}

    for topic, partitions in (("bids", 4), ("auctions", 1), ("ticks", 1)):
        node.create_topic(topic, partitions)
    node.produce_lines("bids", (json.dumps(bid(i)) for i in range(bids)))
    rows = ({"id": i, "category": i % 5, "seller": i % 997, "item": f"item {i}"} for i in range(auctions))
    node.produce_lines("auctions", map(json.dumps, rows))
    node.sql(SCHEMA)
    return auctions


def thread_seconds(node):
    """The name and the CPU time of each thread of the SQL process, by its ID."""
    tasks = [task for pid in node.children() for task in Path(f"/proc/{pid}/task").iterdir()]
    return {
        task.name: ((task / "comm").read_text().strip(), int((task / "schedstat").read_text().split()[0]) / 1e9) for task in tasks
    }


def is_done(node, records):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(node.url + "/metrics") as response:
        metrics = dict(re.findall(r'^weir_(\w+)\{name="measured".*\} (\d+)$', response.read().decode(), re.MULTILINE))
    if int(metrics.get("view_bad_records_total", 0)) > 0:
        sys.exit(f"records were skipped: {node.log_tail()}")
    return int(metrics.get("view_records_total", 0)) >= records and metrics.get("sink_unsent", "0") == "0"


def light_wait(node):
    """Sends one record to the small view, and returns the seconds until it is visible."""
    number = time.monotonic_ns() // 1_000_000 % 2**31
    node.produce("ticks", [{"value": {"n": number}}])
    sent = time.monotonic()
    while node.sql("SELECT n FROM light")["rows"] != [[number]]:
        time.sleep(0.002)
    return time.monotonic() - sent


def measure(node, statement, records, has_light):
    before, began, waits = thread_seconds(node), time.monotonic(), [0]
    node.sql(f"CREATE {statement}")
    while not is_done(node, records):
        if time.monotonic() > began + WAIT_SECONDS:
            sys.exit(f"{statement} did not read {records} records within {WAIT_SECONDS} s")
        waits.append(light_wait(node)) if has_light else time.sleep(POLL_SECONDS)
    elapsed = time.monotonic() - began
    time.sleep(1.1)  # the last changes are stored within a second
    used = [(name, seconds - before.get(thread, ("", 0))[1]) for thread, (name, seconds) in thread_seconds(node).items()]
    node.sql(f"DROP {statement.partition(' AS ')[0]}")
    if statement.startswith("SINK"):
        node.command("topic", "delete", "measured")
    total = sum(seconds for _, seconds in used)
    engine = max(seconds for name, seconds in used if not name.startswith("sql-worker"))
    figures = f"{elapsed:10.2f}{total:8.2f}{engine / total:8.2f}{max(seconds for _, seconds in used) / total:9.2f}"
    return figures + (f"{max(waits) * 1000:10.0f}" if has_light else "")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bids", type=int, default=600_000)
    parser.add_argument("--threads", default="1,2,4")
    parser.add_argument("--only", nargs="+", choices=WORKLOADS, default=list(WORKLOADS))
    parser.add_argument("--light", action="store_true")
    options = parser.parse_args()
    with running_node() as node:
        auctions = load(node, options.bids)
        print(
            f"{'workload':14}{'threads':>8}{'elapsed s':>10}{'CPU s':>8}{'engine':>8}{'busiest':>9}{'  light ms' * options.light}"
        )
        for threads in options.threads.split(","):
            node.stop()
            node.overrides = [f"weir.sql.threads={threads}"]
            node.start()
            node.wait_for_views()
            for name in options.only:
                records = options.bids + (auctions if name == "join" else 0)
                print(f"{name:14}{threads:>8}{measure(node, WORKLOADS[name], records, options.light)}", flush=True)


if __name__ == "__main__":
    main()
