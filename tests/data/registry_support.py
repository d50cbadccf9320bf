"""A client of the schema registry, and nodes for its tests."""

import base64
import json
import os
import signal
import subprocess
import tempfile
import urllib.error
import urllib.request
from pathlib import Path

from support import WAIT_SECONDS, NodeTest, free_ports

CONTENT_TYPE = "application/vnd.schemaregistry.v1+json"


def record(*fields, name="Order"):
    """An Avro record. A field is "name" for a required int, or "name?" for one with a default."""
    made = [{"name": field.rstrip("?"), "type": "int", **({"default": 0} if "?" in field else {})} for field in fields]
    return json.dumps({"type": "record", "name": name, "fields": made}, separators=(",", ":"))


class Client:
    def __init__(self, url, login=None, context=None, headers=None):
        self.url = url
        self.headers = {"Content-Type": CONTENT_TYPE, **(headers or {})}
        if login:
            self.headers["Authorization"] = "Basic " + base64.b64encode(login.encode()).decode()
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))

    def __call__(self, line, body=None):
        """Sends "METHOD /path". Returns the JSON of the response, or "error CODE"."""
        method, path = line.split()
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        request = urllib.request.Request(self.url + path, data, self.headers, method=method)
        try:
            with self.opener.open(request, timeout=WAIT_SECONDS) as response:
                assert response.headers["Content-Type"] == CONTENT_TYPE
                return json.load(response)
        except urllib.error.HTTPError as error:
            with error:
                answer = json.load(error)
            assert str(answer["error_code"])[:3] == str(error.code), answer
            self.message = answer["message"]
            return f"error {answer['error_code']}"

    def register(self, subject, schema, **members):
        """Returns the ID, or "error CODE"."""
        answer = self(f"POST /subjects/{subject}/versions", {"schema": schema, **members})
        return answer if isinstance(answer, str) else answer["id"]


class Server:
    """A node with any arguments. It keeps its ports across restarts; the last is weir.registry.listener."""

    def __init__(self, work, arguments, scheme):
        self.work, self.port = work, free_ports(5)
        self.url = f"{scheme}://127.0.0.1:{self.port + 4}"
        self.environment = {**os.environ, "HOME": str(work), "XDG_CONFIG_HOME": str(work), "XDG_STATE_HOME": str(work)}
        self.arguments = ["--port", str(self.port), "--override", f"weir.registry.listener={self.url}", *arguments]
        self.process = None

    def start(self):
        with open(self.work / "log", "w") as log:
            command = [os.environ["WEIR"], "serve", "--data-dir", self.work / "data", *self.arguments]
            self.process = subprocess.Popen(command, stdout=log, stderr=log, env=self.environment)

    def is_ready(self):
        log = (self.work / "log").read_text()
        assert self.process.poll() is None, log
        return " is ready in " in log

    def stop(self, how=signal.SIGKILL):
        self.process.send_signal(how)
        return self.process.wait()

    def command(self, *words, text=""):
        """Runs a weir command as the node's owner."""
        line = [os.environ["WEIR"], *words, "--data-dir", self.work / "data"]
        done = subprocess.run(line, input=text, capture_output=True, text=True, env=self.environment, timeout=WAIT_SECONDS)
        assert done.returncode == 0, done.stderr
        return done.stdout


class RegistryTest(NodeTest):
    def create_server(self, *arguments, scheme="http"):
        work = self.enterContext(tempfile.TemporaryDirectory(prefix="weir-registry-", ignore_cleanup_errors=True))
        return Server(Path(work), ["--override", "transaction.state.log.num.partitions=1", *arguments], scheme)

    def start_server(self, *arguments, scheme="http"):
        return self.run_server(self.create_server(*arguments, scheme=scheme))

    def run_server(self, server):
        server.start()
        self.addCleanup(server.stop)
        self.eventually(server.is_ready, True)
        return server

    def restart(self, server):
        server.stop()
        server.start()
        self.eventually(server.is_ready, True)
