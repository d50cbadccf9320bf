"""Imports the helpers of tests/streaming for the tests of this folder."""

import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "streaming"))

from node import WAIT_SECONDS, Failure, NodeTest, free_ports
from pypi import install_once, require

__all__ = ["WAIT_SECONDS", "Failure", "NodeTest", "free_ports", "install_once", "require"]
