"""What it costs to read a view: a first lookup, a few rows of a spilled view, and the copy that a later reader stores."""

import os
from pathlib import Path

from sql.queries.wire import Connection
from support.endpoints import Listener
from support.node import NodeTest

ROWS = 20_000
ROWS_PER_INSERT = 2000
TREE_BYTES_MIN = 16 * ROWS
NOTE_BYTES = 200
FIGURES = ("rows_in", "rows_out", "state_rows", "memory_bytes", "spilled_bytes")
TABLE = "CREATE TABLE visits (k int, n int)"
VIEW = f"MATERIALIZED VIEW totals AS SELECT k, sum(n) AS n, lpad(k::text, {NOTE_BYTES}) AS note FROM visits GROUP BY k"


class ViewCostTest(NodeTest):
    def start(self, *overrides):
        self.node = self.start_node(*overrides)
        self.fill()

    def fill(self):
        keys = [f"generate_series({first}, {first + ROWS_PER_INSERT - 1}) AS k" for first in range(0, ROWS, ROWS_PER_INSERT)]
        inserts = [f"INSERT INTO visits SELECT k, 1 FROM {series}" for series in keys]
        self.node.query(TABLE, *inserts, "CREATE " + VIEW, "REFRESH MATERIALIZED VIEW totals")
        self.eventually(lambda: self.step("totals", "materialized view")["state_rows"], ROWS)  # statistics may lag

    def connect(self):
        session = Connection(self.node.port + 3, "me", "weir")
        self.addCleanup(session.close)
        return session

    def step(self, name, operation):
        """The statistics of the first step of an object whose description has `operation`."""
        rows = self.node.sql(f"SHOW STATISTICS FOR {name}")["rows"]
        return next(dict(zip(FIGURES, row[3:8], strict=True)) for row in rows if operation in row[2])

    def memory(self, name):
        return next(entry["memory_bytes"] for entry in self.node.request("/views?flow=true")["objects"] if entry["name"] == name)


