"""Retention holds during a rolling upgrade from $WEIR_PREVIOUS, the program of a release without them."""

import os
import signal

from support.cluster import Cluster, ClusterTest
from support.server import weir_program
from support.waiting import Failure

HOLD = ("config", "set", "topic", "events", "weir.retention.readers=billing", "weir.retention.hold.max.ms=3600000")
VIEW = "CREATE MATERIALIZED VIEW held AS SELECT sum(held_bytes) FROM weir.retention_holds"


class HoldUpgradeTest(ClusterTest):
    def test_option_waits_for_every_broker(self):
        """Fails if a broker that would delete the records is registered when the option is accepted, even if it is stopped."""
        cluster = self.manage(Cluster()).grow(3)
        old = cluster.add()
        old.weir = os.path.abspath(os.environ["WEIR_PREVIOUS"])
        old.start()
        cluster[0].create_topic("events")
        self.expect(lambda: "until all nodes" in cluster[0].psql(VIEW).stderr)
        for _ in "running", "stopped":
            with self.assertRaisesRegex(Failure, "not supported by broker 4"):
                cluster[0].command(*HOLD)
            with self.assertRaisesRegex(Failure, "not supported by broker 4"):
                cluster[0].command("config", "set", "broker", "", "weir.sql.hold=true")
            old.stop(signal.SIGTERM)
        old.weir = weir_program()
        old.start()
        cluster[0].command(*HOLD)
        self.expect(lambda: cluster[0].psql(VIEW).stderr, "")
