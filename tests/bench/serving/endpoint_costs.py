"""The CPU time of an endpoint's lookup against its prepared statement, and the cost of streams whose rows do not change."""

import argparse
import contextlib
import re
import resource
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from support.endpoints import Listener
from support.node import Node, temporary_directory
from support.postgres import find_programs
from wire import Connection

NAMES = ("endpoint", "streams")
SHOPPERS = 10_000
PRODUCTS = 10  # of each shopper
CALLERS = 1_000  # the shoppers that lookups choose from
STREAMS = 5_000
CHANGES_PER_SECOND = 200
HEARTBEAT_SECONDS = 15
QUERY = "SELECT product, score FROM interests WHERE user_id = :shopper ORDER BY score DESC LIMIT 10"
WRK_SCRIPT = """
local requests = {}
function init(args)
  for token in io.lines(args[1]) do requests[#requests + 1] = wrk.format(nil, nil, {Authorization = "Bearer " .. token}) end
end
function request() return requests[math.random(#requests)] end
"""


class Shop:
    """A node whose endpoint `recommended` runs QUERY."""

    def __init__(self, node: Node, listener: Listener, process_cpu_seconds: Callable[[int], float]) -> None:
        self.node, self.listener, self.process_cpu_seconds = node, listener, process_cpu_seconds
        self.connection = Connection(node.port + 3, "me", "weir")
        self.query("CREATE TABLE clicks (user_id bigint, product text, weight int)")
        self.query(
            f"INSERT INTO clicks SELECT n / {PRODUCTS}, 'product ' || n % {PRODUCTS}, n % {PRODUCTS} "
            f"FROM generate_series(0, {SHOPPERS * PRODUCTS - 1}) n"
        )
        self.query(
            "CREATE MATERIALIZED VIEW interests AS "
            "SELECT user_id, product, sum(weight) AS score FROM clicks GROUP BY user_id, product"
        )
        self.query("REFRESH MATERIALIZED VIEW interests")
        self.query(f"CREATE ENDPOINT recommended (shopper bigint FROM CLAIM 'sub') WITH (rate_limit = 1000000) AS {QUERY}")
        listener.wait_until_ready()
        self.processes = [node.process.pid, *node.children()]

    def query(self, sql: str) -> list[tuple[str, ...]]:
        outcome = self.connection.run(sql)
        if outcome.state:
            sys.exit(f"{sql}: {outcome}")
        return outcome.rows

    def result_of(self, shopper: int) -> dict[str, object]:
        rows = self.query(QUERY.replace(":shopper", str(shopper)))
        return {"rows": [{"product": product, "score": int(score)} for product, score in rows]}

    def cpu_seconds(self) -> float:
        return sum(map(self.process_cpu_seconds, self.processes))

    def resident_kib(self) -> int:
        pages = sum(int(Path(f"/proc/{pid}/statm").read_text().split()[1]) for pid in self.processes)
        return pages * resource.getpagesize() // 1024

    def cost_of(self, command: list[str], count_pattern: str) -> float:
        """Microseconds for each request of a load generator."""
        before = self.cpu_seconds()
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        used, count = self.cpu_seconds() - before, re.search(count_pattern, done.stdout)
        if done.returncode != 0 or not count or re.search("Non-2xx|Socket errors", done.stdout):
            sys.exit(f"{command[0]} failed\n{done.stdout}{done.stderr}")
        return used / int(count[1]) * 1e6


@contextlib.contextmanager
def running_shop(options: argparse.Namespace, process_cpu_seconds: Callable[[int], float]) -> Iterator[Shop]:
    with temporary_directory() as work, Node(options.weir, work, ["weir.flush.on.ack=false", *options.override]) as node:
        listener = Listener(node)
        node.start()
        yield Shop(node, listener, process_cpu_seconds)


