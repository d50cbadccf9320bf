"""The bucket of a node of release 0.4.0, without its data directory."""

import subprocess

from archive import BUCKET_URL, ReleaseCase
from release.released.common.results import expect


class Bucket(ReleaseCase):
    def test_restores_tiered_topics(self):
        """Property: `weir tier restore` brings back the tiered records, the schemas, the SQL objects and the mirror, paused.

        Fails if the object `cluster`, a manifest or the footer of a segment is read differently.
        """
        deployment = self.open("node", 1)
        node = deployment[0]
        node.wipe()
        command = [node.weir, "tier", "restore", BUCKET_URL, "--data-dir", "1/data", "--read-only"]
        done = subprocess.run(command, cwd=deployment.work, env=node.environment, capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stderr)
        deployment.start()
        names = ("topic tiered", "topic tiered_output", "schemas", "query functions")
        expect(deployment, {name: self.expected[1][name] for name in names}, "after the restore")
        self.expect(lambda: node.sql("SELECT mirror, state FROM weir.mirrors")["rows"], [["upstream", "paused"]])
