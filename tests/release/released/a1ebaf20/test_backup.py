"""A backup with SQL objects that release 0.3.0 wrote."""

from archive import ReleaseCase


class Backup(ReleaseCase):
    def test_restores_and_continues(self):
        """Property: after a restore into an empty node, all results are those of an uninterrupted run.

        Fails if the restore loses an object, its state, a schema or a connector's position, or translates an offset wrongly.
        """
        deployment = self.open("backup", 1)
        # A restored PostgreSQL source takes a new snapshot (docs/backups.md), which has 11 rows.
        self.empty_topics.remove("shop.public.orders")
        for results in self.expected:
            results["rows change_counts"].remove('["r", 6]')
            results["rows change_counts"].append('["r", 17]')

        deployment.start()
        deployment[0].command("restore", deployment.work / "backup", "--no-pause")
        self.check_stored_results()
        self.check_round(2)
        self.check_round(3)
