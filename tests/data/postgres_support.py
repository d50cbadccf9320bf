"""A real PostgreSQL server with logical replication, for the tests of this folder."""

import contextlib
import os
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from support import WAIT_SECONDS, Failure, NodeTest, free_ports

sys.path.append(str(Path(__file__).resolve().parents[1] / "sql"))

import peer

SUPERUSER = "postgres"
# Without fsync, commits still survive a kill of the server, though not of the machine.
SETTINGS = (
    "listen_addresses=127.0.0.1",
    "unix_socket_directories=",
    "wal_level=logical",
    "fsync=off",
    "jit=off",
    "shared_buffers=32MB",
    "dynamic_shared_memory_type=mmap",
    "timezone=UTC",
)


class Postgres:
    """A server on a loopback port. It trusts every user until set_authentication() is called."""

    def __init__(self, directory, settings=()):
        """Creates the data directory. Each setting is "name=value"."""
        self.programs = Path(peer.find_programs())
        self.directory = Path(directory)
        self.data = self.directory / "data"
        self.account = peer.account_for(directory)
        self.settings = [*SETTINGS, *settings]
        self.port = free_ports(1)
        self.process = None
        initdb = [
            self.programs / "initdb",
            "-D",
            self.data,
            "-U",
            SUPERUSER,
            "--locale=C.UTF-8",
            "-E",
            "UTF8",
            "-N",
            "-A",
            "trust",
        ]
        subprocess.run(initdb, cwd=directory, check=True, stdout=subprocess.DEVNULL, **self.account)

    def url(self, database="postgres", user=SUPERUSER):
        return f"postgres://{user}@127.0.0.1:{self.port}/{database}"

    def start(self):
        """Returns when the server accepts connections."""
        command = [self.programs / "postgres", "-D", self.data, "-p", str(self.port), *(f"--{line}" for line in self.settings)]
        deadline = time.monotonic() + WAIT_SECONDS
        self.process = None
        while time.monotonic() < deadline:
            # After a kill, a start fails until the last process of the old server has exited.
            if self.process is None or self.process.poll() is not None:
                with (self.directory / "log").open("ab") as log:
                    self.process = subprocess.Popen(command, cwd=self.directory, stdout=log, stderr=log, **self.account)
            time.sleep(0.05)
            if subprocess.run(self.command("pg_isready", "-q")).returncode == 0:
                return
        raise Failure(f"PostgreSQL did not start:\n{self.log()[-2000:]}")

    def stop(self, how=signal.SIGINT):
        """SIGINT is a fast shutdown, and SIGQUIT an immediate one."""
        if self.process is not None:
            self.process.send_signal(how)
            self.process.wait(WAIT_SECONDS)
            self.process = None

    def kill(self):
        """Sends SIGKILL to the server and all its child processes."""
        pid = self.process.pid
        self.process.send_signal(signal.SIGSTOP)
        for status in Path("/proc").glob("[0-9]*/status"):
            with contextlib.suppress(OSError):
                if f"\nPPid:\t{pid}\n" in status.read_text():
                    os.kill(int(status.parent.name), signal.SIGKILL)
        self.stop(signal.SIGKILL)

    def log(self):
        return (self.directory / "log").read_text(errors="replace")

    def command(self, program, *arguments):
        """The command line of a client program such as psql or pgbench, as the superuser."""
        return [self.programs / program, "-h", "127.0.0.1", "-p", str(self.port), "-U", SUPERUSER, *arguments]

    def query(self, *statements, database="postgres"):
        """Runs the statements in one session and returns the lines that psql prints. Raises Failure on an error."""
        options = [word for statement in statements for word in ("-c", statement)]
        command = self.command("psql", "-XAtq", "-v", "ON_ERROR_STOP=1", "-d", database, *options)
        done = subprocess.run(command, capture_output=True, text=True, timeout=WAIT_SECONDS)
        if done.returncode != 0:
            raise Failure(done.stderr)
        return done.stdout.splitlines()

    def write_file(self, name, text):
        """Writes a file into the data directory that only the server's user can read."""
        path = self.data / name
        path.write_text(text)
        path.chmod(0o600)
        if self.account:
            os.chown(path, self.account["user"], self.account["group"])

    def set_authentication(self, *lines):
        """Replaces pg_hba.conf with these lines and restarts the server. The superuser remains trusted."""
        self.write_file("pg_hba.conf", "\n".join([f"host all {SUPERUSER} 127.0.0.1/32 trust", *lines, ""]))
        self.stop()
        self.start()


@contextlib.contextmanager
def running_postgres(*settings):
    with tempfile.TemporaryDirectory(prefix="weir-postgres-", ignore_cleanup_errors=True) as directory:
        server = Postgres(directory, settings)
        try:
            server.start()
            yield server
        finally:
            server.stop(signal.SIGQUIT)


class PostgresTest(NodeTest):
    def start_postgres(self, *settings):
        """Starts a server that is removed after the test. That takes a second or more: share one where possible."""
        return self.enterContext(running_postgres(*settings))
