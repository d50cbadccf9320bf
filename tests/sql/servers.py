"""The servers that the tests start for themselves, each in a temporary directory: a PostgreSQL and a `weir serve`."""

import contextlib
import os
import random
import shutil
import signal
import socket
import subprocess
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path

import peer
from wire import Connection, ConnectionLostError

START_TIMEOUT_S = 60
POSTGRES_USER = "weir"


def connect_when_ready(process: subprocess.Popen[bytes], connect: Callable[[], Connection]) -> Connection:
    """The first connection to a server that is starting."""
    deadline = time.monotonic() + START_TIMEOUT_S
    while True:
        try:
            return connect()
        except ConnectionLostError:
            if process.poll() is not None or time.monotonic() > deadline:
                raise
            time.sleep(0.02)


@contextlib.contextmanager
def postgres_server() -> Iterator[Connection]:
    """A session with a new PostgreSQL. It listens on a Unix socket only; PGHOST, PGPORT and PGUSER point psql to it."""
    programs = Path(peer.find_programs())
    with tempfile.TemporaryDirectory(prefix="weir-postgres-") as directory:
        account = peer.account_for(directory)
        data = f"{directory}/data"
        initdb = [programs / "initdb", "-D", data, "-U", POSTGRES_USER, "--locale=C.UTF-8", "-E", "UTF8", "-N", "--auth=trust"]
        subprocess.run(initdb, cwd=directory, check=True, stdout=subprocess.DEVNULL, **account)
        settings = ["listen_addresses=", "port=5432", "timezone=UTC", "jit=off", "autovacuum=off", "statement_timeout=20s"]
        command = [programs / "postgres", "-D", data, "-F", "-k", directory, *(f"--{setting}" for setting in settings)]
        process = subprocess.Popen(command, cwd=directory, stderr=subprocess.DEVNULL, **account)
        try:
            os.environ.update(PGHOST=directory, PGPORT="5432", PGUSER=POSTGRES_USER)
            yield connect_when_ready(process, lambda: Connection(f"{directory}/.s.PGSQL.5432", POSTGRES_USER, "postgres"))
        finally:
            process.send_signal(signal.SIGQUIT)
            process.wait()


def free_ports(count: int) -> range:
    """Consecutive unused ports of the loopback interface, below those that the kernel gives to outgoing connections."""
    while True:
        first = random.SystemRandom().randrange(10000, 19000)
        with contextlib.suppress(OSError), contextlib.ExitStack() as stack:
            for port in range(first, first + count):
                stack.enter_context(socket.create_server(("127.0.0.1", port)))
            return range(first, first + count)


class Weir:
    """A node with an empty data directory, and one SQL session. The session ends if the node or its SQL process crashes."""

    def __init__(self, program: Path, settings: tuple[str, ...]) -> None:
        """Does not start the node. Each setting is "option=value"."""
        self.settings = settings
        self.program = program
        self.directory = Path(tempfile.mkdtemp(prefix="weir-differential-"))
        self.environment = os.environ | dict.fromkeys(("HOME", "XDG_RUNTIME_DIR", "XDG_STATE_HOME"), str(self.directory))
        self.process: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        """Starts the node and opens the session."""
        self.kafka_port, _controller_port, self.http_port, port = free_ports(4)
        command = [self.program, "serve", "--data-dir", self.directory / "data", "--port", str(self.kafka_port)]
        command += ["--override", f"weir.http.listener=127.0.0.1:{self.http_port}"]
        command += ["--override", f"weir.postgres.listener=127.0.0.1:{port}"]
        command += [word for setting in self.settings for word in ("--override", setting)]
        with (self.directory / "log").open("ab") as log:
            self.process = subprocess.Popen(command, env=self.environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.session = connect_when_ready(self.process, lambda: Connection(("127.0.0.1", port), "weir", "weir"))

    def stop(self, how: signal.Signals) -> int:
        """Returns the node's exit code."""
        assert self.process is not None
        self.process.send_signal(how)
        code = self.process.wait(START_TIMEOUT_S)
        self.session.close()
        return code

    def create_topic(self, topic: str, partitions: int) -> None:
        """Creates the topic as an operator would. It keeps records with old timestamps."""
        command = [self.program, "topic", "create", topic, "--partitions", str(partitions), "--config", "retention.ms=-1"]
        command += ["--bootstrap-server", f"127.0.0.1:{self.kafka_port}"]
        subprocess.run(command, env=self.environment, check=True, stdout=subprocess.DEVNULL)

    def produce(self, topic: str, envelopes: str) -> None:
        """Writes records, without SQL."""
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        url = f"http://127.0.0.1:{self.http_port}/topics/{topic}?envelope=true"
        opener.open(url, envelopes.encode(), START_TIMEOUT_S).close()

    def log_end(self) -> str:
        """The last lines of the log: after a crash, the backtrace."""
        return "\n".join((self.directory / "log").read_text(encoding="utf-8", errors="replace").splitlines()[-40:])

    def remove(self) -> None:
        """Stops the node and deletes its directory."""
        if self.process is not None:
            self.process.kill()
            self.process.wait()
        shutil.rmtree(self.directory, ignore_errors=True)
