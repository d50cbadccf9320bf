"""--registry with a registry that needs TLS and a password, and that fails while records continue to arrive."""

import base64
import http.server
import json
import ssl
import threading

from clients import harness
from mirrored import Mirror, MirrorTest, register, registry, wait
from support.ports import free_ports


def record_schema(*names):
    return {"type": "record", "name": "R", "fields": [{"name": name, "type": "int", "default": 0} for name in names]}


def avro(schema_id, *numbers):
    return schema_id.to_bytes(5) + bytes(2 * number for number in numbers)


class Gateway(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def do_GET(self):
        is_allowed = self.headers["Authorization"] == "Basic " + base64.b64encode(self.server.login.encode()).decode()
        body = registry(self.server.source, self.path) if is_allowed else {"error_code": 401}
        data = json.dumps(body).encode()
        self.send_response(int(str(body["error_code"])[:3]) if "error_code" in body else 200)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)


class RegistryTest(MirrorTest):
    def setUp(self):
        self.source, self.target = self.start_weir(), self.start_weir()
        self.pem, self.config = (self.target.server.work / name for name in ("registry.pem", "registry.properties"))
        harness.make_certificate(str(self.pem))
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.pem)
        self.gateway = gateway = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", free_ports(1)), Gateway))
        gateway.socket = context.wrap_socket(gateway.socket, server_side=True)
        gateway.source, gateway.login = self.source, "me:first secret"
        threading.Thread(target=gateway.serve_forever, daemon=True).start()
        self.addCleanup(gateway.shutdown)
        self.options = ("--registry", f"https://127.0.0.1:{gateway.server_port}", "--registry-config", self.config)
        self.write_config(gateway.login)

    def write_config(self, login):
        trust = f"schema.registry.ssl.truststore.type=PEM\nssl.truststore.location={self.pem}.crt"
        self.config.write_text(f"basic.auth.user.info={login}\n{trust}\n")

    def test_views_wait_for_schemas(self):
        """Fails if a record that arrives before its schema is invalid, if an unassigned ID blocks, or if a password is stored."""
        source, node = self.source, self.target.server
        source.create_topic("t")
        source.append("t", [avro(register(source, "t-value", record_schema("n"))["id"], 1)])
        mirror = self.create_mirror(source, self.target, *self.options)
        wait(lambda: mirror.status()["state"], "mirroring")
        node.query(
            "CREATE SOURCE t (n int) WITH (topic = 't', format = 'avro', on_error = 'skip')",
            "CREATE MATERIALIZED VIEW total AS SELECT sum(n) FROM t",
        )
        wait(lambda: node.query("SELECT * FROM total"), ["1"])
        self.gateway.login = "me:second secret"
        mirror.wait_for_text("HTTP status 401")
        later = register(source, "t-value", record_schema("x", "n"))["id"]
        source.append("t", [avro(later, 9, 2), avro(99, 50), avro(later, 9, 4)])
        wait(lambda: "has not copied the schema" in str(node.objects()))
        wait(lambda: "HTTP status 401" in mirror.run("promote", "--timeout", "1s").stderr)
        node.restart()
        self.write_config(self.gateway.login)
        wait(lambda: node.query("SELECT * FROM total"), ["7"])
        for path in [node.log_path, *node.work.glob("data/**/__cluster_metadata-0/*.log")]:
            self.assertNotIn(b"first secret", path.read_bytes())
        mirror.promote()
        self.assertEqual(register(self.target, "local", "int")["id"], later + 1)

    def test_reused_version(self):
        """A conflict is an error until the local topic is deleted, and other subjects continue."""
        source, target = self.source, self.target
        register(source, "a", "int")
        mirror = self.create_mirror(source, target, *self.options)
        wait(lambda: registry(target, "/subjects"), ["a"])
        for query in ("", "?permanent=true"):
            registry(source, "/subjects/a" + query, method="DELETE")
        register(source, "a", "string")
        mirror.wait_for_text('version 1 of subject "a" stands for another')
        register(source, "b", "long")
        wait(lambda: "b" in registry(target, "/subjects"))
        target.server.command("topic", "delete", "_schemas")
        wait(lambda: registry(target, "/schemas"), registry(source, "/schemas"))
        wait(lambda: mirror.status()["state"], "mirroring")

    def test_refusals(self):
        address = self.source.server.bootstrap
        confined = self.start_weir(f"weir.outbound.allow={address}")
        self.write_config("me:wrong")
        for target, text in (self.target, "HTTP status 401"), (confined, "weir.outbound.allow"):
            mirror = Mirror(self.source, target)
            self.assertIn(text, mirror.run("create", "--from", address, *self.options).stderr)
            self.assertEqual((mirror.run("status").returncode, target.topics()), (1, []))
