"""A `weir sql run` process with default options, and the resources that a process has used."""

import json
import os
import re
import subprocess
import tempfile
import time
import urllib.error
import urllib.request
from pathlib import Path

from topics import BUILD, WEIR, nodes

SECONDS_MAX = 300


def cpu_seconds(pid):
    """User and system time of all threads."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def peak_mib(pid):
    return int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())[1]) // 1024


def reset_peak(pid):
    Path(f"/proc/{pid}/clear_refs").write_text("5")


class Engine:
    def __init__(self, bootstrap, schema):
        self.work = tempfile.TemporaryDirectory(dir=BUILD)
        folder = Path(self.work.name)
        (folder / "schema.sql").write_text(schema)
        self.port = nodes.free_ports(2)
        command = [WEIR, "sql", "run", folder / "schema.sql", "--bootstrap-server", bootstrap, "--state-dir", folder / "state"]
        command += ["--http", f"127.0.0.1:{self.port}", "--override", f"weir.postgres.listener=127.0.0.1:{self.port + 1}"]
        self.log = folder / "log"
        with open(self.log, "w") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log)

    def __enter__(self):
        try:
            self.wait(self.has_objects)
        except nodes.Failure:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        self.work.cleanup()

    def wait(self, condition):
        deadline = time.monotonic() + SECONDS_MAX
        while not condition():
            if self.process.poll() is not None or time.monotonic() > deadline:
                raise nodes.Failure(f"the engine ended or timed out:\n{self.log.read_text()[-1500:]}")
            time.sleep(0.1)

    def request(self, path, body=None):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(f"http://127.0.0.1:{self.port}{path}", body and body.encode(), SECONDS_MAX) as response:
                return response.read().decode()
        except urllib.error.HTTPError as error:
            raise nodes.Failure(error.read().decode()) from error

    def has_objects(self):
        try:
            return bool(json.loads(self.request("/views"))["objects"])
        except (OSError, nodes.Failure):
            return False

    def sql(self, text):
        return json.loads(self.request("/sql", text))["results"][-1]

    def csv(self, query):
        command = [
            "psql",
            "-X",
            "--csv",
            "-t",
            "-P",
            r"null=\N",
            "-h",
            "127.0.0.1",
            "-p",
            str(self.port + 1),
            "weir",
            "-c",
            query,
        ]
        return subprocess.run(command, check=True, capture_output=True, text=True).stdout

    def has_read(self, records):
        metrics = dict(re.findall(r'^weir_view_(\w+)\{name="result".*\} (\S+)$', self.request("/metrics"), re.MULTILINE))
        if metrics.get("up") == "0" or metrics.get("bad_records_total", "0") != "0" or metrics.get("late_rows_total", "0") != "0":
            raise nodes.Failure(f"the view stopped or skipped rows: {metrics}\n{self.log.read_text()[-1000:]}")
        return int(metrics.get("records_total", 0)) >= records

    def materialize(self, query, records):
        """Creates the view `result`, and waits until it has read `records` records."""
        # Like Flink, it discards state as soon as the watermark allows.
        self.sql(f"CREATE MATERIALIZED VIEW result WITH (allowed_lateness = '0 seconds') AS {query}")
        self.wait(lambda: self.has_read(records))

    def discard(self, query, records):
        """Weir has no blackhole sink. Counting every column computes all of the result, and keeps none of it."""
        self.sql(f"CREATE VIEW measured AS {query}")
        columns = [line.split()[0] for line in self.sql("DESCRIBE measured")["text"].splitlines()]
        counts = ", ".join(f'count("{column}") AS c{number}' for number, column in enumerate(columns))
        self.materialize(f"SELECT {counts} FROM measured", records)
        # During a backfill, state is written once per second.
        time.sleep(1.1)
