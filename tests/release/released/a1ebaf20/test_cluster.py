"""The data directories of three nodes of release 0.3.0, after kill -9 of all of them."""

from archive import ReleaseCase


class ThreeNodes(ReleaseCase):
    def test_opens_and_continues(self):
        """Property: all replicas return to the ISR, and all results are those of an uninterrupted run.

        Fails if the metadata log, the journals, the shared catalog or the topic of a job is read differently.
        """
        self.open("cluster", 3).start().wait_for_replicas()
        self.check_journal()
        self.check_stored_results()
        self.check_round(2)
        self.check_round(3)
