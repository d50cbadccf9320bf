"""State that is larger than the memory limit spills to disk."""

import os
import re
import signal
import unittest
import urllib.request
from pathlib import Path

from node import NodeTest

MEMORY_MAX = 4 << 20
MEMORY = f"weir.sql.memory.max={MEMORY_MAX}"
KEYS = 60_000
PER_REQUEST = 1000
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
    pid = node.process.pid
    children = [child for task in Path(f"/proc/{pid}/task").iterdir() for child in (task / "children").read_text().split()]
    targets = [os.path.realpath(link) for process in [pid, *children] for link in Path(f"/proc/{process}/fd").iterdir()]
    return [target for target in targets if re.fullmatch(rf"{re.escape(str(node.work))}/.*/sql/.*/#\d+ \(deleted\)", target)]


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
        self.assertNotIn("has stopped", (node.work / "log").read_text())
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

    def test_spilling_can_be_disabled(self):
        """Property: with a spill limit of 0, a view stops at its memory limit. Fails if 0 means no limit."""
        node = self.start_view("weir.sql.spill.max=0")
        self.visit(node, range(KEYS // 2), 1)
        self.eventually(lambda: "weir.sql.memory.max" in reason(node), True)
        self.assertEqual(metric(node, "spilled_bytes"), 0)


if __name__ == "__main__":
    unittest.main()
