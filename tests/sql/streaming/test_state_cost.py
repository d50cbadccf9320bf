"""A statement or a restart costs what it touches, and the disk space follows the live state."""

import contextlib
import json
import shutil
import signal
import time
import unittest
import urllib.request
from pathlib import Path

from support.node import NodeTest
from support.waiting import Failure

SPILLING = "weir.sql.memory.max=4194304"
SOURCE = "CREATE SOURCE e (k int, note text) WITH (topic = 'e')"
LARGE = "CREATE MATERIALIZED VIEW large AS SELECT k, count(*) AS n, max(note) AS note FROM e GROUP BY k"
TINY = "CREATE MATERIALIZED VIEW tiny AS SELECT count(*) AS n FROM e"
# Its state is in a sorted table.
ORDERED = "CREATE MATERIALIZED VIEW ordered AS SELECT min(note) AS first, sum(n) AS n FROM large WHERE n = 1"
KEYS = 40_000
SMALL_BYTES = 100_000
SPILLED_BYTES_MIN = 1_000_000  # ThreadSanitizer alone writes 512 KiB at startup
FALLBACK = "reading the log instead"


def note_of(key):
    return f"{key:050}"


def logs(node):
    """The size of each file of the epoch logs."""
    sizes = {}
    for path in node.work.rglob("job-*/*.epochs"):
        with contextlib.suppress(FileNotFoundError):
            sizes[path] = path.stat().st_size
    return sizes


def transferred(node, counter):
    """The bytes that the SQL process has read (rchar) or written (wchar), including those of sockets."""
    lines = Path(f"/proc/{node.children()[0]}/io").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(counter))


def fetched_bytes(node):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(node.url + "/metrics") as response:
        lines = response.read().decode().splitlines()
    return max(int(line.split()[-1]) for line in lines if line.startswith("kafka_server_brokertopicmetrics_bytesout_total"))


