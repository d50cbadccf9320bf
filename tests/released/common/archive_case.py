"""The base class of the tests that open an archive with $WEIR."""

import json
import lzma
import os
import subprocess

from released.a1ebaf20.rounds import CONNECTOR_TOPICS, JOURNALED_VALUES, SOURCE_TOPICS, play, time_of
from released.common.deployment import HERE, Deployment
from released.common.results import expect
from support.cluster import ClusterTest, retry


class ArchiveCase(ClusterTest):
    def setUp(self):
        self.expected = json.loads(lzma.decompress((HERE / "expected.json.xz").read_bytes()))
        self.empty_topics = SOURCE_TOPICS + CONNECTOR_TOPICS

    def unpack(self, name, node_count):
        """Returns a deployment whose nodes have not been started, a few minutes after the archive was written."""
        self.deployment = deployment = self.manage(Deployment(node_count))
        tar = lzma.decompress((HERE / f"{name}.tar.xz").read_bytes())
        subprocess.run(["tar", "-C", deployment.work, "-x", "--no-same-owner", "--warning=no-timestamp"], input=tar, check=True)
        # tar rounds times down, and a file source does not recognize a copy that is older than its position.
        log = deployment.work / "files/app.log"
        os.utime(log, (0, log.stat().st_mtime + 1))
        external = json.loads((deployment.work / "external.json").read_text())
        deployment.earlier_messages = external["messages"]
        deployment.database.restore(external["sink_tables"])
        deployment.set_clock(time_of(1, 3))
        return deployment

    def records(self, topic):
        return retry(lambda: [self.deployment[0].sink_records(topic)])[0]

    def check_journal(self):
        self.assertEqual([value for _, value in self.records("journaled")], JOURNALED_VALUES)

    def check_stored_results(self):
        expect(self.deployment, self.expected[1], "in the archive")
        for topic in self.empty_topics:
            self.assertEqual(self.records(topic), [], f"a view could have been rebuilt from {topic}")

    def check_round(self, round_):
        play(self.deployment, round_)
        expect(self.deployment, self.expected[round_], f"of round {round_}")
