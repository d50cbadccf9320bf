"""State that is larger than the memory limit spills to disk."""

import contextlib
import os
import re
import shutil
import signal
import subprocess
import tempfile
import unittest
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support.node import NodeTest

MEMORY_MAX = 4 << 20
MEMORY = f"weir.sql.memory.max={MEMORY_MAX}"
KEYS = 60_000
PER_REQUEST = 1000
DISK_BYTES = 96 << 20
LEFT_BYTES = 1 << 20
SOURCE = "CREATE SOURCE visits (k int, n int, note text) WITH (topic = 'visits')"
VIEW = "CREATE MATERIALIZED VIEW totals AS SELECT k, count(*) AS visits, sum(n) AS n, max(note) AS note FROM visits GROUP BY k"
SAMPLE = range(0, KEYS, 1999)


def note_of(key):
    return f"{key:050}"


def metric(node, name):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(node.url + "/metrics") as response:
        lines = response.read().decode().splitlines()
    return next((int(line.split()[-1]) for line in lines if line.startswith(f'weir_view_{name}{{name="totals"')), None)


def reason(node):
    return node.objects()["totals"].get("reason") or ""


def temporary_files(node):
    """The deleted files of the data directory that the node's processes have open."""
    pids = [node.process.pid, *node.children()]
    targets = [os.path.realpath(link) for process in pids for link in Path(f"/proc/{process}/fd").iterdir()]
    return [target for target in targets if re.fullmatch(rf"{re.escape(str(node.work))}/.*/sql/.*/#\d+ \(deleted\)", target)]


@contextlib.contextmanager
def small_disk():
    with tempfile.TemporaryDirectory(prefix="weir-disk-") as path:
        command = ["mount", "-t", "tmpfs", "-o", f"size={DISK_BYTES},mode=700", "tmpfs", path]
        done = subprocess.run(command, capture_output=True, text=True)
        if done.returncode != 0:
            raise unittest.SkipTest(f"mounting a file system needs root: {done.stderr}")
        try:
            yield Path(path)
        finally:
            # The SQL process may outlive a killed node for a moment.
            subprocess.run(["umount", "--lazy", path], check=True)


def fill(path, left_bytes):
    """Creates a file that takes all but `left_bytes` of the free space, as another program would."""
    with open(path, "wb") as file:
        os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(path).free - left_bytes)


