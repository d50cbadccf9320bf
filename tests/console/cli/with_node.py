"""The base class of tests that run commands against a temporary node. The script's first argument is the program."""

import os
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from screen import Screen
from support.node import NodeTest


class CommandTest(NodeTest):
    def setUp(self):
        self.node = self.start_node()
        self.folder = self.node.work

    def on_terminal(self, *words):
        """The window is wide, because tables are cut to fit it."""
        widened = ["/bin/sh", "-c", 'stty cols 300 && exec "$@"', "sh"]
        return Screen([*widened, self.node.weir, *map(str, words)], {**self.node.environment, "NO_COLOR": "1"})


def main():
    os.environ["WEIR"] = sys.argv[1]
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
