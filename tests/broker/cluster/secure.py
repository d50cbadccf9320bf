"""Nodes that authenticate each other with certificates, as on separate machines, and clients that use SASL."""

import os
import shutil

import load
from machines import MachinesCluster

ADMIN = "admin"


class SecureCluster(MachinesCluster):
    """The first node invites the others. Only a one-line secret is copied between them."""

    def __init__(self, folder, is_short):
        super().__init__(folder, is_short)
        self.secret = os.path.join(folder, "secret")
        self.alone = set()
        self.is_insecure = self.joins_controllers = False
        self.files = {}  # for nodes started with a server.properties: its path and extra arguments
        self.plain = dict(load.RECONNECT)

    @property
    def authenticates(self):
        return not self.is_insecure

    def command(self, node):
        line = super().command(node)
        if node in self.files:
            return [*line[: line.index("serve") + 1], *self.files[node], "--data-dir", node.data]
        if self.is_insecure:
            return line
        line.remove("--insecure")
        if "--join" not in line:
            return line
        if node in self.alone:  # it forms its own cluster
            at = line.index("--join")
            return line[:at] + line[at + 2 :]
        if self.joins_controllers:
            line[line.index("--join") + 1] = ",".join(
                f"{other.host}:{other.port + 1}" for other in self.nodes if other is not node
            )
        return [*line, "--secret-file", self.secret]

    def begin(self):
        """Starts the first node, creates an invitation, and creates the tests' user."""
        self.start(self.nodes[0])
        self.invite()
        self.log_in()
        self.start(*self.nodes[1:])
        self.await_voters()

    def log_in(self):
        password = os.path.join(self.folder, "password")
        with open(password, "w", encoding="utf-8") as file:
            file.write("not a secret\n")
        self.weir("user", "add", ADMIN, "--password-file", password)
        load.RECONNECT |= {
            "security.protocol": "SASL_SSL",
            "sasl.mechanism": "SCRAM-SHA-512",
            "sasl.username": ADMIN,
            "sasl.password": "not a secret",
            "ssl.ca.location": shutil.copy(self.access(self.nodes[0], "ca.pem"), self.folder),
        }

    def invite(self, *words):
        self.hand_over(self.weir("cluster", "invite", *words))

    def hand_over(self, secret):
        with open(self.secret, "w", encoding="utf-8") as file:
            file.write(secret)

    def access(self, node, name):
        return os.path.join(node.data, "state", "access", name)

    def end(self):
        load.RECONNECT.clear()
        load.RECONNECT.update(self.plain)
        super().end()
