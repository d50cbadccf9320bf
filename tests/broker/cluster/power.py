"""Nodes whose disks lose unsynced data in a power failure."""

import os

import machine
from harness import Skip
from nodes import WeirCluster
from support.mail import MailServer
from support.ports import free_ports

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


class PipelineCluster(PoweredCluster):
    """The nodes also accept MQTT and send e-mail."""

    def __init__(self, folder, is_short):
        super().__init__(folder, is_short)
        self.mail = MailServer()

    def add(self):
        node = super().add()
        node.mqtt_port = free_ports(1)
        return node

    def command(self, node):
        overrides = (
            f"weir.mqtt.listener={node.host}:{node.mqtt_port}",
            f"weir.smtp.url=smtp://127.0.0.1:{self.mail.server_address[1]}",
            "weir.smtp.from=weir@plant.example",
        )
        return super().command(node) + [word for override in overrides for word in ("--override", override)]

    def end(self):
        super().end()
        self.mail.server_close()
