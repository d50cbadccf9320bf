"""Starts, pauses and stops a server process. Every Python test starts its nodes through this class."""

import contextlib
import os
import signal
import subprocess
from pathlib import Path

from .waiting import WAIT_SECONDS, Failure, eventually

ROOT = Path(__file__).resolve().parents[2]
LOG_TAIL_CHARACTERS = 3000
PORTS_PER_NODE = 4  # clients, controller, HTTP, PostgreSQL
# Debian's /usr/bin/psql is a Perl script, which takes five times the CPU time of the program that it starts.
PSQL = str(max(Path("/usr/lib/postgresql").glob("*/bin/psql"), key=lambda path: float(path.parts[-3]), default="psql"))


def weir_program():
    return os.path.abspath(os.environ.get("WEIR") or ROOT / "build/release/weir")


def serve_command(port, *arguments, data=None, overrides=(), host="127.0.0.1", weir=None):
    """The command line of a node that uses PORTS_PER_NODE ports from `port`, and no default port.

    `overrides` are "option=value", and take precedence over the listeners. With host=None, the node derives its listeners.
    """
    listeners = [f"weir.http.listener={host}:{port + 2}", f"weir.postgres.listener={host}:{port + 3}"] if host else []
    options = dict(override.split("=", 1) for override in [*listeners, *overrides])
    words = [weir or weir_program(), "serve", *arguments, "--port", port, *(["--data-dir", data] if data else [])]
    return [*map(str, words), *(word for name, value in options.items() for word in ("--override", f"{name}={value}"))]


def pause_process(pid):
    """Sends SIGSTOP and returns when every thread has stopped, which can be long after the signal."""
    os.kill(pid, signal.SIGSTOP)

    def has_stopped():
        return all(path.read_text().rpartition(") ")[2][0] in "TtZ" for path in Path(f"/proc/{pid}/task").glob("*/stat"))

    eventually(has_stopped, what=f"process {pid} to stop", ignoring=OSError)


class Server:
    """A process whose output is appended to a log file. A subclass defines command_line() and is_ready()."""

    def __init__(self, log_path, **popen_options):
        self.log_path = Path(log_path)
        self.popen_options = popen_options
        self.process = None  # None before launch() and after stop()
        self.paused = []

    def command_line(self):
        raise NotImplementedError

    def is_ready(self):
        """May raise OSError or Failure instead of returning False."""
        raise NotImplementedError

    def launch(self, *arguments):
        """Starts the process, with further arguments, without waiting for it."""
        command = [*self.command_line(), *arguments]
        with self.log_path.open("ab") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, **self.popen_options)
        return self.process

    def wait_until_ready(self):
        eventually(
            lambda: not self.is_alive() or self.is_ready(),
            what=lambda: f"the server to start\n{self.log_tail()}",
            ignoring=(OSError, Failure),
        )
        if not self.is_alive():
            raise Failure(f"the server exited with status {self.process.returncode} during startup\n{self.log_tail()}")

    def start(self, *arguments):
        self.launch(*arguments)
        self.wait_until_ready()

    def is_alive(self):
        return self.process is not None and self.process.poll() is None

    def children(self):
        """The IDs of the child processes. A broker has at most one, its SQL process."""
        found = []
        for path in Path(f"/proc/{self.process.pid}/task").glob("*/children"):
            with contextlib.suppress(OSError):  # the thread has ended
                found += map(int, path.read_text().split())
        return found

    def pause(self, pids=None):
        """Returns when the process and its children, or only `pids`, have stopped."""
        for pid in pids or [self.process.pid, *self.children()]:
            self.paused.append(pid)
            pause_process(pid)

    def resume(self):
        for pid in self.paused:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGCONT)
        self.paused = []

    def stop(self, how=signal.SIGTERM):
        """Returns the exit status, or 0 if the process was not started."""
        if self.process is None:
            return 0
        process, self.process = self.process, None
        process.send_signal(how)
        self.resume()
        try:
            return process.wait(WAIT_SECONDS)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
            raise Failure(f"the server did not stop within {WAIT_SECONDS} s\n{self.log_tail()}") from None

    @property
    def log(self):
        return self.log_path.read_text(errors="replace") if self.log_path.exists() else ""

    def log_tail(self):
        return f"--- the end of {self.log_path} ---\n{self.log[-LOG_TAIL_CHARACTERS:]}"
