"""The data directory of a single node of release 0.5.0, after kill -9."""

from archive import ReleaseCase


class SingleNode(ReleaseCase):
    def test_opens_and_continues(self):
        """Property: all results are those of an uninterrupted run, also when this build reopens what it has added.

        Fails if a plan, a saved version, a table's fields, a permission, a hold, a position or an outbox is read differently.
        """
        deployment = self.open("node").start()
        self.check_stored_results()
        self.assertEqual(deployment[0].endpoints.call("/dev/invoice?id=0", user="ann")[0], 404)
        self.check_files_are_kept()
        self.check_round(2)
        deployment[0].restart()
        self.check_round(3)
        self.check_saved_versions(3)
        self.check_hidden_values()
        self.check_owners_are_restricted()
