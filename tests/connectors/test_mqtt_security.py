"""TLS, users and ACLs on the MQTT listener."""

import subprocess

from broker.compat import identity
from mqtt_support import MqttTest, mosquitto_pub
from support.node import temporary_directory
from support.secure_node import OwnedNode


class Security(MqttTest):
    def start_secure(self, scheme, *overrides):
        """Starts a node that requires authentication. The user "sensor" may write to the topic "allowed"."""
        listeners = ("weir.http.listener=", "weir.postgres.listener=", f"weir.mqtt.listener={scheme}://localhost:{self.port}")
        self.node = self.new_node(*listeners, *overrides, node_class=OwnedNode)
        self.node.require_login()
        self.node.start()
        for topic in ("allowed", "forbidden"):
            self.node.command("topic", "create", topic)
        self.add_user("sensor", "secret-1", "--write", "allowed")

    def add_user(self, user, password, *options):
        (self.node.work / "password").write_text(password)
        self.node.command("user", "add", user, "--password-file", self.node.work / "password", *options)

    def test_tls(self):
        """Property: mqtts:// accepts only TLS clients with the right password. Fails if another client's message is stored."""
        self.start_secure("mqtts")
        tls = ["--cafile", self.node.work / "data/state/access/ca.pem"]
        message = ["-u", "sensor", "-q", 1, "-t", "allowed/a", "-m"]
        self.assertNotEqual(mosquitto_pub(self.port, "-P", "secret-1", *message, "plaintext").returncode, 0)
        self.assertIn("bad user name or password", mosquitto_pub(self.port, *tls, "-P", "guess", *message, "wrong").stderr)
        self.assertEqual(mosquitto_pub(self.port, *tls, "-P", "secret-1", *message, "x" * 50_000).returncode, 0)
        self.assertEqual(self.node.command("consume", "allowed"), "x" * 50_000 + "\n")

    def test_users_and_acls(self):
        """Property: a client has exactly its user's current permissions. Fails if it keeps, lacks or borrows one."""
        self.start_secure("mqtt")
        self.assertEqual(self.open().connect(), (0, 5))
        self.assertEqual(self.open().connect(login=("unknown", "secret-1")), (0, 4))
        sensor = self.connect("same", level=5, login=("sensor", "secret-1"), will=("allowed", "revoked"))
        self.assertEqual([sensor.publish(topic, "sensor") for topic in ("forbidden", "missing", "allowed")], [0x87, 0x87, 0])

        self.add_user("reader", "secret-2", "--read", "allowed")
        reader = self.connect("same", level=5, login=("reader", "secret-2"))
        self.assertEqual(reader.publish("allowed", "denied"), 0x87)
        self.node.command("acl", "allow", "reader", "write", "topic", "allowed")
        self.assertEqual(reader.publish("allowed", "granted"), 0)

        self.add_user("sensor", "secret-3")
        self.assertEqual(sensor.disconnect_reason(), 0x87)
        self.assertEqual(self.node.command("consume", "allowed").split(), ["sensor", "granted"])

        self.assertEqual(self.node.stop(), 0)  # writes the audit entries that are still being aggregated
        self.node.start()
        for entry in ("sensor.*login.*MQTT", "login.*MQTT.*(refused|denied)", "reader.*Write.*(refused|denied)"):
            self.assertRegex(self.node.command("audit"), entry)

    def test_a_connection_ends_with_its_token(self):
        identity.make_keys(keys := self.enterContext(temporary_directory()) + "/keys.json")
        provider = (f"sasl.oauthbearer.jwks.endpoint.url=file:{keys}", *identity.EXPECTED_CLAIMS)
        self.start_secure("mqtt", "sasl.enabled.mechanisms=OAUTHBEARER", *provider)
        sensor = self.connect(level=5, login=("token", identity.make_token(keys, "sensor", seconds=3)))
        self.assertEqual(sensor.disconnect_reason(), 0x87)

    def test_remote_password_needs_tls(self):
        """Property: a password from a non-loopback address is rejected without TLS. Fails if that client logs in."""
        addresses = [word for word in subprocess.check_output(["hostname", "-I"], text=True).split() if "." in word]
        if not addresses:
            self.skipTest("this machine has only loopback addresses")
        self.start_secure("mqtt")
        self.assertEqual(self.open(source=addresses[0]).connect(login=("sensor", "secret-1")), (0, 5))
