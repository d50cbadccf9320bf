"""Tests the interactive `weir sql` shell by sending keys and checking the screen.

terminal.py WEIR HOST:PORT FOLDER: the server has a source `typed_events` with a column `price`; FOLDER is the home directory.
"""

import codecs
import fcntl
import os
import re
import signal
import socket
import stat
import struct
import subprocess
import sys
import termios
import threading
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from screen import Screen
from support.waiting import WAIT_SECONDS

CONTROLS = re.compile(r"\x1b\[[0-9;?]*[@-~]|\x1b[()][0-9A-B]|\x1b[=>]|[\x07\x08\r]")
UP = "\x1b[A"
RIGHT = "\x1b[C"


class Terminal(Screen):
    """One shell, with a window of 80 columns."""

    def __init__(self, weir, server, home):
        environment = {"HOME": home, "TERM": "xterm", "PATH": os.environ["PATH"], "LANG": "C.UTF-8"}
        environment |= {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}
        self.decoder = codecs.getincrementaldecoder("utf-8")("replace")  # a chunk may end inside a character
        super().__init__([weir, "sql", "--server", server], environment)
        fcntl.ioctl(self.screen, termios.TIOCSWINSZ, struct.pack("HHHH", 24, 80, 0, 0))
        self.awaits("weir=> ")

    def read(self):
        is_open = super().read()
        self.seen = CONTROLS.sub("", self.seen)  # a sequence may span two chunks
        return is_open

    def shown(self, piece):
        return self.decoder.decode(piece)


class SlowServer:
    """A PostgreSQL protocol server that responds to a query only when it is canceled."""

    GREETING = b"R\0\0\0\x08\0\0\0\0K\0\0\0\x0c\0\0\0\x07\0\0\0\x09Z\0\0\0\x05I"
    CANCEL = struct.pack(">iiii", 16, 80877102, 7, 9)
    STOPPED = b"SERROR\0C57014\0Mstopped as you wish\0\0"

    def __init__(self):
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        self.asked = threading.Event()
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        client, _ = self.listener.accept()
        client.recv(4096)
        client.sendall(self.GREETING)
        while client.recv(4096):
            self.asked.set()
            other, _ = self.listener.accept()
            is_cancel = other.recv(4096) == self.CANCEL
            other.close()
            if is_cancel:
                client.sendall(b"E" + struct.pack(">i", len(self.STOPPED) + 4) + self.STOPPED + b"Z\0\0\0\x05I")


def cancels_a_query(weir, home):
    slow = SlowServer()
    one = Terminal(weir, slow.address, home)
    for _ in range(2):  # the connection stays usable
        slow.asked.clear()
        one.types("SELECT slow;\r")
        assert slow.asked.wait(WAIT_SECONDS)
        one.types("\x03", "stopped as you wish", "weir=> ")
    one.types("\x04")
    assert one.ends() == 0

    slow = SlowServer()
    script = subprocess.Popen([weir, "sql", "--server", slow.address, "-c", "SELECT slow; SELECT 1"])
    assert slow.asked.wait(WAIT_SECONDS)
    script.send_signal(signal.SIGINT)
    assert script.wait(WAIT_SECONDS) == 130


def main():
    weir, server, home = sys.argv[1:]
    cancels_a_query(weir, home)
    one = Terminal(weir, server, home)
    one.types("sel\t", "select ")
    one.types("1 AS one;\r", " one\n", "(1 row)", "weir=> ")
    one.types("SELECT 'two\r", "weir'> ")
    one.types("lines' AS both;\r", "two\\nlines", "(1 row)", "weir=> ")
    one.types("SELECT pri FROM typed_\t", "typed_events ")
    one.types("\x01" + 10 * RIGHT + "\t", "price")
    one.types("\x03", "^C", "weir=> ")
    one.types("SELECT width_b\t", "width_bucket(")  # from pg_proc
    one.types("\x03", "^C", "weir=> ")
    one.types("SELECT nothing FROM typed_events;\r", 'column "nothing" does not exist', "^", "weir=> ")
    one.types("\\d typed_events\r", "price", "numeric", "weir=> ")
    one.types("\\copy x\r", "unsupported command \\copy", "weir=> ")
    one.types("SELECT (\r", "weir-> ")
    one.types("\x03", "weir=> ")
    one.types("SELECT 'zażółć' AS polish;\r", "zażółć", " zażółć", "weir=> ")
    one.types("\x04")
    assert one.ends() == 0

    kept = os.path.join(home, ".local/state/weir/sql_history")
    assert stat.S_IMODE(os.stat(kept).st_mode) == 0o600
    with open(kept, encoding="utf-8") as file:
        assert "SELECT 'two\\nlines' AS both;\n" in file.read()

    two = Terminal(weir, server, home)
    two.types(UP, "SELECT 'zażółć' AS polish;")
    two.types("\x03", "weir=> ")
    two.types("\x12both", "both")
    two.types("\r", "two\\nlines", "(1 row)", "weir=> ")
    two.types("\\q\r")
    assert two.ends() == 0


main()
