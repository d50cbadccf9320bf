"""A node with a memory cap that reports its crashes and hangs."""

import re
import signal
from pathlib import Path

from servers import Weir
from wire import ConnectionLostError, Outcome

MEMORY_MAX_MB = 4096
SANITIZER_OPTIONS = {
    "ASAN_OPTIONS": f"hard_rss_limit_mb={MEMORY_MAX_MB}:max_allocation_size_mb={MEMORY_MAX_MB}:malloc_context_size=2",
    "UBSAN_OPTIONS": "print_stacktrace=1",
}
REPORT = re.compile(r"runtime error|Sanitizer|[Aa]ssert|terminate|what\(\)|#[0-5] ")
REPORT_LINES_MAX = 8


class NodeFailedError(Exception):
    """A statement crashed the node or did not finish."""


class CappedNode(Weir):
    """Sanitizers map terabytes, so their options take the place of a resource limit."""

    def __init__(self, program: Path, work: str, patience: float) -> None:
        """A statement hangs if it takes `patience` seconds."""
        super().__init__(program, work, [f"weir.sql.memory.budget={MEMORY_MAX_MB << 19}"], SANITIZER_OPTIONS)
        self.patience = patience
        self.is_sanitized = re.search(rb"__[at]san_init", program.read_bytes()) is not None

    def command_line(self) -> list[str]:
        """Applies the cap."""
        return ([] if self.is_sanitized else ["prlimit", f"--data={MEMORY_MAX_MB << 20}"]) + super().command_line()

    def ask(self, statement: str) -> Outcome:
        """Raises NodeFailedError, with the report from the log, after it has stopped the node."""
        self.session.socket.settimeout(self.patience)
        try:
            return self.session.run(statement)
        except ConnectionLostError as error:
            self.stop(signal.SIGKILL)
            lines = [line[:240] for line in self.log.splitlines() if REPORT.search(line)][:REPORT_LINES_MAX]
            symptom = "hang" if isinstance(error.__cause__, TimeoutError) else "crash"
            raise NodeFailedError("\n  ".join([symptom, *(lines or self.log.splitlines()[-REPORT_LINES_MAX:])])) from error
