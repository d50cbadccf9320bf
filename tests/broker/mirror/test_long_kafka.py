"""Apache Kafka as the source."""

from apache import WITH_ZOOKEEPER, KafkaTest, output_of
from clients import harness
from load import wait_for_progress, writing
from mirrored import COMPACTED, FAST_CLEANUP, compact, wait, write_every_kind


def write_gaps(client, topic):
    """Offsets are missing inside a batch and between batches."""
    client.create_topic(topic, *COMPACTED)
    for keys in ("abc", "d", "e", "bcd"):
        client.append(topic, [(key, keys) for key in keys], codec="gzip")
    compact(client, topic, lambda: [record.offset for record in client.records(topic)][:2] == [0, 4])
    client.alter(topic, "cleanup.policy=delete")


class ApacheSourceTest(KafkaTest):
    def check_exact_copy(self, source):
        target = self.start_weir()
        write_gaps(source, "gaps")
        source.create_topic("load", partitions=3)
        source.create_topic("kinds")
        source.create_topic("recompressed", "compression.type=zstd", "message.timestamp.type=LogAppendTime")
        source.create_topic("empty")
        source.append("empty", range(1000))
        source.delete_records("empty", 1000)
        write_every_kind(source, "recompressed")
        source.delete_records("recompressed", 3)
        # Ends the compaction, and stores the log start offsets, which Kafka can lose in a crash.
        source.server.brokers[0].stop()
        source.server.start()
        mirror = self.create_mirror(source, target, "--topics", "gaps|load|kinds|recompressed|empty")
        with writing(source, "load"):
            for victim in (target, source, target, target):
                wait_for_progress(mirror, "load")
                write_every_kind(source, "kinds")
                victim.server.restart()
            wait_for_progress(mirror, "load")
        source.commit("readers", "kinds", 7, metadata="note")
        topics = ("gaps", "load", "kinds", "recompressed", "empty")
        mirror.wait_until_equal(*topics)
        mirror.command("verify")
        mirror.promote()
        mirror.wait_until_equal(*topics)
        self.assertEqual(target.describe("load")["TopicId"], source.describe("load")["TopicId"])
        self.assertEqual(target.committed("readers", "kinds"), (7, "note", -1))
        self.assertEqual(target.config("kinds")["retention.ms"], "604800000")
        self.assertEqual(target.append("empty", ["first"]), 1000)
        return target

    def test_kafka_4_4(self):
        self.check_exact_copy(self.start_kafka(*FAST_CLEANUP, "fetch.max.bytes=1024"))

    def test_kafka_2_8(self):
        source = self.start_kafka(*FAST_CLEANUP, "fetch.max.bytes=1024", version=WITH_ZOOKEEPER)
        target = self.check_exact_copy(source)
        topics = {"format0": "0.9.0", "format1": "0.10.2"}
        for topic, version in topics.items():
            source.create_topic(topic, f"message.format.version={version}")
            source.append(topic, ["old", "older"], codec="gzip")
            source.append(topic, ["old"])
            source.alter(topic, "message.format.version=2.8")
        source.server.brokers[0].stop()
        source.server.start()
        mirror = self.create_mirror(source, target, "--topics", "format.", name="legacy")
        for number, topic in enumerate(topics):
            mirror.wait_for_error(topic, f"message format {number}")
            self.assertEqual(target.end(topic), 0)
            self.assertIn(f"{topic}-0", mirror.run("promote", "--timeout", "1s").stderr)
            # As the error advises.
            source.delete_records(topic, source.append(topic, ["new"]))
            mirror.wait_until_equal(topic)

    def test_java_consumer_after_20_elections(self):
        """With the source's leader epoch in its commit, the consumer would wait for that epoch and receive nothing."""
        source, target = self.start_kafka(nodes=2), self.start_weir()
        source.create_topic("events")
        mirror = self.create_mirror(source, target)
        for number in range(20):
            source.elect_next("events")
            source.append("events", [number])

        def consume(client, count):
            words = ["--topic", "events", "--group", "readers", "--from-beginning", "--max-messages", str(count)]
            lines = output_of([harness.PEER, "tool", "ConsoleConsumer", "--bootstrap-server", client.server.bootstrap, *words])
            return [int(line) for line in lines.splitlines() if line.isdigit()]

        self.assertEqual(consume(source, 20), list(range(20)))
        wait(lambda: source.committed("readers", "events").leader_epoch >= 20)
        source.append("events", [20])
        mirror.promote()
        mirror.wait_until_equal("events")
        target.append("events", [21])
        self.assertEqual(consume(target, 2), [20, 21])
