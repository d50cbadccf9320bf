"""A Kafka cluster whose metadata.version is newer than Weir supports."""

import subprocess

from apache import Kafka
from mirrored import MirrorTest
from support.waiting import WAIT_SECONDS


class NewerKafkaTest(MirrorTest):
    def test_errors_point_to_mirroring(self):
        """Property: adopting a running Kafka and both ways to join it fail with the two versions and the alternative."""
        kafka = self.enterContext(Kafka()).create()

        def check(node, *words):
            done = subprocess.run(words, env=node.environment, capture_output=True, text=True, timeout=WAIT_SECONDS)
            self.assertNotEqual(done.returncode, 0)
            self.assertRegex(done.stdout + done.stderr, r"(?s)metadata.version 33, .* supports 7 to 30.*weir mirror create")

        node = self.new_node()
        check(node, node.weir, "adopt", "--check", kafka.work / "1")
        check(node, *node.command_line(), "--join", kafka.bootstrap)
        controller = f"controller.quorum.bootstrap.servers=127.0.0.1:{kafka.brokers[0].port + 1}"
        node = self.new_node("process.roles=broker", "node.id=2", controller)
        check(node, *node.command_line())
