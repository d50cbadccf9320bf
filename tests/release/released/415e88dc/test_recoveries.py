"""Nodes of release 0.5.0 that have recorded a recovery, after kill -9."""

from archive import ReleaseCase, recoveries


def restricted(value, model):
    """`value` without the keys that `model` lacks, because a later release may list more."""
    if isinstance(model, dict):
        return {key: restricted(value.get(key), part) for key, part in model.items()}
    if isinstance(model, list) and len(value) == len(model):
        return list(map(restricted, value, model, strict=True))
    return value


class Recoveries(ReleaseCase):
    def check_status(self, is_open):
        listed = self.deployment.listed_recoveries
        self.assertEqual([(one["open"], bool(one["forks"])) for one in listed], [(is_open, True)])
        self.expect(lambda: restricted(recoveries(self.deployment[0]), listed), listed)

    def test_finished_promotion(self):
        """Property: the promoted standby still lists its recovery, and no connector recovers for a second time.

        Fails if a recovery, or its ID in the position of a source or in the target of a sink, is read differently.
        """
        deployment = self.open_derived("promoted")
        deployment.database.replace_slot()
        deployment.use_standby().start()
        self.check_status(is_open=False)
        self.expect_second_snapshots()
        self.check_stored_results()
        self.check_round(2)

    def test_open_restore(self):
        """Property: the recovery is still open and its connectors are paused. After `finish`, they continue.

        Fails if the forks of renumbered topics are read differently.
        """
        node = self.open_derived("restored").start()[0]
        self.check_status(is_open=True)
        self.check_views("in the archive")
        self.expect_rows("(SELECT DISTINCT state FROM weir.connectors) AS states", [["paused"]])
        node.command("recovery", "finish")
        self.finish_recovery()
        self.check_stored_results()
        self.check_round(2)
