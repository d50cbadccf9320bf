"""Lake sinks against a real MinIO server on a loopback port."""

import os
import signal
import subprocess

from lake_support import LakeTest, manual_blocks
from support.downloads import require_program
from support.pins import MINIO
from support.ports import free_ports

KEY_ID, SECRET = "weir", "wJalr/K7MDENG+bPxRfi"


class Minio(LakeTest):
    @classmethod
    def setUpClass(cls):
        cls.program = require_program(*MINIO)

    def setUp(self):
        super().setUp()
        self.port = free_ports(1)
        self.secrets = self.directory / "s3.properties"
        self.secrets.write_text(f"id={KEY_ID}\nsecret={SECRET}\n")
        self.credentials = f"access_key_id = '{KEY_ID}', secret_access_key = '${{file:{self.secrets}:secret}}'"
        (self.directory / "objects/lake").mkdir(parents=True)  # the bucket
        (self.directory / "certs").mkdir()

    def start_minio(self):
        settings = {"ROOT_USER": KEY_ID, "ROOT_PASSWORD": SECRET, "UPDATE": "off", "BROWSER": "off", "CI_CD": "on"}
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.directory)}
        environment |= {f"MINIO_{name}": value for name, value in settings.items()}
        options = ["--quiet", "--address", f"127.0.0.1:{self.port}", "--certs-dir", self.directory / "certs"]
        command = [self.program, "server", *options, self.directory / "objects"]
        return self.start_program(command, self.port, env=environment)

    def test_outage(self):
        """Property: the manual's example for S3 runs as written, and no row is lost or repeated when MinIO and the node are
        killed. Fails if the sink gave up, hid the outage, or MinIO rejected its requests."""
        minio = self.start_minio()
        endpoint = f"http://127.0.0.1:{self.port}"
        self.reader_properties = {
            "s3.endpoint": endpoint,
            "s3.region": "us-east-1",
            "s3.access-key-id": KEY_ID,
            "s3.secret-access-key": SECRET,
        }
        self.produce(10)
        self.node.sql("CREATE SOURCE clicks (n bigint) WITH (topic = 'events')")
        example = manual_blocks("sql")[1].replace("http://minio:9000", endpoint)
        self.assertIn(endpoint, example)
        self.node.sql(example.replace("/etc/weir", str(self.directory)))
        self.url = "s3://lake/clicks"
        self.expect_each_event_once()

        self.options = f"endpoint = '{endpoint}', {self.credentials}"
        self.url = "s3://missing/events"
        self.expect_refusal("NoSuchBucket")
        self.url = "s3://lake/a b/é+1"
        self.create_sink()
        self.expect_each_event_once()
        self.produce(1000)
        minio.stop(signal.SIGKILL)
        self.produce(1000)
        self.wait_for_status(r"out\|.*retrying")
        self.node.stop(signal.SIGKILL)
        self.start_minio()
        self.node.start()
        self.produce(1)
        self.expect_each_event_once()

    def test_tls(self):
        """Property: https works with ca_file, and not without it. Fails if the certificate were not verified."""
        certificate = self.directory / "certs/public.crt"
        key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", self.directory / "certs/private.key"]
        subject = ["-subj", "/CN=minio", "-addext", "subjectAltName=IP:127.0.0.1"]
        subprocess.run(["openssl", "req", "-x509", *key, *subject, "-out", certificate], check=True, capture_output=True)
        self.start_minio()
        self.url = "s3://lake"
        self.options = f"endpoint = 'https://127.0.0.1:{self.port}', {self.credentials}"
        self.create_sink()
        self.wait_for_status("retrying.*certificate")
        self.node.sql("DROP SINK out")
        self.produce(20_000)
        self.create_sink(options=f"ca_file = '{certificate}'")
        self.eventually(lambda: len(list((self.directory / "objects/lake/metadata").glob("v2.metadata.json"))), 1)
