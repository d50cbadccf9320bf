"""Publishing over MQTT, with mosquitto's client and bridge."""

import contextlib
import getpass
import re
import shutil
import signal
import subprocess
import threading
from pathlib import Path

from mqtt_client import u16
from mqtt_support import MqttTest, mosquitto_pub
from support.ports import free_ports
from support.waiting import WAIT_SECONDS

MANUAL = (Path(__file__).resolve().parents[2] / "docs/mqtt.md").read_text()
MOSQUITTO = shutil.which("mosquitto") or "/usr/sbin/mosquitto"


def example(language):
    return re.search(f"```{language}\n(.*?)```", MANUAL, re.DOTALL)[1]


class Publishing(MqttTest):
    def test_manual(self):
        """Property: the example of docs/mqtt.md gives its result. Fails if the page and the product differ."""
        self.start()
        subprocess.run(["sh", "-ec", example("sh").replace("1883", str(self.port))], check=True, timeout=WAIT_SECONDS)
        self.node.query(example("sql"))
        self.eventually(lambda: self.node.query("SELECT * FROM rooms ORDER BY room"), example("text").splitlines())

    def test_mosquitto_pub(self):
        """Property: each version and QoS stores its messages in order, with key and headers. Fails if one is lost or altered."""
        self.start()
        expected = []
        for version in ("311", "5"):
            for qos in range(3):
                lines = [f"{version} {qos} {i}" for i in range(50)]
                done = mosquitto_pub(self.port, "-V", version, "-q", qos, "-t", "s/a/temp", "-l", lines="\n".join(lines) + "\n")
                self.assertEqual((done.returncode, done.stderr), (0, ""))
                expected += [("a/temp", line) for line in lines]
                self.eventually(lambda: self.metric("messages_stored_total"), len(expected))
        self.assertEqual([(record["key"], record["value"]) for record in self.records("s")], expected)

        properties = ["-D", "publish", "user-property", "unit", "°C", "-D", "publish", "content-type", "text/plain"]
        mosquitto_pub(self.port, "-V", "5", "-q", 1, "-t", "/plain", "-r", "-m", "x" * 100_000, *properties)
        [record] = self.records("plain")
        self.assertEqual((record["key"], record["value"]), (None, "x" * 100_000))
        headers = {header["key"]: header["value"] for header in record["headers"]}
        self.assertEqual(headers, {"unit": "°C", "mqtt.content_type": "text/plain", "mqtt.retain": "true"})
        self.assertIn("unacceptable protocol version", mosquitto_pub(self.port, "-V", "31", "-t", "s", "-n").stderr)

    def check_bridge(self, version):
        self.start()
        local = free_ports(1)
        config = self.node.work / "mosquitto.conf"
        config.write_text(
            f"user {getpass.getuser()}\nlistener {local} 127.0.0.1\nallow_anonymous true\n"
            + example("conf").replace("1883", str(self.port))
            + f"bridge_protocol_version {version}\nrestart_timeout 1\n"
        )
        self.start_program([MOSQUITTO, "-c", config], local)
        self.eventually(lambda: self.metric('messages_dropped_total{reason="system_topic"}') > 0, True)
        lines = [f"m{i}" for i in range(1800)]
        mosquitto_pub(local, "-q", 1, "-t", "sensors/a", "-l", lines="\n".join(lines[:300]) + "\n")
        mosquitto_pub(local, "-q", 1, "-t", "sensors/b", "-r", "-m", "retained")
        self.eventually(lambda: self.metric("messages_stored_total"), 301)
        self.assertEqual(self.node.stop(signal.SIGTERM), 0)
        mosquitto_pub(local, "-q", 1, "-t", "sensors/a", "-l", lines="\n".join(lines[300:]) + "\n")
        self.node.start()
        self.eventually(lambda: [record["value"] for record in self.records("sensors") if not record.get("headers")], lines)

    def test_bridge_311(self):
        """Property: a bridge delivers each message once, also across a restart, and marks retained ones. Fails on a loss."""
        self.check_bridge("mqttv311")

    def test_bridge_5(self):
        """Property: as for MQTT 3.1.1. Fails if the bridge rejects a response of MQTT 5."""
        self.check_bridge("mqttv50")

    def test_kill_during_publishes(self):
        """Property: every acknowledged message survives kill -9. Fails if a PUBACK is early or out of order."""
        self.start()
        client = self.connect()
        packets = [client.publish_packet("load/a", f"m{i}", packet_id=i + 1) for i in range(10_000)]

        def send():
            with contextlib.suppress(OSError):
                client.send(*packets)

        sender = threading.Thread(target=send)
        sender.start()
        acknowledged = 0
        while response := client.receive():
            acknowledged += 1
            self.assertEqual(response, (0x40, u16(acknowledged)))
            if acknowledged == 3000:
                self.node.stop(signal.SIGKILL)
        sender.join()
        self.assertGreaterEqual(acknowledged, 3000)
        self.node.start()
        stored = self.values("load")
        self.assertEqual(stored, [f"m{i}" for i in range(max(acknowledged, len(stored)))])

    def test_reserved_names(self):
        """Property: Weir's topics and headers are reserved. Fails if a client can write to one or set one."""
        self.start()
        client = self.connect(level=5)
        for topic in ["_schemas", "/_schemas/key", "__weir_audit", "__weir_sql_objects", "__weir_other"]:
            self.assertEqual(client.publish(topic, "x", qos=1), 0x90, topic)
        names = ["mqtt.retain", "mqtt.user.a", "mqtt"]
        properties = [word for name in names for word in ["-D", "publish", "user-property", name, "true"]]
        mosquitto_pub(self.port, "-V", "5", "-q", 1, "-t", "_plain", "-m", "x", *properties)
        [record] = self.records("_plain")
        self.assertEqual(
            [header["key"] for header in record["headers"]], ["mqtt.user.mqtt.retain", "mqtt.user.mqtt.user.a", "mqtt"]
        )

    def test_failures(self):
        """Property: a message that is not stored is reported to the client, the log and the metrics. Fails on a false success."""
        self.start("auto.create.topics.enable=false", "message.max.bytes=2000")
        self.node.create_topic("ok")
        client = self.connect(level=5)
        for topic, payload, reason in [
            ("missing/a", "", 0x90),
            ("bad name/a", "", 0x90),
            ("__consumer_offsets", "", 0x90),
            ("ok", "x" * 3000, 0x83),
            ("ok", "first", 0),
        ]:
            self.assertEqual(client.publish(topic, payload, qos=2), reason, topic)
        client = self.connect()
        client.send(*[client.publish_packet("missing", "", qos=0)] * 100)
        client.send(*[client.publish_packet(topic, "second", packet_id=i + 1) for i, topic in enumerate(["ok", "missing", "ok"])])
        self.assertEqual([client.receive(), client.receive()], [(0x40, u16(1)), None])
        self.assertEqual(self.values("ok"), ["first", "second"])
        self.assertEqual(self.metric('messages_dropped_total{reason="invalid_topic"}'), 104)
        self.assertEqual(self.metric('messages_dropped_total{reason="invalid_message"}'), 1)
        log = self.node.log
        self.assertIn('topic "missing" does not exist', log)
        self.assertLessEqual(log.count("dropped a message"), 40)