class Lookups(ViewCostTest):
    def test_lookups_sort_the_keys_only_when_they_are_many(self):
        """Fails if a first lookup builds the tree of the keys, if many never do, or if its memory is not reported."""
        self.node = self.new_node()
        listener = Listener(self.node)
        self.node.start()
        self.fill()
        self.node.query("CREATE ENDPOINT total (k int) AS SELECT n FROM totals WHERE k = :k")
        listener.wait_until_ready()
        session = self.connect()
        before = self.step("totals", "materialized view")["memory_bytes"]
        for key in ("7", "8", "9"):  # the later ones have a cached plan
            self.assertEqual(session.run_with("SELECT k, n FROM totals WHERE k = $1", [key]).rows, [(key, "1")])
        self.assertEqual(self.node.query("SELECT k FROM totals WHERE k IN (9, -1, 8) OR k = 70"), ["8", "9", "70"])
        self.assertEqual(listener.call("/total?k=7", user=1)[1]["rows"], [{"n": 1}])
        self.node.query("INSERT INTO visits VALUES (7, 5)", "REFRESH MATERIALIZED VIEW totals")
        self.assertEqual([row["n"] for row in self.node.request("/views/totals?k=7")["rows"]], [6])
        self.assertLess(self.step("totals", "materialized view")["memory_bytes"], before + TREE_BYTES_MIN // 2)
        for key in range(100, 200):
            self.assertEqual(session.run(f"SELECT k FROM totals WHERE k = {key}").rows, [(str(key),)])
        self.eventually(lambda: self.step("totals", "materialized view")["memory_bytes"] > before + TREE_BYTES_MIN, True)

    def test_a_lookup_in_a_table_does_not_hide_its_other_rows(self):
        """Fails if the copy of some rows of a cache serves a join, a range or a write that needs other rows."""
        self.node = self.start_node()
        fill = f"INSERT INTO items SELECT k, k + 1 FROM generate_series(1, {ROWS}) AS k"
        self.node.query("CREATE TABLE items (k int PRIMARY KEY, next int)", fill)
        self.assertEqual(self.node.query("SELECT next FROM items WHERE k IN (7, 9)"), ["8", "10"])
        self.assertEqual(self.node.query("SELECT b.next FROM items a JOIN items b ON b.k = a.next WHERE a.k = 7"), ["9"])
        self.node.restart()
        self.assertEqual(self.node.query("SELECT next FROM items WHERE k = 7"), ["8"])
        self.node.query("INSERT INTO items VALUES (9, 0) ON CONFLICT DO NOTHING")
        self.assertEqual(self.node.query("SELECT next FROM items WHERE k = 7 OR k BETWEEN 9 AND 10"), ["8", "10", "11"])


class SpilledReads(ViewCostTest):
    def setUp(self):
        self.start(f"weir.sql.memory.max={4 << 20}")
        self.assertGreater(self.step("totals", "materialized view")["spilled_bytes"], 0)

    def processes(self):
        return [Path(f"/proc/{pid}") for pid in (self.node.process.pid, *self.node.children())]

    def spill_files(self):
        links = [link for process in self.processes() for link in (process / "fd").iterdir()]
        return [link for link in links if "/sql/" in (target := os.path.realpath(link)) and target.endswith("(deleted)")]

    def bytes_read_by_queries(self):
        threads = [thread for process in self.processes() for thread in (process / "task").iterdir()]
        queries = [thread for thread in threads if (thread / "comm").read_text().startswith("sql-worker")]
        return sum(int((thread / "io").read_text().split()[1]) for thread in queries)

    def test_a_read_without_an_order_takes_any_rows(self):
        """Fails if the request scans the view for its lowest keys, or if the rows that it returns are not sorted."""
        before = self.bytes_read_by_queries()
        for query in ("limit=10", "limit=10&n=1", "limit=10"):
            keys = [row["k"] for row in self.node.request(f"/views/totals?{query}")["rows"]]
            self.assertEqual((len(keys), keys), (10, sorted(set(keys))))
        self.assertLess(self.bytes_read_by_queries() - before, ROWS * NOTE_BYTES // 20)
        self.assertEqual([row["k"] for row in self.node.request("/views/totals?order=k&limit=3")["rows"]], [0, 1, 2])
        self.assertGreater(self.bytes_read_by_queries() - before, ROWS * NOTE_BYTES // 20)

    def test_a_lookup_that_misses_the_page_cache_keeps_its_plan(self):
        """Fails if it is planned again, and so runs on the threads of queries."""
        session = self.connect()
        self.node.query("SELECT count(*) FROM totals")
        for _ in range(2):
            session.run("SELECT k FROM totals WHERE k = 0")
        before = self.bytes_read_by_queries()
        for key in range(0, ROWS, ROWS // 10):
            for path in self.spill_files():
                with open(path, "rb") as file:
                    os.fsync(file.fileno())
                    os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            self.assertEqual(session.run(f"SELECT k FROM totals WHERE k = {key}").rows, [(str(key),)])
        self.assertEqual(self.bytes_read_by_queries(), before)


class Copies(ViewCostTest):
    def add(self, rows, *views):
        self.node.query(f"INSERT INTO visits VALUES {rows}", *(f"REFRESH MATERIALIZED VIEW {view}" for view in views))

    def test_a_copy_has_only_the_needed_rows(self):
        """Property: the reader has the rows of its query after changes, a crash, and edits of itself and of the view.

        Fails if the copy has rows that the condition rejects, or lacks those that enter it or for which it fails.
        """
        self.start()
        busy = "MATERIALIZED VIEW busy AS SELECT k, {} FROM totals WHERE 100 / n < {}"
        self.node.query("CREATE " + busy.format("n", 20))
        self.add("(1, 9), (2, 19), (3, -1), (4, 2)", "busy")
        self.assertEqual(self.node.query("SELECT * FROM busy"), ["1|10", "2|20"])
        self.assertIn("division by zero", self.node.psql("SELECT * FROM busy").stderr)
        self.eventually(lambda: 3 <= self.step("busy", "totals")["state_rows"] <= 4, True)
        self.node.restart()
        self.add("(1, -9), (3, 30)", "busy")
        self.assertEqual(self.node.psql("SELECT * FROM busy").stderr, "")
        for columns, limit, rows in [
            ("n + 1 AS n", 20, ["2|21", "3|31"]),
            ("n, trim(note) AS note", 50, ["2|20|2", "3|30|3", "4|3|4"]),
        ]:
            self.node.query("CREATE OR REPLACE " + busy.format(columns, limit), "REFRESH MATERIALIZED VIEW busy")
            self.assertEqual(self.node.query("SELECT * FROM busy"), rows)
        self.node.query("CREATE OR REPLACE " + VIEW.replace("sum(n) AS n", "count(*) AS visits, sum(n) AS n"))
        self.add("(2, -19), (5, 4)", "busy")
        self.assertEqual(self.node.query("SELECT * FROM busy"), ["3|30|3", "4|3|4", "5|5|5"])

    def test_a_copy_has_only_the_needed_columns_and_is_reported(self):
        """Fails if the copy has the notes, if its readers do not each report a share, or if a DROP changes its rows."""
        self.start()
        total = "CREATE MATERIALIZED VIEW total AS SELECT sum(n) FROM totals"
        self.node.query(f"{total}; CREATE MATERIALIZED VIEW longest AS SELECT max(length(note)) FROM totals")
        self.add("(1, 1)", "total")
        self.eventually(lambda: 0.5 < self.memory("total") / (ROWS * NOTE_BYTES) < 1, True)
        self.node.query("DROP MATERIALIZED VIEW longest")
        self.add("(1, 1)", "total")
        self.assertEqual(self.node.query("SELECT * FROM total"), [str(ROWS + 2)])
        self.assertLess(self.step("total", "totals")["rows_in"], 10)
        self.node.restart()
        self.add("(1, 1)", "total")
        self.assertEqual(self.node.query("SELECT * FROM total"), [str(ROWS + 3)])
        self.eventually(lambda: 0.1 < self.memory("total") / (ROWS * NOTE_BYTES) < 0.5, True)

    def test_a_reverted_reader_has_its_own_copy(self):
        """Fails if the saved version gets the narrower copy of its successor, or if a split leaves the copy whole."""
        self.node = self.start_node()
        sums = "MATERIALIZED VIEW sums AS SELECT k, sum(n) AS n FROM visits GROUP BY k"
        large = "MATERIALIZED VIEW large AS SELECT k, n FROM sums WHERE n > {}"
        self.node.query(f"{TABLE}; CREATE {sums}; CREATE {large.format(95)}")
        self.node.query("INSERT INTO visits SELECT k, k FROM generate_series(1, 98) AS k", "REFRESH MATERIALIZED VIEW large")
        self.node.query("ALTER MATERIALIZED VIEW large PAUSE", "ALTER MATERIALIZED VIEW large RESUME")
        self.add("(1, 98)", "large")
        self.eventually(lambda: 4 <= self.step("large", "sums")["state_rows"] <= 5, True)
        self.node.query("CREATE OR REPLACE " + large.format("95 AND n > 97"))
        self.add("(2, 94), (97, -2)", "large")
        self.assertEqual(self.node.query("SELECT k FROM large"), ["1", "98"])
        self.node.query("ALTER MATERIALIZED VIEW large REVERT")
        self.add("(96, -1)", "large")
        self.assertEqual(self.node.query("SELECT k FROM large"), ["1", "2", "98"])

    def test_an_edit_from_now_on_repeats_no_rows(self):
        """Fails if the copy of a sink that appends omits rows, which a wider condition then takes for new ones."""
        self.node = self.start_node()
        self.node.query(TABLE, "CREATE MATERIALIZED VIEW log AS SELECT k, n FROM visits")
        sink = "SINK large AS SELECT k FROM log WHERE n > {} WITH (topic = 'large', on_change = 'keep_history')"
        self.add("(1, 1), (2, 2), (3, 30)", "log")
        self.node.query("CREATE " + sink.format(10))
        self.eventually(lambda: self.node.sink_records("large"), [(None, '{"k":3}')])
        self.node.query("CREATE OR REPLACE " + sink.format(0))
        self.add("(4, 4)", "log")
        self.eventually(lambda: (None, '{"k":4}') in self.node.sink_records("large"), True)
        self.assertCountEqual([value for _, value in self.node.sink_records("large")], ['{"k":3}', '{"k":4}'])

    def test_an_alert_reports_its_keys(self):
        """Fails if the memory of an alert is only that of its plan and its copy."""
        self.start()
        self.node.query("CREATE ALERT seen AS SELECT k FROM totals DELAY '1 hour'")
        self.eventually(lambda: self.memory("seen") - self.step("seen", "totals")["memory_bytes"] > 32 * ROWS, True)

    def test_an_alert_that_stops_at_the_memory_limit_names_the_remedy(self):
        """Fails if the reason omits REBUILD, or if the rebuilt alert still keeps a copy of the view's groups."""
        self.node = self.start_node("weir.sql.memory.max=2097152")
        view = "CREATE MATERIALIZED VIEW sums AS SELECT k, sum(n) AS n FROM visits GROUP BY k"
        self.node.query(f"{TABLE}; {view}; CREATE ALERT large AS SELECT k FROM sums WHERE n > 1")
        for first in range(0, 2 * ROWS, ROWS_PER_INSERT):
            self.node.query(f"INSERT INTO visits SELECT k, 1 FROM generate_series({first}, {first + ROWS_PER_INSERT - 1}) AS k")
        self.eventually(lambda: "ALTER ALERT ... REBUILD" in self.node.log, True)
        self.node.query("ALTER ALERT large REBUILD", "INSERT INTO visits VALUES (7, 1)")
        self.eventually(lambda: len(self.node.request("/api/firings")["firings"]), 1)
