"""weir serve --temporary stops with its owner, removes its own directory, and touches no other."""

import json
import os
import shutil
import signal
import socket
import subprocess
import tempfile
import unittest
import urllib.parse
import urllib.request
from pathlib import Path
from subprocess import DEVNULL, PIPE

from support.node import private_environment
from support.ports import free_ports
from support.server import weir_program
from support.waiting import WAIT_SECONDS, eventually


class Temporary(unittest.TestCase):
    def setUp(self):
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.tmp = self.work / 'tmp, "é"'
        self.home = self.work / "home"
        self.tmp.mkdir()
        self.home.mkdir()
        self.log = self.work / "log"
        self.environment = private_environment(self.home) | {"TMPDIR": str(self.tmp), "XDG_DATA_HOME": str(self.home)}

    def spawn(self, *arguments, **options):
        with self.log.open("w") as log:
            options = {"stdin": PIPE, "stdout": PIPE, "stderr": log, "env": self.environment} | options
            node = self.enterContext(subprocess.Popen([weir_program(), "serve", *arguments], **options))
        self.addCleanup(node.kill)
        return node

    def start(self, *arguments, **options):
        node = self.spawn("--temporary", *arguments, **options)
        line = node.stdout.readline()
        self.assertTrue(line, self.log.read_text())
        return node, json.loads(line)

    def weir(self, *arguments, text=""):
        command = [weir_program(), *arguments]
        return subprocess.check_output(command, input=text, text=True, env=self.environment, timeout=WAIT_SECONDS)

    def assert_serves(self, ready):
        with urllib.request.urlopen(ready["http_url"] + "/readyz", timeout=WAIT_SECONDS) as response:
            self.assertEqual(response.status, 200)

    def assert_leaves_nothing(self, node, codes=(0,)):
        self.assertIn(node.wait(WAIT_SECONDS), codes, self.log.read_text())
        self.assertEqual([*self.tmp.iterdir(), *self.home.iterdir()], [])

    def test_serves_at_the_printed_addresses_until_its_input_closes(self):
        node, ready = self.start()
        data = Path(ready["data_dir"])
        self.assertEqual((ready["pid"], data.parent, data.stat().st_mode & 0o777), (node.pid, self.tmp, 0o700))
        self.assertNotRegex(self.log.read_text(), "--temporary|ignor")
        os.write(node.stdin.fileno(), b"input does not stop it\n")
        broker = ("-b", ready["bootstrap_servers"])
        self.weir("topic", "create", "t", *broker)
        self.weir("produce", "t", *broker, text='{"n":7}\n')
        self.assertEqual(self.weir("consume", "t", "--group", "g", "--from", "beginning", "-n", "1", *broker), '{"n":7}\n')
        self.assertEqual(len(list(data.glob("log/__consumer_offsets-*"))), 1)
        sql = ("sql", "--server", f"127.0.0.1:{urllib.parse.urlsplit(ready['sql_url']).port}", "-c")
        self.weir(*sql, "CREATE MATERIALIZED VIEW v AS SELECT count(*) FROM topics.t")
        eventually(lambda: self.weir(*sql, "SELECT * FROM v"), "1\n")
        node.stdin.close()
        self.assert_leaves_nothing(node)
        self.assertEqual(node.stdout.read(), b"")

    def test_stops_when_a_socket_is_shut_down(self):
        """Node.js gives its children sockets instead of pipes."""
        ours, theirs = map(self.enterContext, socket.socketpair())
        node, ready = self.start(stdin=theirs)
        self.assert_serves(ready)
        ours.shutdown(socket.SHUT_WR)
        self.assert_leaves_nothing(node)

    def test_runs_until_a_signal_with_other_input(self):
        terminal = os.openpty()
        for end in terminal:
            self.addCleanup(os.close, end)
        for number, options in (
            (signal.SIGTERM, {"stdin": DEVNULL}),
            (signal.SIGINT, {"stdin": terminal[1]}),
            (signal.SIGHUP, {"preexec_fn": lambda: os.close(0)}),
        ):
            with self.subTest(number):
                node, ready = self.start(**options)
                self.assert_serves(ready)
                node.send_signal(number)
                self.assert_leaves_nothing(node)
                self.assertNotIn("standard input", self.log.read_text())

    def test_a_second_signal_also_removes_the_directory(self):
        node, _ = self.start()
        node.send_signal(signal.SIGSTOP)
        os.waitpid(node.pid, os.WUNTRACED)
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGCONT):
            node.send_signal(number)
        self.assert_leaves_nothing(node, [128 + signal.SIGTERM])

    def test_an_owner_that_is_gone_before_the_start(self):
        reader, writer = os.pipe()
        os.close(reader)
        self.addCleanup(os.close, writer)
        node = self.spawn("--temporary", stdout=writer, stderr=writer)
        node.stdin.close()
        self.assert_leaves_nothing(node)

    def test_ignores_the_directories_and_the_cluster_of_a_permanent_node(self):
        data, file = self.work / "data", self.work / "server.properties"
        data.mkdir()
        (data / "kept").touch()
        other = f"127.0.0.1:{free_ports(1)}"
        settings = dict.fromkeys(("log.dirs", "log.dir", "metadata.log.dir", "weir.state.dir"), str(data))
        settings |= {"controller.quorum.voters": f"2@{other}", "advertised.listeners": f"PLAINTEXT://{other}"}
        file.write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
        variables = {"WEIR_" + name.removeprefix("weir.").upper().replace(".", "_"): value for name, value in settings.items()}
        for arguments, environment in (([file], {}), ([], variables)):
            node, ready = self.start(*arguments, env=self.environment | environment)
            self.assertNotEqual(ready["bootstrap_servers"], other)
            port = urllib.parse.urlsplit(ready["sql_url"]).port
            self.weir("topic", "create", "t", "-b", ready["bootstrap_servers"])
            self.weir("produce", "t", "-b", ready["bootstrap_servers"], text='{"n":7}\n')
            self.weir("sql", "--server", f"127.0.0.1:{port}", "-c", "CREATE MATERIALIZED VIEW v AS SELECT n FROM topics.t")
            node.terminate()
            self.assert_leaves_nothing(node)
            self.assertEqual(os.listdir(data), ["kept"])
            for name in settings:
                self.assertIn(f"{name} is ignored", self.log.read_text())

    def test_options_override_its_defaults(self):
        _, ready = self.start("--override", "weir.http.listener=", env=self.environment | {"WEIR_POSTGRES_LISTENER": ""})
        self.assertEqual((ready["http_url"], ready["sql_url"]), (None, None))

    def test_a_failed_start_leaves_nothing(self):
        taken = self.enterContext(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
        for code, message, *arguments in (
            (2, "cannot be used with --data-dir", "--data-dir", self.home),
            (2, "--join", "--join", f"127.0.0.1:{taken}"),
            (2, "log.dirs cannot be set", "--override", f"log.dirs={self.home}"),
            (2, "num.partitions", "--override", "num.partitions=none"),
            (1, str(taken), "--override", f"listeners=PLAINTEXT://127.0.0.1:{taken}"),
        ):
            with self.subTest(message):
                node = self.spawn("--temporary", *arguments)
                self.assert_leaves_nothing(node, [code])
                self.assertIn(message, self.log.read_text())
                self.assertEqual(node.stdout.read(), b"")
        self.assert_leaves_nothing(self.spawn("--temporary", env=self.environment | {"TMPDIR": str(self.home / "no")}), [1])
        self.assertIn("set TMPDIR", self.log.read_text())

    def test_a_start_removes_only_the_directories_of_killed_nodes(self):
        nodes = [self.start() for _ in range(3)]
        running, killed, inspected = (Path(ready["data_dir"]) for _, ready in nodes)
        for node, _ in nodes[1:]:
            node.kill()
            node.wait()
        self.spawn("--data-dir", inspected, "--port", "0")
        eventually(lambda: "is ready" in self.log.read_text())
        copy = shutil.copytree(killed, self.tmp / "weir-temporary-backup")
        (killed / "link").symlink_to(copy)
        self.start()
        self.assertFalse(killed.exists())
        for kept in (running, inspected, copy):
            self.assertTrue((kept / "log/meta.properties").exists(), kept)
