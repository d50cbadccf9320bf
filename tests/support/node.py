"""A real node, its state as clients see it, and the base class of tests that start one."""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
import urllib.error
import urllib.request
from pathlib import Path

from .mail import MailServer
from .ports import free_ports, is_listening
from .server import PORTS_PER_NODE, PSQL, Server, serve_command, weir_program
from .waiting import WAIT_SECONDS, Failure, eventually

# WEIR_LONG=1 selects more rounds and further scenarios. Define those under `if IS_LONG:`, because a skip fails in CI.
IS_LONG = os.environ.get("WEIR_LONG") == "1"
# WEIR_SHARED_SQL=1 makes the nodes of a NodeTest store their SQL objects in topics, as those of a cluster do.
SHARES_SQL = os.environ.get("WEIR_SHARED_SQL") == "1"
# Nothing may expire, however old the timestamps of a test's records are.
NO_RETENTION = ("log.retention.ms=-1", "offsets.retention.minutes=2147483647")
NO_COMPACTION = f"log.cleaner.min.compaction.lag.ms={2**62}"


def private_environment(home):
    """The environment without the user's profiles and options. A node reads every WEIR_* variable as an option."""
    kept = {name: value for name, value in os.environ.items() if not name.startswith("WEIR_") or name.startswith("WEIR_SHARDS")}
    return kept | dict.fromkeys(("HOME", "XDG_CONFIG_HOME", "XDG_STATE_HOME"), str(home))


class Node(Server):
    """`weir serve` with its data and log in the directory `work`. Its ports stay the same across restarts.

    Each start reads `weir`, `arguments`, `overrides` and `server_environment` again. Leaving a `with` block kills the node.
    """

    default_overrides = (*NO_RETENTION, NO_COMPACTION)
    command_timeout_seconds = None

    def __init__(self, weir, work, overrides=(), environment=None, mail=None):
        """Does not start the node. weir=None means $WEIR. Each override is "option=value". `mail` is a shared MailServer."""
        self.weir, self.work = os.path.abspath(weir or weir_program()), Path(work)
        self.arguments, self.overrides = [], list(overrides)
        self.environment = private_environment(work)
        self.server_environment = self.environment | (environment or {})
        self.mail, self.owns_mail = mail or MailServer(), mail is None
        self.has_relay = True
        self.port = free_ports(PORTS_PER_NODE)
        super().__init__(self.work / "log")

    def __enter__(self):
        return self

    def __exit__(self, _type, error, _traceback):
        if isinstance(error, Exception):
            print(self.log_tail(), file=sys.stderr)
        self.stop(signal.SIGKILL)
        if self.owns_mail:
            self.mail.server_close()

    @property
    def bootstrap(self):
        return f"127.0.0.1:{self.port}"

    @property
    def url(self):
        return f"http://127.0.0.1:{self.port + 2}"

    def relay_overrides(self):
        relay = [f"weir.smtp.url=smtp://127.0.0.1:{self.mail.server_address[1]}", "weir.smtp.from=weir@shop.example"]
        return relay if self.has_relay else []

    def command_line(self):
        overrides = [*self.default_overrides, *self.relay_overrides(), *self.overrides]
        if self.weir == os.path.abspath(os.environ.get("WEIR", "")):  # an earlier release lacks the option
            overrides.insert(0, "weir.sql.debug.reload.plans=true")
        return serve_command(self.port, *self.arguments, data=self.work / "data", overrides=overrides, weir=self.weir)

    def launch(self, *arguments):
        self.popen_options["env"] = self.server_environment
        return super().launch(*arguments)

    def is_ready(self):
        return self.request("/views")

    def restart(self, how=signal.SIGKILL):
        self.stop(how)
        self.start()

    def share_sql(self):
        """A node uses the shared catalog once its topic exists."""
        self.create_topic("__weir_sql_catalog")
        eventually(lambda: "job 99 does not exist" in self.psql("ALTER JOB 99 MOVE TO DEFAULT").stderr, what="the shared catalog")

    def save_logs(self):
        self.pause()
        shutil.copytree(self.work / "data/log", self.work / "saved")
        self.resume()

    def restore_logs(self):
        """The broker loses all that it has stored since save_logs(). The SQL state stays."""
        self.stop(signal.SIGKILL)
        shutil.rmtree(self.work / "data/log")
        (self.work / "saved").rename(self.work / "data/log")
        self.start()

    def request(self, path, body=None):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(self.url + path, body and body.encode(), timeout=WAIT_SECONDS) as response:
                # Numbers stay as they were written: 1.50 is not 1.5.
                return json.load(response, parse_float=str)
        except urllib.error.HTTPError as error:
            raise Failure(f"{path}: {error.code} {error.read().decode().strip()}") from error

    def command(self, *words):
        """Runs a weir command that must succeed, and returns its standard output."""
        return self.run(*words).stdout

    def run(self, *words):
        address = ["--url", self.url] if words[0] == "sql" else ["--bootstrap-server", self.bootstrap]
        done = subprocess.run(
            [self.weir, *words, *address],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            env=self.environment,
            timeout=self.command_timeout_seconds,
        )
        if done.returncode != 0:
            raise Failure(f"weir {' '.join(map(str, words))}: {done.stderr.strip()}")
        return done

    def doctor(self, *arguments, bootstrap=None):
        """The findings of weir doctor. Its exit code must agree with them."""
        line = [self.weir, "doctor", "--json", "--bootstrap-server", bootstrap or self.bootstrap, *arguments]
        done = subprocess.run(line, capture_output=True, text=True, env=self.environment, timeout=WAIT_SECONDS, check=False)
        findings = [json.loads(text) for text in done.stdout.splitlines()]
        if done.returncode != int(any(one["severity"] == "error" for one in findings)):
            raise Failure(f"weir doctor exited with {done.returncode}: {done.stdout}{done.stderr}")
        return findings

    def doctor_errors(self, *arguments, bootstrap=None):
        return [one["what"] for one in self.doctor(*arguments, bootstrap=bootstrap) if one["severity"] == "error"]

    def sql(self, text):
        return self.request("/sql", text)["results"][-1]

    def produce(self, topic, records):
        self.request(f"/topics/{topic}?envelope=true", "\n".join(map(json.dumps, records)))

    def objects(self):
        return {entry["name"]: entry for entry in self.request("/views")["objects"]}

    def rows(self, view):
        return sorted(json.dumps(row, ensure_ascii=False) for row in self.sql(f"SELECT * FROM {view}")["rows"])

    def firings(self, alert):
        firings = self.request(f"/api/firings?alert={alert}")["firings"]
        time = "appeared" if firings and "triggered_at" not in firings[0] else "triggered_at"  # the former in release 0.2.0
        fields = ("id", "state", "row", time, "due")
        return sorted(json.dumps([firing[field] for field in fields]) for firing in firings)

    def sink_records(self, topic):
        """(key, value) of the committed records; the value of a tombstone is None."""
        lines = self.command("consume", topic, "--read-committed", "--json").splitlines()
        return [(record["key"], record["value"]) for record in map(json.loads, lines)]

    def sink_rows(self, topic):
        """Every record without a key, so that duplicates are visible, and the latest value of each key."""
        records = self.sink_records(topic)
        newest = {json.dumps(key): value for key, value in records if key is not None}
        rows = [json.dumps(value, ensure_ascii=False) for key, value in records if key is None]
        return sorted(rows + [f"{key} {json.dumps(value, ensure_ascii=False)}" for key, value in newest.items() if value])

    def mails(self):
        return sorted(f"{mail['Message-ID']} {mail['To']} {mail['Subject']}" for mail in self.mail.messages)

    def psql_command(self, *options):
        address = ["-h", "127.0.0.1", "-p", str(self.port + 3)]
        return [PSQL, "-XAt", "-v", "ON_ERROR_STOP=1", *address, "-U", "me", "weir", *options]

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
        command = [self.weir, "produce", topic, "--bootstrap-server", self.bootstrap]
        text = "".join(line + "\n" for line in lines)
        subprocess.run(command, input=text, text=True, check=True, capture_output=True, env=self.environment)

    def wait_for_views(self):
        """Waits until every view is up to date."""
        eventually(
            lambda: [entry for entry in self.objects().values() if entry["state"] != "up to date"],
            [],
            what="the views to catch up",
        )


