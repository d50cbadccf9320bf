"""An S3 server in memory, which checks each signature with botocore and can misbehave, and stubs of other HTTP services."""

import base64
import calendar
import hashlib
import http.client
import http.server
import re
import threading
import time
import urllib.parse

from lake_support import LakeTest
from support.pins import require_pinned

require_pinned("botocore")

KEY_ID, SECRET, TOKEN, REGION = "AKIDWEIR", "wJalr/K7MDENG+bPxRfi=", "FQoG/ZXIv+YXdz==", "eu-central-1"
PREFIX = "a b/é+=&~(1)"
KEYS_PER_PAGE = 3


def serve_on_loopback(test, handler):
    server = test.enterContext(http.server.HTTPServer(("127.0.0.1", 0), handler))
    server.url = f"http://127.0.0.1:{server.server_port}"
    threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
    test.addCleanup(server.shutdown)
    return server


def start_stub(test, respond):
    """Returns the URL of a server for which respond(request, body) returns the status and the body."""

    class Stub(Handler):
        def respond(self, body):
            return respond(self, body)

    return serve_on_loopback(test, Stub).url


def forward(url, request, body):
    connection = http.client.HTTPConnection(url.removeprefix("http://"))
    try:
        connection.request(request.command, request.path, body, {"Content-Type": request.headers.get_content_type()})
        response = connection.getresponse()
        return response.status, response.read()
    finally:
        connection.close()


def expected_authorization(received, url, credentials, service, query=None):
    from botocore.auth import S3SigV4Auth, SigV4Auth
    from botocore.awsrequest import AWSRequest
    from botocore.credentials import Credentials

    headers = {name: value for name, value in received.headers.items() if name.lower() not in {"authorization", "content-length"}}
    request = AWSRequest(received.command, url, headers, params=query)
    request.context["timestamp"] = received.headers["x-amz-date"]
    signer = (S3SigV4Auth if service == "s3" else SigV4Auth)(Credentials(*credentials), service, REGION)
    signature = signer.signature(signer.string_to_sign(request, signer.canonical_request(request)), request)
    names = signer.signed_headers(signer.headers_to_sign(request))
    return f"AWS4-HMAC-SHA256 Credential={signer.scope(request)}, SignedHeaders={names}, Signature={signature}"


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def serve(self):
        """Without a status, the connection is closed."""
        status, body = self.respond(self.rfile.read(int(self.headers.get("content-length", 0))))
        body = body.encode() if isinstance(body, str) else body
        if status:
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    do_GET = do_PUT = do_POST = do_DELETE = serve


class Session(Handler):
    def date_time_string(self, timestamp=None):
        return super().date_time_string(time.time() + self.server.clock_skew)

    def has_valid_signature(self, path, query, body):
        url = f"http://{self.headers['host']}{urllib.parse.quote(path, safe='/~')}"
        expected = expected_authorization(self, url, (KEY_ID, self.server.secret, self.server.token), "s3", query)
        return [self.headers["authorization"], self.headers["x-amz-content-sha256"]] == [
            expected,
            hashlib.sha256(body).hexdigest(),
        ]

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

    def perform(self, body):
        """Returns the status and the body, or the error code."""
        server, target = self.server, urllib.parse.urlsplit(self.path)
        path, query = urllib.parse.unquote(target.path), dict(urllib.parse.parse_qsl(target.query, keep_blank_values=True))
        key = path.removeprefix(server.root)
        if self.headers["x-amz-security-token"] != server.token:
            return 403, "InvalidAccessKeyId"  # MinIO's response to an expired session
        if not self.has_valid_signature(path, query, body):
            return 403, "SignatureDoesNotMatch"
        signed_at = calendar.timegm(time.strptime(self.headers["x-amz-date"], "%Y%m%dT%H%M%SZ"))
        if abs(time.time() + server.clock_skew - signed_at) > 900:
            return 403, "RequestTimeTooSkewed"
        if self.command == "PUT" and self.headers["content-md5"] != base64.b64encode(hashlib.md5(body).digest()).decode():
            return 400, "InvalidRequest"  # as with Object Lock
        faults = next((faults for pattern, faults in server.faults.items() if re.search(pattern, f"{self.command} {path}")), [])
        fault = faults.pop(0) if faults else None
        if fault == "overtaken":
            server.objects[key] = b"of another writer"
        if fault in {"before", "overtaken", "throttled"}:
            return (503, "SlowDown") if fault == "throttled" else (500, "InternalError")
        if fault in {"archived", "unsupported"}:
            return (403, "InvalidObjectState") if fault == "archived" else (405, "MethodNotAllowed")
        response = self.apply(key, query, body)
        return {"after": (500, "InternalError"), "closed": (None, b"")}.get(fault, response)

    def apply(self, key, query, body):
        server = self.server
        if self.headers["range"] and key in server.objects:
            first, last = map(int, re.findall(r"\d+", self.headers["range"]))
            return 206, server.objects[key][first : last + 1]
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
        encryption = "x-amz-server-side-encryption"
        server.encryptions.add((self.headers[encryption], self.headers[f"{encryption}-aws-kms-key-id"]))
        server.objects[key] = body
        return 200, b""

    def respond(self, body):
        status, body = self.perform(body)
        if isinstance(body, str):
            body = f"<Error><Code>{body}</Code><Message/><CanonicalRequest>{TOKEN}</CanonicalRequest></Error>".encode()
        return status, body


def initialize_store(server):
    """Gives the server of a Session an empty bucket without faults."""
    server.root, server.key_id, server.token, server.encryptions = "/lake/", KEY_ID, TOKEN, set()
    server.objects, server.secret, server.has_conditional_writes = {}, SECRET, True
    server.allows_deletes, server.clock_skew = True, 0
    server.faults = {}  # for a pattern of "METHOD PATH", how its next requests fail


class MemoryStoreTest(LakeTest):
    def setUp(self):
        super().setUp()
        self.store = serve_on_loopback(self, Session)
        initialize_store(self.store)
        self.secrets = self.directory / "secrets"
        self.secrets.write_text(f"secret={SECRET}\ntoken={TOKEN}\nwrong=x\n")
        self.url = f"s3://lake/{PREFIX}"
        self.endpoint = f"endpoint = '{self.store.url}'"
        self.address = f"{self.endpoint}, region = '{REGION}'"
        self.options = self.credentials("secret")

    def credentials(self, secret):
        references = f"secret_access_key = '${{file:{self.secrets}:{secret}}}', session_token = '${{file:{self.secrets}:token}}'"
        return f"{self.address}, access_key_id = '{KEY_ID}', {references}"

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

    def write_event(self):
        self.produce(1)
        self.expect_each_event_once()
