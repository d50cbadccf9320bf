#!/usr/bin/env python3
"""Compares the PostgreSQL or MySQL source with Debezium on the same tables, and measures PostgreSQL's latency to a view.

  tests/bench/cdc.py [--database postgres|mysql8.4|mysql9] [--scale N] [--transactions N] [--runs N] [--seconds N]

Both connectors read one server at the same time, and each writes to a Weir broker of its own. CPU time and memory are those of
Weir's SQL process and of the Connect worker, without the brokers. Each workload runs once as a warm-up, and its figure is the
median of the later runs. At the end, views over the topics of both must equal the tables.

MySQL gets pgbench's tables and its three updates. Needs Java, Maven, and PostgreSQL or micromamba.
weir is build/release/weir, or $WEIR.
"""

import argparse
import os
import random
import re
import statistics
import subprocess
import sys
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests"))

from debezium import running_debezium  # noqa: E402
from many_views import processes  # noqa: E402
from support.mysql import running_mysql, series  # noqa: E402
from support.node import running_node  # noqa: E402
from support.pins import MYSQL, require_pinned  # noqa: E402
from support.postgres import running_postgres  # noqa: E402
from support.waiting import Failure  # noqa: E402

WEIR = os.environ.get("WEIR", ROOT / "build/release/weir")
TABLES = {
    "pgbench_accounts": "aid int, bid int, abalance int",
    "pgbench_tellers": "tid int, bid int, tbalance int",
    "pgbench_branches": "bid int, bbalance int",
}
CATCH_UP_SECONDS = 600
BULK_ROWS = 100_000
LATENCY_RATE = 1000


def cpu_seconds(pid):
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def peak_mib(pid):
    return int(re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())[0]) / 1024


def pgbench(postgres, *options):
    done = subprocess.run(postgres.command("pgbench", *map(str, options), "postgres"), capture_output=True, text=True)
    if done.returncode != 0:
        sys.exit(done.stderr)


class PostgresOrigin:
    def __init__(self, server):
        self.server, self.query = server, server.query
        self.connector = f"connector = 'postgres', url = '{server.url()}'"

    def initialize(self, scale):
        pgbench(self.server, "--initialize", "--scale", scale)

    def transact(self, count):
        pgbench(self.server, "--no-vacuum", "--transactions", count)


class MysqlOrigin:
    def __init__(self, server):
        self.server, self.sizes = server, None
        self.connector = f"connector = 'mysql', url = '{server.url('public')}'"
        server.create_user()
        server.query("CREATE DATABASE public")

    def query(self, *statements):
        return self.server.query(*statements, database="public")

    def initialize(self, scale):
        self.sizes = (100_000 * scale, 10 * scale, scale)
        fillers = ("char(84) DEFAULT ''", "char(84)", "char(88)")
        rows = ("i, 1 + (i - 1) DIV 100000, 0", "i, 1 + (i - 1) DIV 10, 0", "i, 0")
        for (table, columns), size, filler, row in zip(TABLES.items(), self.sizes, fillers, rows, strict=True):
            self.query(
                f"CREATE TABLE {table} ({columns}, filler {filler}, PRIMARY KEY ({columns.split()[0]}))",
                f"INSERT INTO {table} ({columns.replace(' int', '')}) SELECT {row} FROM {series(1, size)} ORDER BY i",
            )

    def transact(self, count):
        with self.server.session("public") as session:
            for _ in range(count):
                delta, (account, teller, branch) = random.randint(1, 5000), (random.randint(1, size) for size in self.sizes)
                session.query(
                    f"BEGIN; UPDATE pgbench_accounts SET abalance = abalance + {delta} WHERE aid = {account};"
                    f"UPDATE pgbench_tellers SET tbalance = tbalance + {delta} WHERE tid = {teller};"
                    f"UPDATE pgbench_branches SET bbalance = bbalance - {delta} WHERE bid = {branch}; COMMIT"
                )


class Side:
    """One connector: its process, and the broker and the prefix of its topics."""

    def __init__(self, name, node, pid):
        self.name, self.node, self.pid = name, node, pid

    def wait_for_marker(self, marker):
        """Waits for a row that was committed after all others. It asks the broker, so the connector spends no CPU time on it."""
        deadline = time.monotonic() + CATCH_UP_SECONDS
        while time.monotonic() < deadline:
            try:
                if f'"marker-{marker}"' in self.node.command("consume", f"{self.name}.public.zz_markers", "--read-committed"):
                    return
            except Failure:
                pass  # the topic does not exist yet
            time.sleep(0.5)
        sys.exit(f"{self.name} did not deliver marker {marker} within {CATCH_UP_SECONDS} s")

    def create_views(self):
        for table, columns in TABLES.items():
            key = columns.split()[0]
            self.node.sql(
                f"CREATE TABLE {table}_changes ({columns}, PRIMARY KEY ({key})) "
                f"WITH (topic = '{self.name}.public.{table}', format = 'debezium');"
                f"CREATE MATERIALIZED VIEW {table} AS SELECT * FROM {table}_changes"
            )


def measure(origin, sides, marker, workload):
    """The CPU seconds of each side for the changes that `workload` makes."""
    before = [cpu_seconds(side.pid) for side in sides]
    workload()
    origin.query(f"INSERT INTO zz_markers VALUES ('marker-{marker}')")
    for side in sides:
        side.wait_for_marker(marker)
    return [cpu_seconds(side.pid) - start for side, start in zip(sides, before, strict=True)]


