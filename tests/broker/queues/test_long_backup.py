"""Backups of share groups between Weir and Apache Kafka 4.4."""

from dead_letters import RELEASE_4_4, configure, consume

# isort: split
from apache import Kafka
from support.cluster import ClusterTest, retry
from test_groups import JOBS, describe, options
from test_long_kafka import OPTIONS


class KafkaBackupTest(ClusterTest):
    def test_both_directions(self):
        """Property: the waiting jobs and the options of a share group survive a restore into Kafka, and one from it."""
        source, target = self.start_node(*RELEASE_4_4), self.start_node(*RELEASE_4_4)
        kafka = self.manage(Kafka(*OPTIONS)).create()
        configure(source, copies="true")
        source.create_topic("t")
        source.produce_lines("t", JOBS[:4])
        consume(source, 4)
        source.produce_lines("t", JOBS[4:])
        for old, new in (source, kafka), (kafka, target):
            retry(lambda old=old: describe(old)["lag"], 6)
            old.command("backup", old.work / "backup")
            new.command("restore", old.work / "backup")
        self.assertEqual(options(target), options(source))
        for server in kafka, target:
            self.assertEqual(consume(server, 6), JOBS[4:])
