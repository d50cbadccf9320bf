"""MQTT sessions, wills, limits and malformed packets."""

import signal

from mqtt_client import DISCONNECT, PING, PINGRESP, packet, string, u16
from mqtt_support import MqttTest


class Protocol(MqttTest):
    def test_invalid_messages_in_a_batch(self):
        """Property: only the messages without a key are rejected. Fails if another is rejected, repeated or reordered."""
        self.start()
        self.node.command("topic", "create", "state", "--partitions", "1", "--config", "cleanup.policy=compact")
        client = self.connect("gateway", level=5)
        for numbers in (range(7, 100), range(100, 200)):
            client.send(*(client.publish_packet(f"state/{n}" if n % 7 else "state", f"v{n}", packet_id=n) for n in numbers))
            self.assertEqual([(client.receive()[1] + b"\0")[2] for _ in numbers], [0 if n % 7 else 0x83 for n in numbers])
        self.assertEqual(self.values("state"), [f"v{n}" for n in range(7, 200) if n % 7])

    def test_topic_names(self):
        """Property: a single-level topic keeps its order and null key, and a rule admits any name. Fails otherwise."""
        self.start("num.partitions=8", "weir.mqtt.topic.mapping=+/temp=temperatures")
        client = self.connect("device", level=5)
        for number in range(10):
            self.assertEqual(client.publish("events", f"{number}{'x' * 70_000}"), 0)
        stored = [(record["partition"], record["key"], record["value"][0]) for record in self.records("events")]
        self.assertEqual(stored, [(0, None, str(number)) for number in range(10)])
        self.assertEqual(client.publish("aa:bb:cc/temp", "warm"), 0)
        self.assertEqual([record["key"] for record in self.records("temperatures")], ["aa:bb:cc/temp"])
        self.assertEqual(client.publish("aa:bb:cc/other", "x"), 0x90)
        self.eventually(lambda: "add a rule to weir.mqtt.topic.mapping" in self.node.log, True)

    def test_sessions(self):
        """Property: a resumed session discards a repeated QoS 2 message; a clean one does not. Fails on a duplicate or loss."""
        self.start()
        first = self.connect("device", level=5, clean=False)
        self.assertEqual(first.publish("t", "once", qos=2), 0)
        second = self.open()
        self.assertEqual(second.connect("device", level=5, clean=False), (1, 0))
        self.assertEqual(first.disconnect_reason(), 0x8E)
        self.assertEqual(second.publish("t", "once", qos=2), 0)
        third = self.open()
        self.assertEqual(third.connect("device", level=0x84), (0, 0))
        self.assertEqual(third.publish("t", "new", qos=2), 0)
        third.send(packet(0x82, u16(7) + string("t/#") + b"\x01"), packet(0xA2, u16(8) + string("t/#")), PING)
        self.assertEqual([third.receive() for _ in range(3)], [(0x90, u16(7) + b"\x80"), (0xB0, u16(8)), PINGRESP])

        aliased = self.connect(level=5)
        for topic in ("t/alias", ""):
            self.assertEqual(aliased.publish(topic, "aliased", properties=b"\x23" + u16(3)), 0)
        records = [(record["key"], record["value"]) for record in self.records("t")]
        self.assertEqual(records, [(None, "once"), (None, "new"), ("alias", "aliased"), ("alias", "aliased")])

    def test_wills(self):
        """Property: a will is stored when a client vanishes or falls silent. Fails if a cancelled will is stored."""
        self.start()
        polite = self.connect(will=("wills", "polite"))
        polite.send(polite.publish_packet("wills", "goodbye", qos=0), DISCONNECT)
        self.assertIsNone(polite.receive())
        self.connect("returns", level=5, clean=False, will=("wills", "returns"), will_delay=600).close()
        self.connect("returns", level=5, clean=False)
        self.connect(will=("wills", "vanished")).close()
        self.connect("late", level=5, clean=False, will=("wills", "late"), will_delay=1).close()
        self.assertEqual(self.connect(level=5, keep_alive=1, will=("wills", "silent")).disconnect_reason(), 0x8D)
        self.eventually(lambda: self.metric("connections"), 1)
        self.eventually(lambda: {"late", "silent", "vanished"} <= set(self.values("wills")))
        self.connect(will=("wills", "connected at shutdown"))
        self.node.restart(signal.SIGTERM)
        self.assertEqual(sorted(self.values("wills")), ["goodbye", "late", "silent", "vanished"])

    def test_malformed_packets_and_limits(self):
        """Property: bad input closes only its own connection, with a reason. Fails if it is stored, or the node hangs."""
        self.start("weir.mqtt.max.packet.bytes=2000", "weir.mqtt.max.connections=2", "weir.mqtt.connect.timeout.ms=3000")
        silent, bystander = self.open(), self.connect()
        for data in (b"GET / HTTP/1.1\r\n\r\n", PING, b"\x10\xff\xff\xff\x7f", packet(0x10, string("MQTT") + b"\x04")):
            client = self.open()
            client.send(data)
            self.assertIsNone(client.receive(), data)
        for data, reason in [
            (b"\x30\xff\xff\xff\xff\x01", 0x81),
            (b"\x30\xd0\x0f", 0x95),
            (packet(0x36, string("t") + u16(1) + b"\x00"), 0x81),
            (packet(0x32, string("t") + u16(0) + b"\x00"), 0x81),
            (packet(0x30, b"\x00\x01\xff\x00"), 0x81),
            (packet(0x30, string("t") + b"\x09\x01"), 0x81),
            (packet(0x30, string("t/#") + b"\x00"), 0x90),
            (packet(0x30, string("t") + b"\x03\x23" + u16(65)), 0x94),
            (packet(0x30, string("") + b"\x03\x23" + u16(1)), 0x82),
            (packet(0x82, u16(1) + b"\x00"), 0x81),
            (packet(0x10, b""), 0x82),
        ]:
            client = self.connect("bad", level=5)
            client.send(data)
            self.assertEqual(client.disconnect_reason(), reason, data)
        self.connect("bad")
        self.assertEqual(self.open().connect(level=5), (0, 0x97))
        self.assertIsNone(silent.receive())
        self.assertEqual(bystander.publish("t", "only"), 0)
        self.assertEqual(self.values("t"), ["only"])

    def test_quota(self):
        """Property: messages count toward the produce quota of the client ID "mqtt". Fails if they are not throttled."""
        self.start()
        self.node.command("quota", "set", "--client", "mqtt", "--produce", "1k")
        self.assertEqual(self.connect().publish("t", "x" * 100_000), 0)
        self.assertGreater(self.metric('throttled_total{quota="producer_byte_rate"}', prefix="weir_quota_"), 0)
