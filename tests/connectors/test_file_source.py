"""The file source, and what all sources with a connector share: positions, status and the limits of the configuration."""

import json
import os
import re
import shutil
import signal
import socket
import tempfile
import threading
import time
import urllib.request
from pathlib import Path

from support.node import IS_LONG, NodeTest
from support.waiting import Failure

MANUAL = Path(__file__).resolve().parents[2] / "docs/connectors.md"


def append(path, text):
    with open(path, "a") as file:
        file.write(text)


def numbered(first, end):
    return "".join(f"{number} {'x' * 40}\n" for number in range(first, end))


class FileSourceTest(NodeTest):
    def start(self, *overrides):
        self.node = self.start_node(*overrides)
        self.dir = self.node.work.resolve() / "logs"
        self.dir.mkdir()
        self.log = self.dir / "app.log"

    def create(self, name="app", options=""):
        return self.node.sql(f"CREATE SOURCE {name} WITH (connector = 'file', path = '{self.log}'{options})")

    def lines(self, name="app"):
        return self.node.query(f"SELECT line FROM {name} ORDER BY _offset")

    def connector(self, name="app"):
        return self.node.objects()[name]["connector"]

    def error(self, sql):
        with self.assertRaises(Failure) as raised:
            self.node.query(sql)
        return str(raised.exception)


class Lines(FileSourceTest):
    def test_manual(self):
        """Property: the manual's example counts old and new lines, and the status says so. Fails if either is missed."""
        self.start()
        append(self.log, "INFO started\nERROR no disk\n")
        example = re.search(r"## The file source\n\n```sql\n(.*?)```", MANUAL.read_text(), re.DOTALL)[1]
        self.node.sql(example.replace("/var/log/shop", str(self.dir)))
        append(self.log, "INFO stopped\n")
        self.eventually(lambda: self.node.query("SELECT * FROM log_levels ORDER BY 1"), ["ERROR|1", "INFO|2"])
        self.eventually(lambda: self.node.query("SHOW CONNECTORS"), ["app_log|source|file|running|0|0||3|0|||"])
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        metrics = opener.open(self.node.url + "/metrics").read().decode()
        self.assertIn('weir_connector_records_total{name="app_log",kind="source",connector="file"} 3\n', metrics)
        self.assertIn('weir_connector_up{name="app_log",kind="source",connector="file"} 1\n', metrics)

    def test_formats_and_line_ends(self):
        """Property: only whole lines are read, in each format. Fails if a partial line, a BOM or a CR reaches a row."""
        self.start()
        self.log.write_bytes(b"\xef\xbb\xbfone\r\n\nthr")
        (self.dir / "a.json").write_text('{"n": 1}\n\n{"n": 2}\n')
        (self.dir / "a.csv").write_text('n,t\n3,"a,b"\n')
        self.create()
        self.create("fresh", ", start = 'latest'")
        self.node.sql(f"CREATE SOURCE j (n int) WITH (connector = 'file', path = '{self.dir}/a.json')")
        self.node.sql(
            f"CREATE SOURCE c (n int, t text) WITH (connector = 'file', path = '{self.dir}/a.csv', format = 'csv', header = true)"
        )
        self.eventually(self.lines, ["one", ""])
        self.eventually(lambda: [self.connector()[key] for key in ("state", "lag_bytes")], ["running", 3])
        append(self.dir / "a.csv", "4,c\r5,d\r")
        self.eventually(lambda: "CR alone" in str(self.connector("c")["warnings"]), True)
        append(self.log, "ee\n")
        self.eventually(self.lines, ["one", "", "three"])
        self.eventually(lambda: self.lines("fresh"), ["three"])
        self.eventually(lambda: self.node.query("SELECT n FROM j ORDER BY 1"), ["1", "2"])
        self.eventually(lambda: self.node.query("SELECT * FROM c"), ["3|a,b"])

    def test_kills_and_rotations(self):
        """Property: each line is stored once and in order under kills and rotation. Fails on a gap or a duplicate."""
        self.start()
        self.create()
        written = 0
        done = threading.Event()

        def write():
            nonlocal written
            while not done.is_set():
                append(self.log, numbered(written, written + 10))
                written += 10
                if written % 500 == 0:
                    rotated = self.dir / f"app.log-{20260000 + written // 500}"
                    if written % 1000 == 0:
                        self.log.rename(rotated)
                    else:
                        shutil.copyfile(self.log, rotated)
                        os.truncate(self.log, 0)
                time.sleep(0.02)

        writer = threading.Thread(target=write)
        writer.start()
        try:
            for _ in range(20 if IS_LONG else 3):
                self.eventually(lambda: self.connector()["records"] > 0, True)
                self.eventually(lambda goal=written + 250: written >= goal)
                self.node.restart()
        finally:
            done.set()
            writer.join()
        self.eventually(lambda: len(self.lines()) >= written, True)
        self.assertEqual(self.lines(), numbered(0, written).splitlines())
        self.assertEqual([warning for warning in self.connector()["warnings"] if "missing" in warning], [])


