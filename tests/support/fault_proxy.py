"""A proxy in front of an S3 server on a loopback port, which delays requests or makes them fail."""

import contextlib
import http.client
import http.server
import math
import re
import threading
import time
from dataclasses import dataclass

from .ports import free_ports

PIECE_BYTES = 1 << 20
ERROR_CODES = {403: "AccessDenied", 409: "ConditionalRequestConflict", 500: "InternalError", 503: "SlowDown"}


@dataclass
class Fault:
    pattern: str
    effect: int | str
    count: float
    hits: int = 0


class FaultProxy(http.server.ThreadingHTTPServer):
    """Serves on `port` during a `with` block. `requests` has the "METHOD TARGET" of each request so far."""

    request_queue_size = 128

    def __init__(self, server_port):
        self.port, self.upstream_port = free_ports(1), server_port
        self.get_delay_seconds = 0
        self.requests, self.connections, self.faults = [], 0, []
        self.changed = threading.Condition()
        super().__init__(("127.0.0.1", self.port), Relay)

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.clear()
        self.shutdown()
        self.server_close()

    def inject(self, pattern, effect, count=math.inf):
        """Applies `effect` to the next `count` requests whose "METHOD TARGET" contains `pattern`. Earlier faults go first.

        An effect is a status in ERROR_CODES; "hang", which reads no body until clear() and then disconnects; "lost", which
        forwards the request and disconnects; "truncated", which sends half of the response; or "corrupt", which flips bits of
        the request's body. Returns the Fault.
        """
        fault = Fault(pattern, effect, count)
        self.faults.append(fault)
        return fault

    def clear(self):
        with self.changed:
            self.faults = []
            self.changed.notify_all()

    def process_request(self, *arguments):
        self.connections += 1
        super().process_request(*arguments)

    def effect_on(self, request):
        with self.changed:
            self.requests.append(request)
            for fault in self.faults:
                if fault.hits < fault.count and re.search(fault.pattern, request):
                    fault.hits += 1
                    if fault.effect == "hang":
                        self.changed.wait()
                    return fault.effect
        return None


class Relay(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        self.upstream = http.client.HTTPConnection("127.0.0.1", self.server.upstream_port)
        with contextlib.closing(self.upstream), contextlib.suppress(OSError, http.client.HTTPException):
            super().handle()

    def body_pieces(self, effect=None):
        left = int(self.headers.get("content-length", 0))
        while left:
            piece = self.rfile.read(min(left, PIECE_BYTES))
            if not piece:
                raise ConnectionAbortedError
            left -= len(piece)
            yield bytes([piece[0] ^ 1]) + piece[1:] if effect == "corrupt" else piece

    def forward(self, effect):
        self.upstream.putrequest(self.command, self.path, skip_host=True, skip_accept_encoding=True)
        for name, value in self.headers.items():
            self.upstream.putheader(name, value)
        self.upstream.endheaders(self.body_pieces(effect))
        response = self.upstream.getresponse()
        return response.status, response.getheaders(), response.read()

    def serve(self):
        effect = self.server.effect_on(f"{self.command} {self.path}")
        if effect == "hang":
            raise ConnectionAbortedError
        if self.command == "GET":
            time.sleep(self.server.get_delay_seconds)
        if effect in ERROR_CODES:
            for _ in self.body_pieces():
                pass
            status, headers, body = effect, [], f"<Error><Code>{ERROR_CODES[effect]}</Code></Error>".encode()
        else:
            status, headers, body = self.forward(effect)
        if effect == "lost":
            raise ConnectionAbortedError
        self.send_response_only(status)
        for name, value in headers:
            if name.lower() not in {"content-length", "transfer-encoding"}:
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body[: len(body) // 2] if effect == "truncated" else body)
        self.close_connection |= effect == "truncated"

    do_GET = do_PUT = do_DELETE = serve
