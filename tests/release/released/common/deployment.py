"""Nodes and the systems around them, with the clock, ports and paths of the archives (see preload.c)."""

import contextlib
import http.server
import json
import lzma
import os
import signal
import struct
import subprocess
import threading
import time
from pathlib import Path

from support.cluster import Cluster, ClusterNode, Member
from support.node import NO_COMPACTION, temporary_directory
from support.ports import free_ports
from support.waiting import WAIT_SECONDS, Failure

# The client and controller ports of three nodes, PostgreSQL, the webhook receiver, and the two ports of a mirror's peer.
# Deployment.further_ports() continues this list.
FIRST_STORED_PORT = 19000
MIRROR_SOURCE_STORED_PORT = 19008
NODES_MAX = 3
UNCONFIGURED_STATUS = 97
OPTIONS = (
    NO_COMPACTION,
    "weir.sql.memory.max=4000000",
    "weir.journal.bytes=1048576",
    "offsets.topic.num.partitions=2",
    "transaction.state.log.num.partitions=2",
)


class WebhookSession(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        defers = self.server.defers
        if not defers:
            self.server.messages.append(f"{self.path} {self.headers['X-Plant']} {body['status']} {body['row']}")
        self.send_response(503 if defers else 204)
        self.end_headers()

    def log_message(self, *_):
        pass


class RelocatedMember(Member):
    command_timeout_seconds = WAIT_SECONDS  # `weir consume` waits forever for a tiered object that cannot be read

    def __init__(self, deployment, name):
        super().__init__(deployment, name)
        self.popen_options["cwd"] = deployment.work

    @property
    def bootstrap(self):
        return f"127.0.0.1:{self.stored_port}"

    def command_line(self):
        words = super().command_line()
        words[words.index("--port") + 1] = str(self.stored_port)
        words[words.index("--data-dir") + 1] = f"/proc/self/cwd/{self.name}/data"
        return words


class RelocatedNode(RelocatedMember, ClusterNode):
    def __init__(self, deployment, name):
        super().__init__(deployment, name)
        self.stored_port = FIRST_STORED_PORT + 2 * (int(name) - 1)
        self.mqtt_port = free_ports(1)
        self.overrides.append(f"weir.mqtt.listener=127.0.0.1:{self.mqtt_port}")


class MirrorSource(RelocatedMember):
    """A single node that is a cluster of its own."""

    stored_port = MIRROR_SOURCE_STORED_PORT

    def __init__(self, deployment):
        super().__init__(deployment, "mirror-source")
        self.overrides = list(OPTIONS)


class Deployment(Cluster):
    """A context manager. The database is running, and the nodes have not been started.

    Each release has a subclass. It defines the `folder` of its archives, `database_class`, the `queries` of results.py by name,
    and play(round_), which sends the input of a round.
    """

    member_class = RelocatedNode
    mirror_peer_class = MirrorSource
    options = ()

    def __init__(self, node_count, weir=None):
        super().__init__((*OPTIONS, *self.options), weir)
        self.mirror_peer = self.mirror_peer_class(self)
        for _ in range(node_count):
            self.add()
        self.earlier_messages = []

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            self.database = self.database_class(stack.enter_context(temporary_directory()))
            stack.callback(self.database.stop, signal.SIGQUIT)
            self.database.create()
            self.webhook = stack.enter_context(http.server.ThreadingHTTPServer(("127.0.0.1", free_ports(1)), WebhookSession))
            self.webhook.defers, self.webhook.messages = False, []
            threading.Thread(target=self.webhook.serve_forever, args=(0.05,), daemon=True).start()
            stack.callback(self.webhook.shutdown)
            self.start_services(stack)
            self.clock = stack.enter_context((self.work / "clock").open("wb"))
            self.preload()
            self.resources = stack.pop_all()
        return self

    def __exit__(self, *error):
        with self.resources:
            self.mirror_peer.stop(signal.SIGKILL)
            super().__exit__(*error)

    def start_services(self, stack):
        """Starts further systems, and registers their cleanup."""

    def further_ports(self):
        """The real ports of those systems, which are stored as 19010, 19011 and so on."""
        return []

    def external_state(self):
        """What the systems around the nodes have received."""
        return {"messages": self.messages(), "sink_tables": self.database.dump_sink_tables()}

    def restore_external_state(self, state):
        self.earlier_messages = state["messages"]
        self.database.restore(state["sink_tables"])

    def unpack(self, name, moment):
        """Does not start the nodes. `moment` is a few minutes after the archive was written."""
        tar = lzma.decompress((self.folder / f"{name}.tar.xz").read_bytes())
        subprocess.run(["tar", "-C", self.work, "-x", "--no-same-owner", "--warning=no-timestamp"], input=tar, check=True)
        self.restore_external_state(json.loads((self.work / "external.json").read_text()))
        self.set_clock(moment)

    def preload(self):
        library = self.work / "preload.so"
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, Path(__file__).with_name("preload.c")], check=True)
        variables = {"LD_PRELOAD": str(library)}
        probe = subprocess.run([self[0].weir, "--version"], env=self[0].environment | variables, capture_output=True)
        if probe.returncode != UNCONFIGURED_STATUS:
            raise Failure(f"{self[0].weir} does not load {library}, and would use ports that are not reserved: {probe.stderr}")
        firsts = [node.port for node in self.members] + [free_ports(2) for _ in range(NODES_MAX - len(self.members))]
        ports = [*(first + i for first in firsts for i in (0, 1)), self.database.port, self.webhook.server_port]
        ports += [self.mirror_peer.port, self.mirror_peer.port + 1, *self.further_ports()]
        variables |= {"FIXTURE_CLOCK": str(self.work / "clock"), "FIXTURE_PORTS": " ".join(map(str, ports))}
        for node in [*self.members, self.mirror_peer]:
            node.environment |= variables
            node.server_environment |= variables

    def set_clock(self, moment):
        """The wall clock of all nodes and commands continues from `moment`."""
        os.pwrite(self.clock.fileno(), struct.pack("q", int(moment.timestamp() - time.time()) + 1), 0)

    def readers(self, subject):
        """Functions that read further kinds of results."""
        return {}

    def expected_results(self):
        """By round."""
        return json.loads(lzma.decompress((self.folder / "expected.json.xz").read_bytes()))

    def messages(self):
        mails = [f"{mail['To']} {mail['Subject']}" for mail in self.mail.messages]
        return sorted(self.earlier_messages + mails + self.webhook.messages)
