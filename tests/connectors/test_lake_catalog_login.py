"""Logins and vended credentials. A stub adds them, and a prefix, to Apache's REST catalog, and locates its tables in S3."""

import hashlib
import json
import tempfile
import time
import urllib.parse

from s3_support import KEY_ID, REGION, SECRET, TOKEN, MemoryStoreTest, expected_authorization, forward, start_stub
from support.iceberg_catalog import IcebergCatalog

WAREHOUSE = "arn:aws:s3tables:bucket/a b"
PREFIX = urllib.parse.quote(WAREHOUSE, safe="")


class CatalogLogin(MemoryStoreTest):
    @classmethod
    def setUpClass(cls):
        cls.catalog = IcebergCatalog(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="weir-catalog-")))
        cls.addClassCleanup(cls.catalog.stop)
        cls.catalog.start()

    def setUp(self):
        super().setUp()
        self.token, self.lifetime = "first", 3600
        self.logins = self.renewals = self.rows_committed = 0
        self.commit_faults = []
        self.scope, self.realm, self.table_token = "ROLE:ALL", None, None
        self.stub = start_stub(self, self.respond)
        self.node.server_environment["AWS_ENDPOINT_URL"] = self.stub  # instead of Amazon, should the catalog's be ignored
        self.node.restart()
        self.secret = self.directory / "login"

    def create_sink(self, options, table=None):
        target = f"catalog = '{self.stub}/api/', warehouse = '{WAREHOUSE}', table = '{table or 'a.b.' + self._testMethodName}'"
        self.node.sql(f"CREATE SINK out FROM events WITH (connector = 'lake', commit_interval = '10 ms', {target}, {options})")

    def expect_each_event_once(self):
        self.eventually(lambda: self.rows_committed, self.produced)

    def is_logged_in(self, request, body):
        if self.table_token and b"add-snapshot" in body:
            return request.headers["Authorization"] == f"Bearer {self.table_token}"
        if self.token:
            return request.headers["Authorization"] == f"Bearer {self.token}"
        expected = expected_authorization(request, self.stub + request.path, (KEY_ID, SECRET, TOKEN), "s3tables")
        found = request.headers["Authorization"], request.headers["x-amz-content-sha256"]
        return found == (expected, hashlib.sha256(body).hexdigest())

    def log_in(self, body):
        expected = {"grant_type": "client_credentials", "client_id": "weir", "client_secret": "a:b&c", "scope": self.scope}
        if dict(urllib.parse.parse_qsl(body.decode())) != expected:
            return 400, '{"error": "invalid_client"}'
        self.logins += 1
        return 200, json.dumps({"access_token": self.token, "expires_in": self.lifetime})

    def respond(self, request, body):
        if request.headers["Polaris-Realm"] != self.realm:
            return 404, '{"error": {"message": "unknown realm"}}'
        if request.path == "/api/v1/oauth/tokens":
            return self.log_in(body)
        if not self.is_logged_in(request, body):
            return 401, json.dumps({"message": f"who are you?\n{request.headers}"})
        if request.path == f"/api/v1/config?warehouse={PREFIX}":
            return 200, json.dumps({"defaults": {"prefix": "wrong", "client.region": REGION}, "overrides": {"prefix": PREFIX}})
        if b"add-snapshot" in body and self.commit_faults:
            return self.commit_faults.pop(), ""
        self.renewals += "snapshots=refs" in request.path
        # The stub announces no separator for namespaces, so the default applies. Apache's catalog accepts only its own.
        request.path = request.path.replace(f"/api/v1/{PREFIX}/", "/v1/").replace("%1F", "%2E")
        status, response = forward(self.catalog.url, request, body)
        result = json.loads(response.decode().replace(f"file://{self.catalog.warehouse}", "s3a://lake"))
        if metadata := result.get("metadata"):
            self.rows_committed = max(
                (int(snapshot["summary"]["total-records"]) for snapshot in metadata["snapshots"]), default=0
            )
            result["config"] = {"s3.endpoint": self.store.url, "s3.sse.type": "s3"}
            if self.table_token:
                result["config"]["token"] = self.table_token
            if request.headers["X-Iceberg-Access-Delegation"] == "vended-credentials":
                result["storage-credentials"] = self.vend()
        return status, json.dumps(result)

    def vend(self):
        valid = {"s3.access-key-id": KEY_ID, "s3.secret-access-key": SECRET, "s3.session-token": self.store.token}
        valid["s3.session-token-expires-at-ms"] = str(int((time.time() + self.lifetime) * 1000))
        wrong = valid | {"s3.secret-access-key": "wrong"}
        configs = {"s3://lake/a": valid, "s3": wrong, "s3://lake/another": wrong}
        return [{"prefix": prefix, "config": config} for prefix, config in configs.items()]

    def test_token(self):
        """Property: the catalog's prefix, settings and credentials apply. A revoked token, revoked credentials and a throttled
        commit cause no error, but a commit with an unknown outcome is not simply sent again. Fails if a token were disclosed."""
        option = f"catalog_token = '${{file:{self.secret}}}'"
        self.secret.write_text("hunter2")
        self.expect_refusal("(?s)^(?!.*hunter2).*401: who are you", option)
        self.expect_refusal("expected NAMESPACE.TABLE", option, table="t")
        self.expect_refusal("only one of", f"{option}, catalog_signing_name = 'glue'")
        self.secret.write_text(self.token)
        self.create_sink(option)
        self.write_event()
        self.secret.write_text("second")
        self.token = self.store.token = "second"
        self.commit_faults = [429]
        self.write_event()
        self.expect_no_errors()
        self.assertEqual(self.store.encryptions, {("AES256", None)})
        self.commit_faults = [502]
        self.write_event()
        self.wait_for_status("outcome of the commit is unknown")

    def test_hosted_catalogs(self):
        """Fails without Polaris' scope and realm, without a table's own token, or if a bucket of S3 Tables must be listed."""
        self.scope, self.realm, self.table_token = "PRINCIPAL_ROLE:ALL", "shop", "for-the-table"
        self.store.faults = {"GET /lake/$": ["unsupported"] * 10}
        self.secret.write_text("weir:a:b&c")
        options = f"catalog_credential = '${{file:{self.secret}}}'"
        self.expect_refusal("unknown realm", options)
        self.create_sink(f"{options}, catalog_header_polaris_realm = 'shop'")
        for _ in range(3):
            self.write_event()
        self.expect_no_errors()
        self.assertEqual((self.node.objects()["out"]["connector"]["warnings"], len(self.store.faults["GET /lake/$"])), ([], 9))

    def test_oauth(self):
        """Property: tokens and vended credentials are renewed at half of their lifetime. Fails if that took a rejection."""
        options = f"catalog_credential = '${{file:{self.secret}}}', catalog_scope = 'ROLE:ALL'"
        self.expect_refusal("(?s)^(?!.*hunter2).*reference to a secret", "catalog_credential = 'weir:hunter2'")
        self.secret.write_text("weir:wrong")
        self.expect_refusal("cannot log in.*invalid_client", options)
        self.secret.write_text("weir:a:b&c")
        self.lifetime = 2
        self.create_sink(options)
        self.write_event()
        logins, renewals = self.logins, self.renewals
        time.sleep(self.lifetime / 2)
        self.write_event()
        self.assertGreater(self.logins, logins)
        self.assertGreater(self.renewals, renewals)
        self.expect_no_errors()

    def test_signature(self):
        """Property: each request has botocore's signature, and the store needs no conditional writes. Fails if the escapes of
        the path were not encoded again."""
        self.token, self.store.has_conditional_writes = None, False
        self.create_sink(f"catalog_signing_name = 's3tables', vended_credentials = false, {self.options}")
        self.write_event()
        self.expect_no_errors()
