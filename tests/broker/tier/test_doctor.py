"""What weir doctor, weir topic describe, the console's API and the metrics say about tiered storage."""

import json
import subprocess

from support.cluster import Cluster
from support.waiting import eventually
from tiered import TierTest, alter_topic, create_tiered_topic, metric, retry, wait_for_finding, wait_until_tiered

FORECAST = "without uploads, it is full in about"
HEALTHY = "no broker reports a problem with tiered storage"


def describe(node, topic="t"):
    return json.loads(node.command("topic", "describe", topic, "--json"))["partitions"][0]


def append(node):
    node.produce("t", [{"value": "x" * 1000}] * 100)


class DoctorTest(TierTest):
    def start(self, *configs):
        node = self.start_tiered_node()
        create_tiered_topic(node, "t", *configs)
        append(node)
        wait_until_tiered(node, "t")
        return node

    def test_compaction_from_the_configuration_file(self):
        node = self.start()
        node.overrides.append("log.cleanup.policy=compact")
        node.restart()
        wait_for_finding(node, "requests compaction of tiered topics: t")
        alter_topic(node, "t", "cleanup.policy=delete")
        wait_for_finding(node, HEALTHY)

    def test_sizes_and_an_outage(self):
        node = self.start()
        node.create_topic("plain")
        self.assertNotIn("tiered_bytes", describe(node, "plain"))
        eventually(lambda: describe(node)["local_bytes"] == 0)
        tiered = describe(node)["tiered_bytes"]
        self.assertGreater(tiered, 100_000)
        self.assertEqual(node.request("/api/topics/t/partitions")["partitions"][0]["tiered_bytes"], tiered)
        self.assertEqual(metric(node, "kafka_server_brokertopicmetrics_remotelogsizebytes"), tiered)

        self.bucket.set_available(False)
        append(node)
        self.assertEqual(wait_for_finding(node, "tiered storage fails for t-0")["severity"], "error")
        wait_for_finding(node, FORECAST)
        eventually(lambda: FORECAST in str(node.request("/api/health")))
        eventually(lambda: metric(node, "weir_tier_failing_partitions"), 1)

        node.restart()
        retry(lambda: describe(node)["tier_error"])
        self.assertIsNone(describe(node)["tiered_bytes"])
        self.assertRegex(node.command("topic", "describe", "t"), r"KiB +\?\ntiered storage fails for partition 0")
        self.bucket.set_available(True)
        wait_for_finding(node, HEALTHY)

    def test_an_outage_without_transfers(self):
        node = self.start_tiered_node()
        self.bucket.set_available(False)
        self.assertEqual(wait_for_finding(node, "cannot update the cluster object")["severity"], "error")
        self.bucket.set_available(True)
        wait_for_finding(node, HEALTHY)

    def test_a_node_without_its_bucket(self):
        node = self.start()
        node.overrides.remove(f"weir.tier.url={self.bucket.url}")
        node.restart()
        self.assertEqual(wait_for_finding(node, "weir.tier.url is not set on broker 1")["severity"], "error")

    def test_slow_uploads(self):
        node = self.start()
        node.command("config", "set", "broker", "", "remote.log.manager.copy.max.bytes.per.second=1")

        def is_behind():
            append(node)
            return metric(node, "weir_tier_lag_seconds") >= 2

        eventually(is_behind)
        wait_for_finding(node, "tiered storage is slow or does not respond for t-0")
        wait_for_finding(node, FORECAST)

    def test_a_corrupt_object(self):
        node = self.start()
        segment = self.bucket.segments()[-1]
        segment.write_bytes(segment.read_bytes().replace(b"xxx", b"xyx"))
        self.assertEqual(wait_for_finding(node, "cannot read tiered records of t-0")["severity"], "error")

    def test_an_unshared_directory(self):
        cluster = self.manage(Cluster(self.bucket.overrides))
        for bucket in (self.bucket, self.new_bucket()):
            cluster.add().overrides.append(f"weir.tier.url={bucket.url}")
            cluster[-1].start()
        create_tiered_topic(cluster.grow(0), "t")
        append(cluster[0])
        wait_for_finding(cluster[0], "the store must be available, and all brokers must share")

    def test_an_open_transaction(self):
        node = self.start()
        command = [node.weir, "produce", "t", "--transactional-id", "open", "-b", node.bootstrap]
        with subprocess.Popen(command, stdin=subprocess.PIPE, env=node.environment, bufsize=0) as producer:
            producer.stdin.write(b"uncommitted\n")
            wait_for_finding(node, "an open transaction holds back the uploads of t-0")
        wait_for_finding(node, HEALTHY)

    def test_retention_counts_tiered_bytes(self):
        node = self.start()
        node.command("consume", "t", "--group", "late", "--from", "beginning", "--max", "1")
        alter_topic(node, "t", "retention.bytes=110000")
        wait_for_finding(node, "the lag exceeds 80% of retention.bytes")
