"""A directory of Apache Kafka is adopted, gets a mirror, and returns to Kafka."""

import subprocess

from apache import KafkaTest
from clients import Client, Producer
from mirrored import SMALL_COORDINATORS, wait_until_equal, write_every_kind
from support.waiting import WAIT_SECONDS


class AdoptionTest(KafkaTest):
    def test_undo(self):
        """Fails if Kafka gets a mirror, or cannot use the topics and offsets that one has left."""
        kafka, source = self.start_kafka(version="4.3.1"), self.start_weir()
        [broker] = kafka.server.brokers
        directory = kafka.server.work / "1"
        broker.stop()
        node = self.new_node(*SMALL_COORDINATORS)
        (node.work / "data").mkdir()
        (node.work / "data/log").symlink_to(directory)

        def adopt(*options):
            words = [node.weir, "adopt", *options, directory]
            done = subprocess.run(words, env=node.environment, capture_output=True, text=True, timeout=WAIT_SECONDS)
            return "" if done.returncode == 0 else done.stdout + done.stderr

        self.assertEqual(adopt(), "")
        node.start()
        source.create_topic("events")
        write_every_kind(source, "events")
        source.commit("readers", "events", 3)
        mirror = self.create_mirror(source, Client(node))
        mirror.wait_until_equal("events")
        node.stop()
        self.assertIn("promote and delete the mirror", adopt("--undo"))
        node.start()
        mirror.promote()
        mirror.command("delete")
        node.stop()
        self.assertEqual(adopt("--undo"), "")
        kafka.server.start()
        wait_until_equal(source, kafka, "events")
        self.assertEqual(kafka.committed("readers", "events").offset, 3)
        # It has the ID of a copied producer.
        producer, end = Producer(kafka), kafka.end("events")
        self.assertIn(producer.id, [batch.producer_id for batch in kafka.batches("events")])
        self.assertEqual(producer.append("events", range(3)), end)
        self.assertEqual(kafka.end("events"), end + 3)
