"""The base class of the tests of connectors: three nodes, a load that runs in the background, and the faults of an owner."""

import contextlib
import itertools
import signal
import threading
import time

from support.cluster import Cluster, ClusterTest, retry
from support.waiting import Failure

LONG_FREEZE_SECONDS = 15


@contextlib.contextmanager
def load(step):
    """Calls step(0), step(1) and so on in another thread, and raises its error afterwards."""
    done, errors = threading.Event(), []

    def run():
        try:
            for number in itertools.count():
                step(number)
                if done.wait(0.05):
                    return
        except (OSError, Failure) as error:
            errors.append(error)

    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()
    if errors:
        raise errors[0]


class ConnectorTest(ClusterTest):
    """The tests of a class share the cluster. Each leaves all nodes running."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster()).start(3)

    def setUp(self):
        self.show_log_on_failure(self.cluster)

    def execute(self, node, *statements):
        """Returns the notices and warnings."""
        done = node.psql(*statements)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stderr

    def elsewhere(self, name):
        """A node that does not run the object."""
        return self.cluster.live(self.cluster.owner(name))

    def status(self, name, node=None):
        return (node or self.cluster.live()).objects()[name]["connector"]

    def wait_for_state(self, name, state, node=None):
        self.expect(lambda: self.status(name, node)["state"], state)

    def wait_for_replicas(self):
        """Waits until the cluster can lose any node."""
        retry(lambda: not self.cluster.live().request("/api/nodes")["unhealthy_partitions"])

    @contextlib.contextmanager
    def without_owner(self, name, fault, seconds=0):
        """Takes the owner away for at least `seconds`, until another node owns the object and the block has ended."""
        self.wait_for_replicas()
        owner = self.cluster.owner(name)
        returns_at = time.monotonic() + seconds
        {"kill": owner.kill, "freeze": owner.pause, "stop": lambda: owner.stop(signal.SIGTERM)}[fault]()
        try:
            retry(lambda: self.cluster.owner(name) is not owner)
            yield
            time.sleep(max(0, returns_at - time.monotonic()))
        finally:
            owner.resume() if fault == "freeze" else owner.start()
        self.wait_for_member(owner)

    def wait_for_member(self, node):
        """Waits until a node that was away has the placement of the others."""

        def owners(at):
            summary = at.request("/api/jobs")
            return summary["connected"] and [(job["job"], job["owner"]) for job in summary["jobs"]]

        retry(lambda: (placement := owners(node)) and placement == owners(self.cluster.live(node)))

    def inject_faults(self, names, progress):
        """Injects each fault into the owner of each object. progress() must increase while that owner is away."""
        for fault, name in itertools.product(("kill", "freeze", "stop"), names):
            with self.without_owner(name, fault, LONG_FREEZE_SECONDS if fault == "freeze" else 0):
                for _ in range(2):
                    before = retry(progress)
                    retry(lambda before=before: progress() > before)
