"""weir tier and the removal of deleted topics on real S3 servers."""

import signal

from restoring import RestoreTest, fill, numbers
from support.s3 import Minio, SeaweedFs
from support.waiting import eventually
from tiered import SHORT_INTERVALS, wait_until_tiered


class RestoreFromS3(RestoreTest):
    def run_tier(self, command, *words):
        return super().run_tier(command, *words, *(f"--override={option}" for option in self.bucket.overrides))

    def check_server(self, server_class):
        """Fails if listings or conditional writes differ from those of a directory."""
        server = self.enterContext(server_class(self.bucket.path))
        self.bucket.overrides = (*server.tier_overrides(), *SHORT_INTERVALS)
        self.bucket.url = dict(option.split("=", 1) for option in self.bucket.overrides)["weir.tier.url"]
        old = self.start_tiered_node()
        fill(old, "events")
        self.wait_until_saved()
        old.stop(signal.SIGKILL)
        node, _ = self.restore()
        node.start()
        node.produce_lines("events", ['{"n":3}'])
        wait_until_tiered(node, "events")
        self.assertEqual(numbers(node, "events"), [0, 1, 2, 3])
        self.assertEqual(self.tier("check", "--verify")["segments"], 2)
        [segment, _] = [key for key in server.objects() if key.endswith(".segment")]
        server.request("PUT", segment.rpartition("/")[0] + "/manifest", b"short")
        self.assertEqual([one["end"] for one in self.tier("repair")["partitions"]], [4])
        server.request("PUT", segment, b"short")
        self.assertEqual(len(self.tier("check", code=1)["damage"]), 1)
        node.command("topic", "delete", "events")
        eventually(lambda: [key for key in server.objects() if key.endswith((".segment", "manifest"))], [])

    def test_minio(self):
        self.check_server(Minio)

    def test_seaweedfs(self):
        self.check_server(SeaweedFs)
