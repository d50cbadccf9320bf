"""What a forced promotion knows about the source: its schema IDs, and the lag."""

import json

from mirrored import FAST_CLEANUP, Mirror, MirrorTest, compact, register, registry, wait
from test_long_registry import avro, record_schema

FIRST_NEW_ID = 1_000_001
SOURCE = "CREATE SOURCE t (n int) WITH (topic = 't', format = 'avro', on_error = 'skip')"


def numbers(client):
    return client.server.query("SELECT n FROM t ORDER BY n")


class ForcedTest(MirrorTest):
    def setUp(self):
        self.a, self.b = self.start_weir(), self.start_weir(*FAST_CLEANUP)
        self.a.create_topic("t")

    def fail_over(self, *options, promotion=()):
        """The standby gets a record with ID 2, but not its schema. Both clusters then register a second version."""
        a, b = self.a, self.b
        register(a, "t-value", record_schema("n"))
        a.append("t", [avro(1, 1), avro(2, 9, 2)])
        mirror = self.create_mirror(a, b, *options)
        mirror.wait_until_equal("t")
        wait(lambda: registry(b, "/subjects"), ["t-value"])
        a.server.stop()
        self.assertIn("new schemas get IDs above 1000000", mirror.run("promote", "--force", *promotion).stderr)
        mirror.command("delete", "--force")
        b.server.restart()
        self.assertEqual(register(b, "t-value", record_schema("n", "y")), {"id": FIRST_NEW_ID})
        b.append("t", [avro(FIRST_NEW_ID, 3, 9)])
        b.server.query(SOURCE)
        self.assertEqual(numbers(b), ["1", "3"])
        a.server.start()
        self.assertEqual(register(a, "t-value", record_schema("x", "n")), {"id": 2})
        a.append("t", [avro(2, 9, 4)])

    def fail_back(self, *options):
        a, b = self.a, self.b
        before = registry(a, "/schemas")
        self.assertIn("add --truncate", Mirror(b, a, "back").run("create", "--from", b.server.bootstrap, *options).stderr)
        self.assertEqual(registry(a, "/schemas"), before)
        saved = a.server.work / "saved"
        back = self.create_mirror(b, a, "--truncate", "--backup-dir", saved, *options, name="back")
        wait(lambda: registry(a, "/subjects/t-value/versions/latest").get("id"), FIRST_NEW_ID)
        back.wait_until_equal("t")

        temporary = self.start_weir()
        temporary.server.command("restore", saved)
        self.assertEqual(registry(temporary, "/schemas"), before)
        temporary.server.query(SOURCE)
        self.assertEqual(numbers(temporary), ["4"])
        return back

    def import_missing_schema(self):
        registry(self.b, "/mode/recovered", {"mode": "IMPORT"}, "PUT")
        body = {"id": 2, "schema": json.dumps(record_schema("x", "n"))}
        self.assertEqual(registry(self.b, "/subjects/recovered/versions", body), {"id": 2})
        self.a.server.query(SOURCE)
        for client in self.b, self.a:
            wait(lambda client=client: numbers(client), ["1", "2", "3"])

    def test_mirrored_topic(self):
        self.fail_over(promotion=("--topics", "_schemas|t"))
        self.fail_back()
        self.import_missing_schema()

    def test_imported_registry(self):
        self.fail_over("--registry", f"{self.a.server.url}/registry")
        register(self.a, "t-value", record_schema("z", "x", "n"))
        back = self.fail_back("--registry", f"{self.b.server.url}/registry")
        back.wait_for_text("t-value.diverged (ID 2), t-value.diverged (ID 3)")
        self.import_missing_schema()
        back.promote()
        again = self.create_mirror(self.a, self.b, "--registry", f"{self.a.server.url}/registry")
        wait(lambda: registry(self.b, "/schemas"), registry(self.a, "/schemas"))
        wait(lambda: again.status()["state"], "mirroring")

    def test_unused_reservation(self):
        """It outlasts compaction and a backup. A second failover avoids it."""
        a, b = self.a, self.b
        self.create_mirror(a, b, "--registry", f"{a.server.url}/registry").promote("--force")
        self.create_mirror(b, a, "--registry", f"{b.server.url}/registry").promote("--force")
        self.assertGreater(register(a, "s", "int")["id"], FIRST_NEW_ID)
        b.alter("_schemas", "segment.ms=50", "min.cleanable.dirty.ratio=0")
        filler = b.append("_schemas", [("filler", "")])
        compact(b, "_schemas", lambda: filler not in [record.offset for record in b.records("_schemas")])
        b.server.command("backup", "--to", b.server.work / "saved")
        restored = self.start_weir()
        restored.server.command("restore", b.server.work / "saved")
        self.assertEqual(register(restored, "s", "long"), {"id": FIRST_NEW_ID})

    def test_reservation_reaches_a_rebuilt_cluster(self):
        register(self.a, "s", "int")
        self.create_mirror(self.a, self.b, "--registry", f"{self.a.server.url}/registry").promote("--force")
        self.b.create_topic("u")
        rebuilt = self.start_weir()
        self.create_mirror(self.b, rebuilt, "--registry", f"{self.b.server.url}/registry").promote()
        self.assertEqual(register(rebuilt, "other", "long"), {"id": FIRST_NEW_ID})

    def test_lag_while_throttled(self):
        """The first batch exhausts the throttle for longer than the test, so no Fetch shows the later records."""
        a, b = self.a, self.b
        a.append("t", ["x" * 100_000])
        mirror = self.create_mirror(a, b, "--throttle", "10")
        mirror.wait_until_equal("t")
        a.append("t", range(7))
        [log] = b.server.work.glob("data/**/__cluster_metadata-0/*.log")
        wait(lambda: b" -1 8\0" in log.read_bytes(), what="the stored end of the source")
        a.server.stop()
        b.server.restart()
        wait(lambda: mirror.status()["lag"], 7)
        self.assertIn("last known lag: t-0 (7)", mirror.run("promote", "--force").stderr)
