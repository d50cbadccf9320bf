"""Runs the image with its own command, user, environment and volumes, without a container runtime. Needs root.

A container has its own root directory and its own PID, mount, UTS and network namespaces. It has no cgroup or seccomp filter,
and /etc/hosts replaces DNS. The containers' bridge is in a further namespace, the host, which reaches no other network.
"""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

from support.server import ROOT, Server
from support.waiting import WAIT_SECONDS, Failure, eventually

READY = "Transitioning from RECOVERY to RUNNING"
SUBNET = "10.51.0"
# Arguments: the root directory, its mode, the host name, (SOURCE TARGET MODE)..., "--", and the command.
ENTER = """
root=$1 mode=$2
hostname "$3"
shift 3
mount --bind "$root" "$root"
mount -t proc proc "$root/proc"
mount -t tmpfs -o mode=755 tmpfs "$root/dev"
for name in null zero random urandom; do : >"$root/dev/$name"; mount --bind /dev/$name "$root/dev/$name"; done
ln -s /proc/self/fd "$root/dev/fd"
cp -P /dev/stdin /dev/stdout /dev/stderr "$root/dev"
while [ "$1" != -- ]; do
  if [ -d "$1" ]; then mkdir -p "$root$2"; elif [ ! -e "$root$2" ]; then install -D /dev/null "$root$2"; fi
  mount --bind -o "$3" "$1" "$root$2"
  shift 3
done
shift
mount -o "remount,bind,$mode" "$root"
exec "$@"
"""


def run(*command, text="", check=True, timeout=WAIT_SECONDS):
    done = subprocess.run(list(map(str, command)), input=text, capture_output=True, text=True, timeout=timeout)
    if check and done.returncode != 0:
        raise Failure(f"{command} exited with status {done.returncode}:\n{done.stdout}{done.stderr}")
    return done


def built_package(suffix):
    """The newest package for this machine's architecture."""
    folder = Path(os.environ.get("WEIR_PACKAGES") or ROOT / "build/package")
    pattern = f"weir-*-linux-{run('dpkg', '--print-architecture').stdout.strip()}{suffix}"
    if not (found := list(folder.glob(pattern))):
        raise Failure(f"{folder} has no {pattern}; run ./dev package")
    return max(found, key=os.path.getmtime)


class Image:
    """An archive that umoci has verified and unpacked into `folder`."""

    def __init__(self, archive, folder):
        self.folder = Path(folder)
        self.root, layout = self.folder / "root", self.folder / "layout"
        layout.mkdir()
        run("tar", "-C", layout, "-xf", archive)
        self.tag = run("umoci", "list", "--layout", layout).stdout.strip()
        run("umoci", "raw", "unpack", "--image", f"{layout}:{self.tag}", self.root)
        self.config = json.loads(run("skopeo", "inspect", "--config", f"oci:{layout}:{self.tag}").stdout)["config"]


class Host(contextlib.ExitStack):
    """The network, volumes and containers of one Compose file. Closing it removes them."""

    def __init__(self, image):
        super().__init__()
        self.image, self.containers = image, []
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory(dir=image.folder)))
        self.enter = self.new_network()
        self.run("ip", "-batch", "-", text=f"link add name br0 up type bridge\naddress add {SUBNET}.1/24 dev br0\n")

    def new_network(self):
        """Returns the command that enters a new network namespace. Its last word is the PID of a member."""
        command = ["unshare", "--net", "sh", "-ec", "ip link set lo up; echo; exec cat"]
        holder = self.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, process_group=0))
        if not holder.stdout.readline():
            raise Failure("cannot create a network namespace; run as root")
        return ["nsenter", "--net", "--target", str(holder.pid)]

    def run(self, *command, **options):
        return run(*self.enter, *command, **options)

    def forward(self, port, destination, enter=()):
        """Forwards a loopback port to an address in socat's notation."""
        listen = f"TCP4-LISTEN:{port},bind=127.0.0.1,fork,reuseaddr"
        proxy = self.enter_context(subprocess.Popen([*enter, "socat", "-lf/dev/null", listen, destination]))
        self.callback(proxy.kill)
        eventually(lambda: proxy.poll() is not None or f"pid={proxy.pid}," in run(*enter, "ss", "-ltnp").stdout)
        if proxy.poll() is not None:
            raise Failure(f"cannot listen on port {port}")

    def volume(self, name, target):
        """A named volume, which starts as a copy of the image's directory."""
        path, template = self.folder / "volumes" / name, Path(f"{self.image.root}{target}")
        path.parent.mkdir(exist_ok=True)
        if not path.exists() and template.exists():
            run("cp", "-a", template, path)
        path.mkdir(exist_ok=True)
        return path

    def connect(self, container):
        """Returns the container's address. It takes over the name of an earlier container."""
        self.containers.append(container)
        number = len(self.containers) + 1
        self.run(*f"ip link add name v{number} up master br0 type veth peer name eth0 netns {container.enter[-1]}".split())
        run(*container.enter, "ip", "-batch", "-", text=f"address add {SUBNET}.{number}/24 dev eth0\nlink set eth0 up\n")
        names = {one.name: f"{SUBNET}.{index}" for index, one in enumerate(self.containers, 2)}
        for index, one in enumerate(self.containers, 2):
            known = {"localhost": "127.0.0.1", **names, one.hostname: f"{SUBNET}.{index}"}
            (one.root / "etc/hosts").write_text("".join(f"{address} {name}\n" for name, address in known.items()))
        return f"{SUBNET}.{number}"


