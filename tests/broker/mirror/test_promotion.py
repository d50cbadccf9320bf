"""After a promotion, clients continue on the copy without losing or skipping a record."""

import signal

from clients import Producer, wire
from mirrored import FAST_CLEANUP, Mirror, MirrorTest, log_of, recoveries, wait, write_with_ids_of

MONTH_MS = 30 * 86_400_000


class PromotionTest(MirrorTest):
    def test_clean_promotion(self):
        """Fails if producer state or a commit's leader epoch is kept, or if the source broker's retention is not."""
        source, target = self.start_weir("log.retention.ms=-1"), self.start_weir("log.retention.ms=86400000", *FAST_CLEANUP)
        early, idle = Producer(target), Producer(target)
        for topic in ("events", "archive"):
            source.create_topic(topic)
        write_with_ids_of([early, idle], source, "events")
        source.append("events", ["copied"], producer_id=idle.id + 1, producer_epoch=0, base_sequence=0)
        source.append("archive", ["old"], first_timestamp=wire.now_ms() - MONTH_MS)
        source.commit("readers", "events", 1, metadata="größe", leader_epoch=57)
        mirror = self.create_mirror(source, target)
        wait(lambda: target.committed("readers", "events"), (1, "größe", -1))

        target.commit("local", "events", 1)
        source.append("events", ["last"])
        for group in ("local", "readers"):
            source.commit(group, "events", 4)
        source.alter("events", "max.message.bytes=123456")
        mirror.promote()
        mirror.wait_until_equal("events", "archive")
        self.assertEqual(
            [(one.kind, one.forks) for one in recoveries(target)], [("clean", {"archive": [(1, 1)], "events": [(4, 4)]})]
        )
        self.assertEqual([target.committed(group, "events").offset for group in ("local", "readers")], [1, 4])
        self.assertEqual(target.config("events")["max.message.bytes"], "123456")

        late = Producer(target)
        self.assertEqual(late.id, idle.id + 1)
        self.assert_stored(early, "events")
        self.assert_stored(late, "events")
        target.server.restart()
        self.assert_stored(idle, "events")
        # State from after the promotion survives, so a retry is still recognized.
        early.sequences.clear()
        self.assertEqual(early.append("events", ["retry"]), 4)

        target.create_topic("expiring")
        target.append("expiring", ["old"], first_timestamp=wire.now_ms() - MONTH_MS)
        wait(lambda: target.start("expiring"), 1)
        self.assertEqual((target.config("archive")["retention.ms"], target.values("archive")), ("-1", ["old"]))

    def test_forced_promotion_and_failback(self):
        """Fails if a commit behind an open transaction is lost, or if a copied offset is beyond the local log end."""
        source, target = self.start_weir(), self.start_weir()
        source.create_topic("events")
        committing, unfinished = Producer(source, "committing"), Producer(source, "unfinished")
        committing.append("events", ["committed"])
        unfinished.append("events", ["unfinished"])
        committing.commit()
        # As if the mirror had lag, since a broker accepts any offset.
        source.commit("readers", "events", 5)
        mirror = self.create_mirror(source, target)
        mirror.wait_until_equal("events")
        wait(lambda: target.committed("readers", "events").offset, 3)
        mirror.pause()
        source.append("events", ["never copied"])
        unfinished.commit()
        source.server.stop(signal.SIGKILL)

        mirror.promote("--force")
        wait(lambda: target.stable_end("events"), 4)
        target.server.restart()
        self.assertLessEqual(target.committed("readers", "events").offset, target.append("events", ["new"]))
        wait(lambda: target.values("events"), ["committed", "new"])

        source.server.start()
        wait(lambda: source.stable_end("events"), 5)
        before, back = log_of(source, "events"), self.show_log_on_failure(Mirror(target, source, "back"))
        refused = back.run("create", "--from", target.server.bootstrap)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("--truncate", refused.stderr)
        self.assertEqual(log_of(source, "events"), before)
        saved = source.server.work / "truncated"
        back.create("--truncate", "--backup-dir", saved)
        back.wait_until_equal("events")
        self.assertTrue(any(b"never copied" in file.read_bytes() for file in saved.rglob("*") if file.is_file()))
