"""Nodes whose disks lose unsynced data in a power failure."""

import os

import machine
from harness import Skip
from nodes import WeirCluster

DISK_MIB = 512


class PoweredCluster(WeirCluster):
    """Each node has its own file system."""

    def __init__(self, folder, is_short):
        self.disks = {}
        super().__init__(folder, is_short)

    def add(self):
        node = super().add()
        try:
            self.disks[node] = machine.Disk(node.folder, DISK_MIB)
        except machine.Skip as why:
            raise Skip(str(why)) from None
        node.data = os.path.join(self.disks[node].place, "data")
        return node

    def cut_power(self, *nodes):
        """Cuts the power of the nodes simultaneously."""
        for node in nodes:
            node.process.kill()
        for node in nodes:
            node.process.wait()
            self.disks[node].cut_power()
        for node in nodes:
            self.disks[node].restart()

    def end(self):
        super().end()
        for disk in self.disks.values():
            disk.destroy()
