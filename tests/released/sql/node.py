"""A node and a mail server for the upgrade test, and the node's state as its clients see it."""

import email
import json
import os
import random
import socket
import socketserver
import subprocess
import threading
import time
import urllib.error
import urllib.request

START_SECONDS = 60
# Nothing may expire, however long ago the archives were written.
NO_EXPIRY = ["log.retention.ms=-1", "offsets.retention.minutes=2147483647", f"log.cleaner.min.compaction.lag.ms={2**62}"]


class Failure(Exception):
    pass


class MailSession(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b"220 test\r\n")
        for line in self.rfile:
            verb = line[:4].upper()
            if verb == b"RCPT" and self.server.defers:
                self.wfile.write(b"451 try again later\r\n")
            elif verb == b"DATA":
                self.wfile.write(b"354 continue\r\n")
                self.server.messages.append(email.message_from_bytes(self.read_data()))
                self.wfile.write(b"250 accepted\r\n")
            else:
                self.wfile.write(b"221 bye\r\n" if verb == b"QUIT" else b"250 ok\r\n")

    def read_data(self):
        lines = []
        while (line := self.rfile.readline()) not in (b".\r\n", b""):
            lines.append(line)
        return b"".join(lines)


class MailServer(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self):
        super().__init__(("127.0.0.1", 0), MailSession)
        self.defers = False
        self.messages = []
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()  # shutdown() waits for the next poll

    def server_close(self):
        self.shutdown()  # the thread would keep polling the descriptor, and so hold open the next socket that reuses it
        super().server_close()


PORT_CLAIMS = []


def free_ports(count):
    """The first of `count` consecutive free ports, below those that the kernel assigns.

    A node binds its ports later, and releases them during a restart. An abstract Unix socket for each port therefore keeps this
    and other test processes from choosing it again.
    """
    while True:
        first = random.randrange(20000, 32000)
        try:
            for port in range(first, first + count):
                PORT_CLAIMS.append(socket.socket(socket.AF_UNIX))
                PORT_CLAIMS[-1].bind(f"\0weir-test-port-{port}")
                socket.create_server(("127.0.0.1", port)).close()
        except OSError:
            continue
        return first


def pack(archive, folder, *names):
    """Omits weir-spare, which only reserves disk space with random bytes."""
    subprocess.run(["tar", "-C", folder, "--exclude=weir-spare", "-czf", archive, *names], check=True)


class Node:
    def __init__(self, weir, work, overrides=(), environment=None):
        self.weir, self.work, self.overrides = weir, work, overrides
        self.environment = {**os.environ, "HOME": str(work), "XDG_CONFIG_HOME": str(work), "XDG_STATE_HOME": str(work)}
        self.server_environment = {**self.environment, **(environment or {})}
        self.mail = MailServer()
        self.process = None
        self.port = 0

    @property
    def url(self):
        return f"http://127.0.0.1:{self.port + 2}"

    def start(self, *options):
        self.port = free_ports(4)
        overrides = [
            *NO_EXPIRY,
            *self.overrides,
            f"weir.http.listener=127.0.0.1:{self.port + 2}",
            f"weir.postgres.listener=127.0.0.1:{self.port + 3}",
            f"weir.smtp.url=smtp://127.0.0.1:{self.mail.server_address[1]}",
            "weir.smtp.from=weir@shop.example",
        ]
        command = [self.weir, "serve", "--data-dir", self.work / "data", "--port", str(self.port), *options]
        command += [word for override in overrides for word in ("--override", override)]
        with open(self.work / "log", "a") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log, env=self.server_environment)
        deadline = time.monotonic() + START_SECONDS
        while True:
            try:
                self.request("/views")
                return
            except (OSError, Failure) as error:
                if self.process.poll() is not None or time.monotonic() > deadline:
                    raise Failure(f"the node failed to start: {error}\n{(self.work / 'log').read_text()[-1000:]}") from error
                time.sleep(0.1)

    def stop(self, signal):
        """Returns the exit status."""
        if self.process is None:
            return 0
        process, self.process = self.process, None
        process.send_signal(signal)
        return process.wait()

    def request(self, path, body=None):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(self.url + path, body and body.encode(), timeout=START_SECONDS) as response:
                # Numbers stay as they were written: 1.50 is not 1.5.
                return json.load(response, parse_float=str)
        except urllib.error.HTTPError as error:
            raise Failure(f"{path}: {error.code} {error.read().decode().strip()}") from error

    def command(self, *words):
        """Runs a weir command that must succeed, and returns its standard output."""
        return self.run(*words).stdout

    def run(self, *words):
        address = ["--url", self.url] if words[0] == "sql" else ["--bootstrap-server", f"127.0.0.1:{self.port}"]
        done = subprocess.run(
            [self.weir, *words, *address], stdin=subprocess.DEVNULL, capture_output=True, text=True, env=self.environment
        )
        if done.returncode != 0:
            raise Failure(f"weir {' '.join(map(str, words))}: {done.stderr.strip()}")
        return done

    def sql(self, text):
        return self.request("/sql", text)["results"][-1]

    def produce(self, topic, records):
        self.request(f"/topics/{topic}?envelope=true", "\n".join(map(json.dumps, records)))

    def objects(self):
        return {entry["name"]: entry for entry in self.request("/views")["objects"]}

    def rows(self, view):
        return sorted(json.dumps(row, ensure_ascii=False) for row in self.sql(f"SELECT * FROM {view}")["rows"])

    def firings(self, alert):
        fields = ("id", "state", "row", "appeared", "due")
        firings = self.request(f"/api/firings?alert={alert}")["firings"]
        return sorted(json.dumps([firing[field] for field in fields]) for firing in firings)

    def sink_records(self, topic):
        """(key, value) of the committed records; the value of a tombstone is None."""
        lines = self.command("consume", topic, "--read-committed", "--json").splitlines()
        return [(record["key"], record["value"]) for record in map(json.loads, lines)]

    def sink_rows(self, topic):
        """Every record without a key, so that duplicates are visible, and the latest value of each key."""
        records = self.sink_records(topic)
        newest = {json.dumps(key): value for key, value in records if key is not None}
        rows = [json.dumps(value, ensure_ascii=False) for key, value in records if key is None]
        return sorted(rows + [f"{key} {json.dumps(value, ensure_ascii=False)}" for key, value in newest.items() if value])

    def mails(self):
        return sorted(f"{mail['Message-ID']} {mail['To']} {mail['Subject']}" for mail in self.mail.messages)
