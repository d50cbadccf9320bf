"""The disk of the destination fills, or loses power. Needs root."""

import os
import signal
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "broker/crash"))

from clients import Client
from load import wait_for_progress, writing
from machine import Disk, Skip, isolate_mounts
from mirrored import SMALL_COORDINATORS, MirrorTest, wait, write_every_kind
from support.node import temporary_directory

isolate_mounts()


class DiskTest(MirrorTest):
    def setUp(self):
        try:
            self.disk = Disk(self.enterContext(temporary_directory()), 256)
        except Skip as reason:
            self.skipTest(str(reason))
        self.addCleanup(self.disk.destroy)
        self.node = self.new_node(*SMALL_COORDINATORS)
        (self.node.work / "data").symlink_to(self.disk.place)
        self.node.start()
        self.source, self.target = self.start_weir(), Client(self.node)
        self.source.create_topic("events", partitions=2)
        self.mirror = self.create_mirror(self.source, self.target)

    def cut_power(self):
        self.disk.cut_power()
        self.node.stop(signal.SIGKILL)
        self.disk.restart()
        self.node.start()

    def test_power_failures(self):
        """The last one follows the promotion, after which nothing can be fetched again."""
        self.source.create_topic("kinds")
        with writing(self.source, "events"):
            for _ in range(4):
                write_every_kind(self.source, "kinds")
                wait_for_progress(self.mirror, "events")
                self.cut_power()
        self.source.commit("readers", "events", end := self.source.append("events", ["last"]))
        self.mirror.promote()
        self.cut_power()
        self.mirror.wait_until_equal("events", "kinds")
        self.assertEqual(self.target.committed("readers", "events").offset, end)

    def test_promotion_flushes(self):
        self.target.alter("events", "weir.flush.on.ack=false")
        self.source.append("events", range(10))
        self.mirror.wait_until_equal("events")
        self.mirror.promote("--force")
        self.cut_power()
        self.assertEqual(self.target.end("events"), 10)

    def test_full_disk(self):
        ballast = self.disk.fill(leave=1 << 20)
        for _ in range(40):
            self.source.append("events", ["x" * 900_000])
        self.mirror.wait_for_error("events", "full|space")
        self.assertEqual(self.mirror.run("promote", "--timeout", "1s").returncode, 1)
        self.node.restart()
        self.mirror.wait_for_error("events", "full|space")
        os.unlink(ballast)
        wait(lambda: self.target.end("events"), 40)
        self.mirror.command("verify")
        wait(lambda: self.mirror.status()["state"], "mirroring")

    def test_no_space_for_a_second_copy(self):
        """The log is then emptied first. Fails if a forced promotion hides that, or leaves an offset beyond the log end."""
        a, b = self.target, self.start_weir()
        a.create_topic("own")
        for _ in range(40):
            a.append("own", ["x" * 5000])
        forth = self.create_mirror(a, b, "--topics", "own")
        forth.wait_until_equal("own")
        forth.promote("--force")
        a.commit("readers", "own", 40)
        a.delete_records("own", 3)
        self.disk.fill(leave=45 << 20)
        back = self.create_mirror(b, a, "--throttle", "2k", name="back")
        back.wait_for_text("still lacks offsets")
        b.server.stop(signal.SIGKILL)
        self.assertRegex(back.run("promote", "--force").stderr, r"own-0 is incomplete: .* lacks offsets \d+ to 39")
        self.assertEqual(a.committed("readers", "own").offset, a.end("own"))
