"""What a sink does with rows that cannot be read or computed."""

import signal

from support.node import NodeTest

UNREADABLE_KEYS_MAX = 65_536


class SinkOmissionsTest(NodeTest):
    def test_too_many_unreadable_keys(self):
        """Property: a replaced sink deletes nothing once it could not record an unreadable key, and says so.

        Fails if it deletes that key's row when the recorded keys have been corrected, also after a restart.
        """
        node = self.start_node()
        node.create_topic("t")
        node.produce("t", [{"key": key, "value": {"n": "x"}} for key in [*range(UNREADABLE_KEYS_MAX), -1]])
        node.query(
            "CREATE SOURCE t (id int PRIMARY KEY, n int) WITH (topic = 't', format = 'json')",
            "CREATE SINK copied AS SELECT id, 0 AS n FROM t WHERE id < 0",
        )
        self.eventually(lambda: len(node.sink_rows("copied")), 1)
        node.query("CREATE OR REPLACE SINK copied AS SELECT id, n FROM t WHERE id < 0")
        node.produce("t", [{"key": key, "value": {"n": 1}} for key in [*range(UNREADABLE_KEYS_MAX), -2]])
        self.eventually(lambda: len(node.sink_rows("copied")), 2)
        node.restart(signal.SIGTERM)
        node.produce("t", [{"key": -3, "value": {"n": 1}}])
        self.eventually(lambda: len(node.sink_rows("copied")), 3)
        self.assertRegex(node.psql("SHOW SINKS").stderr, "more than 65536 keys.* deletes no existing rows")

    def test_a_failed_expression_is_reported(self):
        """Property: a sink warns for as long as it lacks a row whose expression fails. Fails if the delete is silent."""
        node = self.start_node()
        node.query("CREATE TABLE t (id int PRIMARY KEY, n int)", "INSERT INTO t VALUES (1, 1)")
        node.query("CREATE SINK shares AS SELECT id, 10 / n AS share FROM t")
        self.eventually(lambda: len(node.sink_rows("shares")), 1)
        node.query("UPDATE t SET n = 0")
        self.eventually(lambda: len(node.sink_rows("shares")), 0)
        self.assertRegex(node.psql("SHOW SINKS").stderr, "omitted 1 row .* deleted from the target.* division by zero")
        node.query("UPDATE t SET n = 2")
        self.eventually(lambda: len(node.sink_rows("shares")), 1)
        self.assertNotIn("omitted", node.psql("SHOW SINKS").stderr)
