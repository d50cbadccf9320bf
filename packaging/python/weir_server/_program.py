"""The program in this package."""

from pathlib import Path


def executable() -> Path:
    """Returns the path of the native program `weir`."""
    return Path(__file__).absolute().parent / "bin/weir"
