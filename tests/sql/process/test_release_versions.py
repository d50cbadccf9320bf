"""The feature versions of Kafka 4.4 in clusters of Weir nodes."""

import base64
import json
import signal
import socket
import struct
import subprocess
import urllib.request

from support.cluster import ClusterTest, retry
from support.secure_node import AuthenticatingNode
from support.waiting import WAIT_SECONDS, Failure

INVALID_REQUEST, REBOOTSTRAP_REQUIRED = 42, 129
PASSWORD = "password-of-bob"


def levels_of(node):
    features = dict(one.split("=") for one in json.loads(node.command("cluster", "--json"))["features"].split())
    return int(features["metadata.version"]), int(features["share.version"])


def run_offline(node, *words):
    return subprocess.run([node.weir, *words], env=node.environment, capture_output=True, text=True, timeout=WAIT_SECONDS)


def request_as_bob(node, path, body=None):
    headers = {"Authorization": "Basic " + base64.b64encode(f"bob:{PASSWORD}".encode()).decode()}
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(urllib.request.Request(node.url + path, body, headers), timeout=WAIT_SECONDS) as response:
        return response.read()


def api_versions_error(port, cluster_id, node_id):
    cluster = bytes([len(cluster_id) + 1]) + cluster_id.encode() if cluster_id else b"\0"
    request = struct.pack(">hhihb", 18, 5, 1, -1, 0) + b"\2a\2b" + cluster + struct.pack(">ib", node_id, 0)
    with socket.create_connection(("127.0.0.1", port), WAIT_SECONDS) as connection, connection.makefile("rb") as response:
        connection.sendall(struct.pack(">i", len(request)) + request)
        return struct.unpack(">iih", response.read(10))[2]


