"""Queries beside writers and beside each other. The suite `tsan` runs these under ThreadSanitizer."""

import contextlib
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

from alert_receiver import Receiver
from sql.queries.wire import Connection
from support.node import NodeTest

SALES = """
CREATE TABLE sales (shop int, item int, amount int);
CREATE MATERIALIZED VIEW by_shop AS SELECT shop, sum(amount) AS total FROM sales GROUP BY shop;
CREATE MATERIALIZED VIEW by_item AS SELECT item, sum(amount) AS total FROM sales GROUP BY item
"""
ITEMS = 2500  # more than one batch
SELL = f"INSERT INTO sales SELECT n % 10, n, 1 FROM generate_series(1, {ITEMS}) AS n"
SUMS = "SELECT (SELECT sum(total) FROM by_shop), (SELECT sum(total) FROM by_item)"
ENDLESS = "SELECT 'endless' FROM by_item a, by_item b, by_item c, by_item d WHERE a.item + b.item + c.item + d.item < 0"


class ReadsTest(NodeTest):
    def start(self, *overrides):
        self.threads = self.enterContext(ThreadPoolExecutor(20))  # joined after the node has ended their queries
        self.sessions = self.enterContext(contextlib.ExitStack())
        self.node = self.start_node(*overrides)
        self.node.query(SALES, SELL, "REFRESH MATERIALIZED VIEW by_item")

    def connect(self):
        return self.sessions.enter_context(contextlib.closing(Connection(self.node.port + 3, "me", "weir")))

    def rows(self, session, sql):
        outcome = session.run(sql)
        self.assertEqual(outcome.message, "", sql)
        return outcome.rows

    def test_views_agree_during_writes(self):
        """Property: every read sees one epoch of a job, and no later read sees an earlier one. The changes of a subscription
        add up to its result.

        Fails if the views are pinned separately, if a lookup uses an old snapshot, or if a change is missed or repeated
        between the snapshot of a subscription and its first epoch.
        """
        self.start("weir.sql.threads=2")
        rounds, done = 8, threading.Event()

        def read(session):
            newest = 0
            while not done.is_set():
                ((shops, items),) = self.rows(session, SUMS)
                self.assertEqual(shops, items)
                direct = sum(int(total) for (total,) in self.rows(session, "SELECT total FROM by_shop WHERE shop >= 0"))
                http = sum(int(row["total"]) for row in self.node.request("/views/by_shop")["rows"])
                seen = [newest, int(shops), direct, http]
                self.assertEqual(seen, sorted(seen))
                newest = http

        def subscribe(session, query, expected):
            self.rows(session, f"DECLARE c CURSOR WITH HOLD FOR SUBSCRIBE {query}")
            weights = Counter()
            while weights != Counter(tuple(map(str, row)) for row in expected):
                for row in self.rows(session, "FETCH ALL c"):
                    weights[row[3:]] += int(row[2])
                    self.assertIn(weights[row[3:]], (0, 1), (query, row))
                    if "by_shop" in query:
                        self.assertEqual(row[3], row[4])

        last = rounds + 1
        queries = [
            ("by_item", [(item, last) for item in range(1, ITEMS + 1)]),
            ("(SELECT total * 2 FROM by_item WHERE item = 7)", [(2 * last,)]),
            ("(SELECT * FROM (SELECT sum(total) a FROM by_shop) s, (SELECT sum(total) b FROM by_item) i)", [(last * ITEMS,) * 2]),
            ("(SELECT count(*) FROM sales)", [(last * ITEMS,)]),
        ]
        tasks = [self.threads.submit(read, self.connect()) for _ in range(3)]
        for turn in range(rounds):
            self.node.sql(SELL)
            tasks.append(self.threads.submit(subscribe, self.connect(), *queries[turn % len(queries)]))
            self.node.sql("REFRESH MATERIALIZED VIEW by_item")
        done.set()
        for task in tasks:
            task.result()

    def test_scans_queue(self):
        """Property: beside more endless scans than may run at once, alerts fire, other queries finish, and waiting ones can
        be canceled. Fails by hanging if scans share a queue with jobs or short queries, or keep their turns.
        """
        self.start("weir.sql.threads=1")
        receiver = self.enterContext(Receiver())
        self.node.sql(f"CREATE ALERT large AS SELECT shop FROM sales WHERE amount > 100 NOTIFY webhook (url => '{receiver.url}')")
        scans = [self.threads.submit(self.connect().run, ENDLESS) for _ in range(3)]
        session = self.connect()
        running = "FROM pg_stat_activity WHERE query LIKE 'SELECT ''endless%'"
        self.eventually(lambda: self.rows(session, f"SELECT count(*) {running}"), [("3",)])
        self.node.sql("INSERT INTO sales VALUES (1, 1, 500)")
        self.eventually(receiver.bodies)
        pairs = "SELECT count(*) FROM by_item a, by_item b WHERE a.item <= 200 AND a.item + b.item = 3"
        self.assertEqual(self.rows(session, pairs), [("2",)])
        self.assertIn("statement timeout", self.node.psql("SET statement_timeout = 200", ENDLESS).stderr)
        self.rows(session, f"SELECT pg_cancel_backend(pid) {running}")
        self.assertEqual([scan.result().state for scan in scans], ["57014"] * 3)

    def test_idle_cursors(self):
        """Property: a cursor keeps its epoch through updates and DROP, and an idle one blocks no scan.

        Fails if a snapshot ends with its job, or if a cursor keeps its turn while it waits for the client.
        """
        self.start("weir.sql.threads=1")
        session = self.connect()
        # The first batch of the view gives more rows than are computed ahead.
        query = "SELECT total, repeat(md5(item::text), 10 * n) FROM by_item, generate_series(total::int, 4) AS n"
        for name in "abc":
            self.rows(session, f"DECLARE {name} CURSOR WITH HOLD FOR {query}")
            self.rows(session, f"FETCH 1 {name}")
        self.node.query(SELL, "REFRESH MATERIALIZED VIEW by_item")
        self.assertEqual(self.rows(session, SUMS), [(str(2 * ITEMS),) * 2])
        for name, change in zip("abc", ["SELECT 1", "DROP MATERIALIZED VIEW by_shop", "DROP TABLE sales CASCADE"], strict=True):
            self.node.query(change)
            self.assertEqual(Counter(row[0] for row in self.rows(session, f"FETCH ALL {name}")), {"1": 4 * ITEMS - 1})

    def test_old_snapshots_expire(self):
        """Property: an idle cursor that would retain too much of the budget fails with 72000, and the view continues."""
        self.start("weir.sql.memory.budget=32000000", "weir.sql.spill.max=0")
        session = self.connect()
        self.rows(session, "CREATE TABLE t (k int PRIMARY KEY, n int)")
        self.rows(session, "CREATE MATERIALIZED VIEW wide AS SELECT k, n, repeat(md5(n::text), 300) AS pad FROM t")
        for n in (1, 2):
            for first in range(0, 1400, 100):
                self.rows(session, f"INSERT INTO t SELECT {first} + k, {n} FROM generate_series(1, 100) AS k")
                self.rows(session, "REFRESH MATERIALIZED VIEW wide")
            if n == 1:
                self.rows(session, "DECLARE c CURSOR WITH HOLD FOR SELECT pad FROM wide; FETCH 1 c")
        self.rows(session, "SELECT pg_sleep(3.1)")  # the same shard first runs the timer that ends the grace period
        self.assertEqual(session.run("FETCH ALL c").state, "72000")
        self.assertEqual(self.rows(session, "SELECT sum(n) FROM wide"), [("2800",)])

    def test_waits_include_a_long_epoch(self):
        """Property: REFRESH and read_your_writes wait until a record has had its effect, even if that takes seconds.
        Fails if they trust a lag of zero, which only means that the record was fetched."""
        self.start()
        writer, total, seconds = self.connect(), 0, 0
        slow = "count(md5(repeat(md5(i::text), 250))) FROM t, generate_series(1, n) AS i"
        self.node.query(
            "CREATE TABLE t (n int)", f"CREATE MATERIALIZED VIEW slow AS SELECT {slow}", "REFRESH MATERIALIZED VIEW slow"
        )
        # The work doubles until it is slow on this machine.
        while seconds < 3 and total < 1_000_000:
            rows, began = total + 1000, time.monotonic()
            total += rows
            self.rows(writer, f"SET weir.read_your_writes = on; INSERT INTO t VALUES ({rows})")
            own = self.threads.submit(self.rows, writer, "SELECT * FROM slow")
            self.assertEqual(self.node.query("REFRESH MATERIALIZED VIEW slow", "SELECT * FROM slow"), [str(total)])
            self.assertEqual(own.result(), [(str(total),)])
            seconds = time.monotonic() - began

    def test_the_lag_includes_the_current_epoch(self):
        """Property: a record counts as lag until its effect is visible. Fails if it stops counting when it is fetched."""
        self.start()
        slow = "count(md5(repeat(md5((i + j)::text), 250))) FROM t, generate_series(1, n) AS i, generate_series(1, n) AS j"
        self.node.query(
            "CREATE TABLE t (n int)", f"CREATE MATERIALIZED VIEW slow AS SELECT {slow}", "REFRESH MATERIALIZED VIEW slow"
        )
        self.node.query("INSERT INTO t VALUES (100000)")  # takes days
        self.eventually(lambda: self.node.query("SELECT lag_records FROM weir.views WHERE name = 'slow'"), ["1"])

    def test_lookups_have_warnings(self):
        """Property: a repeated lookup has the warnings of the epoch that it reads. Fails if they are cached with its plan."""
        self.start()
        session = self.connect()
        self.rows(session, "CREATE MATERIALIZED VIEW shares AS SELECT shop, sum(1 / amount) AS n FROM sales GROUP BY shop")
        for change, expected in [
            ("REFRESH MATERIALIZED VIEW shares", "^$"),
            ("INSERT INTO sales VALUES (2, 2, 0); REFRESH MATERIALIZED VIEW shares", "division by zero"),
            ("ALTER MATERIALIZED VIEW shares PAUSE", "is paused"),
        ]:
            self.rows(session, change)
            for _ in range(4):
                outcome = session.run_with("SELECT n FROM shares WHERE shop = $1", ["1"])
                self.assertEqual(outcome.rows, [(str(ITEMS // 10),)])
                self.assertRegex(" ".join(text for text in outcome.notices if "catching up" not in text), expected)
