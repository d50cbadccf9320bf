"""Nodes for the tests of authentication and permissions."""

import subprocess

from .node import NO_RETENTION, Node
from .ports import free_ports
from .server import serve_command
from .waiting import WAIT_SECONDS, Failure

AUTHORIZER = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"


class AuthenticatingNode(Node):
    """SQL clients need a password, except the owner. Kafka clients without one are superusers."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        client = f"PLAINTEXT://{self.bootstrap},SASL_PLAINTEXT://127.0.0.1:{free_ports(1)}"
        self.overrides += [
            f"listeners={client},CONTROLLER://127.0.0.1:{self.port + 1}",
            f"advertised.listeners={client}",
            "sasl.enabled.mechanisms=SCRAM-SHA-256",
            AUTHORIZER,
            "super.users=User:ANONYMOUS",
        ]

    def psql_command(self, *options):
        return super().psql_command(*options, "-h", str(self.work / "data/state/access"))

    def is_ready(self):
        return self.query("SELECT 1")


class OwnedNode(Node):
    """The test uses it as its owner, through the log and the data directory, so its listeners may be secured or disabled.

    The node derives them from --port and --host, and has no mail relay.
    """

    def require_login(self):
        self.overrides += [f"listeners=SASL_PLAINTEXT://localhost:{self.port}", AUTHORIZER]

    def command_line(self):
        overrides = [*NO_RETENTION, *self.overrides]
        return serve_command(self.port, *self.arguments, data=self.work / "data", overrides=overrides, host=None, weir=self.weir)

    def launch(self, *arguments):
        self.log_start = len(self.log)
        return super().launch(*arguments)

    def is_ready(self):
        return " is ready in " in self.log[self.log_start :]

    def command(self, *words, text=""):
        line = [self.weir, *words, "--data-dir", self.work / "data"]
        done = subprocess.run(line, input=text, capture_output=True, text=True, env=self.environment, timeout=WAIT_SECONDS)
        if done.returncode != 0:
            raise Failure(done.stderr)
        return done.stdout
