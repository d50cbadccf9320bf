"""The node and clients of the MQTT tests."""

import contextlib
import json
import re
import subprocess
import urllib.request

from mqtt_client import Client
from support.node import NodeTest
from support.ports import free_ports
from support.waiting import WAIT_SECONDS, Failure


def mosquitto_pub(port, *options, lines=None):
    command = ["mosquitto_pub", "-h", "localhost", "-p", str(port), *map(str, options)]
    return subprocess.run(command, input=lines, capture_output=True, text=True, timeout=WAIT_SECONDS)


class MqttTest(NodeTest):
    def setUp(self):
        self.port = free_ports(1)

    def start(self, *overrides):
        self.node = self.start_node(f"weir.mqtt.listener=localhost:{self.port}", *overrides)

    def open(self, **options):
        return self.enterContext(contextlib.closing(Client(self.port, **options)))

    def connect(self, *arguments, **options):
        client = self.open()
        self.assertEqual(client.connect(*arguments, **options)[1], 0)
        return client

    def records(self, topic):
        try:
            return [json.loads(line) for line in self.node.command("consume", topic, "--json").splitlines()]
        except Failure:
            return []

    def values(self, topic):
        return [record["value"] for record in self.records(topic)]

    def metric(self, name, prefix="weir_mqtt_"):
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(self.node.url + "/metrics") as response:
            return int(re.search(f"^{prefix}{re.escape(name)} (\\d+)", response.read().decode(), re.MULTILINE)[1])
