"""Real nodes that share their SQL objects, and the faults that the tests of this folder inject. The program is $WEIR."""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "streaming"))

from node import WAIT_SECONDS, Failure, Node, NodeTest, free_ports

__all__ = ["IS_LONG", "WAIT_SECONDS", "Cluster", "ClusterTest", "Failure", "Group", "free_ports", "retry"]

IS_LONG = os.environ.get("WEIR_LONG") == "1"


def retry(action, seconds=WAIT_SECONDS):
    """Repeats action() until it returns a true value, which is returned. Errors of a node count as false."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            if value := action():
                return value
            reason = f"the result is {value!r}"
        except (OSError, Failure) as error:
            reason = error
        if time.monotonic() > deadline:
            raise Failure(f"gave up after {seconds} s: {reason}")
        time.sleep(0.05)


class Member(Node):
    """A process that runs jobs. Its ports stay the same across restarts, and `name` is its name in SHOW JOBS."""

    def __init__(self, members, name):
        work = members.work / name
        work.mkdir()
        super().__init__(members.weir, work, list(members.overrides))
        self.mail.server_close()
        self.mail = members.mail
        self.server_environment = {key: value for key, value in self.environment.items() if not key.startswith("WEIR_")}
        self.name = name
        self.has_relay = True
        self.port = free_ports(4)
        self.frozen = []

    @property
    def log(self):
        return (self.work / "log").read_text()

    def launch(self):
        """Starts the process without waiting for it."""
        overrides = [*self.overrides, f"weir.postgres.listener=127.0.0.1:{self.port + 3}"]
        if self.has_relay:
            overrides += [f"weir.smtp.url=smtp://127.0.0.1:{self.mail.server_address[1]}", "weir.smtp.from=weir@shop.example"]
        command = [self.weir, *self.arguments(), *(word for override in overrides for word in ("--override", override))]
        with open(self.work / "log", "a") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log, env=self.server_environment)

    def wait_until_ready(self):
        retry(lambda: self.process.poll() is not None or self.request("/views"))
        if self.process.poll() is not None:
            raise Failure(f"{self.name} failed to start:\n{self.log[-1000:]}")

    def start(self):
        self.launch()
        self.wait_until_ready()

    def pids(self, part):
        """`part` is "broker", "sql" or "both". A broker has one child, its SQL process."""
        tasks = Path(f"/proc/{self.process.pid}/task")
        children = [int(pid) for path in tasks.glob("*/children") for pid in path.read_text().split()]
        return {"broker": [self.process.pid], "sql": children or [self.process.pid], "both": [self.process.pid, *children]}[part]

    def freeze(self, part="both"):
        self.frozen = self.pids(part)
        for pid in self.frozen:
            os.kill(pid, signal.SIGSTOP)
        # The other threads continue until the one that receives the signal is scheduled.
        threads = [path for pid in self.frozen for path in Path(f"/proc/{pid}/task").glob("*/status")]
        retry(lambda: all(not path.exists() or "\nState:\tT" in path.read_text() for path in threads))

    def thaw(self):
        for pid in self.frozen:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGCONT)
        self.frozen = []

    def kill(self, part="both"):
        """After "sql", the broker starts a new SQL process."""
        pids = self.pids(part)
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        if self.process.pid in pids:
            self.stop(signal.SIGKILL)

    def wipe(self):
        shutil.rmtree(self.work / "data", ignore_errors=True)


class ClusterNode(Member):
    def __init__(self, cluster, name):
        super().__init__(cluster, name)
        self.cluster = cluster

    def arguments(self):
        words = ["serve", "--data-dir", self.work / "data", "--port", str(self.port)]
        words += ["--override", f"weir.http.listener=127.0.0.1:{self.port + 2}", "--override", f"node.id={self.name}"]
        others = [f"127.0.0.1:{node.port}" for node in self.cluster.running() if node is not self]
        return words + (["--join", ",".join(others)] if others and not (self.work / "data").exists() else [])


class GroupProcess(Member):
    def __init__(self, group, name):
        super().__init__(group, name)
        self.group = group

    def arguments(self):
        words = ["sql", "run", self.group.file, "--bootstrap-server", self.group.bootstrap, "--state-dir", self.work / "data"]
        return [*words, "--group", self.group.name, "--member", self.name, "--http", f"127.0.0.1:{self.port + 2}"]


class Members:
    """A context manager for processes with one mail server. members[0] is named "1"."""

    def __init__(self, overrides=(), weir=None):
        self.weir = os.path.abspath(weir or os.environ["WEIR"])
        self.overrides = overrides
        self.directory = tempfile.TemporaryDirectory(prefix="weir-failover-", ignore_cleanup_errors=True)
        self.work = Path(self.directory.name)
        self.mail = Node(self.weir, self.work).mail
        self.members = []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for member in self.running():
            member.kill()
        self.mail.server_close()
        if logs := os.environ.get("WEIR_LOGS"):
            Path(logs).mkdir(parents=True, exist_ok=True)
            for member in self.members:
                shutil.copy(member.work / "log", Path(logs) / f"{self.work.name}-{member.name}.log")
        self.directory.cleanup()

    def __getitem__(self, index):
        return self.members[index]

    def add(self):
        """Returns a new member, which has not been started."""
        self.members.append(self.member_class(self, str(len(self.members) + 1)))
        return self.members[-1]

    def running(self):
        return [member for member in self.members if member.process is not None]

    def live(self, *excluded):
        """A member that is running and not frozen."""
        return next(member for member in self.running() if not member.frozen and member not in excluded)

    def named(self, name):
        return next(member for member in self.members if member.name == str(name))

    def job(self, name):
        """The entry of /api/jobs for the job of an object."""
        return retry(lambda: next((job for job in self.live().request("/api/jobs")["jobs"] if name in job["objects"]), None))

    def owner(self, name):
        return self.named(retry(lambda: self.job(name)["owner"]))

    def standby(self, name):
        return self.named(retry(lambda: self.job(name)["standbys"])[0])


class Cluster(Members):
    member_class = ClusterNode

    @property
    def bootstrap(self):
        return ",".join(f"127.0.0.1:{node.port}" for node in self.members)

    def wait_for_replicas(self):
        """Waits until every partition has three in-sync replicas, so that any node may fail."""
        retry(lambda: self.live().sql("SELECT min(cardinality(isr)) FROM weir.partitions")["rows"] == [[3]])

    def grow(self, count):
        """Starts nodes, and waits until the quorum has its voters."""
        for _ in range(count):
            self.add().start()
        if len(self.members) >= 3:
            retry(lambda: len(json.loads(self.live().command("cluster", "--json"))["voters"]) >= 3)
        return self


class Group(Members):
    """Processes of `weir sql run --group` on the brokers at `bootstrap`."""

    member_class = GroupProcess

    def __init__(self, bootstrap, sql, name="etl", **options):
        super().__init__(**options)
        self.bootstrap, self.name = bootstrap, name
        self.file = self.work / "objects.sql"
        self.file.write_text(sql)

    def grow(self, count):
        added = [self.add() for _ in range(count)]
        for member in added:
            member.launch()
        for member in added:
            member.wait_until_ready()
        return self


class ClusterTest(NodeTest):
    def start_cluster(self, count=3, *overrides):
        """Starts nodes that are removed after the test. With $WEIR_LOGS, their logs are copied to that directory."""
        return self.enterContext(Cluster(overrides)).grow(count)

    def start_group(self, broker, sql, count=3):
        return self.enterContext(Group(f"127.0.0.1:{broker.port}", sql)).grow(count)

    def expect(self, read, expected):
        """Like eventually(), but an error of a node counts as a wrong value."""

        def value():
            try:
                return read()
            except (OSError, Failure) as error:
                return error

        self.eventually(value, expected)
