"""Topic sinks across the loss, suspension and shutdown of their owner."""

import signal
import threading

from support.cluster import ClusterTest, retry
from support.node import IS_LONG
from support.waiting import Failure


class SinkFailoverTest(ClusterTest):
    def setUp(self):
        self.cluster = self.start_cluster()
        self.cluster[0].sql("CREATE TABLE numbers (n int) WITH (partitions = 1)")

    def rows(self, query):
        return self.cluster.live().sql(query)["rows"]

    def write_until(self, stop, node):
        """A failed INSERT may or may not have been written, so each number is used once."""
        while not stop.wait(0.01):
            self.written += 1
            try:
                node.sql(f"INSERT INTO numbers VALUES ({self.written})")
            except OSError, Failure:
                continue

    def expect_copies(self):
        summary = "SELECT count(*), sum(n) FROM "
        for topic in ("plain", "atomic"):
            retry(lambda topic=topic: self.rows(f"{summary}topics.{topic}") == self.rows(f"{summary}numbers"))

    def test_each_row_is_written_once(self):
        # Property: a plain and a transactional sink continue on another node while rows arrive. Fails if a row is lost or
        # repeated, also by a frozen owner that continues.
        self.cluster[0].sql(
            "CREATE SINK plain AS SELECT n FROM numbers WITH (partitions = 3);"
            "CREATE SINK atomic AS SELECT n FROM numbers WITH (partitions = 3, transactional = true)"
        )
        self.written = 0
        for fault in ("terminate", "freeze", "kill") * 3 if IS_LONG else ("kill",):
            self.cluster.wait_for_replicas()
            owner, stop = self.cluster.owner("atomic"), threading.Event()
            writer = threading.Thread(target=self.write_until, args=(stop, self.cluster.live(owner)))
            self.addCleanup(stop.set)
            first = self.written
            writer.start()
            retry(lambda first=first: (self.rows("SELECT max(n) FROM topics.atomic")[0][0] or 0) > first + 5)
            {"terminate": lambda one=owner: one.stop(signal.SIGTERM), "freeze": owner.pause, "kill": owner.kill}[fault]()
            stop.set()
            writer.join()
            retry(lambda: self.cluster.live().sql("INSERT INTO numbers VALUES (0)"))
            self.expect_copies()
            if fault == "freeze":
                owner.resume()
                retry(lambda owner=owner: "another member has taken it over" in owner.log)
            elif IS_LONG:
                owner.start()
        self.expect_copies()

    if IS_LONG:

        def test_new_sink_has_the_last_word(self):
            # Property: a sink that is replaced, or dropped and created again, while its owner is frozen determines the value of
            # every key. Fails if the old sink writes afterwards.
            create = "CREATE OR REPLACE SINK versions AS SELECT n, {} AS version FROM numbers GROUP BY n"
            self.cluster[0].sql(create.format(0))
            self.cluster[0].sql("CREATE TABLE latest (n int PRIMARY KEY, version int) WITH (topic = 'versions')")
            for version, drop in enumerate(("", "DROP SINK IF EXISTS versions"), 1):
                self.cluster.wait_for_replicas()
                owner = self.cluster.owner("versions")
                owner.sql(f"INSERT INTO numbers SELECT generate_series({version}000, {version}999)")
                owner.pause()
                for statement in filter(None, (drop, create.format(version))):
                    retry(lambda statement=statement: self.cluster.live().sql(statement))
                versions = "SELECT version, count(*) FROM latest GROUP BY version"
                self.expect(lambda query=versions: self.rows(query), [[version, 1000 * version]])
                owner.resume()
                self.expect(lambda query=versions, owner=owner: owner.sql(query)["rows"], [[version, 1000 * version]])
                self.cluster.wait_for_replicas()
                self.assertEqual(self.rows(versions), [[version, 1000 * version]])
