"""The data directory of a single node of release 0.5.0, after a clean stop that has kept its spilled state."""

from archive import ReleaseCase


class SpillCache(ReleaseCase):
    def test_opens_and_continues(self):
        """Property: spilled views are exact, whether this build uses the cache or discards it, and the cache does not remain.

        Fails if a cache of another release is misread, or stops its job.
        """
        deployment = self.open_derived("stopped")
        caches = list(deployment[0].work.glob("data/**/spilled"))
        self.assertTrue(caches)
        deployment.start()
        self.check_stored_results()
        self.assertEqual([cache for cache in caches if cache.exists()], [])
        self.check_round(2)
