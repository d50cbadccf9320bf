"""Outbound HTTP with Tinyproxy, MinIO and a second node as the schema registry, all on loopback ports."""

import base64
import contextlib
import re
import select
import socket
import socketserver
import subprocess
import threading

from broker.compat import identity
from lake_support import MinioTest
from registry_support import Client, record
from sql.streaming.alert_receiver import Receiver
from support.certificates import make_certificate
from support.http_target import HttpTarget
from support.node import SqlRunner
from support.ports import free_ports
from support.waiting import WAIT_SECONDS, Failure

PASSWORD = "hunter2"


class CountingRelay(socketserver.ThreadingTCPServer):
    """Counts the connections and the plain HTTP requests that it relays to `port`."""

    daemon_threads = True

    def __init__(self, port):
        super().__init__(("127.0.0.1", 0), RelaySession)
        self.target, self.connections, self.requests = port, 0, 0
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def server_close(self):
        self.shutdown()
        super().server_close()


class RelaySession(socketserver.BaseRequestHandler):
    def handle(self):
        self.server.connections += 1
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.server.target)) as target:
            other = {self.request: target, target: self.request}
            while data := (source := select.select(list(other), [], [])[0][0]).recv(1 << 16):
                self.server.requests += data.count(b" HTTP/1.1\r\n")
                other[source].sendall(data)