class Spill(NodeTest):
    def start_view(self, *overrides):
        node = self.start_node(MEMORY, *overrides)
        node.create_topic("visits")
        node.sql(f"{SOURCE}; {VIEW}")
        return node

    def visit(self, node, keys, n):
        for at in range(0, len(keys), PER_REQUEST):
            node.produce("visits", [{"value": {"k": key, "n": n, "note": note_of(key)}} for key in keys[at : at + PER_REQUEST]])

    def expect_sample(self, node, visits, n):
        lookups = [f"SELECT * FROM totals WHERE k = {key}" for key in SAMPLE]
        self.eventually(lambda: node.query(*lookups), [f"{key}|{visits}|{n}|{note_of(key)}" for key in SAMPLE])

    def test_a_view_larger_than_its_limit_survives_a_crash(self):
        """Property: a view with state far above its limit has the right rows, also after kill -9, and DROP frees its files.

        Fails if the view stops, if an update misses a spilled group, or if recovery needs all state in memory.
        """
        node = self.start_view()
        self.visit(node, range(KEYS), 1)
        self.eventually(lambda: metric(node, "rows"), KEYS)
        self.assertGreater(metric(node, "spilled_bytes"), MEMORY_MAX)
        self.visit(node, range(0, KEYS, 7), 0)
        node.restart()
        self.visit(node, [key for key in SAMPLE if key % 7 != 0], 0)
        self.visit(node, SAMPLE, 10)
        self.expect_sample(node, 3, 11)
        self.assertEqual(metric(node, "rows"), KEYS)
        self.assertLess(metric(node, "state_bytes"), MEMORY_MAX)
        self.assertEqual(node.query("SELECT k FROM totals ORDER BY n DESC, k DESC LIMIT 1"), [str(SAMPLE[-1])])
        self.assertNotIn("has stopped", node.log)
        self.assertNotEqual(temporary_files(node), [])
        node.query("DROP MATERIALIZED VIEW totals")
        self.eventually(lambda: temporary_files(node), [])

    def test_a_view_stops_at_the_spill_limit_and_resumes_under_a_higher_one(self):
        """Property: the spill limit stops a view with a reason that names it, and no record is lost.

        Fails if the limit is ignored, or if the view stays stopped after the limit was raised.
        """
        node = self.start_view("weir.sql.spill.max=2000000")
        self.visit(node, range(KEYS), 1)
        self.eventually(lambda: "weir.sql.spill.max" in reason(node), True)
        self.eventually(lambda: node.psql("SELECT visits FROM totals WHERE k = 0").stdout, "1\n")
        node.overrides = [MEMORY]
        node.restart(signal.SIGTERM)
        self.eventually(lambda: metric(node, "rows"), KEYS)
        self.expect_sample(node, 1, 1)

    def test_small_queries_read_a_spilled_view(self):
        """Property: a query with a small result reads a view that is larger than the query's memory limit.

        Fails with SQLSTATE 53200 if the query holds all rows or all keys of the view in memory.
        """
        node = self.start_view()
        self.visit(node, range(KEYS), 1)
        self.visit(node, [5, 50_000], 8)
        self.eventually(lambda: node.query("SELECT n FROM totals WHERE k = 50000"), ["9"])
        self.assertGreater(metric(node, "spilled_bytes"), MEMORY_MAX)
        self.assertEqual(
            node.query("SELECT count(*), sum(n), max(note) FROM totals"), [f"{KEYS}|{KEYS + 16}|{note_of(KEYS - 1)}"]
        )
        self.assertEqual(node.query("SELECT count(*) FROM totals WHERE n = 1"), [str(KEYS - 2)])
        self.assertCountEqual(node.query("SELECT k FROM totals WHERE n > 1"), ["5", "50000"])
        self.assertEqual(node.query("SELECT k FROM totals WHERE n = 9 ORDER BY k"), ["5", "50000"])
        self.assertEqual(len(node.query("SELECT * FROM totals LIMIT 3")), 3)
        self.assertEqual(len(node.query("SELECT * FROM totals WHERE k % 2 = 1 LIMIT 3")), 3)
        self.assertEqual(node.query("SELECT k FROM totals ORDER BY k % 1000 DESC, k LIMIT 2"), ["999", "1999"])
        self.assertIn("the query needs too much memory", node.psql("SELECT * FROM totals ORDER BY note").stderr)

    def start_on_full_disk(self):
        """Returns a node whose view has spilled and has stopped with records left to read, and the file that fills its disk."""
        disk = self.enterContext(small_disk())
        node = self.start_view(f"weir.state.dir={disk}/state", "weir.disk.reserve.bytes.max=0")
        self.visit(node, range(KEYS // 2), 1)
        self.eventually(lambda: metric(node, "rows"), KEYS // 2)
        self.assertGreater(metric(node, "spilled_bytes"), 0)
        fill(disk / "filler", LEFT_BYTES)
        self.visit(node, range(KEYS // 2, KEYS), 1)
        self.visit(node, SAMPLE, 10)
        self.eventually(lambda: "waiting for disk space" in reason(node), True)
        return node, disk / "filler"

    def expect_exact_rows(self, node):
        self.eventually(lambda: node.objects()["totals"]["state"], "up to date")
        self.expect_sample(node, 2, 11)
        totals = [f"{KEYS}|{KEYS + len(SAMPLE)}|{KEYS + 10 * len(SAMPLE)}"]
        self.assertEqual(node.query("SELECT count(*), sum(visits), sum(n) FROM totals"), totals)

    def test_a_full_disk_loses_nothing(self):
        """Property: on a full disk a spilled view says why it is stale, and is exact after space has been freed.

        Fails if the view loses or repeats a record, gives no reason, or does not resume automatically.
        """
        node, filler = self.start_on_full_disk()
        stale = node.psql("SELECT visits FROM totals WHERE k = 1")
        self.assertEqual(stale.stdout, "1\n", stale.stderr)
        self.assertIn("waiting for disk space", stale.stderr)
        filler.unlink()
        self.expect_exact_rows(node)

    def test_writes_to_tables_report_a_full_disk(self):
        """Property: INSERT and UPDATE fail with an I/O error, and work again after space has been freed."""
        disk = self.enterContext(small_disk())
        node = self.new_node(f"weir.disk.reserve.bytes.max={4 * LEFT_BYTES}")
        (node.work / "data").symlink_to(disk)
        node.start()
        for table in "a", "b":
            node.query(f"CREATE TABLE {table} (k int PRIMARY KEY, n int)", f"INSERT INTO {table} VALUES (1, 1)")
        statements = ["INSERT INTO a VALUES (1, 2)", "UPDATE b SET n = 2"]
        node.query(*statements)
        fill(disk / "filler", LEFT_BYTES)

        def expect_error(statement):
            self.eventually(lambda: "could not write to the table's topic" in node.psql(statement).stderr, True)

        with ThreadPoolExecutor() as pool:
            list(pool.map(expect_error, statements))
        (disk / "filler").unlink()
        node.query(*(statement.replace("2", "3") for statement in statements))
        self.assertEqual(node.query("SELECT a.n, b.n FROM a, b"), ["3|3"])

    def test_recovery_waits_for_space_to_spill(self):
        """Property: a view that cannot spill during recovery gives the reason, and is exact after space has been freed.

        Fails if recovery ignores the memory limit, discards the stored state, or is not tried again.
        """
        node, filler = self.start_on_full_disk()
        node.stop(signal.SIGKILL)
        self.eventually(lambda: shutil.disk_usage(filler).free > MEMORY_MAX, True)  # the spill files have been freed
        fill(filler.with_name("second filler"), 0)
        node.start()
        # Depending on how much state was stored before the disk filled, the view stops during recovery or right after it.
        self.eventually(lambda: bool(re.search("cannot (be spilled|spill to disk)", reason(node))) or reason(node), True)
        filler.unlink()
        self.expect_exact_rows(node)

    def test_a_replaced_sink_deletes_spilled_keys(self):
        """Property: a replacement deletes each key that only the old sink wrote. Fails if it misses spilled keys."""
        node = self.start_node(MEMORY)
        node.create_topic("visits")
        keys = KEYS // 2
        sink = "CREATE OR REPLACE SINK totals AS SELECT note, count(*) AS visits FROM visits WHERE k < {} GROUP BY note"
        node.sql(f"{SOURCE}; {sink.format(keys)}")
        self.visit(node, range(keys), 1)
        self.eventually(lambda: len(node.sink_rows("totals")), keys)
        self.assertGreater(metric(node, "spilled_bytes"), 0)
        node.sql(sink.format(3))
        self.eventually(lambda: len(node.sink_rows("totals")), 3)

    def test_spilling_can_be_disabled(self):
        """Property: with a spill limit of 0, a view stops at its memory limit. Fails if 0 means no limit."""
        node = self.start_view("weir.sql.spill.max=0")
        self.visit(node, range(KEYS // 2), 1)
        self.eventually(lambda: "weir.sql.memory.max" in reason(node), True)
        self.assertEqual(metric(node, "spilled_bytes"), 0)


if __name__ == "__main__":
    unittest.main()
