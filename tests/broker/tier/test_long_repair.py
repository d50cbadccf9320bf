"""weir tier repair with lost objects."""

import shutil

import test_repair
from broker.crash.protocol import STORAGE_ERROR
from numbered import append_objects, fetch


class LostObjects(test_repair.RepairTest):
    def test_lost_objects(self):
        """The leader epoch changes at the first lost object. An orphan of an earlier term overlaps an intact object."""
        node = self.node
        node.restart()
        append_objects(node, 3, first=20)
        node.stop()
        first, _, missing, corrupt, _ = self.bucket.segments()
        orphan = shutil.copy(first, first.with_name(f"{0:020}-0-{first.name.split('-')[2]}"))
        missing.unlink()
        corrupt.write_bytes(corrupt.read_bytes()[:-5])
        self.manifest.unlink()
        self.assertEqual(self.repair(), [(0, 50, [(20, 30), (30, 40)])])
        self.assertEqual(self.repair(), [])
        orphan.unlink()
        node.start()
        append_objects(node, 1, first=50)
        self.assertTrue(corrupt.exists())
        self.assertEqual([fetch(node, offset)[0] for offset in (0, 20, 30)], [0, STORAGE_ERROR, STORAGE_ERROR])
        self.assert_numbers(node, range(40, 60), start=40)