class SqlRunner(Node):
    """`weir sql run`. Its `arguments` name the file and the brokers."""

    def is_ready(self):
        """/views already answers while the file is loaded, which is before the SQL port and the endpoints are open."""
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(self.url + "/readyz", timeout=WAIT_SECONDS):
            return True

    def share_sql(self):
        self.arguments += ["--group", "runners"]
        self.restart(signal.SIGTERM)

    def command_line(self):
        overrides = [f"weir.postgres.listener=127.0.0.1:{self.port + 3}", *self.relay_overrides(), *self.overrides]
        words = ["sql", "run", *self.arguments, "--state-dir", self.work / "data", "--http", f"127.0.0.1:{self.port + 2}"]
        return [self.weir, *words, *(word for override in overrides for word in ("--override", override))]


class Program(Server):
    """Another server, which is ready when it listens on `port`."""

    def __init__(self, command, port, log_path, **popen_options):
        super().__init__(log_path, **popen_options)
        self.command, self.port = command, port

    def command_line(self):
        return self.command

    def is_ready(self):
        return is_listening(self.port)


def temporary_directory():
    return tempfile.TemporaryDirectory(prefix="weir-test-", ignore_cleanup_errors=True)


@contextlib.contextmanager
def running_node(weir=None, overrides=()):
    with temporary_directory() as work, Node(weir, work, overrides) as node:
        node.start()
        yield node


class NodeTest(unittest.TestCase):
    eventually = staticmethod(eventually)

    def run(self, result=None):
        self._result = result or self.defaultTestResult()
        return super().run(self._result)

    def show_log_on_failure(self, server):
        """Returns `server`. Call this after registering the cleanup that deletes its log."""

        def failure_count():
            return len(self._result.failures) + len(self._result.errors)

        def show(count_before):
            if failure_count() > count_before:
                print(f"\n{self.id()} failed\n{server.log_tail()}", file=sys.stderr)

        self.addCleanup(show, failure_count())
        return server

    def new_node(self, *overrides, node_class=Node):
        """A node that has not been started, and is removed after the test. Each override is "option=value"."""
        work = self.enterContext(temporary_directory())
        return self.show_log_on_failure(self.enterContext(node_class(None, work, overrides)))

    def start_node(self, *overrides, node_class=Node, arguments=()):
        node = self.new_node(*overrides, node_class=node_class)
        node.arguments += arguments
        node.start()
        if SHARES_SQL:
            node.share_sql()
        return node

    def start_sql_runner(self, file, bootstrap):
        return self.start_node(node_class=SqlRunner, arguments=[file, "--bootstrap-server", bootstrap])

    def start_program(self, command, port, **popen_options):
        program = Program(command, port, Path(self.enterContext(temporary_directory()), "log"), **popen_options)
        self.addCleanup(program.stop, signal.SIGKILL)
        self.show_log_on_failure(program).start()
        return program
