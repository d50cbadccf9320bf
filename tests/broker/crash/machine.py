"""The broker as a process, and disks that can be cut off from power, filled and taken away."""

import contextlib
import ctypes
import errno
import fcntl
import json
import os
import shutil
import signal
import struct
import subprocess
import sys
import time

from protocol import Connection, Gone
from support.ports import free_ports
from support.server import PORTS_PER_NODE, ROOT, Server, serve_command, weir_program
from support.waiting import WAIT_SECONDS, eventually

CLONE_NEWNS = 0x20000
FS_IOC_SHUTDOWN = 0x8004587D
GOINGDOWN_DEFAULT, GOINGDOWN_LOGFLUSH, GOINGDOWN_NOLOGFLUSH = 0, 1, 2


class Skip(Exception):
    """The facility is missing here; the message says which."""


def require_weir():
    """The program that is tested, $WEIR or the release build: else ends with a sentence."""
    program = weir_program()
    if not os.access(program, os.X_OK):
        print(f"there is no {program}: build it with ./dev build release, or set WEIR to the program", file=sys.stderr)
        sys.exit(2)
    return program


def write_results(suite, results):
    """Replaces build/SUITE/results.json atomically, because runs can overlap."""
    partial = ROOT / "build" / suite / f"results.{os.getpid()}"
    partial.parent.mkdir(parents=True, exist_ok=True)
    partial.write_text(json.dumps(results, indent=1))
    partial.replace(partial.with_suffix(".json"))


class Broker(Server):
    def __init__(self, program, data, log_path, settings=(), directories=None):
        super().__init__(log_path)
        self.program, self.data = program, data
        self.settings = ["log.retention.ms=-1", *settings]
        if directories:
            self.settings.append("log.dirs=" + ",".join(directories))
        self.port = free_ports(PORTS_PER_NODE + 1)
        self.spare_port = self.port + PORTS_PER_NODE

    def command_line(self):
        return serve_command(self.port, data=self.data, overrides=self.settings, weir=self.program)

    def is_ready(self):
        with contextlib.suppress(Gone), contextlib.closing(Connection(self.port)) as connection:
            return connection.api_versions() == 0
        return False

    def start(self):
        """Starts it and returns the seconds until it answers."""
        began = time.monotonic()
        super().start()
        return time.monotonic() - began

    def await_topic(self, topic, partitions):
        """Until every partition has a leader that answers."""
        def errors():
            with contextlib.closing(Connection(self.port)) as connection:
                return [error for error, _ in connection.offsets(topic, range(partitions)).values()]
        eventually(errors, [0] * partitions, what=f"{topic} is served", ignoring=Gone)

    def make_topic(self, topic, partitions=1, **configs):
        connection = Connection(self.port)
        error = connection.create_topic(topic, partitions, **configs)
        connection.close()
        assert error in (0, 36), f"CreateTopics {topic}: error {error}"
        self.await_topic(topic, partitions)

    def kill(self):
        self.stop(signal.SIGKILL)

    def memory_kib(self):
        with open(f"/proc/{self.process.pid}/status", encoding="ascii") as file:
            return next(int(line.split()[1]) for line in file if line.startswith("VmRSS"))

    def metric(self, name):
        import urllib.request
        with urllib.request.urlopen(f"http://127.0.0.1:{self.port + 2}/metrics", timeout=WAIT_SECONDS) as answer:
            for line in answer.read().decode().splitlines():
                if line.split(" ")[0] == name:
                    return float(line.split(" ")[1])
        return None


def shell(*line):
    done = subprocess.run(line, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=WAIT_SECONDS, stdin=subprocess.DEVNULL)
    if done.returncode:
        raise RuntimeError(f"{' '.join(line)}: {done.stdout.strip()[-300:]}")
    return done.stdout.strip()


