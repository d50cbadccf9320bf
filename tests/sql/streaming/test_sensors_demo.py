"""weir demo run --story sensors."""

import json
import os
import re
import signal
import subprocess
import tempfile
import unittest
import urllib.request

from support.node import NodeTest, private_environment, temporary_directory
from support.ports import free_ports
from support.server import PORTS_PER_NODE, weir_program
from support.waiting import WAIT_SECONDS

COMMAND = ["demo", "run", "--story", "sensors"]


def request(url, body=None):
    with urllib.request.urlopen(url, body, timeout=WAIT_SECONDS) as response:
        return json.load(response)


class SensorsDemoTest(NodeTest):
    # Property: the readings reach the views over MQTT, every panel has rows, and the alert fires and resolves for one sensor.
    # Fails if demo/sensors.sql is invalid, if a packet is rejected, or if the demo leaves its directory behind.
    def test_a_silent_sensor_fires_and_resolves(self):
        work = self.enterContext(tempfile.TemporaryDirectory())
        command = [weir_program(), *COMMAND, "--seconds", "1h", "--port", str(free_ports(PORTS_PER_NODE))]
        environment = private_environment(self.enterContext(temporary_directory())) | {"TMPDIR": work}
        demo = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, text=True, env=environment))
        self.addCleanup(demo.kill)
        url = next(match[1] for line in demo.stdout if (match := re.search(r"Dashboard +(\S+)/dashboards/plant", line)))

        def notifications():
            firings = request(url + "/api/firings")["firings"]
            return {
                (firing["row"]["sensor"], "[RESOLVED]" in firing["subject"]) for firing in firings if firing["state"] == "sent"
            }

        self.eventually(lambda: notifications() >= {("pump", False), ("pump", True)}, True)
        self.assertEqual(len(request(url + "/views/latest")["rows"]), 8)
        statement = request(url + "/api/dashboards/plant")["sql"]
        results = request(url + "/api/dashboards/preview?var.room=cold%20store", statement.encode())["results"]
        self.assertEqual(len(results), 9)
        for name, result in results.items():
            self.assertIsNone(result["error"], name)
            self.assertTrue(any(result["edits"]), name)

        demo.send_signal(signal.SIGINT)
        self.assertRegex(demo.stdout.read(), r"stopped after [\d,]+ readings")
        self.assertEqual(demo.wait(WAIT_SECONDS), 0)
        self.assertEqual(os.listdir(work), [])

    # Property: an option of the shop is rejected. Fails if it is ignored.
    def test_options_of_the_shop_are_rejected(self):
        done = subprocess.run([weir_program(), *COMMAND, "--rate", "100"], capture_output=True, text=True, timeout=WAIT_SECONDS)
        self.assertEqual(done.returncode, 2)
        self.assertIn("--rate applies only to --story shop", done.stderr)


if __name__ == "__main__":
    unittest.main()
