"""A backup that release 0.5.0 wrote."""

from archive import ReleaseCase


class Backup(ReleaseCase):
    def test_restores_and_continues(self):
        """Property: after a restore into an empty node, all results are those of an uninterrupted run.

        Fails if the restore loses an object, a saved version, a table's fields or an outbox, or translates an offset wrongly.
        """
        deployment = self.open("backup").start()
        deployment[0].command("restore", deployment.work / "backup", "--no-pause")
        self.finish_recovery()
        self.check_stored_results()
        self.check_round(2)
        self.check_saved_versions(2)
        self.check_hidden_values()
