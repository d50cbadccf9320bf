"""A receiver of HTTP sinks on loopback, which applies each Idempotency-Key once."""

import http.server
import json
import ssl
import threading
import time


class HttpTarget(http.server.ThreadingHTTPServer):
    """`respond(items)` returns a status and headers, or None to accept. With the status 0, it accepts and sends no response."""

    def __init__(self, certificate=None, key=None):
        super().__init__(("127.0.0.1", 0), Session)
        self.url = f"{'https' if certificate else 'http'}://127.0.0.1:{self.server_port}"
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate, key)
            self.socket = context.wrap_socket(self.socket, server_side=True)
        self.respond = lambda items: None
        self.requests = []  # (time, port of the client, headers, items, status)
        self.accepted = {}  # the items of each key
        self.reused_keys = []  # for other items
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def server_close(self):
        self.shutdown()
        super().server_close()

    def items(self):
        assert not self.reused_keys, self.reused_keys
        return [item for items in list(self.accepted.values()) for item in items]


class Session(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        is_array = self.headers["Content-Type"] == "application/json"
        items = json.loads(body) if is_array else [json.loads(line) for line in body.splitlines()]
        status, headers = self.server.respond(items) or (204, {})
        self.server.requests.append((time.monotonic(), self.client_address[1], self.headers, items, status))
        key = self.headers["Idempotency-Key"]
        if status < 300 and self.server.accepted.setdefault(key, items) != items:
            self.server.reused_keys.append(key)
        self.close_connection = status == 0
        if status:
            self.send_response(status)
            for name, value in {"Content-Length": "0", **headers}.items():
                self.send_header(name, value)
            self.end_headers()

    def log_message(self, *_):
        pass
