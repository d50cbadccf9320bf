"""Sources that require a client certificate or an OAuth token."""

from apache import write_properties
from broker.compat import identity
from clients import Client, harness
from mirrored import SMALL_COORDINATORS, Mirror, MirrorTest, wait
from support.ports import free_ports


class LoginsTest(MirrorTest):
    def setUp(self):
        self.target = self.start_weir()
        self.work = self.target.server.work

    def start_source(self, protocol, *overrides):
        node, self.address = self.new_node(*SMALL_COORDINATORS, *overrides), f"127.0.0.1:{free_ports(1)}"
        listeners = f"PLAINTEXT://{node.bootstrap},{protocol}://{self.address}"
        node.overrides += [f"listeners={listeners},CONTROLLER://127.0.0.1:{node.port + 1}", f"advertised.listeners={listeners}"]
        node.is_ready = lambda: " is ready in " in node.log
        node.start()
        self.source = Client(node)
        self.source.create_topic("events")

    def check(self, common, wrong, right, before_second_record):
        source, file = self.source, write_properties(self.work / "source.properties", [*common, *wrong])
        refused = Mirror(source, self.target).run("create", "--from", self.address, "--source-config", file)
        self.assertIn("cannot use the source", refused.stderr)
        write_properties(file, [*common, *right])
        source.append("events", ["first"])
        mirror = self.create_mirror(source, self.target, "--source-config", file, address=self.address)
        mirror.wait_until_equal("events")
        before_second_record()
        source.commit("readers", "events", source.append("events", ["second"]))
        mirror.wait_until_equal("events")
        mirror.command("verify", "--source-config", file)
        mirror.promote()
        self.assertEqual(self.target.committed("readers", "events").offset, 1)

    def test_mutual_tls(self):
        def store(kind, name):
            return [f"ssl.{kind}store.type=PEM", f"ssl.{kind}store.location={self.work / name}"]

        for name in ("server", "client"):
            harness.make_certificate(str(self.work / name))
        self.start_source("SSL", "ssl.client.auth=required", *store("key", "server"), *store("trust", "client.crt"))
        self.check(
            ["security.protocol=SSL", *store("trust", "server.crt")], [], store("key", "client"), self.target.server.restart
        )

    def test_oauth(self):
        """The mirror outlasts several tokens."""
        identity.make_keys(keys := str(self.work / "keys"))
        provider = self.enterContext(identity.Provider(keys, seconds=8, port=free_ports(1)))
        keys_url = f"sasl.oauthbearer.jwks.endpoint.url={provider.url}/keys"
        options = (keys_url, *identity.EXPECTED_CLAIMS, "connections.max.reauth.ms=8000")
        self.start_source("SASL_PLAINTEXT", "sasl.enabled.mechanisms=OAUTHBEARER", *options)
        common = [
            "security.protocol=SASL_PLAINTEXT",
            "sasl.mechanism=OAUTHBEARER",
            f"sasl.oauthbearer.token.endpoint.url={provider.url}/token",
            "sasl.oauthbearer.client.credentials.client.id=mirror",
        ]
        secret = "sasl.oauthbearer.client.credentials.client.secret="
        self.check(common, [secret + "wrong"], [secret + identity.SECRET], lambda: wait(lambda: provider.given >= 7))
