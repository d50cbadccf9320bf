"""`weir sql` with the credentials of a client.properties file."""

import subprocess

from support.node import NodeTest
from support.secure_node import AUTHORIZER, OwnedNode
from support.waiting import WAIT_SECONDS


class LoopbackTlsNode(OwnedNode):
    """Only its Kafka listener has TLS."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.overrides += [f"listeners=SASL_SSL://localhost:{self.port}", AUTHORIZER]


class ShellLoginTest(NodeTest):
    def test_loopback_listener_without_tls(self):
        """Property: the file that `weir user add` prints also works for SQL, although it selects TLS."""
        node = self.start_node(node_class=LoopbackTlsNode)
        file = node.work / "alice.properties"
        file.write_text(node.command("user", "add", "alice"))
        self.assertIn("security.protocol=SASL_SSL", file.read_text())
        command = [node.weir, "sql", "--server", f"localhost:{node.port + 3}", "--command-config", file, "-c", "SELECT user"]

        def output():
            done = subprocess.run(command, capture_output=True, text=True, env=node.environment, timeout=WAIT_SECONDS)
            return done.stdout + done.stderr

        self.eventually(output, "alice\n")
