"""The credential providers of lake sinks. Every provider's endpoint is a loopback server of the test."""

import base64
import datetime
import json
import subprocess
import time
import urllib.parse

from lake_support import KEY_ID, SECRET, MinioTest
from s3_support import MemoryStoreTest, forward, start_stub
from support.node import IS_LONG

ROLE = "arn:aws:iam::123456789012:role/lake+writer"
ALLOWED = "weir.connectors.credentials=web_identity,container,instance"


def use_providers(node, url, token_file, **variables):
    node.server_environment |= variables | {
        "AWS_ENDPOINT_URL_STS": url,
        "AWS_WEB_IDENTITY_TOKEN_FILE": str(token_file),
        "AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{url}/container",
        "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": str(token_file),
        "AWS_EC2_METADATA_SERVICE_ENDPOINT": url,
        "AWS_EC2_METADATA_DISABLED": "false",
    }
    node.restart()


def replace_token(path, token):
    """Replaces a symbolic link, as Kubernetes does."""
    target = path.with_suffix(f".{time.monotonic_ns()}")
    target.write_text(token + "\n")
    path.with_suffix(".new").symlink_to(target)
    path.with_suffix(".new").replace(path)


class Providers(MemoryStoreTest):
    overrides = (ALLOWED,)

    def setUp(self):
        super().setUp()
        self.lifetime, self.requests, self.is_down = 3600, 0, False
        self.rotate("a+b/c=")
        use_providers(self.node, start_stub(self, self.provide), self.directory / "token", AWS_ROLE_ARN=ROLE)
        self.options = self.address

    def rotate(self, token):
        self.token = token
        replace_token(self.directory / "token", token)

    def provide(self, request, body):
        self.requests += 1
        if self.is_down:
            return 500, ""
        zone = datetime.timezone(datetime.timedelta(hours=2))
        expiration = datetime.datetime.fromtimestamp(time.time() + self.lifetime, zone).isoformat()
        issued = {"AccessKeyId": self.store.key_id, "SecretAccessKey": self.store.secret, "Expiration": expiration}
        as_json = json.dumps(issued | {"Token": self.store.token})
        as_xml = "".join(f"<{name}>{value}</{name}>" for name, value in (issued | {"SessionToken": self.store.token}).items())
        form = dict(urllib.parse.parse_qsl(body.decode()))
        has_session = request.headers["X-aws-ec2-metadata-token"] == "session"
        roles = "GET /latest/meta-data/iam/security-credentials/"
        is_valid, response = {
            "POST /": ((form.get("RoleArn"), form.get("WebIdentityToken")) == (ROLE, self.token), as_xml),
            "GET /container": (request.headers["Authorization"] == self.token, as_json),
            "PUT /latest/api/token": (request.headers["X-aws-ec2-metadata-token-ttl-seconds"], "session"),
            roles: (has_session, "lake+writer"),
            roles + "lake+writer": (has_session, as_json),
        }[f"{request.command} {request.path}"]
        return (200, response) if is_valid else (403, "<Error><Code>AccessDenied</Code></Error>")

    def test_each_provider(self):
        """Property: credentials are fetched once, and again with the current token when the store rejects them. Fails if the
        token file were read only once, or the rejection reached the sink."""
        for provider in ("web_identity", "container", "instance"):
            self.create_sink(options=f"credentials = '{provider}'")
            self.write_event()
            requests = self.requests
            self.write_event()
            self.assertEqual(self.requests, requests)
            self.rotate(provider)
            self.store.token = provider
            self.write_event()
            self.expect_no_errors()
            self.node.sql("DROP SINK out")

    def test_renewal_and_outage(self):
        """Property: credentials are renewed without a rejection, and a sink outlasts an outage of STS. Fails if it stopped."""
        self.lifetime = 2
        self.create_sink(options="credentials = 'web_identity'")
        self.write_event()
        requests = self.requests
        time.sleep(self.lifetime / 2)
        self.write_event()
        self.assertGreater(self.requests, requests)
        self.is_down, self.store.token = True, "next"
        self.produce(1)
        self.wait_for_status("retrying.*cannot get credentials from 127.0.0.1")
        self.is_down, self.lifetime = False, 3600
        self.expect_each_event_once()

    def test_refusals(self):
        """Property: a provider is used only if the statement names it and the node allows it. Fails if one were contacted."""
        self.token = "another"
        self.expect_refusal("AccessDenied", options="credentials = 'web_identity'")
        self.requests = 0
        self.expect_refusal("add static to weir.connectors.credentials")
        self.expect_refusal("cannot be combined", options="credentials = 'instance', access_key_id = 'a'")
        self.node.overrides.remove(ALLOWED)
        self.node.restart()
        self.expect_refusal("add instance to weir.connectors.credentials", options="credentials = 'instance'")
        self.expect_refusal("no access_key_id")
        self.assertEqual(self.requests, 0)


