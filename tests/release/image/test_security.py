"""Security settings for apache/kafka are applied or rejected, and a secured node opens no further port."""

import subprocess

from image_test import ImageTest, kafka, node
from runtime import run
from support.waiting import eventually

KAFKA_PORTS = {9092, 29092, 29093}
PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
JAAS_FILE = "-Xss1m -Djava.security.auth.login.config=/etc/kafka/secrets/jaas.conf"
JAAS = rf"""
/* Two sections; {{ the second is for clients }} **/
KafkaServer {{
  {PLAIN} username=broker password='inner'
  user_broker="inner";
}};
the_host.KafkaServer {{
  {PLAIN}
  // user_bob="retired"
  user_alice="ä //;}} \" \\ &";
}};
Client {{ org.example.Unused required; }};
""".replace("\n", "\r\n")
# Arguments: the directory and the password. keytool has written PKCS12 by default since Java 9, whatever the file's name.
MAKE_STORES = """
cd "$0"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -keyout key.pem -out cert.pem
openssl pkcs12 -export -inkey key.pem -in cert.pem -passout "pass:$1" -out keys.jks
keytool -importcert -noprompt -file cert.pem -storepass "$1" -keystore trust.jks
echo "$1" >password
chown 1000 *
"""


def login(user, password):
    return ["security.protocol=SASL_PLAINTEXT", "sasl.mechanism=PLAIN", f"sasl.username={user}", f"sasl.password={password}"]


def sasl_node(*arguments, **options):
    mechanisms = {"sasl_enabled_mechanisms": "PLAIN", "sasl_mechanism_inter_broker_protocol": "PLAIN"}
    return node(*arguments, protocol="SASL_PLAINTEXT", **mechanisms | options)


