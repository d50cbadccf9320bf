"""The drill with many seeds, also on three nodes and with failing disks. WEIR_TEST_SEEDS=N or N-M selects seeds. Needs root."""

import os
import random
import re
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "broker/crash"))

import drill
from machine import Disk, Skip, isolate_mounts
from support.cluster import retry
from support.node import temporary_directory

isolate_mounts()


class LongDrill(drill.Drill):
    has_clients = True

    def mount_disk(self):
        try:
            self.disk = Disk(self.enterContext(temporary_directory()), 256)
        except Skip as reason:
            self.skipTest(str(reason))
        self.addCleanup(self.disk.destroy)

    def cut_power(self, node):
        self.disk.cut_power()
        node.kill()
        self.disk.restart()
        node.start()

    def fill_disk(self, node):
        ballast = self.disk.fill()
        retry(lambda: re.search("NO_SPACE|rejecting writes", node.log) is not None, what="a full disk")
        os.unlink(ballast)

    def run_seed(self, seed):
        choose = random.Random(seed)
        nodes, fails_back = choose.choice((1, 1, 3)), choose.random() < 0.3
        lagging = [name for name in drill.LAGGING if choose.random() < 0.4]

        def with_disk_fault():
            self.mount_disk()
            self.forced_promotion(seed, nodes, lagging, fails_back, choose.choice((self.cut_power, self.fill_disk)))

        ways = (
            lambda: self.clean_promotion(seed, nodes, fails_back),
            lambda: self.forced_promotion(seed, nodes, lagging, fails_back),
            lambda: self.backup(seed, nodes),
            with_disk_fault,
            lambda: self.snapshot(seed),
            lambda: self.bucket(seed, nodes),
        )
        ways[seed % len(ways)]()


first, _, last = (os.environ.get("WEIR_TEST_SEEDS") or "1-24").partition("-")
for seed in range(int(first), int(last or first) + 1):
    setattr(LongDrill, f"test_seed_{seed:03}", lambda self, seed=seed: self.run_seed(seed))
