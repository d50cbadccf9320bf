"""The data directories of three nodes of release 0.5.0, after kill -9 of all of them."""

from archive import ReleaseCase


class ThreeNodes(ReleaseCase):
    def test_opens_and_continues(self):
        """Property: all replicas return to the ISR, and all results are those of an uninterrupted run.

        Fails if the metadata log, the shared catalog or the topic of a job or of a saved version is read differently.
        """
        self.open("cluster", 3).start().wait_for_replicas()
        self.check_stored_results()
        self.check_round(2)
        self.check_saved_versions(2)
