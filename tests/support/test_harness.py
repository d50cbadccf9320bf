"""The guarantees of the harness, on which the other tests rely."""

import contextlib
import io
import json
import os
import socket
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

from support import ports, waiting
from support.cluster import ClusterTest
from support.downloads import install_once
from support.node import NodeTest, temporary_directory
from support.postgres import PostgresTest
from support.waiting import Failure, eventually

HERE = Path(__file__).resolve().parent


def can_reserve(port):
    with mock.patch.multiple(ports, PORTS=range(port, port + 1), ATTEMPTS_MAX=1), contextlib.suppress(OSError):
        return ports.free_ports(1) == port
    return False


class Ports(unittest.TestCase):
    def test_reservations_exclude_each_other(self):
        """Property: a port is reserved once, by any process. Fails if only a listening port counts as taken."""
        theirs = int(subprocess.check_output([sys.executable, "-B", HERE / "reserve-ports", "2", str(os.getpid())]))
        ours = ports.free_ports(2)
        for port in (theirs, theirs + 1, ours, ours + 1):
            self.assertFalse(can_reserve(port))
            socket.create_server(("127.0.0.1", port)).close()

    def test_reservation_ends_with_its_owner(self):
        """Property: reserve-ports releases its ports when the given process exits. Fails if it keeps running."""

        def reservations():
            # Another test may reserve the port again, with another inode.
            lines = Path("/proc/net/unix").read_text(errors="replace").splitlines()
            return {line.split()[-2] for line in lines if line.endswith(f"@weir-test-port-{port}")}

        with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as owner:
            port = int(subprocess.check_output([sys.executable, "-B", HERE / "reserve-ports", "1", str(owner.pid)]))
            [inode] = eventually(reservations)
        eventually(lambda: inode not in reservations())

    def test_listening_port_is_not_chosen(self):
        """Property: the port of a program without a reservation is left alone. Fails if it is returned."""
        with socket.create_server(("127.0.0.1", 0)) as listener:
            self.assertFalse(can_reserve(listener.getsockname()[1]))


class Waiting(unittest.TestCase):
    def test_values_and_errors(self):
        """Property: a false value can be expected, and only the named errors are ignored. Fails if a wait ends early."""
        self.assertEqual(eventually(mock.Mock(side_effect=[None, 0, 7])), 7)
        self.assertEqual(eventually(mock.Mock(side_effect=[[1], OSError(), []]), [], ignoring=OSError), [])
        self.assertRaises(KeyError, eventually, mock.Mock(side_effect=KeyError()), ignoring=OSError)

    def test_hang_is_explained(self):
        """Property: a timeout names the condition and both values. Fails if it passes, or omits one."""
        with mock.patch.object(waiting, "WAIT_SECONDS", 0), self.assertRaisesRegex(Failure, "rows\nexpected: 2\n  actual: 1"):
            eventually(lambda: 1, 2, what="rows")


class Downloads(unittest.TestCase):
    def test_install_once(self):
        """Property: concurrent callers install once. Fails if the files of an interrupted installation are kept."""
        self.enterContext(mock.patch.dict(os.environ, XDG_CACHE_HOME=self.enterContext(temporary_directory())))

        def interrupted(home):
            home.mkdir()
            raise InterruptedError

        self.assertRaises(InterruptedError, install_once, "tool", interrupted)
        install = mock.Mock(side_effect=Path.mkdir)
        with ThreadPoolExecutor(4) as pool:
            [home] = set(pool.map(lambda _: install_once("tool", install), range(4)))
        install.assert_called_once_with(home)


class Servers(ClusterTest, PostgresTest):
    def test_failed_start_shows_the_log(self):
        """Property: a node that exits at once fails the test with its message. Fails if start() returns or times out."""
        with self.assertRaisesRegex(Failure, "(?s)exited with status .*num.partitions"):
            self.start_node("num.partitions=many")

    def test_failed_test_shows_the_log(self):
        """Property: a failure, also of a subtest, prints the node's log. Fails if it is missing, or printed on success."""

        class Example(NodeTest):
            def passes(self):
                self.new_node().log_path.write_text("last words")

            def raises(self):
                self.passes()
                raise OSError

            def fails_in_subtest(self):
                self.passes()
                with self.subTest():
                    self.fail()

        result = unittest.TestResult()
        for name in ("raises", "fails_in_subtest", "passes"):
            with contextlib.redirect_stderr(io.StringIO()) as output:
                Example(name).run(result)
            self.assertEqual("last words" in output.getvalue(), name != "passes", name)

    def test_pause(self):
        """Property: pause() returns when all threads of both processes have stopped. Fails if one runs, or stop() hangs."""
        node = self.start_node()
        node.sql("CREATE TABLE t (n int)")
        [child] = node.children()
        node.pause()
        for pid in (node.process.pid, child):
            for status in Path(f"/proc/{pid}/task").glob("*/status"):
                self.assertIn("\nState:\tT", status.read_text())
        node.resume()
        self.assertEqual(list(node.objects()), ["t"])
        node.pause()
        self.assertEqual(node.stop(), 0)

    def test_cluster(self):
        """Property: start() returns with unfenced brokers, which get WEIR_SHARDS. Fails if another variable reaches them."""
        with mock.patch.dict(os.environ, WEIR_SHARDS="3", WEIR_NUM_PARTITIONS="many"):
            cluster = self.start_cluster()
        for node in cluster.members:
            self.assertEqual([one["fenced"] for one in json.loads(node.command("cluster", "--json"))["brokers"]], [False] * 3)
            self.assertIn("using up to 3 shards", node.log)

    def test_postgres_restarts_after_a_kill(self):
        """Property: PostgreSQL starts right after kill(), with its commits. Fails if an old process still blocks it."""
        server = self.start_postgres()
        server.query("CREATE TABLE t AS SELECT 7")
        server.kill()
        server.start()
        self.assertEqual(server.query("TABLE t"), ["7"])
