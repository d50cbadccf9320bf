"""Runs the commands and the environment of the container files without a container runtime.

A container is a process with its own network and mount namespaces. It sees this machine's files, with its volume at the
image's VOLUME, the package's /etc/weir, and an /etc/hosts that stands in for the runtime's DNS.
"""

import contextlib
import json
import os
import re
import shlex
import shutil
import socket
import subprocess
import threading

from machines import NETWORK, MachinesCluster, ip
from support.pins import require_pinned
from support.server import weir_program
from support.waiting import WAIT_SECONDS

PACKAGING = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "packaging")
IMAGE_USER = 100  # any system user
PATH = "/var/lib/bin:/usr/bin:/bin"
# Arguments: the cluster's directory, the volume, its mount point, the program.
MOUNTS = """
mount -t overlay overlay -o "lowerdir=$1/etc:/etc" /etc
mount --bind "$1/hosts" /etc/hosts
mount -t tmpfs -o mode=755 tmpfs /var/lib
mkdir /var/lib/bin "$3"
mount --bind "$2" "$3"
touch /var/lib/bin/weir
mount --bind "$4" /var/lib/bin/weir
shift 4
cd /
exec "$@"
"""


def read_yaml(path):
    """The documents of a file below packaging."""
    require_pinned("pyyaml")
    import yaml

    with open(os.path.join(PACKAGING, path), encoding="utf-8") as file:
        return list(yaml.safe_load_all(file))


class Image:
    """The instructions of the Dockerfile that apply at run time."""

    def __init__(self):
        with open(os.path.join(PACKAGING, "container", "Dockerfile"), encoding="utf-8") as file:
            lines = file.read().replace("\\\n", " ").splitlines()
        instructions = dict(line.split(" ", 1) for line in lines if re.match(r"[A-Z]+ ", line))
        self.environment = dict(word.split("=", 1) for word in shlex.split(instructions["ENV"]))
        self.entrypoint = json.loads(instructions["ENTRYPOINT"])
        self.healthcheck = json.loads(instructions["HEALTHCHECK"].split("CMD", 1)[1])
        self.exposed = [int(port) for port in instructions["EXPOSE"].split()]
        self.volume = instructions["VOLUME"]


def copy_stream(source, target):
    with contextlib.suppress(OSError):
        while data := source.recv(1 << 16):
            target.sendall(data)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)


def relay(client, node, port):
    with contextlib.suppress(OSError), client, socket.create_connection((node.host, port)) as server:
        back = threading.Thread(target=copy_stream, args=(server, client), daemon=True)
        back.start()
        copy_stream(client, server)
        back.join()


def forward(listener, node, port):
    with contextlib.suppress(OSError):
        while True:
            threading.Thread(target=relay, args=(listener.accept()[0], node, port), daemon=True).start()


class ContainerCluster(MachinesCluster):
    """Up to three containers. This thread is their host."""

    def __init__(self, folder, is_short):
        super().__init__(folder, is_short)
        self.image, self.listeners, self.containers = Image(), [], []
        os.makedirs(os.path.join(folder, "etc", "weir"))
        shutil.copy(os.path.join(PACKAGING, "server.properties"), os.path.join(folder, "etc", "weir"))

    def define(self, name, line, environment, user=IMAGE_USER):
        """Makes the next node a container with an empty volume."""
        node = self.nodes[len(self.containers)]
        node.name, node.line, node.user = name, line, user
        node.environment = {"PATH": PATH, "HOME": "/", **self.image.environment, **environment}
        self.containers.append(node)
        self.new_volume(node)
        self.write_hosts()
        return node

    def new_volume(self, node):
        shutil.rmtree(node.data, ignore_errors=True)
        os.makedirs(os.path.join(node.data, "lost+found"), mode=0o700)
        os.chmod(node.data, 0o750)
        os.chown(node.data, node.user, node.user)

    def write_hosts(self):
        with open(os.path.join(self.folder, "hosts"), "w", encoding="utf-8") as file:
            file.write("127.0.0.1 localhost\n" + "".join(f"{node.host} {node.name}\n" for node in self.containers))

    def change_address(self, node):
        """Gives a stopped container a new address under the same name."""
        ip(f"address del {node.host}/24 dev net0", self.holders[node].pid)
        node.host = f"{NETWORK}.{int(node.host.rsplit('.', 1)[1]) + 10}"
        ip(f"address add {node.host}/24 dev net0", self.holders[node].pid)
        self.write_hosts()

    def publish(self, node, mapping):
        """Forwards a port of the host, given as ADDRESS:HOST_PORT:CONTAINER_PORT."""
        address, outside, inside = mapping.split(":")
        self.listeners.append(socket.create_server((address, int(outside))))
        threading.Thread(target=forward, args=(self.listeners[-1], node, int(inside)), daemon=True).start()

    def inside(self, node, line):
        namespaces = ["nsenter", "--target", str(self.holders[node].pid), "--net", "unshare", "--mount"]
        mounts = ["sh", "-ec", MOUNTS, "sh", self.folder, node.data, self.image.volume, weir_program()]
        user = ["setpriv", "--reuid", str(node.user), "--regid", str(node.user), "--clear-groups", "--no-new-privs"]
        return [*namespaces, *mounts, *user, "env", "-i", *(f"{name}={value}" for name, value in node.environment.items()), *line]

    def command(self, node):
        return self.inside(node, node.line)

    def execute(self, node, *line, text=""):
        """Runs a command like `docker exec`, and returns its output."""
        done = subprocess.run(
            self.inside(node, line), input=text, capture_output=True, text=True, timeout=WAIT_SECONDS, check=False
        )
        assert done.returncode == 0, f"{' '.join(line)} in {node.name} exited {done.returncode}: {done.stdout}{done.stderr}"
        return done.stdout

    def end(self):
        for listener in self.listeners:
            listener.shutdown(socket.SHUT_RDWR)
            listener.close()
        super().end()
