"""A standby of release 0.5.0, whose mirror has copied the SQL objects and the ACLs of the three nodes."""

from archive import ReleaseCase
from support.waiting import Failure


class Standby(ReleaseCase):
    def test_forced_promotion(self):
        """Property: without its primary, the standby serves the views, and continues every object once it is promoted.

        Fails if the state of the mirror, or its copy of the catalog, of a job or of a checkpoint is read differently.
        """
        node = self.open("cluster").use_standby()
        node.start()
        self.check_views("on the standby")
        self.assertRaisesRegex(Failure, "on hold", node.sql, "DROP MATERIALIZED VIEW renamed")
        node.command("mirror", "promote", "primary", "--force")
        self.finish_recovery()
        self.check_stored_results()
        self.check_round(2)
        self.check_saved_versions(2)
