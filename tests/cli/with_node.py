"""The base class of tests that run commands against a temporary node. The script's first argument is the program."""

import os
import signal
import sys
import tempfile
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "released" / "sql"))
from node import Node
from screen import LIMIT, Screen


class NodeTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="weir-cli.")))
        self.node = Node(os.path.abspath(sys.argv[1]), self.folder)
        self.addCleanup(self.node.stop, signal.SIGKILL)
        self.node.start()

    def on_terminal(self, *words):
        """The window is wide, because tables are cut to fit it."""
        widened = ["/bin/sh", "-c", 'stty cols 300 && exec "$@"', "sh"]
        return Screen([*widened, self.node.weir, *map(str, words)], {**self.node.environment, "NO_COLOR": "1"})

    def wait_for(self, read, wanted):
        deadline = time.monotonic() + LIMIT
        while (found := read()) != wanted and time.monotonic() < deadline:
            time.sleep(0.1)
        self.assertEqual(found, wanted)


def main():
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
