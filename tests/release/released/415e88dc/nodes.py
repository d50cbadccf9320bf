"""Nodes that require authentication. The tests act as the node's owner, unless they name a user."""

import base64
import contextlib
import http.client
import json
import socket
import subprocess

from definitions import SECRET_VARIABLE
from release.released.common.deployment import MIRROR_SOURCE_STORED_PORT, RelocatedMember, RelocatedNode
from support.endpoints import Listener
from support.ports import free_ports
from support.secure_node import AUTHORIZER
from support.waiting import WAIT_SECONDS, Failure

SECRET = "shared with the sender"


def password_of(user):
    return f"password-of-{user}"


class Secured:
    """Kafka clients without a password, such as the other nodes, are superusers."""

    def secure(self, issuer):
        self.sasl_port = free_ports(1)
        client = f"PLAINTEXT://{self.bootstrap},SASL_PLAINTEXT://127.0.0.1:{self.sasl_port}"
        self.overrides += [
            f"listeners={client},CONTROLLER://127.0.0.1:{self.stored_port + 1}",
            f"advertised.listeners={client}",
            "sasl.enabled.mechanisms=SCRAM-SHA-256",
            AUTHORIZER,
            "super.users=User:ANONYMOUS",
        ]
        self.server_environment[SECRET_VARIABLE] = SECRET
        self.endpoints = Listener(self, issuer)

    def exchange(self, path, body=None, user=None):
        """The status and the body of the response."""
        headers = {}
        with contextlib.closing(http.client.HTTPConnection("localhost", self.port + 2, timeout=WAIT_SECONDS)) as connection:
            if user:
                connection.host = "127.0.0.1"
                headers["Authorization"] = "Basic " + base64.b64encode(f"{user}:{password_of(user)}".encode()).decode()
            else:
                connection.sock = socket.socket(socket.AF_UNIX)
                connection.sock.settimeout(WAIT_SECONDS)
                connection.sock.connect(str(self.work / "data/state/access/web.sock"))
            connection.request("GET" if body is None else "POST", path, body and body.encode(), headers)
            response = connection.getresponse()
            return response.status, response.read().decode()

    def request(self, path, body=None, user=None):
        status, text = self.exchange(path, body, user)
        if status != 200:
            raise Failure(f"{path} {body!s:.200}: {status} {text.strip()}")
        return json.loads(text, parse_float=str)

    def psql_command(self, *options):
        return super().psql_command(*options, "-h", str(self.work / "data/state/access"))

    def add_user(self, user):
        file = self.work / "password"
        file.write_text(password_of(user))
        self.command("user", "add", user, "--password-file", file)

    def may_consume(self, user, topic):
        file = self.work / "client.properties"
        file.write_text(
            f"bootstrap.servers=127.0.0.1:{self.sasl_port}\nsecurity.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\n"
            "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required"
            f' username="{user}" password="{password_of(user)}";\n'
        )
        command = [self.weir, "consume", topic, "--command-config", file]
        return subprocess.run(command, capture_output=True, env=self.environment, timeout=WAIT_SECONDS).returncode == 0


class SecuredNode(Secured, RelocatedNode):
    pass


class Standby(Secured, RelocatedMember):
    """A single node that is a cluster of its own."""

    stored_port = MIRROR_SOURCE_STORED_PORT

    def __init__(self, deployment):
        super().__init__(deployment, "standby")
