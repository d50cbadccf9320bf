"""A promotion that is interrupted, or cannot complete."""

import signal
from concurrent.futures import ThreadPoolExecutor

from clients import Producer
from load import writing
from mirrored import MirrorTest, wait, wait_until_writable, write_with_ids_of
from support.waiting import eventually

METADATA_LOG, EVENTS_LOG = "data/**/__cluster_metadata-0/*.log", "data/log/events-0/*.log"
STOPPING, PROMOTED = b"\nphase=3", b"\nphase=4"  # docs/formats/mirror.md
ABORT_MARKER = b"\x08\0\0\0\0\x0c"  # the key with its length, and the length of the value


class InterruptedPromotionTest(MirrorTest):
    def prepare(self, nodes=1):
        self.source, self.target = self.start_weir(), self.start_weir(nodes=nodes)
        self.source.create_topic("events", partitions=4)
        self.unfinished = Producer(self.source, "unfinished")
        self.local = next(one for one in (Producer(self.target), Producer(self.target)) if one.id != self.unfinished.id)
        write_with_ids_of([self.local], self.source, "events")
        for partition in range(4):
            self.unfinished.append("events", ["transactional"], partition)
        self.source.commit("readers", "events", 1)
        self.mirror = self.create_mirror(self.source, self.target)
        self.mirror.wait_until_equal("events")
        wait(lambda: self.target.committed("readers", "events").offset, 1)

    def complete(self, *options):
        """Repeats the command, as an operator would. Each partition must then have exactly one marker."""
        wait(lambda: self.mirror.promote(*options))
        is_forced = bool(options)
        for partition in range(4):
            wait_until_writable(self.target, "events", partition)
            copied = [] if partition else ["copied"]
            wait(lambda partition=partition: self.target.stable_end("events", partition), len(copied) + 2)
            self.assertEqual(self.target.values("events", partition), copied if is_forced else [*copied, "transactional"])
        self.assertEqual(self.target.committed("readers", "events").offset, 1 if is_forced else 3)
        self.assert_stored(self.local, "events")

    def kill_after(self, pattern, text, is_forced):
        """The steps take milliseconds, so the test watches the file that a step writes `text` to."""
        self.prepare()
        node, options = self.target.server, ["--force"] if is_forced else []
        [file] = node.work.glob(pattern)
        count = file.read_bytes().count(text)
        if is_forced:
            self.source.server.stop(signal.SIGKILL)
        else:
            self.unfinished.commit()
            self.source.commit("readers", "events", 3)
        with ThreadPoolExecutor() as pool:
            pool.submit(self.mirror.run, "promote", *options)
            eventually(lambda: file.read_bytes().count(text) > count, what=f"{text} in {file}", poll_seconds=(0.0001, 0.0001))
            node.restart()
        self.complete(*options)

    def test_kill_after_the_offsets(self):
        self.kill_after("log", b"copied the final offsets", is_forced=False)

    def test_kill_after_fetching_stops(self):
        for is_forced in (False, True):
            self.kill_after(METADATA_LOG, STOPPING, is_forced)

    def test_kill_after_the_first_marker(self):
        self.kill_after(EVENTS_LOG, ABORT_MARKER, is_forced=True)

    def test_kill_after_the_last_step(self):
        for is_forced in (False, True):
            self.kill_after(METADATA_LOG, PROMOTED, is_forced)

    def test_leader_fails_before_its_marker_is_committed(self):
        self.prepare(nodes=3)
        cluster = self.target.server
        self.source.server.stop(signal.SIGKILL)
        leader = cluster.named(self.target.partition("events")["LeaderId"])
        [file] = leader.work.glob(EVENTS_LOG)
        follower = cluster.live(leader, cluster[0])
        follower.pause()
        with ThreadPoolExecutor() as pool:
            pool.submit(self.mirror.run, "promote", "--force")
            eventually(lambda: ABORT_MARKER in file.read_bytes(), what="the marker", poll_seconds=(0.0001, 0.0001))
            leader.kill()
            follower.resume()
            cluster.start()
        self.complete("--force")

    def test_an_active_source_prevents_promotion(self):
        self.prepare()
        for topic in ("busy", "quiet"):
            self.source.create_topic(topic)
        self.mirror.wait_until_equal("busy", "quiet")
        with writing(self.source, "busy"):
            refused = self.mirror.run("promote")
        self.assertEqual(refused.returncode, 1)
        for name in ("events-0", "busy-0"):
            self.assertIn(name, refused.stderr)
        self.assert_rejected(self.target.append, "quiet", ["local"])
        self.assertEqual(self.mirror.promote("--topics", "quiet")["topics"], ["quiet"])
        self.unfinished.commit()
        self.mirror.wait_until_equal("events", "busy")

    def test_forced_promotion_with_lag_skips_no_new_record(self):
        source, target = self.start_weir(), self.start_weir()
        source.create_topic("events")
        source.server.produce_lines("events", ["x" * 1000] * 50_000)
        source.commit("readers", "events", 50_000)
        mirror = self.create_mirror(source, target, "--throttle", "100k")
        wait(lambda: target.committed("readers", "events").offset > 0)
        source.server.stop(signal.SIGKILL)
        lag = mirror.promote("--force")["lag"]
        first_new = target.append("events", ["new"])
        self.assertGreater(lag, 0)
        self.assertEqual(first_new + lag, 50_000)
        self.assertLessEqual(target.committed("readers", "events").offset, first_new)
