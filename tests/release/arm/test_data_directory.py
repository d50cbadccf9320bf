"""A data directory moves from the host to ARM64 and back. Most views and records are those of the upgrade test."""

import signal
import sys

from arm_node import MovableNode
from support.node import NodeTest
from support.server import ROOT

sys.path.append(str(ROOT / "tests/release/released/a1ebaf20"))
import definitions
import rounds

MEMORY = "weir.sql.memory.max=4000000"
TOPICS = ["events", "items", "bulk"]
# A retraction finds its group only if both architectures compute the same key.
KEYS = "n * 0.1::float8 - 1, sin(f), tan(f), ln(f), cbrt(f), exp(r / 50), power(f, 0.3), ln(x + 2), exp(x / 9), power(x, 1.7)"
# The nodes have different clocks.
VIEWS = {
    name: view
    for name, view in (definitions.COMMON_VIEWS | definitions.VERSION_5_VIEWS).items()
    if "now()" not in view[1] and definitions.TTL not in view
} | {"computed_keys": ("group by", f"SELECT concat_ws(' ', {KEYS}) AS key, count(*) FROM items GROUP BY 1")}
SPILLED_VIEWS = ["spilled_groups", "spilled_top"]
COLUMNS = f"{definitions.COLUMNS}, {definitions.NEW_COLUMNS}"
OBJECTS = f"""
    CREATE SOURCE events (id int, {COLUMNS}, client ROW(id int), visitor AS client.id + 1, {definitions.EVENT_TIME})
      WITH (topic = 'events');
    CREATE SOURCE items (id int PRIMARY KEY, {COLUMNS}) WITH (topic = 'items');
    {definitions.views_text(VIEWS)}
    CREATE SINK words AS SELECT t, avg(f) FROM items GROUP BY t;"""


def create_objects(node):
    for topic in TOPICS:
        node.create_topic(topic)
    node.sql(OBJECTS)
    node.sql(definitions.UNITS["spilled"])


def play(node, round_):
    for topic, records in (("items", rounds.items(round_)), ("events", rounds.events(round_))):
        node.produce(topic, records)
        node.sql("REFRESH MATERIALIZED VIEW joined")
    records = list(rounds.bulk(round_))
    for first in range(0, len(records), rounds.BULK_KEYS_PER_EPOCH):
        node.produce("bulk", records[first : first + rounds.BULK_KEYS_PER_EPOCH])
        node.sql("REFRESH MATERIALIZED VIEW spilled_top")


def spilled_views(node):
    return {entry["name"] for entry in node.request("/views?flow=true")["objects"] if entry.get("spilled_bytes")}


class DataDirectory(NodeTest):
    def expect_same(self, node, reference):
        for view in [*VIEWS, *SPILLED_VIEWS]:
            self.eventually(lambda view=view: set(node.rows(view)) ^ set(reference.rows(view)), set(), what=view)
            self.assertEqual(node.rows(view), reference.rows(view), view)
        self.eventually(lambda: node.sink_rows("words") == reference.sink_rows("words") != [], what="the sink")
        self.eventually(lambda: spilled_views(node) >= set(SPILLED_VIEWS), what="spilled state")

    def test_moves_to_arm_and_back(self):
        """Property: after each move, and after further inserts, updates and deletes, the rows are those of a node that stays.

        Fails if a log, a checksum or the state of an operator is read differently, or if a retraction misses its row.
        """
        reference, node = self.start_node(MEMORY), self.start_node(MEMORY, node_class=MovableNode)
        for one in (reference, node):
            create_objects(one)
            play(one, 0)
        for round_, how in enumerate((signal.SIGTERM, signal.SIGTERM, signal.SIGKILL, signal.SIGKILL), 1):
            if how == signal.SIGTERM:  # all state will be stored, and must not be rebuilt from the records
                for topic in TOPICS:
                    node.command("topic", "delete-records", topic, "--before", "end")
            self.assertEqual(node.stop(how), 0 if how == signal.SIGTERM else -how)
            node.is_on_arm = not node.is_on_arm
            node.start()
            node.wait_for_views()
            self.expect_same(node, reference)
            for one in (reference, node):
                play(one, round_)
            self.expect_same(node, reference)
        self.assertEqual([view for view in VIEWS if not node.rows(view)], [])
        print(f"{len(VIEWS) + len(SPILLED_VIEWS)} views have the same rows after {round_} moves")
