"""Reads the tables of lake sinks with pyiceberg, pyarrow and DuckDB."""

import json
import os
import re
import subprocess
import tempfile
from pathlib import Path

from support.downloads import require_program
from support.node import NodeTest
from support.pins import MINIO, require_pinned
from support.ports import free_ports
from support.s3 import KEY_ID, SECRET, Minio
from support.waiting import Failure

# Neither the node nor a reader may use the credentials or the endpoint of whoever runs the tests.
for variable in [name for name in os.environ if name.startswith("AWS_")]:
    del os.environ[variable]
os.environ["AWS_EC2_METADATA_DISABLED"] = "true"

require_pinned("pyarrow", "pyiceberg", "duckdb")

MANUAL = Path(__file__).resolve().parents[2] / "docs/lake.md"


def manual_blocks(language):
    return re.findall(rf"^```{language}\n(.*?)^```", MANUAL.read_text(), re.MULTILINE | re.DOTALL)


def open_table(url, properties=None):
    from pyiceberg.table import StaticTable

    # Without both, pyiceberg would contact Amazon.
    assert url.startswith("file://") or {"s3.endpoint", "s3.region"} <= set(properties)
    return StaticTable.from_metadata(url, properties or {})


def open_duckdb():
    import duckdb

    return duckdb.connect(config={"autoinstall_known_extensions": False, "threads": 1})


def data_files(table):
    """The local paths of the files of the current snapshot."""
    return [task.file.file_path.removeprefix("file://") for task in table.scan().plan_files()]


class LakeTest(NodeTest):
    """Has a node with the source `events`, whose records are numbered from 0."""

    reader_properties = None
    overrides = ()

    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="weir-lake-"))).resolve()
        self.url = f"file://{self.directory}/t"
        self.options = ""
        self.produced = 0
        self.node = self.start_node(*self.overrides)
        self.node.create_topic("events", 2)
        self.node.sql("CREATE SOURCE events (n bigint) WITH (topic = 'events')")

    def produce(self, count):
        numbers = range(self.produced, self.produced + count)
        self.node.request("/topics/events", "\n".join(json.dumps({"n": n, "note": f"note {n}"}) for n in numbers))
        self.produced += count

    def create_sink(self, body="FROM events", options="", name="out", interval="10 ms", replaces=False):
        common = f"connector = 'lake', url = '{self.url}', commit_interval = '{interval}'"
        options = ", ".join(filter(None, [common, self.options, options]))
        return self.node.sql(f"CREATE {'OR REPLACE ' * replaces}SINK {name} {body} WITH ({options})")

    def expect_refusal(self, pattern, *arguments, **options):
        with self.assertRaisesRegex(Failure, pattern):
            self.create_sink(*arguments, **options)

    def table(self):
        return open_table(self.url, self.reader_properties)

    def wait_for_rows(self, count):
        def stored():
            try:
                return int(self.table().current_snapshot().summary["total-records"])
            except FileNotFoundError:
                return None

        self.eventually(stored, count)

    def rows(self):
        try:
            return self.table().scan().to_arrow().to_pylist()
        except FileNotFoundError:  # the table was replaced during the scan
            return self.table().scan().to_arrow().to_pylist()

    def expect_each_event_once(self):
        self.wait_for_rows(self.produced)
        self.assertEqual(sorted(row["n"] for row in self.rows()), list(range(self.produced)))

    def expect_no_errors(self):
        status = self.node.objects()["out"]["connector"]
        self.assertEqual(status["errors"], 0, status)

    def wait_for_status(self, pattern, node=None):
        def status():
            text = "\n".join((node or self.node).query("SHOW CONNECTORS"))
            return pattern if re.search(pattern, text) else text

        self.eventually(status, pattern)


class MinioTest(LakeTest):
    @classmethod
    def setUpClass(cls):
        require_program(*MINIO)

    def setUp(self):
        super().setUp()
        self.port = free_ports(1)
        self.secrets = self.directory / "s3.properties"
        self.secrets.write_text(f"id={KEY_ID}\nsecret={SECRET}\n")
        self.credentials = f"access_key_id = '{KEY_ID}', secret_access_key = '${{file:{self.secrets}:secret}}'"
        (self.directory / "objects/lake").mkdir(parents=True)  # the bucket
        (self.directory / "certs").mkdir()

    def start_minio(self, **settings):
        minio = Minio(self.directory, self.port, **settings)
        return self.start_program(minio.command_line(), self.port, env=minio.environment)

    def make_certificate(self):
        certificate = self.directory / "certs/public.crt"
        key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", self.directory / "certs/private.key"]
        subject = ["-subj", "/CN=minio", "-addext", "subjectAltName=IP:127.0.0.1"]
        subprocess.run(["openssl", "req", "-x509", *key, *subject, "-out", certificate], check=True, capture_output=True)
        return certificate
