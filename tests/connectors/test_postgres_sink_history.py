"""A new PostgreSQL sink keeps the history that an earlier one has written."""

from postgres_sink_support import PostgresSinkTest


class FormerRows(PostgresSinkTest):
    def test_a_new_sink_deletes_no_rows_of_deleted_records(self):
        node = self.start_node()
        create = "CREATE SINK s AS SELECT id, count(*) FROM t GROUP BY id "
        node.query("CREATE TABLE t (id int)", "INSERT INTO t VALUES (1), (2)", create + self.options())
        self.wait_for_rows("s", ["1|1", "2|1"])
        node.command("topic", "delete-records", "t", "--before", "end")
        moved = create.replace("CREATE", "CREATE OR REPLACE") + self.options("table = 'moved'")
        self.assertIn("to the new target", node.psql(moved).stderr)
        node.query("DROP SINK s")
        node.restart()
        self.assertIn("lacks offsets", node.psql(create + self.options()).stderr)
        self.assertIn("lacks offsets", node.psql(create.replace("SINK s", "SINK other") + self.options("table = 's'")).stderr)
        self.wait_for_rows("s", ["1|1", "2|1"])

    def test_a_sink_of_another_node_deletes_no_rows(self):
        """Fails if a node that starts empty replaces the history in the table, also if the target was down at first."""
        first, second = self.start_node(), self.start_node()
        create = "CREATE OR REPLACE SINK s AS SELECT id, count(*) FROM t GROUP BY id "
        first.query("CREATE TABLE t (id int)", "INSERT INTO t VALUES (1), (2)", create + self.options())
        self.wait_for_rows("s", ["1|1", "2|1"])
        first.query("DROP SINK s")
        second.query("CREATE TABLE t (id int)", "INSERT INTO t VALUES (3)")
        self.assertIn("records are unknown", second.psql(create + self.options()).stderr)
        self.server.stop()
        try:
            second.query(create + self.options())
        finally:
            self.server.start()
        self.assertIn("records are unknown", self.wait_for_state(second, "s", "failed")["last_error"])
        self.assertIn("records are unknown", second.psql(create.replace("count(*)", "count(id)") + self.options()).stderr)
        second.query("DROP SINK s FORCE")
        self.assertIn("records are unknown", second.psql(create + self.options()).stderr)
        self.wait_for_rows("s", ["1|1", "2|1"])
        second.query(create + self.options("existing_rows = 'delete'"))
        self.wait_for_rows("s", ["3|1"])

    def test_a_continued_table_keeps_its_older_rows(self):
        """Fails if a sink forgets the rows that it has found in its table, and deletes them once it gets a key."""
        node = self.start_node()
        create = "CREATE OR REPLACE SINK s AS SELECT {} FROM t " + self.options()
        keyed = create.format("DISTINCT ON (id) id, -id AS negated")
        node.query("CREATE TABLE t (id int)", "INSERT INTO t VALUES (1)", create.format("id"))
        self.wait_for_rows("s", ["1"])
        node.command("topic", "delete-records", "t", "--before", "end")
        node.query(create.format("id, -id AS negated"), "INSERT INTO t VALUES (2)")
        self.wait_for_rows("s", ["1", "2"], "id")
        (change,) = node.request("/sql", keyed)["changes"]
        self.assertEqual(change["action"], "waiting")
        node.query("DROP SINK s")
        self.assertIn("rows of an earlier sink", node.psql(keyed).stderr)
        self.wait_for_rows("s", ["1", "2"], "id")
