"""Real nodes that share their SQL objects, and the faults that tests inject into them."""

import contextlib
import functools
import json
import os
import shutil
import signal
import sys
from pathlib import Path

from .mail import MailServer
from .node import NO_RETENTION, Node, NodeTest, SqlRunner, temporary_directory
from .server import weir_program
from .waiting import Failure, eventually

# eventually() during a failover, where the error of a node counts as a wrong value.
retry = functools.partial(eventually, ignoring=(OSError, Failure))


class Member(Node):
    """A process that runs jobs. `name` is its name in SHOW JOBS."""

    def __init__(self, members, name):
        work = members.work / name
        work.mkdir()
        super().__init__(members.weir, work, members.overrides, mail=members.mail)
        self.name = name

    def pids(self, part):
        """`part` is "broker", "sql" or "both"."""
        pid, children = self.process.pid, self.children()
        return {"broker": [pid], "sql": children or [pid], "both": [pid, *children]}[part]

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
    default_overrides = NO_RETENTION

    def __init__(self, cluster, name):
        super().__init__(cluster, name)
        self.cluster = cluster
        self.overrides.append(f"node.id={name}")

    def command_line(self):
        others = [node.bootstrap for node in self.cluster.running() if node is not self]
        return super().command_line() + (["--join", ",".join(others)] if others and not (self.work / "data").exists() else [])


class GroupProcess(Member, SqlRunner):
    def __init__(self, group, name):
        super().__init__(group, name)
        self.arguments = [group.file, "--bootstrap-server", group.bootstrap, "--group", group.name, "--member", name]


class Members:
    """A context manager for processes with one mail server. members[0] is named "1"."""

    def __init__(self, overrides=(), weir=None):
        self.weir = os.path.abspath(weir or weir_program())
        self.overrides = overrides
        self.directory = temporary_directory()
        self.work = Path(self.directory.name)
        self.mail = MailServer()
        self.members = []

    def __enter__(self):
        return self

    def __exit__(self, _type, error, _traceback):
        if isinstance(error, Exception):
            print(self.log_tail(), file=sys.stderr)
        for member in self.running():
            member.kill()
        self.mail.server_close()
        if logs := os.environ.get("WEIR_LOGS"):
            Path(logs).mkdir(parents=True, exist_ok=True)
            for member in self.members:
                Path(logs, f"{self.work.name}-{member.name}.log").write_text(member.log)
        self.directory.cleanup()

    def __getitem__(self, index):
        return self.members[index]

    def log_tail(self):
        return "\n".join(member.log_tail() for member in self.members)

    def add(self):
        """Returns a new member, which has not been started."""
        self.members.append(self.member_class(self, str(len(self.members) + 1)))
        return self.members[-1]

    def running(self):
        return [member for member in self.members if member.process is not None]

    def all_live(self):
        return [member for member in self.running() if not member.paused]

    def live(self, *excluded):
        """A member that is running and not paused."""
        return next(member for member in self.all_live() if member not in excluded)

    def named(self, name):
        return next(member for member in self.members if member.name == str(name))

    def job(self, name):
        """The entry of /api/jobs for the job of an object."""
        return retry(lambda: next((job for job in self.live().request("/api/jobs")["jobs"] if name in job["objects"]), None))

    def owner(self, name):
        """Waits until the live members agree, because one that was paused has the old placement until its next heartbeat."""

        def agreed():
            placements = [member.request("/api/jobs")["jobs"] for member in self.all_live()]
            owners = {next((job["owner"] for job in jobs if name in job["objects"]), None) for jobs in placements}
            return len(owners) == 1 and owners.pop()

        return self.named(retry(agreed, what=f"one owner of {name}"))

    def standby(self, name):
        return self.named(retry(lambda: self.job(name)["standbys"])[0])


class Cluster(Members):
    member_class = ClusterNode

    @property
    def bootstrap(self):
        return ",".join(node.bootstrap for node in self.members)

    def wait_for_replicas(self):
        """Waits until every partition has three in-sync replicas, so that any node may fail."""
        query = "SELECT min(cardinality(isr)) FROM weir.partitions"
        retry(lambda: all(node.sql(query)["rows"] == [[3]] for node in self.all_live()))

    def start(self, count=0):
        """Starts the stopped nodes together, then `count` new ones. Returns when all brokers are unfenced."""
        stopped = [node for node in self.members if node.process is None]
        for node in stopped:
            node.launch()
        for node in stopped:
            node.wait_until_ready()
        return self.grow(count)

    def grow(self, count):
        """Starts new nodes, and waits until the running brokers are unfenced and the quorum has its voters."""
        for _ in range(count):
            self.add().start()
        retry(lambda: all(map(self.is_complete_for, self.running())), what="unfenced brokers and the quorum's voters")
        return self

    def is_complete_for(self, node):
        state = json.loads(node.command("cluster", "--json"))
        unfenced = {str(broker["id"]) for broker in state["brokers"] if not broker["fenced"]}
        return all(other.name in unfenced for other in self.running()) and (len(self.members) < 3 or len(state["voters"]) >= 3)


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
    expect = staticmethod(retry)

    def manage(self, members):
        """Removes a Cluster or Group after the test. With $WEIR_LOGS, the logs are copied to that directory."""
        return self.show_log_on_failure(self.enterContext(members))

    def start_cluster(self, count=3, *overrides):
        return self.manage(Cluster(overrides)).start(count)

    def start_group(self, broker, sql, count=3):
        return self.manage(Group(broker.bootstrap, sql)).grow(count)