class Container(Server):
    """`volumes` are SOURCE:TARGET[:ro], and `ports` maps the host's ports to the container's. Only `name` resolves in others."""

    def __init__(self, host, name, environment=(), *, command=(), volumes=(), ports=(), user=None, read_only=False):
        folder, config = Path(tempfile.mkdtemp(dir=host.folder)), host.image.config
        super().__init__(folder / "log", process_group=0)
        self.name, self.hostname, self.root = name, os.urandom(6).hex(), folder / "root"
        self.command, self.mode = command or config["Cmd"], "ro" if read_only else "rw"
        run("cp", "-al", host.image.root, self.root)
        self.uid, self.gid, home = self.find_user(user or config["User"])
        variables = [f"{key}={value}" for key, value in dict(environment).items()]
        self.environment = ["env", "-i", f"HOME={home}", f"HOSTNAME={self.hostname}", *config["Env"], *variables]
        self.mounts = {}
        for volume in [*(f"{os.urandom(32).hex()}:{target}" for target in config["Volumes"]), *volumes]:
            source, target, mode = [*volume.split(":"), "rw"][:3]
            self.mounts[target] = [Path(source).resolve() if "/" in source else host.volume(source, target), target, mode]
        self.enter = host.new_network()
        self.address = host.connect(self)
        for outside, inside in dict(ports).items():
            host.forward(outside, f"TCP:{self.address}:{inside}", host.enter)
        host.callback(self.stop, signal.SIGKILL)

    def find_user(self, text):
        user, _, group = text.replace("root", "0").partition(":")
        for line in (self.root / "etc/passwd").read_text().splitlines():
            name, _, uid, gid, _, home, _ = line.split(":")
            if user in (name, uid):
                return uid, group or gid, home
        return user, group or "0", "/"

    def command_line(self):
        mounts = [word for target in sorted(self.mounts) for word in self.mounts[target]]
        namespaces = [*self.enter, "unshare", "--mount", "--uts", "--pid", "--fork"]
        user = [shutil.which("unshare"), f"--root={self.root}", f"--setuid={self.uid}", f"--setgid={self.gid}"]
        setup = ["sh", "-ec", ENTER, "sh", self.root, self.mode, self.hostname, *mounts, "--"]
        return [*namespaces, *setup, *self.environment, *user, *self.command]

    def is_ready(self):
        return READY in self.log

    def exec_prefix(self):
        target = self.first_process()
        return [shutil.which("nsenter"), f"--target={target}", "--all", "--root", "--wd", f"-S{self.uid}", f"-G{self.gid}"]

    def execute(self, *command, **options):
        """Like docker exec."""
        return run(*self.environment, *self.exec_prefix(), *command, **options)

    def wait(self):
        return self.process.wait(WAIT_SECONDS)

    def first_process(self):
        """The ID of the container's PID 1, or None if it is not running."""
        return eventually(lambda: self.children() if self.is_alive() else [None])[0]

    def send_signal(self, how):
        if pid := self.first_process():
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, how)

    def stop(self, how=signal.SIGTERM):
        self.send_signal(how)
        return self.wait() if self.process else 0
