"""Queries, panels and table caches read only the records that they need."""

import contextlib
import json
import re
import signal
import time
import urllib.request

from sql.queries.wire import Connection
from support.node import NodeTest
from test_dashboards import Viewer

RECORDS = 12_000
START = 1_700_000_040  # a whole minute
RECENT = f"to_timestamp({START + RECORDS - 100})"
TIMED = "CREATE SOURCE timed (n int, t bigint, at AS to_timestamp(t), WATERMARK FOR at AS at) WITH (topic = 'e')"


def broker_count(node, name, topic):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(node.url + "/metrics") as response:
        found = re.search(rf'brokertopicmetrics_{name}_total{{topic="{topic}"}} (\S+)', response.read().decode())
    return float(found[1]) if found else 0


class ScanTest(NodeTest):
    def start(self):
        """One record per second, of which every tenth is an hour late."""
        node = self.node = self.start_node("log.retention.ms=-1")
        node.create_topic("e", 2)
        for first in range(0, RECORDS, 2000):
            self.send(range(first, first + 2000))
        node.query("CREATE SOURCE e (n int) WITH (topic = 'e'); CREATE VIEW v AS SELECT _timestamp AS at, n FROM e")
        return node

    def send(self, numbers):
        times = {n: START + n - (3600 if n % 10 == 9 else 0) for n in numbers}
        self.node.produce(
            "e", [{"partition": n % 3 % 2, "timestamp": t * 1000, "value": {"n": n, "t": t}} for n, t in times.items()]
        )

    def records_read(self, query):
        plan = "\n".join(self.node.query(f"EXPLAIN ANALYZE {query}"))
        return max(map(int, re.findall(r"^ *source .*rows in (\d+)", plan, re.MULTILINE)))

    def test_ranges(self):
        """Property: a range gives the rows of a full scan. Fails if it is not used, or is shared by the sources of a topic."""
        node = self.start()
        node.query("CREATE SOURCE twin (n int) WITH (topic = 'e')")
        minutes = "SELECT date_trunc('minute', at) AS m, 60 / count(*) FROM v GROUP BY 1"
        for query in (
            f"SELECT count(*) FROM v JOIN (VALUES (0), (1)) AS k (r) ON r = n % 3 WHERE at > {RECENT}",
            f"SELECT * FROM ({minutes}) AS g WHERE m > {RECENT} ORDER BY 1",
            f"SELECT count(*) FROM v WHERE at > {RECENT} AND n - 50 IN (SELECT n FROM v WHERE at > {RECENT} - INTERVAL '60s')",
            "SELECT count(*), sum(e.n + twin.n) FROM e, twin WHERE e._offset < 3 AND twin._offset = 9 AND twin._partition = 1",
        ):
            # LIMIT keeps conditions above it.
            whole = re.sub(r"FROM v\b", "FROM (SELECT * FROM v ORDER BY n LIMIT 99999) AS v", query)
            self.assertEqual(node.query(query), ["6|185"] if whole == query else node.query(whole), query)
            self.assertLess(self.records_read(query), 500, query)

    def test_limit(self):
        """Property: a descending limit has the rows of a full scan. Fails if it reads the whole topic, or ignores the filter."""
        node = self.start()
        latest = "SELECT n FROM v WHERE n % 100 = 0 ORDER BY at DESC NULLS LAST LIMIT 2 OFFSET 1"
        self.assertEqual(node.query(latest), ["11800", "11700"])
        self.assertLess(self.records_read(latest), 1000)

    def test_limit_over_removed_records(self):
        """Property: a descending limit is not short. Fails if records that gave its bound may vanish without an error."""
        node = self.start()
        node.create_topic("other")
        node.produce_lines("other", ["x" * 5000] * RECORDS)
        latest = "SELECT n::text FROM v ORDER BY at DESC NULLS LAST LIMIT 2"
        session = self.enterContext(contextlib.closing(Connection(node.port + 3, "me", "weir")))
        # The scan waits for the client, because the other topic exceeds all of its buffers.
        declare = f"DECLARE c CURSOR WITH HOLD FOR ({latest}) UNION ALL SELECT _value FROM topics.other"
        self.assertEqual(session.run(f"{declare}; FETCH 1 FROM c").state, "")
        node.command("topic", "delete-records", "e", "--before", "end")
        self.send(range(RECORDS, RECORDS + 10))
        self.assertEqual(session.run("FETCH ALL FROM c").state, "72000")
        self.assertEqual(node.query(latest), ["12008", "12007"])

    def test_event_time(self):
        """Property: noted bounds hide no row. Fails if they are not used, or miss records that came later or were invalid."""
        node = self.start()
        node.query(TIMED, "SELECT count(*) FROM timed")
        recent = f"SELECT count(*) FROM timed WHERE at > {RECENT}"
        self.assertEqual(node.query(recent), ["89"])
        self.assertLess(self.records_read(recent), RECORDS / 2)
        node.produce("e", [{"partition": 0, "value": {"n": "x", "t": 5}}])
        self.send(range(RECORDS, RECORDS + 10))
        node.query("SELECT sum(n) FROM timed")
        self.assertEqual(node.query(recent, "SELECT count(*) FROM timed WHERE at = to_timestamp(5)"), ["98", "1"])

    def test_panels(self):
        """Property: a panel and its source records read their time range, and an idle panel reads nothing."""
        node = self.start()
        node.sql("CREATE DASHBOARD d (line 'L' AS SELECT date_trunc('minute', at) AS minute, count(*) FROM v GROUP BY 1)")
        node.query("SELECT count(*) FROM e")
        whole = broker_count(node, "bytesout", "e")
        last = (START + RECORDS - 60) * 1000
        viewer = Viewer(self, node, "d", {"from": last, "to": last + 60_000})
        (row,) = viewer.result("0")["rows"]
        self.assertEqual(row[1], "54")
        found = node.request("/api/dashboards/records?name=d", json.dumps({"panel": 0, "row": row, "column": 1}))
        self.assertEqual(found["sources"][0]["total"], 54)
        before = broker_count(node, "bytesout", "e")
        self.assertLess(before, 1.9 * whole)
        second = int(time.time())
        self.eventually(lambda: time.time() > second + 3)
        self.assertEqual(broker_count(node, "bytesout", "e"), before)
        self.send([RECORDS - 2])
        viewer.shows("0", [[row[0], "55"]])


