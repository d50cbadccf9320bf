"""Nodes on simulated machines: each has a network namespace, an address and a link that can be taken down."""

import ctypes
import os
import subprocess

from harness import Skip
from nodes import WeirCluster

CLONE_NEWNET = 0x40000000
NETWORK = "10.77.0"  # inside the namespaces only
PORT = 9092


def change_network(how, *words):
    """Applies to this thread and to everything that it starts from now on."""
    libc = ctypes.CDLL(None, use_errno=True)
    if getattr(libc, how)(*words) != 0:
        raise Skip(f"network namespaces need root: {os.strerror(ctypes.get_errno())}")


def ip(words, inside=None):
    """Runs ip, in the namespace of the process `inside`."""
    line = ["nsenter", "--target", str(inside), "--net"] if inside else []
    subprocess.run([*line, "ip", *words.split()], check=True)


class MachinesCluster(WeirCluster):
    """Three simulated machines. This thread is attached to their switch."""

    service_host = None

    def __init__(self, folder, is_short):
        self.home = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        self.holders = {}
        change_network("unshare", CLONE_NEWNET)
        ip("link set lo up")
        ip("link add switch type bridge")
        ip(f"address add {NETWORK}.254/24 dev switch")
        ip("link set switch up")
        super().__init__(folder, is_short)

    def add(self):
        node = super().add()
        node.host, node.port = f"{NETWORK}.{node.number}", PORT
        holder = subprocess.Popen(
            ["unshare", "--net", "sh", "-c", "echo; exec cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE
        )
        self.holders[node] = holder
        holder.stdout.readline()  # it is in its own namespace now
        ip(f"link add cable{node.number} type veth peer name net0 netns {holder.pid}")
        ip(f"link set cable{node.number} master switch up")
        ip("link set lo up", holder.pid)
        ip(f"address add {node.host}/24 dev net0", holder.pid)
        ip("link set net0 up", holder.pid)
        return node

    def command(self, node):
        line = ["nsenter", "--target", str(self.holders[node].pid), "--net", *super().command(node)]
        return [*line, "--host", node.host, "--insecure"]

    def pull_cable(self, node):
        ip(f"link set cable{node.number} down")

    def plug_in(self, node):
        ip(f"link set cable{node.number} up")

    def end(self):
        super().end()
        for holder in self.holders.values():
            holder.kill()
            holder.wait()
        change_network("setns", self.home, CLONE_NEWNET)
        os.close(self.home)