def isolate_mounts():
    """Gives this process its own mount namespace, if it may mount at all. Call it before any thread starts.

    Otherwise a concurrent test that creates a namespace would copy our mounts, and keep a disk mounted across its power failure.
    """
    if ctypes.CDLL(None).unshare(CLONE_NEWNS) == 0:
        # This fails in a chroot whose root is not a mount point.
        subprocess.run(["mount", "--make-rprivate", "/"], stderr=subprocess.DEVNULL, check=False)


def attach(image):
    """A loop device for `image`; makes device nodes where only those are missing."""
    for number in range(64):
        node = f"/dev/loop{number}"
        try:
            with contextlib.suppress(FileExistsError):
                os.mknod(node, 0o660 | 0o060000, os.makedev(7, number))
            shell("losetup", node, image)
            return node
        except OSError as error:
            raise Skip(f"no loop devices here ({error})") from None
        except RuntimeError as error:
            if "busy" in str(error).lower():
                continue
            raise Skip(f"no loop devices here ({error})") from None
    raise Skip("every loop device is in use")


class Disk:
    """ext4 in a file, mounted through a loop device of its own."""

    def __init__(self, folder, megabytes, name="disk"):
        if os.geteuid() != 0:
            raise Skip("needs root to mount a file system: run it as root")
        for tool in ("mkfs.ext4", "losetup", "mount", "umount"):
            if not shutil.which(tool):
                raise Skip(f"{tool} is not installed (apt-get install e2fsprogs mount)")
        self.image, self.place = os.path.join(folder, name + ".img"), os.path.join(folder, name)
        self.device = None
        os.makedirs(self.place)
        with open(self.image, "wb") as file:
            file.truncate(megabytes << 20)
        shell("mkfs.ext4", "-q", "-m", "0", "-E", "lazy_itable_init=0,lazy_journal_init=0", self.image)
        self.mount()
        # is the one thing that all of this needs there?
        probe = os.path.join(self.place, "probe")
        open(probe, "w", encoding="ascii").close()
        os.unlink(probe)

    def mount(self):
        device = attach(self.image)
        try:
            shell("mount", "-t", "ext4", "-o", "noatime", device, self.place)
            self.device = device
        except RuntimeError as error:
            raise Skip(f"ext4 cannot be mounted here ({error})") from None
        finally:
            shell("losetup", "-d", device)    # deferred until the unmount, so a killed test leaks no device

    def cut_power(self):
        """From now on nothing reaches the disk, and what was not synced is gone at the next mount."""
        descriptor = os.open(self.place, os.O_RDONLY)
        try:
            fcntl.ioctl(descriptor, FS_IOC_SHUTDOWN, struct.pack("I", GOINGDOWN_NOLOGFLUSH))
        except OSError as error:
            if error.errno in (errno.ENOTTY, errno.EPERM, errno.EOPNOTSUPP):
                raise Skip(f"this kernel cannot shut an ext4 down ({error})") from None
            raise
        finally:
            os.close(descriptor)

    def unmount(self):
        if self.device is None:
            return
        eventually(lambda: shell("umount", self.place), "", what="no process uses the disk", ignoring=RuntimeError)
        self.device = None

    def restart(self):
        """Power is back: the journal is replayed."""
        self.unmount()
        self.mount()

    def free(self):
        status = os.statvfs(self.place)
        return status.f_bavail * status.f_frsize

    def fill(self, leave=0, name="ballast"):
        """Takes all space but `leave` bytes, as another program would."""
        path = os.path.join(self.place, name)
        with open(path, "ab", buffering=0) as file:
            while self.free() > leave:
                piece = min(1 << 20, max(self.free() - leave, 4096))
                try:
                    file.write(b"\1" * piece)
                except OSError as error:
                    if error.errno != errno.ENOSPC:
                        raise
                    break
            os.fsync(file.fileno())
        return path

    def destroy(self):
        try:
            self.unmount()
        except AssertionError as error:
            print(f"crash: {error}", flush=True)
        if os.path.exists(self.image):
            os.unlink(self.image)