def print_row(name, weir, debezium):
    print(f"{name:52}{weir:10.1f}{debezium:10.1f}{weir / debezium:8.3f}", flush=True)


def compare_rows(origin, sides):
    for side in sides:
        side.create_views()
        side.node.wait_for_views()
        for table, columns in TABLES.items():
            query = f"SELECT {columns.replace(' int', '')} FROM {table} ORDER BY 1"
            expected = origin.query(query)
            if side.node.query(query) != expected:
                sys.exit(f"{side.name}: the last rows of {table} differ from the table")
            print(f"{side.name}: {len(expected)} rows of {table} equal the table")


def compare_connectors(origin, options):
    origin.initialize(options.scale)
    origin.query("CREATE TABLE zz_markers (name varchar(99) PRIMARY KEY)", "INSERT INTO zz_markers VALUES ('marker-snapshot')")
    tables = [*TABLES, "zz_markers"]  # both connectors read the marker's table last
    workloads = {
        f"pgbench, {options.transactions} transactions": (
            3 * options.transactions,
            lambda: origin.transact(options.transactions),
        ),
        f"one UPDATE of {BULK_ROWS} rows": (
            BULK_ROWS,
            lambda: origin.query(f"UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid <= {BULK_ROWS}"),
        ),
    }
    with running_node(WEIR) as node, running_node(WEIR) as broker, running_debezium(broker, origin.server, tables) as worker:
        node.sql(f"CREATE SOURCE native WITH ({origin.connector}, tables = '{', '.join(tables)}')")
        sides = [Side("native", node, processes(node)[1]), Side("debezium", broker, worker.pid)]
        for side in sides:
            side.wait_for_marker("snapshot")
        print(f"{'':52}{'Weir':>10}{'Debezium':>10}{'ratio':>8}")
        rows = 100_011 * options.scale
        print_row(f"startup and snapshot of {rows} rows, CPU us/row", *(cpu_seconds(side.pid) / rows * 1e6 for side in sides))
        for name, (rows, workload) in workloads.items():
            runs = [measure(origin, sides, f"{name}-{run}", workload) for run in range(options.runs + 1)][1:]
            print_row(f"{name}, CPU us/row", *(statistics.median(side) / rows * 1e6 for side in zip(*runs, strict=True)))
        print_row("peak memory, MiB", *(peak_mib(side.pid) for side in sides))
        origin.query("DELETE FROM pgbench_accounts WHERE aid % 10 = 0", "UPDATE pgbench_tellers SET tid = -tid WHERE tid < 5")
        measure(origin, sides, "end", lambda: None)
        compare_rows(origin, sides)


def measure_latency(postgres, seconds):
    """The latency starts at the INSERT, so it includes the commit. It ends when a subscriber of the view has the row."""
    require_pinned("psycopg")
    import psycopg

    postgres.query("CREATE TABLE probes (id bigserial PRIMARY KEY, at timestamptz DEFAULT clock_timestamp())")
    with running_node(WEIR) as node:
        node.sql(
            f"CREATE SOURCE db WITH (connector = 'postgres', url = '{postgres.url()}', tables = 'probes');"
            "CREATE MATERIALIZED VIEW arrivals AS SELECT id, extract(epoch FROM at)::float8 AS at FROM db.probes"
        )
        postgres.query("INSERT INTO probes DEFAULT VALUES")
        while not node.rows("arrivals"):
            time.sleep(0.1)
        script = node.work / "insert.sql"
        script.write_text("INSERT INTO probes DEFAULT VALUES")
        count = LATENCY_RATE * seconds
        options = [
            "--no-vacuum",
            "--file",
            script,
            "--rate",
            str(LATENCY_RATE),
            "--client",
            "4",
            "--transactions",
            str(count // 4),
        ]
        latencies = []
        with psycopg.connect(host="127.0.0.1", port=node.port + 3, user="me", dbname="weir", autocommit=True) as connection:
            rows = connection.cursor(row_factory=psycopg.rows.dict_row).stream("SUBSCRIBE arrivals")
            next(rows)
            began = time.monotonic()
            with subprocess.Popen(postgres.command("pgbench", *options, "postgres"), stdout=subprocess.DEVNULL):
                while len(latencies) < count:
                    if (at := next(rows)["at"]) is not None:
                        latencies.append((time.time() - at) * 1000)
            rate = count / (time.monotonic() - began)
            rows.close()
    percentiles = statistics.quantiles(latencies, n=100)
    print(f"commit to view at {rate:.0f} transactions/s: p50 {percentiles[49]:.0f} ms, p99 {percentiles[98]:.0f} ms")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--database", choices=["postgres", *MYSQL], default="postgres")
    parser.add_argument("--scale", type=int, default=3, help="pgbench's scale factor; 0 skips the comparison")
    parser.add_argument("--transactions", type=int, default=20_000)
    parser.add_argument("--runs", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=20, help="the length of the latency measurement")
    options = parser.parse_args()
    if options.database in MYSQL:
        with running_mysql(flavor=options.database) as mysql:
            compare_connectors(MysqlOrigin(mysql), options)
        return
    if options.scale > 0:
        with running_postgres() as postgres:
            compare_connectors(PostgresOrigin(postgres), options)
    with running_postgres("fsync=on") as postgres:
        measure_latency(postgres, options.seconds)


if __name__ == "__main__":
    main()
