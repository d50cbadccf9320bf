"""The data directory of a single node of release 0.3.0, after kill -9."""

from archive import ReleaseCase


class SingleNode(ReleaseCase):
    def test_opens_and_continues(self):
        """Property: all results are those of an uninterrupted run, also when this build reopens what it has added.

        Fails if the journal is not replayed, or if a stored plan, state table, outbox, schema or position is read differently.
        """
        deployment = self.open("node", 1).start()
        self.check_journal()
        self.check_stored_results()
        self.check_round(2)
        self.assertEqual(deployment[0].stop(), 0)
        deployment.start()
        self.check_round(3)
