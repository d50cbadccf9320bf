"""Records that a node accepts over HTTP while their partitions change their leaders or are deleted."""

import collections
import contextlib
import itertools
import json
import threading
from concurrent.futures import ThreadPoolExecutor

from support.cluster import ClusterTest, retry

KEYS = [f"key{number}" for number in range(20)]


def stored(node, topic):
    return [json.loads(line) for line in node.command("consume", topic, "--json").splitlines()]


class IntakeTest(ClusterTest):
    def setUp(self):
        self.cluster = self.start_cluster(3, "num.partitions=5")
        self.node, self.numbers, self.acknowledged = self.cluster[0], itertools.count(), []

    def post(self, topic):
        number = next(self.numbers)
        self.node.produce(topic, [{"key": key, "value": number} for key in KEYS])
        self.acknowledged.append(number)

    @contextlib.contextmanager
    def posting(self, topic):
        """Every request must succeed."""
        done = threading.Event()

        def post_until_done():
            while not done.is_set():
                self.post(topic)

        with ThreadPoolExecutor() as pool:
            before, clients = len(self.acknowledged), [pool.submit(post_until_done) for _ in range(4)]
            try:
                self.eventually(lambda: len(self.acknowledged) > before + 8)
                yield
            finally:
                done.set()
                for client in clients:
                    client.result()

    def test_leader_changes(self):
        """Property: each record is stored once. Fails if the local broker has changed a batch that is then sent again."""
        self.node.create_topic("t", 12)
        with self.posting("t"):
            for other in (self.cluster[1], self.cluster[2]):
                other.stop()
                other.start()
                self.cluster.wait_for_replicas()
                retry(lambda: self.node.command("cluster", "balance", "--yes"))
        counts = collections.Counter(int(record["value"]) for record in stored(self.node, "t"))
        self.assertEqual(counts, dict.fromkeys(self.acknowledged, len(KEYS)))

    def test_deletion(self):
        """Property: requests continue in the topic that is created again. Fails if a key keeps its old partition."""
        self.post("model")
        for number, partitions in enumerate((2, 8) * 4):
            topic = f"t{number}"
            self.node.create_topic(topic, partitions)
            with self.posting(topic):
                self.node.command("topic", "delete", topic)
                retry(lambda name=topic: self.placement(name) >= self.placement("model"))
            self.assertEqual(retry(lambda name=topic: self.placement(name)), self.placement("model"))

    def placement(self, topic):
        return {(record["key"], record["partition"]) for record in stored(self.node, topic)}
