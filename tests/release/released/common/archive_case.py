"""The base class of the tests that open an archive with $WEIR."""

from release.released.common.results import expect
from support.cluster import ClusterTest, retry


class ArchiveCase(ClusterTest):
    """A subclass defines `empty_topics`, whose records the generator has deleted."""

    def unpack(self, deployment, name, moment):
        """Returns `deployment`, whose nodes have not been started."""
        self.deployment = self.manage(deployment)
        self.expected = deployment.expected_results()
        deployment.unpack(name, moment)
        return deployment

    def records(self, topic):
        return retry(lambda: [self.deployment[0].sink_records(topic)])[0]

    def check_stored_results(self):
        expect(self.deployment, self.expected[1], "in the archive")
        for topic in self.empty_topics:
            self.assertEqual(self.records(topic), [], f"a view could have been rebuilt from {topic}")

    def check_round(self, round_):
        self.deployment.play(round_)
        expect(self.deployment, self.expected[round_], f"of round {round_}")
