"""Lake sinks against an S3 server in memory, which checks each signature with botocore and can misbehave."""

import hashlib
import http.server
import re
import threading
import urllib.parse

from lake_support import LakeTest
from support.node import IS_LONG
from support.pins import require_pinned

require_pinned("botocore")

KEY_ID, SECRET, TOKEN, REGION = "AKIDWEIR", "wJalr/K7MDENG+bPxRfi=", "FQoG/ZXIv+YXdz==", "eu-central-1"
PREFIX = "a b/é+=&~(1)"
KEYS_PER_PAGE = 3


class Session(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def has_valid_signature(self, path, query, body):
        from botocore.auth import S3SigV4Auth
        from botocore.awsrequest import AWSRequest
        from botocore.credentials import Credentials

        headers = {name: value for name, value in self.headers.items() if name.lower().startswith(("x-amz-", "if-", "host"))}
        url = f"http://{self.headers['host']}{urllib.parse.quote(path, safe='/~')}"
        request = AWSRequest(self.command, url, headers, params=query)
        request.context["timestamp"] = self.headers["x-amz-date"]
        signer = S3SigV4Auth(Credentials(KEY_ID, self.server.secret, TOKEN), "s3", REGION)
        signature = signer.signature(signer.string_to_sign(request, signer.canonical_request(request)), request)
        names = signer.signed_headers(signer.headers_to_sign(request))
        expected = f"AWS4-HMAC-SHA256 Credential={signer.scope(request)}, SignedHeaders={names}, Signature={signature}"
        found = [self.headers[name] for name in ("authorization", "x-amz-security-token", "x-amz-content-sha256")]
        return found == [expected, TOKEN, hashlib.sha256(body).hexdigest()]

    def listing(self, query):
        prefix = query["prefix"]
        names = {prefix + re.match("[^/]*/?", key[len(prefix) :])[0] for key in self.server.objects if key.startswith(prefix)}
        rest = sorted(name for name in names if name > bytes.fromhex(query.get("continuation-token", "+/=")[3:]).decode())
        xml = "<ListBucketResult><EncodingType>url</EncodingType>"
        for name in rest[:KEYS_PER_PAGE]:
            outer, inner = ("CommonPrefixes", "Prefix") if name.endswith("/") else ("Contents", "Key")
            xml += f"<{outer}><{inner}>{urllib.parse.quote_plus(name, safe='/')}</{inner}></{outer}>"
        if len(rest) > KEYS_PER_PAGE:
            token = "+/=" + rest[KEYS_PER_PAGE - 1].encode().hex()
            xml += f"<IsTruncated>true</IsTruncated><NextContinuationToken>{token}</NextContinuationToken>"
        return (xml + "</ListBucketResult>").encode()

    def perform(self):
        """Returns the status and the body, or the error code."""
        server, target = self.server, urllib.parse.urlsplit(self.path)
        path, query = urllib.parse.unquote(target.path), dict(urllib.parse.parse_qsl(target.query, keep_blank_values=True))
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        key = path.removeprefix("/lake/")
        if not self.has_valid_signature(path, query, body):
            return 403, "SignatureDoesNotMatch"
        if self.command == "GET" and query:
            return 200, self.listing(query)
        if self.command == "GET":
            return (200, server.objects[key]) if key in server.objects else (404, "NoSuchKey")
        if self.command == "DELETE":
            if not server.allows_deletes:
                return 403, "AccessDenied"
            server.objects.pop(key, None)
            return 204, b""
        if self.headers["if-none-match"] == "*" and key in server.objects and server.has_conditional_writes:
            return 412, "PreconditionFailed"
        fault = server.faults.pop(next((suffix for suffix in server.faults if key.endswith(suffix)), None), None)
        if fault != "before":
            server.objects[key] = body
        return (500, "InternalError") if fault else (200, b"")

    def respond(self):
        status, body = self.perform()
        if isinstance(body, str):
            body = f"<Error><Code>{body}</Code><Message/><CanonicalRequest>{TOKEN}</CanonicalRequest></Error>".encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = do_DELETE = respond


class S3(LakeTest):
    def setUp(self):
        super().setUp()
        self.store = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Session))
        self.store.objects, self.store.secret, self.store.has_conditional_writes = {}, SECRET, True
        self.store.allows_deletes = True
        self.store.faults = {}  # the next PUT of a key with this suffix fails "before" or "after" it takes effect
        threading.Thread(target=self.store.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(self.store.shutdown)
        self.secrets = self.directory / "secrets"
        self.secrets.write_text(f"secret={SECRET}\ntoken={TOKEN}\nwrong=x\n")
        self.url = f"s3://lake/{PREFIX}"
        self.endpoint = f"endpoint = 'http://127.0.0.1:{self.store.server_port}'"
        self.options = self.credentials("secret")

    def credentials(self, secret):
        references = f"secret_access_key = '${{file:{self.secrets}:{secret}}}', session_token = '${{file:{self.secrets}:token}}'"
        return f"{self.endpoint}, region = '{REGION}', access_key_id = '{KEY_ID}', {references}"

    def expect_each_event_once(self):
        """Reads data/ as plain Parquet, so files of failed commits must be gone too."""
        import pyarrow.parquet

        def stored():
            objects = dict(self.store.objects)
            files = [pyarrow.BufferReader(body) for key, body in objects.items() if key.endswith(".parquet")]
            version = objects.get(f"{PREFIX}/metadata/version-hint.text", b"").decode()
            metadata = objects.get(f"{PREFIX}/metadata/v{version}.metadata.json", b"")
            numbers = sorted(n for file in files for n in pyarrow.parquet.read_table(file)["n"].to_pylist())
            return numbers, re.findall(rb'"total-records":"(\d+)"', metadata)[-1:]

        self.eventually(stored, (list(range(self.produced)), [str(self.produced).encode()]))

    def test_failed_requests(self):
        """Property: every request has botocore's signature, and a request that fails before or after it takes effect causes no
        duplicate. Fails for a wrong canonical request, or if a commit with an unknown outcome were repeated."""
        self.create_sink()
        self.produce(1)
        self.expect_each_event_once()
        faults = [(".json", "after"), (".json", "before"), (".parquet", "after"), (".text", "before")]
        for suffix, moment in faults if IS_LONG else faults[:1]:
            self.store.faults[suffix] = moment
            self.produce(2)
            self.expect_each_event_once()
            self.assertEqual(self.store.faults, {})
        self.wait_for_status("running.*InternalError")

    def test_failed_cleanup(self):
        """Property: a file that cannot be deleted causes a warning until a later commit deletes it. Fails if it stayed."""

        def warnings():
            return ["AccessDenied" in warning for warning in self.node.objects()["out"]["connector"]["warnings"]]

        self.store.allows_deletes = False
        self.store.faults[".parquet"] = "after"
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
