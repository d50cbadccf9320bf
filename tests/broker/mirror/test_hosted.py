"""Mirrors of sources that behave as hosted services are documented to."""

import json
import signal

from hosted_fakes import TOPIC, RegroupingBroker, ThrottlingRegistry
from mirrored import MirrorTest, registry, wait


class HostedSources(MirrorTest):
    def mirror_fake(self, has_describe_configs, *overrides):
        self.source, self.target = self.enterContext(RegroupingBroker(has_describe_configs)), self.start_weir(*overrides)
        return self.create_mirror(None, self.target, address=f"127.0.0.1:{self.source.port}")

    def copy_more(self):
        self.source.values += [f"v{len(self.source.values) + number}" for number in range(10)]
        wait(lambda: [record.value for record in self.target.records(TOPIC)], self.source.values, what="the copy")

    def test_source_without_describe_configs(self):
        """Fails if the topic is skipped, the status conceals it, or this cluster's retention applies to the copy."""
        mirror = self.mirror_fake(False, "log.retention.ms=3600000")
        self.copy_more()
        mirror.wait_for_text("does not support DescribeConfigs")
        self.assertRegex(self.target.server.command("config", "get", "topic", TOPIC), r"(?m)^retention\.ms +-1\b")

    def test_source_that_regroups_its_batches(self):
        """Fails if other batches with the same records count as a divergence after a restart, or if another record does not."""
        mirror = self.mirror_fake(True)
        for _ in range(2):
            self.copy_more()
        self.target.server.stop(signal.SIGTERM)
        self.source.values.append("during the restart")
        self.target.server.start()
        self.copy_more()
        self.assertIsNone(mirror.partition_status(TOPIC)["error"])
        self.target.server.stop(signal.SIGTERM)
        self.source.values[-1:] = ["changed", "later"]
        self.target.server.start()
        mirror.wait_for_text("diverged")
        self.assertEqual(self.target.end(TOPIC), len(self.source.values) - 1)

    def test_registry_that_throttles(self):
        """Fails if status 429 rejects the mirror or omits a schema, or if a request is repeated before its Retry-After."""
        source, target, fake = self.start_weir(), self.start_weir(), self.enterContext(ThrottlingRegistry(subjects=5))
        self.create_mirror(source, target, "--registry", f"http://127.0.0.1:{fake.port}")
        wait(lambda: registry(target, "/subjects"), [f"s{number}-value" for number in fake.schemas])
        for number, schema in fake.schemas.items():
            self.assertEqual(json.loads(registry(target, f"/schemas/ids/{number}")["schema"]), schema)
        self.assertTrue(fake.throttled)
        self.assertEqual(fake.early, [])
