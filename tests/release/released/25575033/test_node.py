"""The data directory of a single node of release 0.4.0, after kill -9."""

from archive import ReleaseCase, rejection


class SingleNode(ReleaseCase):
    def test_opens_and_continues(self):
        """Property: all results are those of an uninterrupted run, also when this build reopens what it has added.

        Fails if a plan, a state table, a note, a cut, a tiered object, or the progress of a mirror or a sink is read differently.
        """
        deployment = self.start("node", 1)
        self.check_stored_results()
        self.check_round(2)
        self.assertEqual(deployment[0].stop(), 0)
        deployment.start()
        self.check_round(3)
        deployment[0].command("mirror", "promote", "upstream", "--force")
        self.expect(lambda: rejection(deployment[0], "copied"), [])
