"""A volume that Apache Kafka has written keeps its records and offsets, and Kafka's Java client reads them."""

from image_test import ImageTest, node
from runtime import run
from support.server import ROOT

PEER = ROOT / "tests/support/peers/kafka"


class KafkaVolume(ImageTest):
    def test_adoption(self):
        run(PEER, "resolve", timeout=None)
        folder = self.directory()
        peer = ["env", f"KAFKA_RUN={folder}", "KAFKA_PORT=9092", PEER]
        self.addCleanup(self.host.run, *peer, "stop")
        self.host.run(*peer, "start")
        self.assert_round_trip("127.0.0.1:9092")
        self.kcat("127.0.0.1:9092", "-P", "-t", "orders", text="unread\n")
        self.host.run(*peer, "stop")
        data = next(folder.glob("*/meta.properties")).parent
        run("chown", "-R", "1000:1000", data)

        self.start(node(log_dirs="/var/lib/kafka/data"), volumes=[f"{data}:/var/lib/kafka/data"], ports={19091: 9092})
        self.assertTrue((data / "weir-adopted.txt").exists())
        consumer = "tool ConsoleConsumer --bootstrap-server localhost:19091 --topic orders --group readers --from-beginning"
        read = self.host.run(*peer, *consumer.split(), "--max-messages", 1).stdout.splitlines()
        self.assertIn("unread", read)