class TableHistoryTest(NodeTest):
    def update(self, numbers):
        self.node.produce("t", [{"key": str(n % 50), "value": {"n": n, "padding": "x" * 500}} for n in numbers])

    def test_superseded_records(self):
        """Property: a new cache has the rows of a replay. Fails if it reads the history again, or trusts a truncated log."""
        node = self.node = self.start_node()
        node.query("CREATE TABLE t (id int PRIMARY KEY, n int) WITH (partitions = 1)")
        node.query("INSERT INTO t VALUES (100, 1), (101, 1)")
        node.save_logs()
        for first in range(0, 20_000, 1000):
            self.update(range(first, first + 1000))
        node.query("DELETE FROM t WHERE id IN (101, 7)")
        rows = node.query("SELECT * FROM t")
        history = broker_count(node, "bytesout", "t")
        node.restart(signal.SIGTERM)
        node.query("INSERT INTO t VALUES (102, 2)")
        self.assertEqual(node.query("SELECT * FROM t"), [*rows, "102|2"])
        self.assertLess(broker_count(node, "bytesout", "t"), history / 2)
        node.restore_logs()
        node.produce("t", [{"key": "-1", "value": {"n": 0}}] + [{"key": "0", "value": {"n": 0}}] * 21_000)
        self.assertEqual(node.query("SELECT * FROM t"), ["-1|0", "0|0", "100|1", "101|1"])

    def test_skipped_tombstone(self):
        """Property: a new cache has the rows of a replay. Fails if it forgets that a key was deleted in another partition."""
        node = self.node = self.start_node()
        node.query("CREATE TABLE t (id int PRIMARY KEY, n int) WITH (partitions = 2)")
        for first in range(0, 8000, 1000):
            self.update(range(first, first + 1000))
        node.produce("t", [{"partition": 0, "key": "100", "value": None}])
        rows = node.query("SELECT * FROM t ORDER BY id")
        node.restart(signal.SIGTERM)
        self.assertTrue(list(node.work.rglob("live-offsets/*")))
        node.produce("t", [{"partition": 1, "key": "100", "timestamp": START * 1000, "value": {"n": 1}}])
        for _ in range(3):
            self.assertEqual(node.query("SELECT * FROM t ORDER BY id"), rows)
