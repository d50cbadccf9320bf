"""Lake sinks in S3 on three nodes, and the connectors that use the files of one node."""

import contextlib
import http.server
import json
import re
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

from connector_support import ConnectorTest, load
from support.cluster import retry
from support.node import IS_LONG

sys.path.append(str(Path(__file__).resolve().parents[2] / "connectors"))

import s3_support as s3


class Session(s3.Session):
    """A client that is suspended inside a request does not block the others."""

    def perform(self, body):
        if self.command == "PUT":
            self.server.before_put(self.path)
        with self.server.lock:
            return super().perform(body)


class Lake(ConnectorTest):
    def setUp(self):
        super().setUp()
        self.name = self.id().rpartition(".")[2].removeprefix("test_")
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="weir-lake-"))).resolve()
        self.produced = 0

    def start_store(self):
        """Returns the options of a sink."""
        self.store = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Session))
        s3.initialize_store(self.store)
        vars(self.store).update(lock=threading.Lock(), before_put=lambda _: None, handle_error=lambda *_: None)
        threading.Thread(target=self.store.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(self.store.shutdown)
        secrets = self.directory / "secrets"
        secrets.write_text(f"secret={s3.SECRET}\ntoken={s3.TOKEN}\n")
        return (
            f"url = 's3://lake/t', endpoint = 'http://127.0.0.1:{self.store.server_port}', region = '{s3.REGION}', "
            f"access_key_id = '{s3.KEY_ID}', secret_access_key = '${{file:{secrets}:secret}}', "
            f"session_token = '${{file:{secrets}:token}}'"
        )

    def create_sink(self):
        node = self.cluster.live()
        node.query(f"CREATE TABLE {self.name}_rows (n bigint)")
        options = f"connector = 'lake', commit_interval = '100 ms', {self.start_store()}"
        warning = self.execute(node, f"CREATE SINK {self.name} FROM {self.name}_rows WITH ({options})")
        self.assertIn(f"each node needs file {self.directory}/secrets", warning)
        self.addCleanup(lambda: self.cluster.live().query(f"DROP SINK {self.name}"))
        self.insert(node)
        self.expect_each_row_once()

    def insert(self, node):
        node.query(f"INSERT INTO {self.name}_rows VALUES ({self.produced})")
        self.produced += 1

    def stored(self):
        """The values of the snapshot that the version hint names, as a reader finds them."""
        import pyarrow.parquet

        with self.store.lock:
            objects = dict(self.store.objects)
        version = objects.get("t/metadata/version-hint.text", b"").decode()
        if not version:
            return []
        metadata = json.loads(objects[f"t/metadata/v{version}.metadata.json"])

        def read(url):
            return objects[url.removeprefix("s3://lake/")]

        def paths(url, suffix):
            return re.findall(rf"s3://lake/t/[\w/-]+\.{suffix}", read(url).decode("latin-1"))

        manifests = paths(metadata["snapshots"][-1]["manifest-list"], "avro")
        files = [pyarrow.BufferReader(read(file)) for manifest in manifests for file in paths(manifest, "parquet")]
        return sorted(n for file in files for n in pyarrow.parquet.read_table(file)["n"].to_pylist())

    def expect_each_row_once(self):
        self.expect(self.stored, list(range(self.produced)))

    def suspend_before(self, suffix):
        """Suspends the owner when it has sent a PUT, which arrives only after its successor has made two commits."""
        self.wait_for_replicas()
        owner = self.cluster.owner(self.name)
        is_held, may_arrive = threading.Event(), threading.Event()

        def hold(path):
            if path.endswith(suffix) and not is_held.is_set():
                owner.pause(owner.pids("sql"))
                is_held.set()
                may_arrive.wait()

        self.store.before_put = hold
        try:
            for _ in range(2):
                self.insert(self.cluster.live(owner))
                retry(is_held.is_set)
                self.expect_each_row_once()
        finally:
            may_arrive.set()
            owner.resume()
        self.wait_for_member(owner)
        self.expect_each_row_once()
        self.insert(owner)
        self.expect_each_row_once()

    if IS_LONG:

        def test_suspended(self):
            """Property: an owner that is suspended inside a commit does not block its successor, and its late requests change
            nothing. Fails if a row is lost or repeated, or if a file of the table is deleted."""
            self.create_sink()
            for suffix in (".metadata.json", ".parquet", ".text"):
                self.suspend_before(suffix)
            self.wait_for_state(self.name, "running")

        def test_faults(self):
            """Property: under load, the table has each row once, however the owner is lost. Fails if it differs from SELECT."""
            self.create_sink()

            def insert(number):
                # The outcome of an INSERT is unknown if its node is lost, so the table is compared with the topic.
                node = self.cluster.members[number % 3]
                if node.process is not None and not node.paused:
                    command = node.psql_command("-c", f"INSERT INTO {self.name}_rows VALUES ({number + 1})")
                    with contextlib.suppress(subprocess.TimeoutExpired):
                        subprocess.run(command, capture_output=True, timeout=2)

            with load(insert):
                self.inject_faults([self.name], lambda: len(self.stored()))

            def difference():
                rows = sorted(map(int, self.cluster.live().query(f"SELECT n FROM {self.name}_rows")))
                return (rows, stored) if (stored := self.stored()) != rows else None

            self.expect(difference, None)

    def test_local_files(self):
        """Property: a file source and a sink in a directory stay on the node that created them, also when another node replaces
        them, and CREATE names what has no failover. Fails if they move, or if a view loses its standby in silence."""
        home, other = self.cluster[1], self.cluster[2]
        log = self.directory / "app.log"
        log.write_text("a\nb\n")
        source = f"CREATE OR REPLACE SOURCE lines WITH (connector = 'file', path = '{log}'"
        self.assertIn(f"files of node {home.name}, so it runs only there", self.execute(home, source + ")"))
        other.query("CREATE MATERIALIZED VIEW lengths AS SELECT line, length(line) AS n FROM lines")
        sink = "CREATE OR REPLACE SINK {0} AS SELECT {1} FROM lengths "
        sink += "WITH (connector = 'lake', url = 'file://{2}/{0}', if_exists = 'replace')"
        messages = self.execute(home, sink.format("archive", "n", self.directory))
        self.assertIn(f"files of node {home.name}, so it runs only there", messages)
        self.assertIn("no failover for 1 other object", messages)
        self.assertIn("must run together", other.psql(sink.format("second", "n", self.directory)).stderr)

        self.execute(other, source + ", start = 'latest')")
        self.assertIn("its target was not validated", self.execute(other, sink.format("archive", "n, line", self.directory)))
        for name in ("lines", "lengths", "archive"):
            self.expect(lambda name=name: (self.cluster.job(name)["owner"], self.cluster.job(name)["standbys"]), (home.name, []))
        self.wait_for_state("archive", "running", other)
        with log.open("a") as file:
            file.write("c\n")
        self.expect(lambda: other.query("SELECT count(*) FROM lengths"), ["3"])

        other.query("DROP SINK archive")
        self.cluster.standby("lengths")