def base64url(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def openssl(*arguments, data=None):
    return subprocess.run(["openssl", *arguments], input=data, check=True, capture_output=True).stdout


class MinioSts(MinioTest):
    """MinIO issues credentials that expire with the token of a stub identity provider."""

    overrides = (ALLOWED,)

    def setUp(self):
        super().setUp()
        self.key = self.directory / "key.pem"
        openssl("genrsa", "-out", self.key, "2048")
        self.issuer = start_stub(self, self.describe_issuer)
        self.start_minio(IDENTITY_OPENID_CONFIG_URL=f"{self.issuer}/config", IDENTITY_OPENID_CLIENT_ID="weir")
        self.endpoint = f"http://127.0.0.1:{self.port}"
        self.is_down, self.expirations = False, set()
        use_providers(self.node, start_stub(self, self.relay_sts), self.directory / "token")
        self.url = "s3://lake/events"
        self.options = f"endpoint = '{self.endpoint}', credentials = 'web_identity'"
        properties = {"endpoint": self.endpoint, "region": "us-east-1", "access-key-id": KEY_ID, "secret-access-key": SECRET}
        self.reader_properties = {f"s3.{name}": value for name, value in properties.items()}

    def describe_issuer(self, request, _):
        if request.path == "/config":
            return 200, json.dumps({"issuer": self.issuer, "jwks_uri": f"{self.issuer}/keys"})
        modulus = bytes.fromhex(openssl("rsa", "-in", self.key, "-noout", "-modulus").decode().partition("=")[2])
        return 200, json.dumps({"keys": [{"kty": "RSA", "alg": "RS256", "kid": "k", "n": base64url(modulus), "e": "AQAB"}]})

    def relay_sts(self, request, body):
        status, response = (500, b"") if self.is_down else forward(self.endpoint, request, body)
        if status == 200:
            self.expirations.add(datetime.datetime.fromisoformat(response.decode().split("Expiration>")[1][:-2]).timestamp())
        return status, response

    def issue_token(self, seconds):
        claims = {"iss": self.issuer, "sub": "node", "aud": "weir", "policy": "readwrite", "exp": int(time.time()) + seconds}
        signed = ".".join(base64url(json.dumps(part).encode()) for part in ({"alg": "RS256", "kid": "k"}, claims))
        signature = openssl("dgst", "-sha256", "-sign", self.key, data=signed.encode())
        replace_token(self.directory / "token", f"{signed}.{base64url(signature)}")

    def test_expired_token(self):
        """Property: a sink waits for a valid token, which a real STS then accepts. Fails if it stopped."""
        self.issue_token(-3600)
        self.produce(1)
        self.create_sink()
        self.wait_for_status("retrying.*cannot get credentials")
        self.issue_token(3600)
        self.expect_each_event_once()

    if IS_LONG:

        def test_ten_expiries(self):
            """Property: a sink has no error while its credentials expire ten times and a renewal fails, and recovers from an
            outage of STS that outlasts them. Fails if it dropped valid credentials, or kept expired ones."""

            def write():
                self.issue_token(15)
                self.produce(1)
                self.wait_for_rows(self.produced)
                time.sleep(0.5)

            self.issue_token(15)
            self.create_sink()
            while (expiries := sum(expiration < time.time() for expiration in set(self.expirations))) < 10:
                self.is_down = expiries >= 3 and "cannot renew credentials" not in self.node.log
                write()
            self.expect_no_errors()
            self.is_down = True
            time.sleep(15)
            self.produce(1)
            self.wait_for_status("retrying.*cannot get credentials")
            self.issue_token(3600)
            self.is_down = False
            self.expect_each_event_once()
