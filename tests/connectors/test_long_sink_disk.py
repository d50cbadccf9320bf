"""The node's disk loses power, or fills, while every kind of sink has rows that its receiver has rejected. Needs root."""

import os
import signal
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "broker/crash"))

import test_sink_delivery
from machine import Disk, Skip, isolate_mounts
from support.node import temporary_directory

isolate_mounts()


class OwnDisk:
    def start_weir(self):
        try:
            self.disk = Disk(self.enterContext(temporary_directory()), 512)
        except Skip as reason:
            self.skipTest(str(reason))
        self.addCleanup(self.disk.destroy)
        node = self.new_node()
        (node.work / "data").symlink_to(self.disk.place)
        node.start()
        return node

    def end_faults_and_wait(self):
        """The delay is the stimulus: some sinks are in the middle of a retry afterwards."""
        self.end_faults()
        time.sleep(self.random.uniform(0, 3))


class PowerFailure(OwnDisk, test_sink_delivery.SinkDelivery):
    def recover(self):
        self.end_faults_and_wait()
        self.disk.cut_power()
        self.node.stop(signal.SIGKILL)
        self.disk.restart()
        self.node.start()


class FullDisk(OwnDisk, test_sink_delivery.SinkDelivery):
    def recover(self):
        """The receivers accept rows while the node cannot store that they have."""
        ballast = self.disk.fill()
        self.end_faults_and_wait()
        crashes = self.random.random() < 0.5
        if crashes:
            self.node.stop(signal.SIGKILL)
        os.unlink(ballast)
        if crashes:
            self.node.start()
