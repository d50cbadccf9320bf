"""A real node for the tests of this folder. The program is $WEIR."""

import contextlib
import importlib.util
import os
import signal
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

_spec = importlib.util.spec_from_file_location("released_node", Path(__file__).resolve().parents[1] / "released/sql/node.py")
_released = importlib.util.module_from_spec(_spec)
_spec.loader.exec_module(_released)
Failure = _released.Failure
free_ports = _released.free_ports

WAIT_SECONDS = 120


class Node(_released.Node):
    """Adds psql, bulk input and metrics to the node of the upgrade test."""

    def psql_command(self, *options):
        return [
            "psql",
            "-XAt",
            "-v",
            "ON_ERROR_STOP=1",
            "-h",
            "127.0.0.1",
            "-p",
            str(self.port + 3),
            "-U",
            "me",
            "weir",
            *options,
        ]

    def psql(self, *statements):
        """Runs the statements in one session. Returns the completed process, whose stderr has the warnings and errors."""
        options = [word for statement in statements for word in ("-c", statement)]
        return subprocess.run(self.psql_command("-q", *options), capture_output=True, text=True, timeout=WAIT_SECONDS)

    def query(self, *statements):
        """The lines that psql prints. Raises Failure on an error."""
        done = self.psql(*statements)
        if done.returncode != 0:
            raise Failure(done.stderr)
        return done.stdout.splitlines()

    def create_topic(self, topic, partitions=1):
        self.command("topic", "create", topic, "--partitions", str(partitions))

    def produce_lines(self, topic, lines):
        command = [self.weir, "produce", topic, "--bootstrap-server", f"127.0.0.1:{self.port}"]
        text = "".join(line + "\n" for line in lines)
        subprocess.run(command, input=text, text=True, check=True, capture_output=True, env=self.environment)

    def wait_for_views(self):
        """Waits until every view is up to date."""
        deadline = time.monotonic() + WAIT_SECONDS
        while any(entry["state"] != "up to date" for entry in self.objects().values()):
            if time.monotonic() > deadline:
                raise Failure(f"the views did not catch up: {self.objects()}")
            time.sleep(0.1)

    def restart(self, how=signal.SIGKILL):
        self.stop(how)
        self.start()


@contextlib.contextmanager
def running_node(weir, overrides=()):
    with tempfile.TemporaryDirectory(prefix="weir-streaming-", ignore_cleanup_errors=True) as work:
        node = Node(os.path.abspath(weir), Path(work), overrides)
        try:
            node.start()
            yield node
        finally:
            node.stop(signal.SIGKILL)
            node.mail.server_close()


class NodeTest(unittest.TestCase):
    def start_node(self, *overrides):
        """Starts a node that is removed after the test. Each override is "option=value"."""
        return self.enterContext(running_node(os.environ["WEIR"], overrides))

    def eventually(self, read, expected):
        """Waits until read() returns `expected`."""
        deadline = time.monotonic() + WAIT_SECONDS
        while (actual := read()) != expected and time.monotonic() < deadline:
            time.sleep(0.05)
        self.assertEqual(actual, expected)
