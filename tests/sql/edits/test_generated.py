"""Random edits of running pipelines whose topics lose their old records. See README.md."""

import contextlib
import os
import random
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor, as_completed

from clients import Oracle, WeirClient
from pipeline import KEYS, Pipeline
from seed_run import SeedRun, require
from support.cluster import Cluster, retry
from support.node import IS_LONG, NO_COMPACTION
from support.postgres import PostgresTest
from support.waiting import Failure

SEEDS_PER_DEPLOYMENT = 10  # with more objects, each statement takes longer
CONCURRENT_DEPLOYMENTS = 4
ROUNDS = 5
# After a kill, a job reads the records of its last second again, so they must be retained for longer than that.
RETENTION_SECONDS = 2.5
KILL_DELAY_SECONDS_MAX = 0.02
RECORDS_TABLE = """CREATE TABLE records (
    seed int, number int, id int, is_deleted boolean, k int, x int, y int, at timestamptz, PRIMARY KEY (seed, number))"""
REGIONS_TABLE = "CREATE TABLE regions (k int PRIMARY KEY, region int)"
REGIONS = [{"k": k, "region": k * k + k // 2} for k in range(KEYS)]


def chosen_seeds(short, long):
    first, _, last = (os.environ.get("WEIR_TEST_SEEDS") or (long if IS_LONG else short)).partition("-")
    return range(int(first), int(last or first) + 1)


class Rounds:
    """Takes seeds through the same phases side by side, so that they share each kill. A seed that fails drops out."""

    def __init__(self, cluster, oracle, seeds):
        self.cluster, self.oracle, self.random = cluster, oracle, random.Random(seeds[0])
        self.runs = [SeedRun(Pipeline(seed, oracle.url), self.client(seed), oracle) for seed in seeds]
        self.pool = ThreadPoolExecutor(len(seeds))
        self.has_failures = False

    def client(self, seed):
        def choose_node():
            nodes = self.cluster.running() or self.cluster.members
            return nodes[seed % len(nodes)]

        return WeirClient(choose_node)

    def close(self):
        self.pool.shutdown()
        self.disconnect()

    def disconnect(self):
        for run in self.runs:
            run.weir.close()

    def play(self):
        self.create_regions()
        for phase in (SeedRun.create, SeedRun.produce, SeedRun.check, SeedRun.produce, SeedRun.check):
            self.each(phase)
        during_edits, during_records = self.random.sample(range(ROUNDS), 2)
        for number in range(ROUNDS):
            self.prepare_round()
            if number in (during_edits, during_records):
                time.sleep(RETENTION_SECONDS)
            self.each(SeedRun.cut)
            self.each(SeedRun.preview)
            self.each(SeedRun.apply, kills=number == during_edits)
            self.each(SeedRun.produce)
            if number == during_records:
                self.kill()
                self.disconnect()
            self.each(SeedRun.check)

    def create_regions(self):
        """An alert reads its inputs in the order of their times, so these rows must be older than all others."""
        self.cluster[0].sql(REGIONS_TABLE)
        self.cluster[0].produce("regions", [{"key": str(row["k"]), "value": row, "timestamp": 1000} for row in REGIONS])

    def prepare_round(self):
        if len(self.cluster.members) > 1:
            self.cluster.start().wait_for_replicas()
        self.disconnect()  # the node closes connections that have been idle for long
        # Saved versions cannot be queried, and must have read the records that are about to be deleted.
        if not self.has_failures:
            retry(lambda: [job for job in self.cluster[0].request("/api/jobs")["jobs"] if job["lag_records"]], [])

    def kill(self):
        """A cluster completes the round without the node."""
        node = self.random.choice(self.cluster.members)
        for run in self.runs:
            run.log.append(f"-- kill -9 of node {node.name}")
        node.kill()
        if not self.cluster.running():
            node.start()

    def each(self, phase, kills=False):
        futures = {self.pool.submit(phase, run): run for run in self.runs}
        if kills and futures:
            completed = as_completed(futures)
            for _ in range(self.random.randrange(len(futures))):
                next(completed)
            time.sleep(self.random.uniform(0, KILL_DELAY_SECONDS_MAX))
            self.kill()
        for future, run in futures.items():
            if error := future.exception():
                self.drop(run, error)
        if kills:
            self.disconnect()

    def drop(self, run, error):
        reason = error if isinstance(error, Failure) else repr(error)
        print("\n".join(["", f"seed {run.pipeline.seed} failed: {reason}", *run.log]), file=sys.stderr)
        self.has_failures = True
        self.runs.remove(run)
        run.weir.close()


def play_deployment(node_count, oracle, seeds):
    """Returns the pipelines that have passed."""
    threads = f"weir.sql.threads={4 if (seeds[0] - 1) // SEEDS_PER_DEPLOYMENT % 2 == (node_count > 1) else 1}"
    try:
        with (
            Cluster([NO_COMPACTION, threads]) as cluster,
            contextlib.closing(Rounds(cluster.start(node_count), oracle, seeds)) as rounds,
        ):
            rounds.play()
            # A node restarts its SQL process, so the results alone would hide a crash.
            crashes = [line for node in cluster.members for line in node.log.splitlines() if "assertion failed" in line]
            require(not crashes, crashes)
            return [run.pipeline for run in rounds.runs]
    except Failure as error:
        print(f"\nseeds {seeds[0]}-{seeds[-1]} failed: {error}", file=sys.stderr)
        return []


class GeneratedEdits(PostgresTest):
    """Property: each edit has its documented outcome, and all results equal PostgreSQL's over the records that it preserves.

    Fails if an edit or a kill loses history, changes a target or fires an alert unannounced, or reports a loss that is none.
    """

    def play(self, node_count, seeds):
        oracle = self.enterContext(contextlib.closing(Oracle(self.start_postgres())))
        oracle.sql(f"{RECORDS_TABLE}; {REGIONS_TABLE}")
        oracle.insert("regions", REGIONS)
        parts = [seeds[first : first + SEEDS_PER_DEPLOYMENT] for first in range(0, len(seeds), SEEDS_PER_DEPLOYMENT)]
        with ThreadPoolExecutor(CONCURRENT_DEPLOYMENTS) as pool:
            passed = [one for part in pool.map(lambda part: play_deployment(node_count, oracle, part), parts) for one in part]
        failed = sorted(set(seeds) - {pipeline.seed for pipeline in passed})
        outcomes = Counter(step.outcome for pipeline in passed for step in pipeline.steps)
        print(f"{len(seeds) - len(failed)} of {len(seeds)} seeds passed: {dict(outcomes.most_common())}", file=sys.stderr)
        self.assertFalse(failed, "to replay one of these seeds, set WEIR_TEST_SEEDS to it")

    def test_node(self):
        self.play(1, chosen_seeds("181-190", "1-1900"))  # 182 accepts a view that was renamed meanwhile

    def test_cluster(self):
        self.play(3, chosen_seeds("1901-1903", "1901-2000"))
