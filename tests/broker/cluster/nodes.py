"""Nodes on this machine, each a process that can be killed and restarted."""

import functools
import glob
import json
import os
import re
import shutil
import signal
import subprocess

import harness
import wire
from support.ports import free_ports, is_listening
from support.server import PORTS_PER_NODE, Server, serve_command, weir_program
from support.waiting import WAIT_SECONDS, eventually

FIRST_NODES = 3
NODES_MAX = 7
NO_RETENTION = "log.retention.ms=-1"

definitions = functools.cache(harness.definitions)


class Node(Server):
    def __init__(self, cluster, number, port):
        self.cluster, self.number, self.host, self.port = cluster, number, "127.0.0.1", port
        self.folder = os.path.join(cluster.folder, f"node{number}")
        self.data = os.path.join(self.folder, "data")
        self.is_weir = True
        self.log_start = 0  # of the current process
        os.makedirs(self.folder)
        super().__init__(os.path.join(self.folder, "log"))

    @property
    def id(self):
        """The node ID. Joining nodes take the next free ID in order of arrival."""
        path = glob.glob(os.path.join(self.data, "**", "meta.properties"), recursive=True)[0]
        with open(path, encoding="utf-8") as file:
            return int(re.search(r"^node\.id=(\d+)$", file.read(), re.MULTILINE)[1])

    @property
    def address(self):
        return f"{self.host}:{self.port}"

    def command_line(self):
        return self.cluster.command(self)

    def launch(self, *arguments):
        self.log_start = len(self.log)
        return super().launch(*arguments)

    def is_ready(self):
        """Weir listens before it is ready."""
        return " is ready in " in self.log[self.log_start :] if self.is_weir else is_listening(self.port, self.host)

    def connect(self):
        return wire.Connection(definitions(), self.host, self.port)

    def call(self, api, version, request):
        with self.connect() as connection:
            return connection.call(api, version, request)


class Cluster:
    """The base class for Weir and Kafka clusters. A subclass's `command` starts a node."""

    starts_kafka = False
    nodes_max = NODES_MAX

    def __init__(self, folder, is_short):
        self.folder, self.is_short = folder, is_short
        self.first_port, self.made = free_ports(self.nodes_max * PORTS_PER_NODE), []  # also the nodes that were removed
        self.nodes = []
        for _ in range(FIRST_NODES):
            self.add()

    def add(self):
        """Adds a node without starting it."""
        node = Node(self, len(self.made) + 1, self.first_port + PORTS_PER_NODE * len(self.made))
        self.made.append(node)
        self.nodes.append(node)
        return node

    def brokers(self):
        return self.nodes

    def bootstrap(self):
        return ",".join(node.address for node in self.brokers())

    def command(self, node):
        raise NotImplementedError

    def start(self, *nodes):
        """Starts the nodes, by default all, simultaneously. Returns when the brokers among them are unfenced."""
        nodes = nodes or self.nodes
        for node in nodes:
            node.launch()
        for node in nodes:
            node.wait_until_ready()
        if brokers := [node for node in nodes if node in self.brokers()]:
            ids = {node.id for node in brokers}
            eventually(
                lambda: ids - self.unfenced(brokers),
                set(),
                what="no broker is fenced",
                ignoring=(OSError, wire.Closed, AssertionError),
            )

    def unfenced(self, _started):
        """The IDs of the brokers that are unfenced in the metadata of every running broker."""
        views = [node.call("Metadata", 1, {"Topics": []})["Brokers"] for node in self.brokers() if node.is_alive()]
        return set.intersection(*({broker["NodeId"] for broker in view} for view in views))

    def kill(self, node):
        node.stop(signal.SIGKILL)

    def stop(self, node):
        """Shuts the node down cleanly, and returns its exit status."""
        return node.stop()

    def end(self):
        for node in self.made:
            self.kill(node)


class WeirCluster(Cluster):
    """A cluster started as a user would: one node, then others that join it."""

    options = ()  # extra arguments for each node
    authenticates = False  # if true, commands run as the owner of a node
    service_host = "127.0.0.1"  # of the HTTP and SQL listeners; with None, the node derives them

    def start(self, *nodes):
        """A start of all nodes also waits for the voters, without which no node may fail."""
        super().start(*nodes)
        if not nodes:
            self.await_voters()

    def await_voters(self):
        eventually(lambda: len(self.picture()["voters"]) >= FIRST_NODES, what="three voters", ignoring=AssertionError)

    def unfenced(self, started):
        if not self.authenticates:
            return super().unfenced(started)
        views = [self.picture(node)["brokers"] for node in started]
        return set.intersection(*({broker["id"] for broker in view if not broker["fenced"]} for view in views))

    def command(self, node):
        line = [*serve_command(node.port, data=node.data, overrides=[NO_RETENTION], host=self.service_host), *self.options]
        if node is not self.nodes[0]:
            line += ["--join", ",".join(other.address for other in self.nodes if other is not node)]
        return line

    def lose(self, node):
        """Kills the node and deletes its data."""
        self.kill(node)
        shutil.rmtree(node.data)

    def properties(self, node):
        """The controller properties that Kafka's tools need to add it as a voter."""
        path = os.path.join(node.folder, "server.properties")
        listeners = f"PLAINTEXT://{node.address},CONTROLLER://{node.host}:{node.port + 1}"
        with open(path, "w", encoding="utf-8") as file:
            file.write(
                f"process.roles=broker,controller\nnode.id={node.id}\nlog.dirs={node.data}/log\nlisteners={listeners}\n"
                f"advertised.listeners={listeners}\ncontroller.listener.names=CONTROLLER\n"
                f"controller.quorum.bootstrap.servers={self.nodes[0].host}:{self.nodes[0].port + 1}\n"
            )
        return path

    def way(self, node=None):
        """The options that connect a command to `node`, by default to the running nodes."""
        nodes = [node] if node else [one for one in self.brokers() if one.is_alive()]
        if self.authenticates:
            return ["--data-dir", nodes[0].data]
        return ["--bootstrap-server", ",".join(one.address for one in nodes)]

    def weir(self, *words, node=None):
        """Runs a weir command and returns its output."""
        line = [weir_program(), *map(str, words), *self.way(node)]
        done = subprocess.run(line, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=WAIT_SECONDS, check=False)
        assert done.returncode == 0, f"weir {' '.join(map(str, words))} exited {done.returncode}: {done.stdout}{done.stderr}"
        return done.stdout

    def picture(self, node=None):
        return json.loads(self.weir("cluster", "--json", node=node))
