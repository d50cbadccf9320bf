"""A PostgreSQL source after each kind of recovery."""

import shutil
import signal

from support.waiting import Failure
from test_snapshot import begin, has_marker, run_offline, take_snapshot
from test_sources import SourceTest


class Recoveries(SourceTest):
    def test_finished_restore(self):
        """Property: the source adopts the slot and the publication of its checkpoint, also after a restart and in DROP.
        Fails if it uses the name that its own cluster ID gives."""
        self.create_source(self.original)
        slots = self.slots()
        copy = self.restored_copy("--no-pause")
        self.expect_rows(copy)
        copy.restart(signal.SIGTERM)
        self.change_rows()
        self.expect_rows(copy)
        self.assertEqual((self.slots(), self.snapshot_records(copy)), (slots, 4))
        copy.query("DROP SOURCE shop")
        self.expect(lambda: (self.slots(), self.publications()), ([], []))

    def test_named_slot_after_a_restore(self):
        """Property: only RESUME takes a named slot. Fails if dropping a copy that has never run removes it."""
        self.create_source(self.original, ", slot = 'taken'")
        dropped, resumed = self.restored_copy(), self.restored_copy()
        self.assertIn("the original keeps its replication slot", dropped.psql("DROP SOURCE shop").stderr)
        self.change_rows()
        self.expect_rows(self.original)
        self.assertEqual(self.snapshot_records(self.original), 2)
        self.original.stop(signal.SIGKILL)
        resumed.query("ALTER SOURCE shop RESUME")
        self.expect_rows(resumed)
        self.assertEqual(self.slots(), ["taken"])

    def test_restore_without_sql(self):
        """Property: a source that is created over restored topics leaves the original alone. Fails if it adopts that slot."""
        self.create_source(self.original)
        self.create_source(self.restored_copy("--no-sql"))
        self.assertEqual(len(self.slots()), 2)

    def test_snapshot(self):
        """Property: a snapshot takes the slot only when it is finished, and then reads the tables again.
        Fails if it runs earlier, or if it misses the changes that the original has confirmed since."""
        self.create_source(self.original, ", slot = 'kept'")
        copy = self.new_node()
        self.original.pause()
        take_snapshot(self.original)
        self.original.resume()
        (self.original.work / "snapshot").rename(copy.work / "data")
        begin(copy)
        copy.start()
        self.expect(lambda: has_marker(copy), False)
        self.change_rows()
        self.expect_rows(self.original)
        self.assertEqual([self.snapshot_records(self.original), self.snapshot_records(copy)], [2, 2])
        self.original.stop(signal.SIGKILL)
        copy.command("recovery", "finish")
        self.expect_rows(copy)
        self.assertEqual((self.slots(), self.effects(copy)), (["kept"], [("shop", "reads_again")]))

    def test_tier_drill(self):
        """Property: a drill neither takes nor drops a named slot or its publication. Fails if it has the original's names."""
        bucket = self.original.work / "bucket"
        bucket.mkdir()
        self.create_source(self.original, ", slot = 'drilled', publication = 'shared'")
        self.original.overrides += [f"weir.tier.url=file://{bucket}", "remote.log.manager.task.interval.ms=200"]
        self.original.restart(signal.SIGTERM)
        copy = self.new_node(f"weir.tier.url=file://{bucket}")
        self.expect(lambda: any(bucket.glob("*/cluster")))
        self.assertEqual(run_offline(copy, "tier", "restore", f"file://{bucket}", "--read-only").returncode, 0)
        copy.start()
        copy.query("ALTER SOURCE shop RESUME")
        self.expect_rows(copy)
        copy.query("DROP SOURCE shop")
        self.change_rows()
        self.expect_rows(self.original)
        self.assertEqual((self.slots(), self.publications(), self.snapshot_records(self.original)), (["drilled"], ["shared"], 2))

    def test_promotion_without_sql(self):
        """Property: a source is created over the mirrored topics of its original, deletes their stale rows, and names the old
        slot. Fails if it rejects those topics, or if it accepts a mirrored topic that another program has written."""
        self.create_source(self.original)
        (first,) = self.slots()
        self.original.create_topic("other.public.t")
        self.original.produce("other.public.t", [{"key": "1", "value": {"source": {"connector": "postgresql"}}}])
        standby = self.start_node()
        standby.command("mirror", "create", "primary", "--from", self.original.bootstrap)
        self.expect(lambda: (self.snapshot_records(standby), len(standby.sink_records("other.public.t"))), (2, 1))
        self.original.stop(signal.SIGKILL)
        self.change_rows()
        standby.command("mirror", "promote", "primary", "--force")
        self.create_source(standby)
        self.expect(lambda: any(first in warning for warning in standby.objects()["shop"]["connector"]["warnings"]))
        with self.assertRaisesRegex(Failure, "did not write"):
            standby.query(
                f"CREATE SOURCE other WITH (connector = 'postgres', url = '{self.server.url(self.database)}', tables = 't')"
            )

    def test_checkpoint_ahead_of_its_table(self):
        """Property: after a forced promotion, a table has all rows. Fails if the source trusts the checkpoint and its slot."""
        self.original.command("config", "set", "broker", "", "weir.sql.state=topics")
        self.create_source(self.original)
        slots = self.slots()
        standby = self.start_node()
        self.expect(lambda: standby.run("mirror", "create", "primary", "--from", self.original.bootstrap, "--sql"))
        self.expect_rows(standby)
        table = standby.work / "data/log/shop.public.t-0"
        standby.stop(signal.SIGTERM)
        shutil.copytree(table, standby.work / "lagging")
        standby.start()
        self.pg("INSERT INTO t SELECT generate_series(10, 30)")
        self.expect_rows(standby)
        standby.stop(signal.SIGTERM)
        self.original.stop(signal.SIGKILL)
        shutil.rmtree(table)
        (standby.work / "lagging").rename(table)
        self.pg("DELETE FROM t WHERE id > 10 OR id = 1")
        standby.start()
        standby.command("mirror", "promote", "primary", "--force")
        self.expect_rows(standby)
        self.assertEqual((self.slots(), self.effects(standby)), (slots, [("shop", "reads_again")]))
