"""weir tier repair, and readers that pass a lost object."""

from numbered import KIB, NO_ROLL, TOPIC, NumberedTest, append, append_objects
from restoring import RestoreTest
from support.waiting import eventually
from tiered import alter_topic, create_tiered_topic, retry, wait_for_finding, wait_until_tiered


class RepairTest(RestoreTest, NumberedTest):
    def setUp(self):
        super().setUp()
        self.node = self.start_tiered_node(NO_ROLL)
        create_tiered_topic(self.node, TOPIC)
        append_objects(self.node, 2)
        self.manifest = self.bucket.segments()[0].with_name("manifest")

    def repair(self, *words):
        found = self.tier("repair", *words)["partitions"]
        return [(one["start"], one["end"], [(lost["start"], lost["end"]) for lost in one["lost"]]) for one in found]


class Repair(RepairTest):
    def test_missing_corrupt_and_outdated_manifests(self):
        """The last object has several blocks and two leader epochs. The leader would reject a manifest with other epochs."""
        node, outdated = self.node, self.manifest.read_bytes()
        self.manifest.unlink()
        append_objects(node, 1, first=20)  # the leader writes it again
        self.assertEqual(self.repair(), [])
        alter_topic(node, TOPIC, "local.retention.bytes=-2")
        for first in (30, 730, 1430):
            append(node, range(first, first + 700), KIB)
            if first == 730:
                node.restart()
        alter_topic(node, TOPIC, "local.retention.bytes=0")
        wait_until_tiered(node, TOPIC)
        for end, content in enumerate([None, b"corrupt", outdated], 2130):
            node.stop()
            self.manifest.unlink()
            if content:
                self.manifest.write_bytes(content)
            node.start()
            wait_for_finding(node, "run weir tier repair")
            self.assertEqual(self.repair("--dry-run"), [(0, end, [])])
            self.assertEqual(self.manifest.read_bytes() if self.manifest.exists() else None, content)
            self.assertEqual(self.repair(), [(0, end, [])])
            append(node, [end])
            wait_until_tiered(node, TOPIC)
        self.assert_numbers(node, range(2133))
        self.tier("check", "--verify")

    def test_view_passes_a_lost_object(self):
        """Fails if a record is counted twice, intact records are skipped, or the result does not report the gap."""
        node = self.node
        create_tiered_topic(node, "orders")
        for _ in range(3):
            node.produce("orders", [{"value": {"n": 1}}] * 10)
            wait_until_tiered(node, "orders")
        [lost] = [
            path for path in self.bucket.segments() if path.parent != self.manifest.parent and path.name.startswith(f"{10:020}")
        ]
        lost.unlink()
        node.query("CREATE SOURCE orders (n int) WITH (topic = 'orders')")
        node.query("CREATE MATERIALIZED VIEW total AS SELECT sum(n) FROM orders")
        retry(lambda: node.query("SELECT * FROM total"), ["10"])
        resume = "ALTER MATERIALIZED VIEW total RESUME FROM "
        eventually(lambda: "after the unreadable offset 10" in node.psql(resume + "EARLIEST").stderr)
        self.assertIn("after the unreadable offset 10", node.psql(resume + "OFFSETS (0 = 5)").stderr)
        node.query(resume + "OFFSETS (0 = 20)")
        retry(lambda: node.query("SELECT * FROM total"), ["20"])
        eventually(lambda: "offsets 10 to 19 were skipped" in node.psql("SELECT * FROM total").stderr)
        self.assertIn("FROM does not apply", node.psql(resume + "LATEST").stderr)
