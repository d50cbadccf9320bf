"""A sink's rejected rows during a rolling upgrade from $WEIR_PREVIOUS, the program of a release that cannot keep them."""

import os
import signal

from support.cluster import Cluster, ClusterTest
from support.http_target import HttpTarget
from support.server import weir_program


class SinkUpgradeTest(ClusterTest):
    def test_rows_are_set_aside_only_after_the_upgrade(self):
        """Fails if a row is pending in a state that a node of the previous release would forget, or blocks others afterwards."""
        target = self.enterContext(HttpTarget())
        cluster = self.manage(Cluster(weir=os.environ["WEIR_PREVIOUS"])).grow(3)
        cluster[0].query("CREATE TABLE stock (id int PRIMARY KEY)", "INSERT INTO stock VALUES (1)")
        cluster[0].query(f"CREATE SINK out FROM stock WITH (connector = 'http', url = '{target.url}')")

        def keys():
            return {item["id"] for item in target.items() if "id" in item}

        def upgrade(node):
            node.stop(signal.SIGTERM)
            node.weir = weir_program()
            node.start()
            node.command("cluster", "wait")

        self.expect(keys, {1})
        upgrade(cluster[0])
        upgrade(cluster[1])
        cluster[2].stop(signal.SIGTERM)  # so that an upgraded node runs the sink
        target.respond = lambda items: (422, {}) if any(item.get("id") == 2 for item in items) else None
        self.expect(lambda: cluster[0].query("INSERT INTO stock VALUES (2), (3)"), [])
        self.expect(lambda: "later rows wait" in "".join(cluster[0].query("SHOW CONNECTORS")))
        self.assertEqual(keys(), {1})
        upgrade(cluster[2])
        self.expect(keys, {1, 3})
        target.respond = lambda _: None
        self.expect(keys, {1, 2, 3})
