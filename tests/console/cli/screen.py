"""Runs a program on a pseudo-terminal, reads its output and sends it keys."""

import errno
import os
import pty
import select
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from support.waiting import WAIT_SECONDS, Failure


class Screen:
    """`line` is the argument vector. By default the program inherits this process's environment."""

    def __init__(self, line, environment=None):
        self.child, self.screen = pty.fork()
        if self.child == 0:
            os.execve(line[0], line, os.environ if environment is None else environment)
        self.seen = ""

    def shown(self, piece):
        """Decodes a chunk of output."""
        return piece.decode("utf-8", "replace")

    def read(self):
        ready, _, _ = select.select([self.screen], [], [], WAIT_SECONDS)
        if not ready:
            raise Failure(f"the program printed nothing for {WAIT_SECONDS} s after {self.seen!r}")
        try:
            piece = os.read(self.screen, 65536)
        except OSError as error:
            if error.errno != errno.EIO:  # a closed terminal gives EIO
                raise
            piece = b""
        self.seen += self.shown(piece)
        return piece != b""

    def awaits(self, text):
        """Reads until `text` appears, consumes it, and returns the output before it."""
        while text not in self.seen:
            if not self.read():
                raise Failure(f"terminal: expected {text!r}, got {self.seen!r}")
        before, self.seen = self.seen.split(text, 1)
        return before

    def types(self, keys, *texts):
        os.write(self.screen, keys.encode())
        for text in texts:
            self.awaits(text)

    def ends(self):
        """Waits for the program and returns its exit code. Its remaining output is in `seen`."""
        while self.read():
            pass
        return os.waitstatus_to_exitcode(os.waitpid(self.child, 0)[1])
