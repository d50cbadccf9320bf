"""A `weir sql run` process with default options, and the resources that a process has used."""

import os
import re
import subprocess
import tempfile
import time
import urllib.request
from pathlib import Path

from support.node import SqlRunner
from support.waiting import WAIT_SECONDS, Failure

SECONDS_MAX = 1800  # only detects a hang
# Like Flink, such a view discards state as soon as the watermark allows.
NO_LATENESS = "WITH (allowed_lateness = '0 seconds')"


def cpu_seconds(pid):
    """User and system time of all threads."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def peak_mib(pid):
    return int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())[1]) // 1024


def reset_peak(pid):
    Path(f"/proc/{pid}/clear_refs").write_text("5")


class Engine(SqlRunner):
    """Its view is named `result`. Its state is kept across restarts."""

    def __init__(self, broker, schema, overrides=()):
        self.directory = tempfile.TemporaryDirectory(dir=broker.work)
        super().__init__(broker.weir, self.directory.name, overrides, mail=broker.mail)
        (self.work / "schema.sql").write_text(schema)
        self.arguments = [self.work / "schema.sql", "--bootstrap-server", broker.bootstrap]
        self.has_relay = False

    def __exit__(self, *error):
        super().__exit__(*error)
        self.directory.cleanup()

    def is_ready(self):
        return self.objects()

    def csv(self, query):
        command = self.psql_command("--csv", "-P", r"null=\N", "-c", query)
        return subprocess.run(command, check=True, capture_output=True, text=True).stdout

    def view_metrics(self):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(self.url + "/metrics", timeout=WAIT_SECONDS) as response:
                text = response.read().decode()
        except OSError:
            return {}
        return {name: int(value) for name, value in re.findall(r'^weir_view_(\w+)\{name="result".*\} (\d+)$', text, re.MULTILINE)}

    def wait(self, metric, value, interval=0.1):
        """Waits until a metric of the view has reached `value`, and returns all of its metrics.

        The interval is fixed, because the wait is part of measurements.
        """
        deadline = time.monotonic() + SECONDS_MAX
        while (metrics := self.view_metrics()).get(metric, -1) < value:
            if not self.is_alive() or time.monotonic() > deadline or "has stopped" in self.log:
                raise Failure(f"the view did not reach {metric} = {value}: {metrics}")
            time.sleep(interval)
        return metrics

    def materialize(self, query, records, options=NO_LATENESS):
        """Creates the view `result`, and waits until it has read `records` records."""
        self.sql(f"CREATE MATERIALIZED VIEW result {options} AS {query}")
        metrics = self.wait("records_total", records)
        if metrics.get("up") == 0 or metrics.get("bad_records_total") or metrics.get("late_rows_total"):
            raise Failure(f"the view stopped or skipped rows: {metrics}")

    def discard(self, query, records, options=NO_LATENESS):
        """Weir has no blackhole sink. Counting every column computes all of the result, and keeps none of it."""
        self.sql(f"CREATE VIEW measured AS {query}")
        columns = [line.split()[0] for line in self.sql("DESCRIBE measured")["text"].splitlines()]
        counts = ", ".join(f'count("{column}") AS c{number}' for number, column in enumerate(columns))
        self.materialize(f"SELECT {counts} FROM measured", records, options)
        # During a backfill, state is written once per second.
        time.sleep(1.1)
