"""The arguments and the output of the Python programs in this folder: with_TOOL.py PORT USER."""

import sys
import traceback

HOST, PORT, USER, DATABASE = "127.0.0.1", int(sys.argv[1]), sys.argv[2], "weir"


def show(**steps):
    """Prints the result of each function. A failure goes to the standard error, and does not hide later ones."""
    for name, step in steps.items():
        try:
            print(f"{name}: {step()}")
        except Exception as error:
            print(f"FAILED {name}:", *traceback.format_exception_only(error), file=sys.stderr)
