"""Runs `weir tier` on the bucket of a test."""

import json
import subprocess
import time

from support.node import Node, private_environment
from support.server import weir_program
from support.waiting import WAIT_SECONDS, eventually
from tiered import TierTest, create_tiered_topic, wait_until_tiered

FEW_PARTITIONS = ("offsets.topic.num.partitions=2", "transaction.state.log.num.partitions=1")


def fill(node, topic, *configs, count=3):
    """Creates a tiered topic with one object."""
    create_tiered_topic(node, topic, *configs)
    node.produce(topic, [{"value": {"n": n}} for n in range(count)])
    wait_until_tiered(node, topic)


def numbers(node, topic):
    return [json.loads(line)["n"] for line in node.command("consume", topic, "--read-committed").splitlines()]


def commit(node, group, topic, offset):
    node.command("group", "reset", group, "--topic", topic, "--to-offset", str(offset), "--execute")


class RestoreTest(TierTest):
    def run_tier(self, command, *words):
        line = [weir_program(), "tier", command, self.bucket.url, *words]
        environment = private_environment(self.bucket.path.parent)
        return subprocess.run(line, capture_output=True, text=True, env=environment, timeout=WAIT_SECONDS)

    def tier(self, command, *words, code=0):
        done = self.run_tier(command, "--json", *words)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return json.loads(done.stdout)

    def wait_until_saved(self):
        """Waits for a complete write of the cluster object that began after this call."""

        def saved_since(start):
            report = json.loads(self.run_tier("check", "--json").stdout or "{}")
            return min(report.get(f"{part}_saved_ms", 0) for part in ("offsets", "schemas", "sql")) > start

        for _ in range(2):
            start = time.time() * 1000
            eventually(lambda start=start: saved_since(start), what="the cluster object")

    def restore(self, *words, node_class=Node):
        """Returns the node, which has not been started, and the report."""
        node = self.new_node(*self.bucket.overrides, *FEW_PARTITIONS, node_class=node_class)
        return node, self.tier("restore", "--data-dir", node.work / "data", *words)

    def cluster_object(self):
        return next(self.bucket.path.glob("*/cluster"))

    def contents(self):
        """All objects but the brokers' markers and temporary files."""
        patterns = ("*/cluster", "*/*/*/manifest", "*/*/*/*.segment")
        return {path: path.read_bytes() for pattern in patterns for path in self.bucket.path.glob(pattern)}
