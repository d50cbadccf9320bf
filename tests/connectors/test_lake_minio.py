"""Lake sinks against a real MinIO server on a loopback port."""

import signal

from lake_support import KEY_ID, SECRET, MinioTest, manual_blocks


class Minio(MinioTest):
    def setUp(self):
        super().setUp()
        self.reader_properties = {
            "s3.endpoint": f"http://127.0.0.1:{self.port}",
            "s3.region": "us-east-1",
            "s3.access-key-id": KEY_ID,
            "s3.secret-access-key": SECRET,
        }

    def test_outage(self):
        """Property: the manual's example for S3 runs as written, and no row is lost or repeated when MinIO and the node are
        killed. Fails if the sink gave up, hid the outage, or MinIO rejected its requests."""
        minio = self.start_minio()
        endpoint = f"http://127.0.0.1:{self.port}"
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

    def test_upserts(self):
        """Property: a restarted sink finds its keys in the stored files. Fails if a ranged read returned other bytes."""
        self.start_minio()
        self.url = "s3://lake/counts"
        self.options = f"endpoint = 'http://127.0.0.1:{self.port}', {self.credentials}, mode = 'upsert'"
        self.produce(3)
        self.create_sink("AS SELECT n % 3 AS k, count(*) AS c FROM events GROUP BY 1")
        self.wait_for_rows(3)
        self.node.restart()
        self.produce(1)
        self.eventually(lambda: sorted((row["k"], row["c"]) for row in self.rows()), [(0, 2), (1, 1), (2, 1)])

    def test_tls(self):
        """Property: https works with ca_file, and not without it. Fails if the certificate were not verified."""
        certificate = self.make_certificate()
        self.start_minio()
        self.url = "s3://lake"
        self.options = f"endpoint = 'https://127.0.0.1:{self.port}', {self.credentials}"
        self.create_sink()
        self.wait_for_status("retrying.*certificate")
        self.node.sql("DROP SINK out")
        self.produce(20_000)
        self.create_sink(options=f"ca_file = '{certificate}'")
        self.eventually(lambda: len(list((self.directory / "objects/lake/metadata").glob("v2.metadata.json"))), 1)
