"""A webhook receiver on loopback, and the setup that the tests of alert notifications share."""

import http.server
import json
import threading

from support.node import NodeTest

HOT = "SELECT room, sensor, celsius FROM latest WHERE celsius > 30 KEY (sensor)"


class Receiver(http.server.ThreadingHTTPServer):
    """Records the requests that it accepts. `status` is its response."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), ReceiverSession)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.status = 202
        self.rejected = []
        self.requests = []
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def server_close(self):
        self.shutdown()
        super().server_close()

    def bodies(self, path="/"):
        """The body of each message. A message that was repeated after a crash counts once."""
        return list({headers["Weir-Id"]: body for at, headers, body in self.requests if at == path}.values())


class ReceiverSession(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        status = self.server.status
        (self.server.requests if status < 300 else self.server.rejected).append((self.path, self.headers, body))
        self.send_response(status)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


class AlertTest(NodeTest):
    """A node with the view `latest`, which has the temperature of each sensor."""

    def setUp(self):
        self.receiver = self.enterContext(Receiver())
        self.node = self.start_node()
        self.node.sql("CREATE TABLE temperatures (sensor text PRIMARY KEY, room text, celsius int)")
        self.node.sql("CREATE MATERIALIZED VIEW latest AS SELECT * FROM temperatures")

    def measure(self, celsius, *sensors, room="lab"):
        self.node.sql("INSERT INTO temperatures VALUES " + ", ".join(f"('{sensor}', '{room}', {celsius})" for sensor in sensors))

    def entries(self, kind="firing"):
        return [entry for entry in self.node.request("/api/firings?limit=1000")["firings"] if entry["kind"] == kind]

    def states(self):
        return sorted((entry["row"]["sensor"], entry["state"]) for entry in self.entries())
