"""Nodes on this machine, each a process that can be killed and restarted."""

import glob
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import time

from harness import free_ports, weir_program

START_LIMIT = 120  # seconds, on a busy machine
STOP_LIMIT = 60
COMMAND_LIMIT = 180
FIRST_NODES = 3
NODES_MAX = 7
PORTS = 4  # per node: clients, controller, HTTP, SQL


class Node:
    def __init__(self, number, port, folder):
        self.number, self.port, self.folder = number, port, os.path.join(folder, f"node{number}")
        self.host = "127.0.0.1"
        self.data = os.path.join(self.folder, "data")
        self.process = None
        os.makedirs(self.folder)

    @property
    def id(self):
        """The node ID. Joining nodes take the next free ID in order of arrival."""
        path = glob.glob(os.path.join(self.data, "**", "meta.properties"), recursive=True)[0]
        with open(path, encoding="utf-8") as file:
            return int(re.search(r"^node\.id=(\d+)$", file.read(), re.MULTILINE)[1])

    @property
    def address(self):
        return f"{self.host}:{self.port}"

    def is_alive(self):
        return self.process is not None and self.process.poll() is None

    def last_words(self):
        with open(os.path.join(self.folder, "log"), encoding="utf-8", errors="replace") as log:
            return log.read()[-1500:]


class Cluster:
    """The base class for Weir and Kafka clusters. A subclass's `command` starts a node."""

    def __init__(self, folder, is_short):
        self.folder, self.is_short = folder, is_short
        self.first_port, self.made = free_ports(NODES_MAX * PORTS), 0
        self.nodes = []
        for _ in range(FIRST_NODES):
            self.add()

    def add(self):
        """Adds a node without starting it."""
        self.nodes.append(Node(self.made + 1, self.first_port + PORTS * self.made, self.folder))
        self.made += 1
        return self.nodes[-1]

    def brokers(self):
        return self.nodes

    def bootstrap(self):
        return ",".join(node.address for node in self.brokers())

    def command(self, node):
        raise NotImplementedError

    def launch(self, node):
        with open(os.path.join(node.folder, "log"), "ab") as log:
            node.process = subprocess.Popen(
                self.command(node), stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True
            )

    def await_port(self, node):
        until = time.monotonic() + START_LIMIT
        while True:
            try:
                socket.create_connection((node.host, node.port), 1).close()
                return
            except OSError:
                pass
            assert node.process.poll() is None, f"node {node.number} exited during startup: {node.last_words()}"
            assert time.monotonic() < until, f"node {node.number} is not listening after {START_LIMIT} s: {node.last_words()}"
            time.sleep(0.02)

    def start(self, *nodes):
        """Kills the nodes simultaneously."""
        for node in nodes or self.nodes:
            self.launch(node)
        for node in nodes or self.nodes:
            self.await_port(node)

    def kill(self, node):
        node.process.kill()
        node.process.wait()

    def stop(self, node):
        """Shuts the node down cleanly."""
        node.process.send_signal(signal.SIGTERM)
        node.process.wait(STOP_LIMIT)

    def end(self):
        for node in self.nodes:
            if node.is_alive():
                self.kill(node)


class WeirCluster(Cluster):
    """A cluster started as a user would: one node, then others that join it."""

    options = ()  # extra arguments for each node

    def command(self, node):
        line = [os.path.abspath(weir_program()), "serve", "--port", str(node.port), "--data-dir", node.data, *self.options]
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

    def way(self):
        """The bootstrap addresses of the running nodes."""
        return ["--bootstrap-server", ",".join(node.address for node in self.brokers() if node.is_alive())]

    def weir(self, *words):
        """Runs a weir command against the running nodes and returns its output."""
        line = [weir_program(), *map(str, words), *self.way()]
        done = subprocess.run(line, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=COMMAND_LIMIT, check=False)
        assert done.returncode == 0, f"weir {' '.join(map(str, words))} exited {done.returncode}: {done.stdout}{done.stderr}"
        return done.stdout

    def picture(self):
        return json.loads(self.weir("cluster", "--json"))
