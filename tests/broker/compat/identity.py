"""A mock identity provider on loopback. It issues signed tokens for a client ID and secret, and serves the signing keys."""

import base64
import http.server
import json
import os
import ssl
import subprocess
import threading
import time
import urllib.parse

ISSUER, AUDIENCE = "https://identity.example", "kafka"
EXPECTED_CLAIMS = (f"sasl.oauthbearer.expected.issuer={ISSUER}", f"sasl.oauthbearer.expected.audience={AUDIENCE}")
SECRET = "of the client"


def _text(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def _openssl(*words, input=None):
    return subprocess.run(["openssl", *words], input=input, check=True, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL).stdout


def make_keys(path):
    """Creates a signing key next to `path`, and writes its public key to `path` as a key set."""
    _openssl("genpkey", "-algorithm", "RSA", "-pkeyopt", "rsa_keygen_bits:2048", "-out", path + ".pem")
    modulus = bytes.fromhex(_openssl("rsa", "-in", path + ".pem", "-noout", "-modulus").decode().split("=")[1])
    name = _text(os.urandom(6))
    keys = {"keys": [{"kty": "RSA", "kid": name, "use": "sig", "alg": "RS256", "n": _text(modulus), "e": "AQAB"}]}
    with open(path, "w", encoding="utf-8") as file:
        json.dump(keys, file)


def make_token(path, subject, seconds=600, audience=AUDIENCE, issuer=ISSUER, **more_claims):
    """A token signed with the key from make_keys(path)."""
    with open(path, encoding="utf-8") as file:
        name = json.load(file)["keys"][0]["kid"]
    now = int(time.time())
    claims = {"iss": issuer, "aud": audience, "sub": subject, "iat": now, "exp": now + seconds, "scope": "kafka"} | more_claims
    text = ".".join(_text(json.dumps(part).encode()) for part in ({"alg": "RS256", "kid": name, "typ": "JWT"}, claims))
    return f"{text}.{_text(_openssl('dgst', '-sha256', '-sign', path + '.pem', input=text.encode()))}"


class Provider:
    """Serves /token and /keys until closed, over HTTPS if given a `certificate`. The client ID becomes the user."""

    def __init__(self, keys, seconds=600, port=0, certificate=None):
        self.keys, self.seconds, self.given = keys, seconds, 0
        provider = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def log_message(self, *_):
                pass

            def answer(self, status, body):
                data = json.dumps(body).encode()
                self.send_response(status)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(data)))
                self.end_headers()
                self.wfile.write(data)

            def do_GET(self):
                with open(provider.keys, encoding="utf-8") as file:
                    self.answer(200, json.load(file))

            def do_POST(self):
                form = urllib.parse.parse_qs(self.rfile.read(int(self.headers["Content-Length"] or 0)).decode())
                kind, _, word = (self.headers["Authorization"] or "").partition(" ")
                name, _, secret = base64.b64decode(word).decode().partition(":") if kind == "Basic" else ("", "", "")
                if form.get("grant_type") != ["client_credentials"] or urllib.parse.unquote_plus(secret) != SECRET:
                    return self.answer(401, {"error": "invalid_client"})
                provider.given += 1
                token = make_token(provider.keys, name, provider.seconds)
                return self.answer(200, {"access_token": token, "token_type": "Bearer", "expires_in": provider.seconds})

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_port}"
        self.server.handle_error = lambda *_: None  # clients may disconnect
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate)
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True, do_handshake_on_connect=False)
            self.url = f"https://localhost:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.server.shutdown()
        self.server.server_close()