def flip_a_bit(path):
    content = bytearray(path.read_bytes())
    content[len(content) // 2] ^= 1
    path.write_bytes(content)


class StateCost(NodeTest):
    def start_views(self, text, *overrides, keys=KEYS):
        node = self.start_node(*overrides)
        node.create_topic("e")
        node.sql(f"{SOURCE}; {text}")
        self.visit(node, range(keys))
        return node

    def visit(self, node, keys):
        node.produce_lines("e", [json.dumps({"k": key, "note": note_of(key)}) for key in keys])
        node.query("REFRESH MATERIALIZED VIEW large")

    def test_the_log_shrinks_without_writes(self):
        """Property: the space of a dropped view is returned without input, even if its job is paused directly afterwards.

        Fails if only new records trigger the compaction, or if a pause copies the rows of the dropped view.
        """
        node = self.start_views(f"{LARGE}; {TINY}; CREATE MATERIALIZED VIEW keys AS SELECT k FROM e WHERE k < 3")
        node.restart(signal.SIGTERM)
        self.assertGreater(sum(logs(node).values()), 20 * SMALL_BYTES)
        node.query("DROP MATERIALIZED VIEW large", "ALTER MATERIALIZED VIEW keys PAUSE", "ALTER MATERIALIZED VIEW tiny PAUSE")
        self.eventually(lambda: sum(logs(node).values()) < SMALL_BYTES)
        node.restart()
        self.assertEqual(node.query("SELECT n FROM tiny"), [str(KEYS)])

    def test_a_paused_job_compacts_its_topic(self):
        """Property: after a view is dropped from a paused job, a restart fetches none of its rows.

        Fails if a log in a topic is compacted only while its job runs.
        """
        node = self.start_node()
        node.share_sql()
        node.create_topic("e")
        node.sql(f"{SOURCE}; {LARGE}; {TINY}")
        self.visit(node, range(KEYS))
        node.sql("ALTER MATERIALIZED VIEW large PAUSE; ALTER MATERIALIZED VIEW tiny PAUSE")
        node.sql("DROP MATERIALIZED VIEW large")
        node.restart(signal.SIGTERM)
        self.assertEqual(node.query("SELECT n FROM tiny"), [str(KEYS)])
        self.assertLess(fetched_bytes(node), SMALL_BYTES)

    def test_statements_about_a_tiny_view_do_not_reload_a_large_one(self):
        """Property: a pause writes only the paused view, and after a rename the other views continue from memory.

        Fails if a pause copies the log, or if a renamed job replays the copy of its log and spills again.
        """
        node = self.start_views(f"{LARGE}; {TINY}", SPILLING)
        node.query("ALTER MATERIALIZED VIEW tiny RENAME TO stored")  # stores the last epoch
        log_bytes = sum(logs(node).values())
        written = transferred(node, "wchar")
        node.query("ALTER MATERIALIZED VIEW stored RENAME TO renamed")
        self.assertLess(transferred(node, "wchar") - written, log_bytes + SMALL_BYTES)
        written = transferred(node, "wchar")
        node.query("ALTER MATERIALIZED VIEW renamed PAUSE")
        self.assertLess(transferred(node, "wchar") - written, SMALL_BYTES)
        node.query("ALTER MATERIALIZED VIEW renamed RESUME")
        self.visit(node, [7])
        node.restart()
        self.assertEqual(node.query("SELECT n FROM large WHERE k = 7"), ["2"])
        self.eventually(lambda: node.query("SELECT n FROM renamed"), [str(KEYS + 1)])

    def test_a_small_job_is_served_while_a_large_one_loads(self):
        """Property: after a restart, a small job responds first. Reads of the large job, and statements, wait for it.

        Fails if all jobs load before any is served, or if a job that is loading appears to be empty.
        """
        keys = 3 * KEYS
        node = self.start_views(LARGE, keys=keys)
        node.query(TINY, "CREATE MATERIALIZED VIEW chained AS SELECT count(*) AS n FROM e JOIN tiny ON k = n")
        node.query("REFRESH MATERIALIZED VIEW chained")

        def restart_and_list():
            node.stop()
            node.launch()
            while True:
                with contextlib.suppress(OSError, Failure):
                    tiny, jobs = node.request("/sql", "SELECT n FROM tiny; SHOW JOBS")["results"]
                    self.assertIn(str(keys), json.dumps(tiny["rows"]))
                    return any("starting" in json.dumps(job) and "large" in json.dumps(job) for job in jobs["rows"])
                self.assertTrue(node.is_alive())
                time.sleep(0.002)

        self.eventually(restart_and_list)
        self.assertEqual(node.query("SELECT count(*) FROM large"), [str(keys)])
        self.eventually(restart_and_list)
        node.query("ALTER MATERIALIZED VIEW large RENAME TO renamed")
        self.assertEqual(node.query("SELECT count(*) FROM renamed", "SELECT n FROM chained"), [str(keys), "0"])

    def test_spilled_state_is_kept_across_a_clean_stop(self):
        """Property: a clean restart spills nothing again, and a damaged or outdated cache only makes the job read its log.

        Fails if the runs are not kept or cannot be kept twice, if rows in memory are lost, or if a bad cache is used.
        """
        node = self.start_views(f"{LARGE}; {TINY}; {ORDERED}", SPILLING)
        updated = 0

        def restart(change=None):
            nonlocal updated
            self.visit(node, [updated])
            updated += 1
            node.stop()
            (cache,) = node.work.rglob("job-*/spilled")
            fallbacks = node.log.count(FALLBACK)
            if change:
                change(cache)
            node.start()
            self.assertEqual(node.log.count(FALLBACK) - fallbacks, 1 if change else 0)
            self.assertEqual(transferred(node, "wchar") > SPILLED_BYTES_MIN, change is not None)
            self.assertEqual(
                node.query("SELECT count(*), sum(n) FROM large", "SELECT * FROM ordered", "SELECT n FROM tiny"),
                [f"{KEYS}|{KEYS + updated}", f"{note_of(updated)}|{KEYS - updated}", str(KEYS + updated)],
            )

        restart()
        restart()
        restart(lambda cache: flip_a_bit(next(cache.glob("*.run"))))
        restart(lambda cache: (shutil.copytree(cache, node.work / "old"), flip_a_bit(next(cache.glob("*.epochs")))))
        restart(lambda cache: shutil.copytree(node.work / "old", cache, dirs_exist_ok=True))
        restart()
        node.restart()
        self.assertEqual(list(node.work.rglob("job-*/spilled*")), [])
        self.assertEqual(node.query("SELECT sum(n) FROM large"), [str(KEYS + updated)])


if __name__ == "__main__":
    unittest.main()