class Security(ImageTest):
    def secrets(self, jaas):
        return [f"{self.directory({'jaas.conf': jaas})}:/etc/kafka/secrets:ro"]

    def assert_denied(self, settings, message):
        command = [*self.host.enter, "kcat", "-L", "-m", "120", "-b", "127.0.0.1:19091", *(f"-X{one}" for one in settings)]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as client:
            is_denied = any(message in line for line in client.stderr)
            client.kill()
        self.assertTrue(is_denied)

    def test_mutual_tls(self):
        folder, password = self.directory(), "a $ecret & more"
        run("sh", "-ec", MAKE_STORES, folder, password)
        options = {
            "protocol": "SSL",
            "ssl_keystore_filename": "keys.jks",
            "ssl_truststore_filename": "trust.jks",
            **{f"ssl_{store}_credentials": "password" for store in ("key", "keystore", "truststore")},
            "ssl_client_auth": "required",
            "ssl_endpoint_identification_algorithm": "",
            "default_replication_factor": 2,
            "min_insync_replicas": 2,
        }
        nodes = self.start_all(
            [node(number, (1, 2), **options) for number in (1, 2)], volumes=[f"{folder}:/etc/kafka/secrets:ro"]
        )
        tls = ["security.protocol=SSL", f"ssl.ca.location={folder}/cert.pem"]
        self.assert_round_trip(
            "localhost:19091", [*tls, f"ssl.key.location={folder}/key.pem", f"ssl.certificate.location={folder}/cert.pem"]
        )
        self.assert_denied([*tls, "ssl.endpoint.identification.algorithm=none"], "certificate required")
        self.assertEqual(self.open_ports(nodes[0]), KAFKA_PORTS)
        self.assertNotIn(password, nodes[0].log + nodes[0].execute("cat", "/proc/1/cmdline", "/proc/1/environ").stdout)

    def test_generated_certificate_has_the_advertised_name(self):
        environment = node(protocol="SSL", advertised_listeners="INNER://kafka1:29092,THE_HOST://outer.test:19091")
        container = self.start(environment, ports={19091: 9092}, volumes=["data:/var/lib/weir"])
        authority = self.host.volume("data", "/var/lib/weir") / "state/access/ca.pem"
        client = [
            "openssl",
            "s_client",
            "-connect",
            "127.0.0.1:19091",
            "-CAfile",
            authority,
            "-verify_return_error",
            "-verify_hostname",
        ]
        self.host.run(*client, "outer.test")
        self.assertNotEqual(self.host.run(*client, "other.test", check=False).returncode, 0)
        self.assertEqual(self.open_ports(container), KAFKA_PORTS)

    def test_jaas_file(self):
        """The second node is only a broker, and logs in to the controller and to the first broker with the file's credentials."""
        options = {
            "opts": JAAS_FILE,
            "listener_security_protocol_map": "INNER:SASL_PLAINTEXT,THE_HOST:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
            "sasl_mechanism_controller_protocol": "PLAIN",
            "default_replication_factor": 2,
            "min_insync_replicas": 2,
        }
        broker = sasl_node(2, process_roles="broker", listeners="INNER://:29092,THE_HOST://:9092", **options)
        nodes = self.start_all([sasl_node(1, **options), broker], volumes=self.secrets(JAAS))
        self.assert_round_trip("localhost:19091", login("alice", 'ä //;} " \\ &'))
        for user, password in ("alice", "wrong"), ("bob", "retired"), ("broker", "inner"):
            self.assert_denied(login(user, password), "SASL authentication error")
        self.assertEqual(self.open_ports(nodes[0]), KAFKA_PORTS)

    def test_jaas_variable_and_acls(self):
        environment = sasl_node(
            listener_name_the__host_plain_sasl_jaas_config=f"{PLAIN} \\\n  user_admin='a b'\n  user_bob=\"it's\";\n",
            authorizer_class_name="org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            super_users="User:admin;User:ANONYMOUS",
        )
        container = self.start(environment, ports={19091: 9092})
        self.assert_round_trip("localhost:19091", login("admin", "a b"))
        listed = self.kcat("localhost:19091", "-L", "-m", 120, "-t", "orders", settings=login("bob", "it's"))
        self.assertIn("authorization failed", listed.stdout)
        eventually(lambda: "orders" in container.execute("weir", "topic", "list").stdout)

    def test_each_source_keeps_ports_closed(self):
        protocols = "PLAINTEXT:SASL_PLAINTEXT"
        config = self.directory({"server.properties": f"listener.security.protocol.map : \\\n  {protocols}"})
        for environment, volumes in [
            (
                {"WEIR_LISTENER_SECURITY_PROTOCOL_MAP": protocols} | kafka(listener_security_protocol_map="PLAINTEXT:PLAINTEXT"),
                [],
            ),
            (kafka(cfg_authorizer_class_name="org.apache.kafka.metadata.authorizer.StandardAuthorizer"), []),
            ({}, [f"{config}:/mnt/shared/config"]),
        ]:
            self.assertEqual(self.open_ports(self.start(environment, volumes=volumes)), {9092})

    def test_rejected(self):
        for message, environment in [
            ("cannot read /etc/kafka/secrets/jaas.conf", sasl_node(opts=JAAS_FILE)),
            ("KAFKA_SSL_KEY_CREDENTIALS", node(protocol="SSL", ssl_key_credentials="missing")),
            ("/etc/kafka/secrets/missing", node(protocol="SSL", ssl_keystore_filename="missing")),
            ("Java classes", sasl_node(listener_name_inner_plain_sasl_server_callback_handler_class="org.example.Ldap")),
            ("authorizer.class.name", node(authorizer_class_name="org.example.Authorizer")),
            ("configuration provider", node(config_providers="env", ssl_key_password="${env:PASSWORD}")),
            ("-Djdk.tls.server.protocols", node(opts="-Djdk.tls.server.protocols=TLSv1.3")),
            ("KAFKA_CLIENT_USERS", node(client_users="alice")),
        ]:
            with self.subTest(message):
                self.assert_rejected(message, environment)
        for message, jaas in [
            ("Krb5LoginModule is not supported", "KafkaServer { com.sun.security.auth.module.Krb5LoginModule required; };"),
            ("not a valid JAAS file", f'KafkaServer {{ {PLAIN} user_a="b; }};'),
            ("no section KafkaServer", f"KafkaClient {{ {PLAIN}; }};"),
        ]:
            with self.subTest(message):
                self.assert_rejected(message, sasl_node(opts=JAAS_FILE), volumes=self.secrets(jaas))
        self.assert_rejected("cannot open /mnt/shared/config", volumes=[f"{self.directory(owner=0)}:/mnt/shared/config"])