class Statements(FileSourceTest):
    def test_pause_replace_and_drop(self):
        """Property: a pause is reported and lasts, a replaced source continues, a dropped one starts over. Fails otherwise."""
        self.start()
        append(self.log, "a\n")
        self.create()
        self.node.sql("CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM app")
        self.eventually(self.lines, ["a"])
        self.node.sql("ALTER SOURCE app PAUSE")
        append(self.log, "b\n")
        self.node.restart()
        self.node.sql(f"CREATE OR REPLACE SOURCE app WITH (connector = 'file', path = '{self.log}', format = 'text')")
        self.assertEqual(self.connector()["state"], "paused")
        self.assertIn('reads source "app", which is paused', self.node.psql("SELECT * FROM total").stderr)
        self.assertIn("is paused by a user; ALTER SOURCE app RESUME", self.node.psql("SHOW SOURCES").stderr)
        self.assertEqual(self.lines(), ["a"])
        self.node.sql("ALTER SOURCE app RESUME")
        self.eventually(lambda: self.node.query("SELECT * FROM total"), ["2"])
        self.eventually(lambda: self.node.psql("SELECT * FROM total").stderr, "")

        again = f"DROP SOURCE app CASCADE; CREATE SOURCE app WITH (connector = 'file', path = '{self.log}')"
        self.assertIn("in one request", self.error(again))
        self.node.sql("DROP SOURCE app CASCADE")
        self.assertIn("its lines appear twice", json.dumps(self.create()))
        self.eventually(self.lines, ["a", "b", "a", "b"])

    def test_lost_state_directory(self):
        """Property: the position is in Kafka. Fails if a source that is created again without its state repeats lines."""
        self.start()
        append(self.log, "a\n")
        self.create()
        self.eventually(self.lines, ["a"])
        self.node.stop(signal.SIGKILL)
        shutil.rmtree(self.node.work / "data/state/sql")
        append(self.log, "b\n")
        self.node.start()
        self.assertIn("continues from the position", json.dumps(self.create()))
        self.eventually(self.lines, ["a", "b"])

    def test_second_writer(self):
        """Property: `weir sql run` takes a source over, and the first writer stops. Fails if both store a line."""
        self.start()
        append(self.log, "a\n")
        self.create()
        self.eventually(self.lines, ["a"])
        file = self.node.work / "second.sql"
        file.write_text(f"CREATE SOURCE app WITH (connector = 'file', path = '{self.log}');")
        self.start_sql_runner(file, self.node.bootstrap)
        expected = ["a"]

        def state_after_another_line():
            expected.append(str(len(expected)))
            append(self.log, expected[-1] + "\n")
            return self.connector()["state"]

        self.eventually(state_after_another_line, "failed")
        self.assertIn("another process has taken over", self.connector()["last_error"])
        self.eventually(self.lines, expected)

    def test_retry(self):
        """Property: a source reports a transient error, and recovers by itself. Fails if it stops or hides the error."""
        self.start()
        self.create()
        self.eventually(lambda: "does not exist" in str(self.connector()["warnings"]), True)
        self.log.mkdir()
        self.eventually(lambda: self.connector()["state"], "retrying")
        self.assertIn("is retrying after an error", self.node.psql("SELECT * FROM app").stderr)
        self.log.rmdir()
        append(self.log, "a\n")
        self.eventually(self.lines, ["a"])
        self.eventually(lambda: self.connector()["state"], "running")
        self.assertIn("not a regular file", self.connector()["last_error"])

    def test_rejected_statements(self):
        """Property: bad options, literal secrets and unlisted resources are rejected. Fails if one is accepted or echoed."""
        work = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="weir-connectors-"))).resolve()
        for name in ("logs", "logs-other", "secrets"):
            (work / name).mkdir()
            (work / name / "file").write_text("password=hunter2\n")
        (work / "logs/link").symlink_to(work / "secrets/file")
        server = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.start(
            f"weir.connectors.paths={work}/logs",
            f"weir.connectors.secret.paths={work}/secrets",
            "weir.connectors.secret.variables=SHOP_*",
            "weir.outbound.allow=private",
        )
        address = f"127.0.0.1:{server.getsockname()[1]}"
        file = "connector = 'file', path = "
        database = f"connector = 'postgres', tables = 't', url = 'postgres://me@{address}/shop'"
        cases = {
            f"{file}'{work}/secrets/file'": "add its directory to weir.connectors.paths",
            f"{file}'{work}/logs-other/file'": "is not allowed",
            f"{file}'{work}/logs/../secrets/file'": "is not allowed",
            f"{file}'{work}/logs/missing/../../secrets/file'": "is not allowed",
            f"{file}'{work}/logs/link'": "is not allowed",
            f"{file}'{work}/logs/missing/file'": "No such file or directory",
            f"{file}'{work}/logs*/file'": "is not allowed",
            f"{file}'{work}/logs/*/../../secrets/file'": "after a wildcard",
            f"{file}'{work}/logs/**/file'": "for each level",
            f"{file}'{work}/logs/file', rotated_path = '{work}/secrets/*'": "is not allowed",
            f"{file}'{work}/logs/file', multiline_start = '('": "invalid regular expression",
            f"{file}'{work}/logs/file', multiline = true": "set multiline_start",
            f"{file}'logs/file'": "expected an absolute path",
            f"{file}'{work}/logs/file', start = 'now'": "expected earliest or latest",
            f"{file}'{work}/logs/file', format = 'avro'": "expected text, json or csv",
            "connector = 'file'": 'parameter "path" is required',
            "connector = 'unknown'": "write to a topic with Kafka Connect",
            f"{database}, password = 'hunter2'": "${env:NAME}",
            database.replace("me@", "me:hunter2@"): "contains a password",
            f"{database}, password = '${{file:{work}/logs/file:password}}'": "weir.connectors.secret.paths",
            f"{database}, password = '${{file:{work}/secrets/file:other}}'": 'has no property "other"',
            f"{database}, password = '${{env:HOME}}'": "weir.connectors.secret.variables",
            f"{database}, password = '${{env:SHOP_PASSWORD}}'": "is not set",
            f"{database}, password = '${{file:{work}/secrets/file:password}}'": "add loopback to weir.outbound.allow",
        }
        for options, expected in cases.items():
            with self.subTest(options):
                message = self.error(f"CREATE SOURCE app WITH ({options})")
                self.assertIn(expected, message)
                self.assertNotIn("hunter2", message)
        self.assertEqual(self.node.objects(), {})
        self.assertNotIn("hunter2", self.node.log)
        server.setblocking(False)
        self.assertRaises(BlockingIOError, server.accept)
