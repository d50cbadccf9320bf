"""Runs `weir serve --temporary`. Only this process holds the pipe on the node's standard input, so the node stops with it."""

import atexit
import json
import os
import re
import selectors
import shutil
import signal
import subprocess
import tempfile
import threading
import time
import warnings
from collections.abc import Mapping
from pathlib import Path
from typing import Literal

from ._program import executable

Options = Mapping[str, str | int | float | bool | os.PathLike[str]]

_STOP_SECONDS = 30

_running: set[_Process] = set()
# Held from the creation of a pipe until it is in _running, where a forked child finds it.
_fork_lock = threading.Lock()


class StartError(RuntimeError):
    """The node did not become ready. The message includes its log."""


class _Process:
    def __init__(self, command: list[str]) -> None:
        # The node reads WEIR_* variables as options, and a test should not depend on the developer's shell.
        environment = {name: value for name, value in os.environ.items() if not name.startswith("WEIR_")}
        self.data_dir: Path | None = None
        self._final_log: str | None = None
        self._stop_lock = threading.RLock()
        # A file without a name cannot be left behind, and unlike a pipe it never blocks the node.
        self._log = tempfile.TemporaryFile()  # noqa: SIM115 (closed by stop)
        with _fork_lock:
            try:
                # In a session of its own, the node outlives a signal to our process group, and can remove its directory.
                self._child = subprocess.Popen(
                    command,
                    bufsize=0,
                    stdin=subprocess.PIPE,
                    stdout=subprocess.PIPE,
                    stderr=self._log,
                    env=environment,
                    start_new_session=True,
                )
            except OSError as error:
                self._log.close()
                raise StartError(f"cannot run {command[0]}: {error.strerror}") from error
            _running.add(self)

    def read_ready_line(self, timeout: float) -> str:
        assert self._child.stdout is not None
        deadline = time.monotonic() + timeout
        line = b""
        with selectors.DefaultSelector() as selector:
            selector.register(self._child.stdout, selectors.EVENT_READ)
            while not line.endswith(b"\n"):
                if not selector.select(deadline - time.monotonic()):
                    raise StartError(f"weir was not ready within {timeout} seconds:\n{self.log()}")
                part = self._child.stdout.read(4096)
                if not part:
                    raise StartError(f"weir exited with code {self._child.wait()}:\n{self.log()}")
                line += part
        return os.fsdecode(line)

    def log(self) -> str:
        if self._final_log is not None:
            return self._final_log
        file = self._log.fileno()  # shares its position with the node
        return os.pread(file, os.fstat(file).st_size, 0).decode(errors="replace")

    def close_pipes(self) -> None:
        for pipe in (self._child.stdin, self._child.stdout):
            assert pipe is not None
            pipe.close()

    def forget(self) -> None:
        """Called in a forked child, which must neither keep the node alive nor stop it."""
        self._stop_lock = threading.RLock()
        self._child.returncode = 0
        self.close_pipes()

    def stop(self) -> None:
        with self._stop_lock:
            if self not in _running:
                return
            self._child.terminate()
            self._child.send_signal(signal.SIGCONT)  # a test may have paused it
            try:
                self._child.wait(_STOP_SECONDS)
            except subprocess.TimeoutExpired:
                self._child.kill()
                self._child.wait()
            if self._child.returncode != 0 and self.data_dir is not None:
                shutil.rmtree(self.data_dir, ignore_errors=True)
            self._final_log = self.log()
            self._log.close()
            self.close_pipes()
            _running.discard(self)


class Server:
    """A temporary node, as returned by start(). It runs until stop(), the end of a `with` block, or the end of this process."""

    bootstrap_servers: str
    """The value of `bootstrap.servers` for Kafka clients."""
    sql_url: str
    """The connection URI for PostgreSQL clients; empty if the options disable the listener."""
    http_url: str
    """The web console and the HTTP API; empty if the options disable the listener."""
    data_dir: Path
    pid: int

    def __init__(self, process: _Process, ready_line: str) -> None:
        ready = json.loads(ready_line)
        self._process = process
        self.bootstrap_servers = ready["bootstrap_servers"]
        self.sql_url = ready["sql_url"] or ""
        self.http_url = ready["http_url"] or ""
        self.data_dir = process.data_dir = Path(ready["data_dir"])
        self.pid = ready["pid"]

    def log(self) -> str:
        """Returns the node's log, also after it has stopped."""
        return self._process.log()

    def stop(self) -> None:
        """Stops the node and waits until its data is removed. Does nothing when called again, or in a forked child."""
        self._process.stop()

    def __enter__(self) -> Server:
        return self

    def __exit__(self, *exception: object) -> None:
        self.stop()

    def __repr__(self) -> str:
        return f"<weir_server.Server {self.bootstrap_servers}, pid {self.pid}>"


def start(
    options: Options | None = None,
    *,
    log_level: Literal["debug", "info", "warning", "error"] = "info",
    timeout: float = 60,
) -> Server:
    """Starts a temporary node, and returns when clients can connect.

    `options` are broker options, such as {"num.partitions": 3}. Raises StartError if the node rejects them, or is not ready
    within `timeout` seconds.
    """
    command = [str(executable()), "serve", "--temporary", "--log-level", log_level]
    for name, value in (options or {}).items():
        command += ["--override", f"{name}={_option_text(name, value)}"]
    process = _Process(command)
    try:
        server = Server(process, process.read_ready_line(timeout))
        # Nobody reads the log of a test that passes, so a misspelled option would go unnoticed.
        for warning in re.findall(r" WARN .*? --override: (.*)", server.log()):
            warnings.warn(f"weir: {warning}", stacklevel=2)
        return server
    except BaseException:
        process.stop()
        raise


def _option_text(name: str, value: object) -> str:
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, (str, os.PathLike)):
        return os.fsdecode(value)
    if isinstance(value, (int, float)):
        return str(value)
    raise TypeError(f"option {name} must be a string, number, boolean or path, not {type(value).__name__}")


def _stop_all() -> None:
    for process in list(_running):
        process.stop()


def _forget_all() -> None:
    _fork_lock.release()
    while _running:
        _running.pop().forget()


atexit.register(_stop_all)
os.register_at_fork(before=_fork_lock.acquire, after_in_parent=_fork_lock.release, after_in_child=_forget_all)
