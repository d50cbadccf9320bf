"""Starts Weir, a Kafka-compatible streaming platform, for tests."""

from ._program import executable
from ._server import Options, Server, StartError, start

__all__ = ["Options", "Server", "StartError", "executable", "start"]
