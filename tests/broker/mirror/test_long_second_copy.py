"""A compacted partition is copied again, and its source may be lost meanwhile."""

import signal

from mirrored import COMPACTED, FAST_CLEANUP, MirrorTest, compact, run_weir, table_of, wait

KEYS = 20


def write_keys(client, keys, value):
    for key in keys:
        client.append("table", [(key, value * 5000)])


class SecondCopyTest(MirrorTest):
    def diverge(self, a, b):
        """On `a`, records that `b` lacks have replaced the keys 0 to 2."""
        write_keys(a, range(KEYS), "c")
        forth = self.create_mirror(a, b)
        forth.wait_until_equal("table")
        forth.command("delete", "--force")
        write_keys(a, range(3), "t")
        compact(a, "table", lambda: a.records("table")[0].offset == 3)

    def test_replicas_agree_after_a_disaster(self):
        """One replica has not compacted, and misses the whole failback. Fails if it differs, or if common records are lost."""
        a, b = self.start_weir(*FAST_CLEANUP, nodes=3), self.start_weir()
        a.create_topic("table", *COMPACTED)
        while a.partition("table")["LeaderId"] != 1:
            a.elect_next("table")
        absent = a.server[2]
        absent.overrides.append("log.cleaner.enable=false")
        absent.restart(signal.SIGTERM)
        a.server.wait_for_replicas()
        self.diverge(a, b)
        a.commit("readers", "table", KEYS)
        absent.stop()
        back = self.create_mirror(b, a, "--truncate", "--throttle", "1k", name="back")
        wait(lambda: "copying the partition again" in a.server[0].log)
        b.server.stop(signal.SIGKILL)
        self.assertIn("table-0 is incomplete: the truncated log was not copied again", back.run("promote", "--force").stderr)
        a.server.start().wait_for_replicas()
        for _ in range(3):
            a.elect_next("table")
            wait(lambda: [record.offset for record in a.records("table")], list(range(3, KEYS)))
        self.assertEqual(a.committed("readers", "table").offset, KEYS)
        for node in a.server:
            node.restart()
        back.wait_for_text("records table-0: the truncated log was not copied again")
        wait(lambda: "incomplete copy of table-0" in run_weir(a, "doctor").stdout)

    def test_complete_copy_has_no_warning(self):
        a, b = self.start_weir(*FAST_CLEANUP, nodes=3), self.start_weir()
        a.create_topic("table", *COMPACTED)
        self.diverge(a, b)
        back = self.create_mirror(b, a, "--truncate", "--throttle", "10k", name="back")
        promotion = back.run("promote", "--timeout", "150s")
        self.assertEqual(promotion.returncode, 0, promotion.stderr)
        self.assertNotRegex(promotion.stderr, "lack earlier|incomplete")
        for _ in range(3):
            a.elect_next("table")
            back.wait_until_equal("table")

    def test_large_partition(self):
        """The rewrite and the replacement each take several steps."""
        a, b = self.start_weir(nodes=3), self.start_weir()
        a.create_topic("table", "cleanup.policy=compact")
        write_keys(a, range(45), "c" * 180)
        self.create_mirror(a, b).promote()
        write_keys(a, [0], "t")
        write_keys(b, [1], "n")
        back = self.create_mirror(b, a, "--truncate", name="back")
        wait(lambda: back.run("verify").returncode == 0 and back.status()["lag"] == 0)
        self.assertEqual(a.end("table"), 46)
        self.assertEqual(list(a.server.work.glob("*/data/log/table-0/mirror.tmp")), [])

    def test_outdated_copy_is_kept(self):
        """Fails if the log is emptied before its replacement is downloaded."""
        source, target = self.start_weir(*FAST_CLEANUP), self.start_weir()
        source.create_topic("table", *COMPACTED, "delete.retention.ms=1")
        write_keys(source, range(KEYS), "c")
        mirror = self.create_mirror(source, target)
        mirror.wait_until_equal("table")
        before = table_of(target, "table")
        mirror.pause()
        write_keys(source, [0, 0], "n")
        compact(source, "table", lambda: KEYS not in [record.offset for record in source.records("table")])
        mirror.create("--replace", "--throttle", "1k").command("resume")
        mirror.wait_for_text("table-0: it is being copied again")
        source.server.stop(signal.SIGKILL)
        self.assertGreater(mirror.promote("--force")["lag"], 0)
        self.assertEqual(table_of(target, "table"), before)