class ReleaseVersionTest(ClusterTest):
    def test_upgrade_enables_ranges(self):
        """Property: a cluster keeps its versions until it is upgraded; then a denied range applies to Kafka, HTTP and SQL."""
        node = self.new_node(node_class=AuthenticatingNode)
        node.overrides += ["super.users=User:admin", "allow.everyone.if.no.acl.found=true"]
        node.start()
        (node.work / "password").write_text(PASSWORD)
        node.command("user", "add", "bob", "--password-file", node.work / "password")
        node.create_topic("t")
        node.produce_lines("t", ['{"n":1}'])
        node.query("CREATE SOURCE t (n int) WITH (topic = 't')")
        rule = ("*", "read", "topic", "t", "--host")
        with self.assertRaisesRegex(Failure, "weir cluster upgrade --release-version 4.4"):
            node.command("acl", "deny", *rule, "127.0.0.0/8")
        self.assertIn("metadata.version from 30 to 33", node.command("cluster", "upgrade", "--dry-run"))
        self.assertRaisesRegex(Failure, "--yes", node.command, "cluster", "upgrade")
        node.overrides.append("weir.initial.release.version=4.4")
        node.restart()
        self.assertEqual(levels_of(node), (30, 1))

        self.assertTrue(json.loads(node.command("cluster", "upgrade", "--yes", "--json"))["done"])
        self.assertIn("nothing to do", node.command("cluster", "upgrade", "--release-version", "4.3"))
        self.assertEqual(levels_of(node), (33, 2))
        reads = [
            lambda: node.command("consume", "t"),
            lambda: request_as_bob(node, "/api/topics/t/records"),
            lambda: request_as_bob(node, "/sql", b"SELECT * FROM t"),
            lambda: node.query(f"\\connect postgresql://bob:{PASSWORD}@127.0.0.1:{node.port + 3}/weir", "SELECT * FROM t"),
        ]
        node.command("acl", "allow", "*", "all", "topic", "t", "--host", "127.0.0.0/8")
        for other in "127.0.0.2/31", "::/0":
            node.command("acl", "deny", *rule, other)
        for read in reads:
            self.assertTrue(read())
        node.command("acl", "deny", *rule, "127.0.0.0/31")
        node.restart()
        for read in reads:
            self.assertRaisesRegex((Failure, OSError), "(?i)authoriz|permission|403", read)
        self.assertRegex(node.command("acl", "check", "bob", *rule[1:], "127.0.0.3"), "^no: .*127.0.0.2/31")

        check = ("acl", "check", "bob", "read", "topic", "t")
        self.assertRegex(node.command(*check), "^no: .*--host\n  allow .*127.0.0.0/8")
        self.assertEqual(node.run("acl", "allow", *rule, "*").stderr, "")
        self.assertRegex(node.command(*check), "^yes: .*--host\n  deny ")
        self.assertTrue(json.loads(node.command(*check, "--json"))["depends_on_host"])
        self.assertNotIn("--host", node.command(*check, "--host", "10.0.0.1"))
        for host, example in ("127.0.0.*", "127.0.0.0/24"), ("junk", "/16"), ("127.0.0.1:9092", "/16"), ("1.2.3.256", "/16"):
            self.assertRegex(node.run("acl", "deny", *rule, host).stderr, f"never match.*{example}")
            self.assertRaisesRegex(Failure, "must be an IP address", node.command, *check, "--host", host)

    def test_format_chooses_the_release(self):
        """Fails if an unknown release formats anything, or a known one is ignored."""
        node = self.new_node()
        words = ("format", "--data-dir", node.work / "data", "--release-version")
        self.assertEqual(run_offline(node, *words, "4.5").returncode, 2)
        self.assertEqual(run_offline(node, *words, "4.4").returncode, 0)
        self.assertIn("no effect", run_offline(node, *words, "4.3").stderr)
        node.start()
        self.assertEqual(levels_of(node), (33, 2))

    def test_removal_unregisters_the_controller(self):
        """Property: removing the active controller unregisters it, and a log with that record can be recovered."""
        cluster = self.start_cluster(3, "weir.initial.release.version=4.4")
        leader = cluster[json.loads(cluster[0].command("cluster", "--json"))["controller"] - 1]
        survivor = next(node for node in cluster.members if node is not leader)
        self.assertNotIn("stays registered", survivor.run("cluster", "remove", leader.name, "--yes").stderr)
        segment = survivor.work / f"data/log/__cluster_metadata-0/{0:020}.log"
        retry(lambda: "UnregisterController" in run_offline(survivor, "log", "dump", "--records", segment).stdout)
        for node in cluster.running():
            node.stop(signal.SIGKILL)
        done = run_offline(survivor, "cluster", "recover", "--yes", "--data-dir", survivor.work / "data")
        self.assertEqual(done.returncode, 0, done.stderr)
        survivor.start()
        self.assertEqual(levels_of(survivor), (33, 2))

    def test_misrouted_client_must_rebootstrap(self):
        """Fails if a broker accepts a client that expects another cluster or node."""
        node = self.start_node()
        own = json.loads(node.command("cluster", "--json"))["cluster"]
        cases = {
            0: [(own, 1), (None, -1)],
            INVALID_REQUEST: [(own, -1), (None, 1)],
            REBOOTSTRAP_REQUIRED: [(own, 2), ("other", 1)],
        }
        for code, destinations in cases.items():
            self.assertEqual([api_versions_error(node.port, *one) for one in destinations], [code, code])
        self.assertEqual(api_versions_error(node.port + 1, "other", 2), 0)

    def test_oauth_claims_are_required(self):
        """Fails if a node accepts a configuration without an issuer or an audience, unless an option allows that."""
        node = self.new_node()
        file = node.work / "server.properties"
        for claim, other in ("audience", "issuer"), ("issuer", "audience"):
            options = (
                f"listeners=SASL_PLAINTEXT://{node.bootstrap}\nlog.dirs={node.work}/data\nsasl.enabled.mechanisms=OAUTHBEARER\n"
                f"sasl.oauthbearer.jwks.endpoint.url=file:{node.work}/keys\nsasl.oauthbearer.expected.{other}=x\n"
            )
            file.write_text(options)
            self.assertIn(f"requires sasl.oauthbearer.expected.{claim}", run_offline(node, "format", file).stderr)
            file.write_text(options + f"sasl.oauthbearer.allow.unverified.{claim}=true")
            self.assertEqual(run_offline(node, "format", file).returncode, 0)
