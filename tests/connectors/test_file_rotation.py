"""The file source with logrotate, wildcards, records of several lines and invalid UTF-8."""

import gzip
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

from support.node import NodeTest

LOGROTATE = shutil.which("logrotate") or "/usr/sbin/logrotate"
# Each round has a date format of its own, because logrotate rotates once for each date.
SCHEMES = {
    "renamed": "create",
    "compressed": "nocreate; compress",
    "delayed": "create; compress; delaycompress",
    "copied": "copytruncate; compress",
    "dated": "create; dateext; dateformat -%Y%m%d-{round}; compress",
    "extended": "create; extension .log",
    "moved": "create; olddir old; compress",
    "copied_away": "copytruncate; olddir old",
    "renamed_copy": "create; renamecopy; olddir old",
    "far": "create; olddir ../archive; compress",
    "far_unknown": "create; olddir ../elsewhere",
    "overflowed": "create; rotate 1",
    "opaque": "create; compress; compressext .xz",
}
LOSSY = {"far_unknown", "overflowed", "opaque"}


class Files(NodeTest):
    def setUp(self):
        self.outside = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="weir-files-"))).resolve()
        self.dir = self.outside / "logs"
        self.dir.mkdir()
        self.node = self.start_node(f"weir.connectors.paths={self.dir}")

    def append(self, name, data):
        (self.dir / name).parent.mkdir(exist_ok=True)
        with (self.dir / name).open("ab") as file:
            file.write(data)

    def create(self, name, path, options=""):
        self.node.sql(f"CREATE OR REPLACE SOURCE {name} WITH (connector = 'file', path = '{self.dir}/{path}'{options})")

    def expect(self, name, rows, columns="line"):
        self.eventually(lambda: self.node.query(f"SELECT {columns} FROM {name} ORDER BY _offset"), rows)

    def warnings(self, name):
        return " ".join(self.node.objects()[name]["connector"]["warnings"])

    def test_logrotate(self):
        """Property: each scheme is exact while Weir runs and after a crash, or else warns. Fails on a silent gap or duplicate."""
        written = []

        def write():
            written.append(f"line {len(written)} " + "x" * 1024)  # a shorter copy may cause a warning
            for name in SCHEMES:
                self.append(f"{name}/app.log", f"{written[-1]}\n".encode())

        def rotate():
            write()
            rules = "".join(f"{self.dir}/{name}/app.log {{; {rule}; }}; " for name, rule in SCHEMES.items())
            config = self.outside / "logrotate.conf"
            config.write_text(f"rotate 9; createolddir; {rules}".replace("; ", "\n").replace("{round}", str(len(written))))
            subprocess.run([LOGROTATE, "--force", "--state", self.outside / "state", config], check=True)

        write()
        for name in SCHEMES:
            self.create(name, f"{name}/app.log", f", rotated_path = '{self.dir}/archive/app.log*'" if name == "far" else "")
        for name in SCHEMES:
            self.expect(name, written)
        rotate()
        write()
        for name in SCHEMES:
            self.expect(name, written)
        self.eventually(lambda: {name for name in SCHEMES if self.warnings(name)}, {"far_unknown"})
        self.node.stop(signal.SIGKILL)
        for _ in range(3):
            rotate()
        write()
        self.node.start()
        for name in SCHEMES.keys() - LOSSY:
            self.expect(name, written)
        self.eventually(lambda: {name for name in SCHEMES if self.warnings(name)}, LOSSY)

    def test_wildcards(self):
        """Property: each allowed match is read once, with its path as the key. Fails if a link leaves the allowed directory."""
        self.append("a/app.log", b"1\n")
        self.create("logs", "a/app.log")
        columns = f"replace(_key, '{self.dir}/', ''), line"
        self.expect("logs", ["|1"], columns)
        (self.outside / "private.log").write_text("private\n")
        (self.dir / "a/link.log").symlink_to(self.outside / "private.log")
        (self.dir / "a/alias.log").symlink_to(self.dir / "a/missing")
        (self.dir / "up").symlink_to(self.outside)
        self.append("a/wide.log", "text\n".encode("utf-16"))
        self.append("a/old.log.gz", gzip.compress(b"2\n"))
        self.create("logs", "*/*.log*")
        self.expect("logs", ["|1", "a/old.log.gz|2"], columns)
        self.node.stop(signal.SIGKILL)
        self.append("a/app.log", b"3\n")
        (self.dir / "a/app.log").rename(self.dir / "a/app.log.1")
        self.append("a/app.log", b"4\n")
        self.node.start()
        rows = ["|1", "a/old.log.gz|2", "a/app.log|3", "a/app.log|4"]
        self.expect("logs", rows, columns)
        self.append("b/new.log", b"5\n")
        self.expect("logs", [*rows, "b/new.log|5"], columns)
        for text in ('link.log" is not allowed', 'up/" is not allowed', "UTF-16"):
            self.assertIn(text, self.warnings("logs"))

    def test_records(self):
        """Property: records may have several lines, and invalid UTF-8 is replaced with a warning. Fails if a source stops."""
        self.append("trace", b"2026 failed\n at a\n at b\n2026 done\n")
        self.append("csv", b'1;"a\n""b"""\n2;5" disk\n3;c\n')
        self.append("json", b'{\n "t": "}\\"",\n "n": [\n{}]\n}\n{"t": "caf\xe9"}\n')
        self.append("bytes", b"\xff\xfe a\nok\n")
        self.create("traces", "trace", r", multiline_start = '^\d{4} ', multiline_timeout = '100 milliseconds'")
        self.create("c (n int, t text)", "csv", ", format = 'csv', delimiter = ';', multiline = true")
        self.create("j (t text)", "json", ", multiline = true")
        self.create("repaired", "bytes")
        self.create("kept (line bytea)", "bytes", ", format = 'text'")
        self.node.sql("CREATE MATERIALIZED VIEW total AS SELECT count(line) FROM repaired")
        self.expect("traces", ["2026 failed/ at a/ at b", "2026 done"], "replace(line, chr(10), '/')")
        self.expect("c", ['a/"b"', '5" disk', "c"], "replace(t, chr(10), '/')")
        self.expect("j", ['}"', "caf\ufffd"], "t")
        self.expect("repaired", ["\ufffd\ufffd a", "ok"])
        self.expect("kept", ["fffe2061", "6f6b"], "encode(line, 'hex')")
        self.eventually(lambda: self.node.query("SELECT * FROM total"), ["2"])
        self.eventually(lambda: "U+FFFD in 1 record, most recently at byte 0" in self.warnings("repaired"), True)