def costs_of_changes(shops: list[Shop]) -> list[float]:
    """CPU milliseconds per second. All nodes get each change at the same time, so that other load affects them alike."""
    before, began = [shop.cpu_seconds() for shop in shops], time.monotonic()
    for change in range(CHANGES_PER_SECOND * HEARTBEAT_SECONDS):
        time.sleep(max(0, began + change / CHANGES_PER_SECOND - time.monotonic()))
        for shop in shops if change % 2 else reversed(shops):
            shop.query(f"INSERT INTO clicks VALUES ({STREAMS + change % (SHOPPERS - STREAMS)}, 'product 0', 1)")
    for shop in shops:
        shop.query("REFRESH MATERIALIZED VIEW interests")
    if (seconds := time.monotonic() - began) > 1.1 * HEARTBEAT_SECONDS:
        print(f"the changes took {seconds:.1f} s instead of {HEARTBEAT_SECONDS}", file=sys.stderr)
    return [(shop.cpu_seconds() - start) / seconds * 1e3 for shop, start in zip(shops, before, strict=True)]


def compare_lookups(shop: Shop, options: argparse.Namespace) -> None:
    if (found := shop.listener.call("/recommended", user=7)) != (200, shop.result_of(7)) or len(found[1]["rows"]) != PRODUCTS:
        sys.exit(f"the endpoint returned {found}")
    tokens, lua, sql = (shop.node.work / name for name in ("tokens", "lookup.lua", "lookup.sql"))
    tokens.write_text("".join(shop.listener.issuer.token(shopper) + "\n" for shopper in range(CALLERS)))
    lua.write_text(WRK_SCRIPT)
    sql.write_text(f"\\set shopper random(0, {CALLERS - 1})\n{QUERY};\n")
    clients, url = ["-c", str(options.clients)], f"http://127.0.0.1:{shop.listener.port}/recommended"
    http = ["wrk", "-t", "1", *clients, "-d", str(options.seconds), "-s", str(lua), url, str(tokens)]
    prepared = [str(find_programs() / "pgbench"), "-n", "-M", "prepared", *clients, "-T", str(options.seconds), "-f", str(sql)]
    prepared += ["-h", "127.0.0.1", "-p", str(shop.node.port + 3), "-U", "me", "weir"]
    rounds = [
        (shop.cost_of(http, r"([1-9]\d*) requests in"), shop.cost_of(prepared, r"actually processed: ([1-9]\d*)"))
        for _ in range(options.rounds)
    ]
    endpoint, statement = map(statistics.median, zip(*rounds, strict=True))
    print(f"| CPU µs per lookup | {endpoint:.0f} | prepared statement: {statement:.0f} | {endpoint / statement:.2f} | 2 |")


def measure_streams(shop: Shop, control: Shop) -> None:
    with contextlib.ExitStack() as stack:
        streams, first = [], shop.result_of(0)
        for shopper in range(STREAMS):
            streams.append(stack.enter_context(shop.listener.stream("/recommended", shopper)))
            streams[-1].wait_for(first)
        followed, alone = costs_of_changes([shop, control])
        memory = (shop.resident_kib() - control.resident_kib()) / STREAMS
        # The streams must have been open all the time, and still follow their rows.
        shop.query(f"INSERT INTO clicks SELECT n, 'product 0', 100 FROM generate_series(0, {STREAMS - 1}) n")
        shop.query("REFRESH MATERIALIZED VIEW interests")
        second = shop.result_of(0)
        for stream in streams:
            stream.wait_for(second)
            if stream.results != [first, second]:
                sys.exit(f"a stream received {stream.results}")
    title = f"CPU ms per second with {STREAMS:,} streams, at {CHANGES_PER_SECOND} changes per second"
    print(f"| {title} | {followed:.1f} | no streams: {alone:.1f} | {followed / alone:.2f} | 1.2 |")
    print(f"| resident KiB per stream | {memory:.1f} | | | 32 |")


def measure_endpoints(options: argparse.Namespace, process_cpu_seconds: Callable[[int], float]) -> None:
    descriptors = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))
    print("| endpoints | Weir | compared with | ratio | goal |\n|--|--:|--:|--:|--:|")
    if "endpoint" in options.only:
        with running_shop(options, process_cpu_seconds) as shop:
            compare_lookups(shop, options)
    if "streams" in options.only:
        with running_shop(options, process_cpu_seconds) as shop, running_shop(options, process_cpu_seconds) as control:
            measure_streams(shop, control)
    print(flush=True)
