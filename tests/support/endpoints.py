"""The listener of endpoints: its options, tokens from PyJWT, and clients for calls and streams."""

import http.client
import json
import socket
import time
from pathlib import Path

from .pins import require_pinned
from .ports import free_ports
from .waiting import WAIT_SECONDS, eventually

require_pinned("pyjwt")

import jwt  # noqa: E402
from cryptography.hazmat.primitives.asymmetric import ec  # noqa: E402

ISSUER, AUDIENCE, ORIGIN = "https://login.shop.example/", "shop", "https://shop.example"


class Issuer:
    """Writes its public key to a file in `directory`."""

    def __init__(self, directory, name="keys"):
        self.key, self.path = ec.generate_private_key(ec.SECP256R1()), Path(directory, f"{name}.json")
        self.path.write_text(json.dumps({"keys": [jwt.algorithms.ECAlgorithm.to_jwk(self.key.public_key(), as_dict=True)]}))

    def token(self, subject, seconds=3600, **claims):
        standard = {"iss": ISSUER, "aud": AUDIENCE, "sub": str(subject), "exp": time.time() + seconds}
        return jwt.encode(standard | claims, jwt.Key.load(self.key, "ES256"), "ES256")


class Listener:
    """Adds the listener to a node that has not been started."""

    def __init__(self, node, issuer=None):
        self.port, self.issuer = free_ports(1), issuer or Issuer(node.work)
        node.overrides += [
            f"weir.endpoints.listener=127.0.0.1:{self.port}",
            f"weir.endpoints.allowed.origins={ORIGIN}",
            f"weir.endpoints.token.issuer={ISSUER}",
            f"weir.endpoints.token.audience={AUDIENCE}",
            f"weir.endpoints.token.jwks.url=file:{self.issuer.path}",
        ]

    def wait_until_ready(self):
        eventually(lambda: self.call("/openapi.json")[0], 200, ignoring=OSError)

    def authorization(self, user):
        return {} if user is None else {"Authorization": f"Bearer {self.issuer.token(user)}"}

    def exchange(self, path, body=None, user=None, headers=None, method=None):
        """The response and its body. A dict is sent as JSON."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=WAIT_SECONDS)
        try:
            sent = json.dumps(body) if isinstance(body, dict) else body
            method = method or ("GET" if body is None else "POST")
            connection.request(method, path, sent, self.authorization(user) | (headers or {}))
            response = connection.getresponse()
            return response, response.read()
        finally:
            connection.close()

    def call(self, *arguments, **options):
        """The status and the JSON of the response."""
        response, body = self.exchange(*arguments, **options)
        return response.status, json.loads(body)

    def stream(self, path, user=None, headers=None):
        return Stream(self.port, path, self.authorization(user) | (headers or {}))


class Stream:
    """Server-sent events over HTTP/1.0, which has no chunks. `results` and `end` are what receive() has seen."""

    def __init__(self, port, path, headers):
        self.socket = socket.create_connection(("127.0.0.1", port), WAIT_SECONDS)
        lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        self.socket.sendall(f"GET {path} HTTP/1.0\r\nAccept: text/event-stream\r\n{lines}\r\n".encode())
        self.text, self.head, self.results, self.end, self.is_closed = b"", None, [], None, False

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()

    def receive(self):
        """Waits for some bytes."""
        try:
            received = self.socket.recv(1 << 20)
        except ConnectionResetError:
            received = b""
        self.text += received
        self.is_closed = not received
        if self.head is None and b"\r\n\r\n" in self.text:
            self.head, self.text = self.text.split(b"\r\n\r\n", 1)
        *events, self.text = self.text.split(b"\n\n")
        for event in events:
            if event.startswith(b"data: "):
                self.results.append(json.loads(event[6:]))
            elif event.startswith(b"event: end\ndata: "):
                self.end = json.loads(event[17:])["error"]

    def wait_for(self, result):
        """Returns when `result` is the latest."""
        deadline = time.monotonic() + WAIT_SECONDS
        while self.results[-1:] != [result]:
            assert not self.is_closed and time.monotonic() < deadline, (result, self.head, self.results[-1:], self.end)
            self.receive()

    def wait_for_end(self):
        deadline = time.monotonic() + WAIT_SECONDS
        while not self.is_closed:
            assert time.monotonic() < deadline, self.results[-1:]
            self.receive()
        return self.end
