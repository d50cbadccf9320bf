"""Lake sinks against an S3 server in memory."""

from s3_support import KEY_ID, PREFIX, REGION, SECRET, TOKEN, MemoryStoreTest

ATTEMPTS = 5


class S3(MemoryStoreTest):
    def test_retried_requests(self):
        """Property: a request that fails before or after it takes effect is sent again with botocore's signature. Fails if the
        sink saw an error, or a conditional write were taken for that of another writer."""
        self.store.faults = {
            "GET /lake/$": ["throttled"],
            "GET .*json": ["closed"],
            "PUT .*check": ["before", None, "before"],
            "PUT .*parquet": ["before"] * (ATTEMPTS - 1),
            "PUT .*json": ["after", None, "closed", None, "before"],
        }
        self.create_sink()
        self.write_event()
        self.write_event()
        self.assertFalse(any(self.store.faults.values()))
        self.expect_no_errors()

    def test_unknown_outcome(self):
        """Property: a commit whose attempts all fail causes no duplicate. Fails if it were repeated, or if a retry took the
        object of another writer for its own."""
        self.create_sink()
        self.write_event()
        self.store.faults = {"PUT .*json": ["after"] * ATTEMPTS}
        self.write_event()
        self.wait_for_status("running.*InternalError")
        self.store.faults = {"PUT .*json": ["overtaken"]}
        self.produce(1)
        self.wait_for_status("retrying.*invalid JSON")

    def test_endpoint_path_and_encryption(self):
        """Property: each request is below the path of the endpoint, and each PUT has the encryption headers. Fails if a bucket
        policy that requires them would deny one."""
        self.store.root = "/storage/v 1/lake/"
        self.options = self.options.replace(self.store.url, f"{self.store.url}/storage/v%201/")
        self.expect_refusal("requires the encryption kms", options="kms_key_id = 'alias/lake'")
        self.create_sink(options="encryption = 'kms', kms_key_id = 'alias/lake'")
        self.write_event()
        self.assertEqual(self.store.encryptions, {("aws:kms", "alias/lake")})

    def test_expired_session(self):
        """Property: a sink waits until an expired session token is replaced in its file. Fails if status 403 stopped it."""
        self.store.token = "next"
        self.create_sink()
        self.wait_for_status("retrying.*InvalidAccessKeyId")
        self.secrets.write_text(f"secret={SECRET}\ntoken=next\n")
        self.write_event()

    def test_clock_skew_and_archived_object(self):
        """Fails if the signature ignores the store's clock, or if an archived object is taken for expired credentials."""
        self.store.clock_skew = 3600
        self.create_sink()
        self.write_event()
        self.expect_no_errors()
        self.node.sql("ALTER SINK out PAUSE")
        self.store.faults = {"GET .*json": ["archived"]}
        self.node.sql("ALTER SINK out RESUME")
        self.wait_for_status("retrying.*InvalidObjectState.*restore the object")

    def test_failed_cleanup(self):
        """Property: a file that cannot be deleted causes a warning until a later commit deletes it. Fails if it stayed."""

        def warnings():
            return ["AccessDenied" in warning for warning in self.node.objects()["out"]["connector"]["warnings"]]

        self.store.allows_deletes = False
        self.store.faults["PUT .*parquet"] = ["after"] * ATTEMPTS
        self.produce(1)
        self.create_sink()
        self.eventually(warnings, [True])
        self.store.allows_deletes = True
        self.produce(1)
        self.expect_each_event_once()
        self.eventually(warnings, [])

    def test_rotation(self):
        """Property: a secret that is replaced in its file takes effect. Fails if the sink stopped when the old one is revoked."""
        self.create_sink()
        self.produce(1)
        self.expect_each_event_once()
        self.secrets.write_text(f"secret=new\ntoken={TOKEN}\n")
        self.store.secret = "new"
        self.produce(1)
        self.expect_each_event_once()

    def test_environment(self):
        """Property: without keys in the statement, the standard variables apply. Fails if one were ignored."""
        self.options = self.endpoint
        self.expect_refusal("no access_key_id.*AWS_ACCESS_KEY_ID")
        variables = {"ACCESS_KEY_ID": KEY_ID, "SECRET_ACCESS_KEY": SECRET, "SESSION_TOKEN": TOKEN, "REGION": REGION}
        self.node.server_environment |= {f"AWS_{name}": value for name, value in variables.items()}
        self.node.restart()
        self.create_sink()
        self.produce(1)
        self.expect_each_event_once()

    def test_refusals(self):
        """Property: wrong or literal secrets and a store without conditional writes are reported, without any secret. Fails if
        the sink committed to such a store."""
        self.options = self.credentials("wrong")
        self.expect_refusal(r"(?s)^(?!.*FQoG).*SignatureDoesNotMatch")
        self.options = f"{self.endpoint}, access_key_id = 'a'"
        self.expect_refusal("required with access_key_id")
        self.expect_refusal("(?s)^(?!.*hunter2).*secret_access_key", options="secret_access_key = 'hunter2'")
        self.options = self.credentials("secret")
        self.store.has_conditional_writes = False
        self.create_sink()
        self.wait_for_status("failed.*ignores If-None-Match")
        self.assertEqual(list(self.store.objects), [f"{PREFIX}/metadata/.conditional-write-check"])
