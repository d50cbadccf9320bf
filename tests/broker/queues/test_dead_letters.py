"""Dead-letter topics with Weir's own commands."""

from broker.tier.tiered import doctor, metric, wait_for_finding
from dead_letters import (
    EXCEEDED,
    PENDING,
    RELEASE_4_4,
    SMALL_STATE,
    TOPIC_NAME,
    WRITTEN,
    Letter,
    configure,
    consume,
    create_queue,
    expect_letters,
    records,
)
from support.node import NodeTest
from support.waiting import Failure, eventually


class DeadLetterTest(NodeTest):
    def test_failed_records_reach_the_topic(self):
        """Property: failed records wait visibly for a missing topic, and then arrive. Accepted records do not."""
        node = self.start_node(*SMALL_STATE)
        self.assertRaisesRegex(Failure, "weir cluster upgrade", configure, node)
        node.command("cluster", "upgrade", "--release-version", "4.4", "--yes")
        for name, error in ("other", 'must start with "dlq."'), ("__dlq", "must not start"), ("dlq.a b", "cannot set"):
            self.assertRaisesRegex(Failure, error, node.command, "config", "set", "group", "g", f"{TOPIC_NAME}={name}")
        configure(node)
        node.create_topic("t")
        for value, count, *options in ("rejected", 1, "--reject"), ("accepted", 1), ("released", 2, "--release"):
            node.produce_lines("t", [value])
            self.assertEqual(consume(node, count, *options), [value] * count)
        eventually(lambda: metric(node, PENDING), 2)
        eventually(lambda: "weir topic create dlq.g" in node.log, what="the warning")
        self.assertIn("create the topic", wait_for_finding(node, "dead-letter")["advice"])

        create_queue(node)
        expect_letters(node, [Letter(0, "rejected"), Letter(2, "released", 2, EXCEEDED)])
        eventually(lambda: [metric(node, name) for name in (PENDING, WRITTEN, "weir_group_lag_records")], [0, 2, 0])
        self.assertNotIn("dead-letter", str(doctor(node)))

    def test_own_topic_gets_no_second_dead_letter(self):
        """Fails if a group that rejects its own dead letters writes more of them."""
        node = self.start_node(*RELEASE_4_4)
        configure(node)
        create_queue(node)
        node.produce_lines("dlq.g", ["failed"])
        node.command("consume", "dlq.g", "--share-group", "g", "--reject", "--max", "1")
        eventually(lambda: [metric(node, name) for name in (PENDING, "weir_group_lag_records")], [0, 0])
        self.assertEqual(len(records(node)), 1)