class Proxy(MinioTest):
    def setUp(self):
        super().setUp()
        port = free_ports(1)
        config = self.directory / "tinyproxy.conf"
        config.write_text(f"Port {port}\nListen 127.0.0.1\nLogLevel Connect\nBasicAuth weir {PASSWORD}\n")
        self.proxy = self.start_program(["tinyproxy", "-d", "-c", config], port)
        self.proxy_url = f"http://weir:{PASSWORD}@127.0.0.1:{port}"
        self.proxy_options = [f"weir.outbound.proxy.url={self.proxy_url}", "weir.outbound.proxy.exclude="]
        self.receiver = self.enterContext(Receiver())
        self.url = "s3://lake/events"

    def use_proxy(self, *overrides):
        self.node.overrides = [*self.proxy_options, *overrides]
        self.node.restart()

    def proxied(self):
        """The method and the target of each request that the proxy has received."""
        return re.findall(r"Request \(file descriptor \d+\): (\S+ \S+)", self.proxy.log)

    def notify(self, url, node=None):
        return "\n".join((node or self.node).query(f"TEST ALERT a AS SELECT n FROM events NOTIFY webhook(url => '{url}')"))

    def write_table(self, endpoint, options=""):
        self.options = f"endpoint = '{endpoint}', {self.credentials}"
        self.create_sink(options=options)
        for version in range(2, 7):
            self.produce(1)
            self.eventually((self.directory / f"objects/lake/events/metadata/v{version}.metadata.json").exists)

    def start_registry(self):
        port = free_ports(1)
        self.start_node("transaction.state.log.num.partitions=1", f"weir.registry.listener=127.0.0.1:{port}")
        for count in range(5):
            Client(f"http://127.0.0.1:{port}").register("events-value", record("a", *(f"b{i}?" for i in range(count))))
        return port

    def read_schema(self, url, name="typed"):
        self.node.query(f"CREATE SOURCE {name} WITH (topic = 'events', format = 'registry', registry_url = '{url}')")

    def test_connections_are_reused(self):
        """Property: requests share connections, and proxy variables are ignored. Fails if each request opens a connection."""
        self.node.server_environment |= dict.fromkeys(("http_proxy", "HTTP_PROXY", "all_proxy"), self.proxy_url)
        self.node.server_environment |= {"no_proxy": "", "NO_PROXY": ""}
        self.use_proxy("weir.outbound.proxy.url=")
        self.start_minio()
        store, registry = (self.enterContext(CountingRelay(port)) for port in (self.port, self.start_registry()))
        self.write_table(store.url)
        for number in range(5):
            self.read_schema(registry.url, f"typed{number}")
        self.assertIn("|sent|", self.notify(self.receiver.url))
        self.assertEqual(self.proxied(), [])
        for name, relay in {"S3": store, "registry": registry}.items():
            print(f"{name}: {relay.requests} requests on {relay.connections} connections")
        self.assertNotIn("is retrying: PUT", self.node.log)
        self.assertLess(store.connections, store.requests / 2)
        self.assertLess(registry.connections, registry.requests)

    def test_http(self):
        """Property: S3, registries and webhooks use the proxy. Fails if $no_proxy applies, or the password is disclosed."""
        self.node.server_environment["no_proxy"] = "*"
        self.use_proxy()
        self.start_minio()
        store, registry = (f"http://127.0.0.1:{port}" for port in (self.port, self.start_registry()))
        self.write_table(store)
        self.read_schema(registry)
        self.assertIn("|sent|", self.notify(self.receiver.url))
        self.assertIn(f"PUT {store}/lake/events/metadata/v6.metadata.json", self.proxied())
        self.assertIn(f"GET {registry}/subjects/events-value/versions/latest", self.proxied())
        self.assertIn(f"POST {self.receiver.url}/", self.proxied())
        self.assertNotIn("is retrying: PUT", self.node.log)
        described = self.node.command("config", "get", "broker", "1")
        self.assertRegex(described, r"weir.outbound.proxy.url +\(hidden\)")
        for secret in (PASSWORD, base64.b64encode(f"weir:{PASSWORD}".encode()).decode()):
            self.assertNotIn(secret, described + self.node.log + str(self.receiver.requests[0][1]))

    def test_https(self):
        """Property: https uses a tunnel, and verifies the server. Fails if a rejected login is not explained or not retried."""
        certificate = self.make_certificate()
        self.start_minio()
        self.use_proxy()
        endpoint = f"https://127.0.0.1:{self.port}"
        self.assertIn("certificate", self.notify(endpoint))
        self.write_table(endpoint, f"ca_file = '{certificate}'")
        self.assertEqual(set(self.proxied()), {f"CONNECT 127.0.0.1:{self.port}"})
        self.use_proxy(f"weir.outbound.proxy.url=http://127.0.0.1:{self.proxy.port}")
        self.wait_for_status("retrying.*407; check the user")
        for url in (endpoint, self.receiver.url):
            self.assertIn("407; check the user", self.notify(url))
        self.use_proxy(f"weir.outbound.proxy.url=http://weir:wrong@127.0.0.1:{self.proxy.port}")
        self.assertIn("; check the user", self.notify(self.receiver.url))

    def test_http_sinks(self):
        """Property: HTTP sinks use the proxy, and retry if it rejects their login. Fails if a target gets its password."""
        certificate, key = make_certificate(self.directory, "target", "IP:127.0.0.1")
        plain, secure = self.enterContext(HttpTarget()), self.enterContext(HttpTarget(certificate, key))
        self.use_proxy(f"weir.outbound.proxy.url=http://127.0.0.1:{self.proxy.port}")
        self.node.query("CREATE TABLE t (n int); INSERT INTO t VALUES (1)")
        for name, target, options in (("plain", plain, ""), ("secure", secure, f", ca_file = '{certificate}'")):
            self.node.query(f"CREATE SINK {name} FROM t WITH (connector = 'http', url = '{target.url}/in'{options})")
            self.eventually(lambda name=name: self.node.objects()[name]["connector"]["state"], "retrying")
        # For the plain request, Tinyproxy resets the connection after its response, because it has not read the body.
        self.assertIn("407; check the user", self.node.objects()["secure"]["connector"]["last_error"])
        self.assertEqual(plain.requests + secure.requests, [])
        self.use_proxy()
        for target in (plain, secure):
            self.eventually(target.items, [{"n": 1}])
            self.assertNotIn("Proxy-Authorization", target.requests[0][2])
        self.assertEqual(set(self.proxied()), {f"POST {plain.url}/in", f"CONNECT 127.0.0.1:{secure.server_port}"})

    def test_rules_and_exclusions(self):
        """Property: the rules apply to the destination, not to the proxy. Fails if it sees a denied or an excluded request."""
        allowed = self.enterContext(Receiver())
        self.use_proxy(f"weir.outbound.allow=127.0.0.1:{allowed.server_port}", "weir.outbound.proxy.exclude=localhost")
        self.assertIn("add loopback to weir.outbound.allow", self.notify(self.receiver.url))
        with self.assertRaisesRegex(Failure, "add loopback to weir.outbound.allow"):
            self.read_schema(self.receiver.url)
        self.assertIn("|sent|", self.notify(f"http://localhost:{allowed.server_port}"))
        self.assertIn("|sent|", self.notify(allowed.url))
        self.assertEqual(self.proxied(), [f"POST {allowed.url}/"])

    def test_unresolvable_host(self):
        """Property: a host that the node cannot resolve must be listed. Fails if it reaches the proxy unchecked."""
        host = "a" * 64 + ".invalid"  # the label is too long for DNS, so no query is sent
        self.use_proxy(f"weir.outbound.allow=public,{host}:81")
        self.assertIn(f"add {host}:80 to weir.outbound.allow", self.notify(f"http://{host}"))
        self.notify(f"http://{host}:81")
        self.assertEqual(self.proxied(), [f"POST http://{host}:81/"])

    def test_identity_provider(self):
        """Property: a node gets its keys, and a command its token, through the proxy. Fails if either connects directly."""
        keys, port = str(self.directory / "keys"), free_ports(1)
        identity.make_keys(keys)
        provider = self.enterContext(identity.Provider(keys))
        self.node.is_ready = lambda: self.node.command("topic", "list")  # HTTP will require a login
        listeners = f"PLAINTEXT://{self.node.bootstrap},CONTROLLER://127.0.0.1:{self.node.port + 1}"
        self.use_proxy(
            f"listeners={listeners},SASL_PLAINTEXT://127.0.0.1:{port}",
            "sasl.enabled.mechanisms=OAUTHBEARER",
            f"sasl.oauthbearer.jwks.endpoint.url={provider.url}/keys",
            *identity.EXPECTED_CLAIMS,
        )
        lines = [
            "security.protocol=SASL_PLAINTEXT",
            "sasl.mechanism=OAUTHBEARER",
            f"sasl.oauthbearer.token.endpoint.url={provider.url}/token",
            "sasl.oauthbearer.client.credentials.client.id=job",
            f"sasl.oauthbearer.client.credentials.client.secret={identity.SECRET}",
        ]
        properties = self.directory / "client.properties"
        properties.write_text("\n".join(lines + self.proxy_options))
        command = [self.node.weir, "topic", "list", "-b", f"127.0.0.1:{port}", "--command-config", properties]
        self.assertIn("events", subprocess.check_output(command, text=True, env=self.node.environment, timeout=WAIT_SECONDS))
        self.assertEqual(set(self.proxied()), {f"GET {provider.url}/keys", f"POST {provider.url}/token"})

    def test_sql_run(self):
        """Property: `weir sql run` takes the proxy as a flag. Fails if an invalid URL is accepted or quoted."""
        file = self.directory / "events.sql"
        file.write_text("CREATE SOURCE events (n bigint) WITH (topic = 'events');")
        arguments = [file, "-b", self.node.bootstrap, "--proxy-exclude", "corp.example", "--proxy", self.proxy_url]
        runner = self.start_node(node_class=SqlRunner, arguments=arguments)
        self.eventually(lambda: "|sent|" in self.notify(self.receiver.url, runner), ignoring=Failure)
        self.assertEqual(self.proxied(), [f"POST {self.receiver.url}/"])
        runner.arguments[-1] = self.proxy_url.replace("http", "socks5")
        with self.assertRaisesRegex(Failure, "invalid value for weir.outbound.proxy.url"):
            runner.restart()
        self.assertNotIn(PASSWORD, runner.log)
