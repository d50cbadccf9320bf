"""The workloads of `run` for conditional INSERTs: their CPU time, and their rate with fsync. Each pgbench client appends versions
to an account of its own, so no two statements have the same key."""

import argparse
import itertools
import re
import statistics
import subprocess
import sys
from collections.abc import Callable, Sequence
from typing import Protocol

from support.waiting import eventually
from wire import Row

NAMES = ("insert", "commit")
CPU_GOAL = 3.0
RATE_GOAL = 8.0
MANY_CLIENTS = 32
TABLE = "CREATE TABLE ledger (account bigint, version int, amount numeric(12,2), PRIMARY KEY (account, version))"
OPTIONS = " WITH (on_conflict = 'error', partition_by = 'account')"
SCRIPT = """\\set version :version + 1
\\set account :first + :client_id
INSERT INTO ledger VALUES (:account, :version, 1.50);
"""
FIRST_ACCOUNTS = itertools.count(0, 1000)


class Target(Protocol):
    """One of the two servers."""

    pgbench: list[str]

    def query(self, sql: str) -> list[Row]: ...
    def cpu_seconds(self) -> float: ...
    def children(self) -> set[int]: ...


def append(side: Target, clients: int, options: argparse.Namespace) -> tuple[float, float]:
    """Microseconds of CPU time per statement, and statements per second."""
    first = next(FIRST_ACCOUNTS)
    command = [*side.pgbench, "-M", options.protocol, "-c", str(clients), "-T", str(options.seconds)]
    command += ["-D", "version=0", "-D", f"first={first}"]
    processes, before = side.children(), side.cpu_seconds()
    done = subprocess.run(command, input=SCRIPT, capture_output=True, text=True, check=False)
    found = re.search(r"actually processed: ([1-9]\d*).*tps = ([\d.]+)", done.stdout, re.DOTALL)
    if done.returncode != 0 or not found:
        sys.exit(f"conditional INSERT: pgbench failed\n{done.stderr[:2000]}")
    eventually(lambda: side.children() == processes, what="the processes of pgbench's sessions to end")
    used = side.cpu_seconds() - before
    if (rows := side.query(f"SELECT count(*) FROM ledger WHERE account >= {first}")) != [(found[1],)]:
        sys.exit(f"{found[1]} INSERTs left {rows} rows")
    return used / int(found[1]) * 1e6, float(found[2])


def create_ledgers(sides: Sequence[Target]) -> None:
    """`sides` are Weir and PostgreSQL."""
    for side, ending in zip(sides, (OPTIONS, ""), strict=True):
        side.query(TABLE + ending)


def compare_inserts(sides: Sequence[Target], options: argparse.Namespace, report: Callable[..., None]) -> None:
    if "insert" not in options.only:
        return
    create_ledgers(sides)
    rounds = [[append(side, options.clients, options)[0] for side in sides] for _ in range(options.rounds)]
    report("conditional INSERT", *map(statistics.median, zip(*rounds, strict=True)), CPU_GOAL)


def compare_commits(sides: Sequence[Target], options: argparse.Namespace) -> None:
    """Both servers flush their logs."""
    create_ledgers(sides)
    print(
        f"| conditional INSERTs per second, with fsync | 1 client | {MANY_CLIENTS} clients | ratio | goal |\n|--|--:|--:|--:|--:|"
    )
    for side, name, goal in zip(sides, ("Weir", "PostgreSQL"), (RATE_GOAL, ""), strict=True):
        rounds = [[append(side, clients, options)[1] for clients in (1, MANY_CLIENTS)] for _ in range(options.rounds)]
        one, many = map(statistics.median, zip(*rounds, strict=True))
        print(f"| {name} | {one:,.0f} | {many:,.0f} | {many / one:.1f} | {goal} |", flush=True)
    print()
