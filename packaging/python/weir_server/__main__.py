"""The command `weir`, and `python -m weir_server`."""

import os
import signal
import sys

from ._program import executable


def main() -> None:
    # Python ignores these signals, which the program would inherit.
    for number in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(number, signal.SIG_DFL)
    try:
        os.execv(executable(), [str(executable()), *sys.argv[1:]])
    except OSError as error:
        sys.exit(f"weir: cannot run {executable()}: {error.strerror}")


if __name__ == "__main__":
    main()
