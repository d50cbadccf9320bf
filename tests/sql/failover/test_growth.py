"""Internal topics follow a cluster that grows and shrinks."""

import json

from support.cluster import ClusterTest, retry
from support.node import IS_LONG


def lacking(node):
    """The topics below the default replication factor, and the under-replicated partitions."""
    state = json.loads(node.command("cluster", "--json"))
    return [topic["topic"] for topic in state["topics_with_fewer"]], state["not_in_sync"]


class Growth(ClusterTest):
    def test_first_disk_is_lost(self):
        """Fails if an internal topic keeps its only replica on the first node, so that a view or an offset is lost with it."""
        cluster = self.start_cluster(1, "offsets.topic.num.partitions=4")
        first = cluster[0]
        first.query(
            "CREATE TABLE sales (amount bigint)",
            "INSERT INTO sales VALUES (3), (4)",
            "CREATE MATERIALIZED VIEW total AS SELECT sum(amount) AS amount FROM sales",
        )
        first.command("consume", "sales", "--group", "readers", "--max", "2")
        self.expect(lambda: first.query("SELECT * FROM total"), ["7"])
        cluster.grow(1)
        self.expect(lambda: cluster[1].query("SELECT * FROM total"), ["7"])
        cluster.grow(1)
        self.expect(lambda: lacking(first), (["sales"], []))
        option = ("config", "get", "topic", "__weir_sql_catalog", "min.insync.replicas", "--json")
        self.expect(lambda: json.loads(first.command(*option))["value"], "2")
        first.kill()
        first.wipe()
        self.expect(lambda: cluster[2].query("SELECT * FROM total"), ["7"])
        retry(lambda: "readers" in cluster[1].command("group", "list"))
        self.assertNotIn("__weir_sql", cluster[1].command("group", "list"))
        retry(lambda: cluster.owner("total") is not first)

    if IS_LONG:

        def test_node_is_replaced(self):
            """Fails if the internal topics block a removal from three nodes, or do not regain their replica on the next node."""
            cluster = self.start_cluster(3, "offsets.topic.num.partitions=4")
            first, _, third = cluster.members
            first.command("topic", "create", "sales", "--replicas", "1", "--partitions", "1")
            first.query(
                "CREATE SOURCE sales (amount bigint) WITH (topic = 'sales')",
                "CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM sales",
            )
            self.assertIn("reduce the replication factor", first.command("cluster", "remove", third.name, "--yes"))
            third.kill()
            cluster.grow(1)
            self.expect(lambda: lacking(first), (["sales"], []))
            self.expect(lambda: cluster[3].query("SELECT * FROM total"), ["0"])
