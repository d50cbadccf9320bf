"""A snapshot and a transaction that are larger than memory pass through views, in one job and across jobs, to sinks."""

import contextlib
import unittest

from support.cluster import ClusterTest, Group, retry
from support.large_epochs import MEMORY, NOTE_BYTES, ROWS, expect_change, expect_running, expect_transactions
from support.postgres import running_postgres
from support.waiting import Failure

FRAME_HEADER_BYTES = 12
PART_FRAME = b"\4"


def ends_with_part(path):
    kind = None
    with contextlib.suppress(FileNotFoundError), open(path, "rb") as file:
        while header := file.read(FRAME_HEADER_BYTES + 1):
            kind = header[FRAME_HEADER_BYTES:]
            file.seek(max(0, int.from_bytes(header[:8]) - 1), 1)
    return kind == PART_FRAME


def totals(version):
    return [f"{version}|{ROWS}"] if version else []


class LargeTransactions(ClusterTest):
    def setUp(self):
        self.server = self.show_log_on_failure(self.enterContext(running_postgres()))
        self.server.query(
            "CREATE TABLE items (id int PRIMARY KEY, version int, note text)",
            f"INSERT INTO items SELECT n, 1, lpad(n::text, {NOTE_BYTES}, '0') FROM generate_series(1, {ROWS}) n",
        )
        self.connector = f"connector = 'postgres', url = '{self.server.url('postgres')}'"
        self.broker = self.start_node(MEMORY)
        self.broker.create_topic("atomic")

    def create_objects(self, node):
        node.sql(f"CREATE SOURCE db WITH ({self.connector}, tables = 'items')")
        node.sql(f"""
            CREATE MATERIALIZED VIEW items AS SELECT id, version, note FROM db.items;
            CREATE MATERIALIZED VIEW near AS SELECT version, count(*) AS n FROM items GROUP BY version;
            CREATE SINK copied FROM items WITH ({self.connector}, table = 'copied')""")
        node.sql("""
            CREATE MATERIALIZED VIEW far AS SELECT version, count(*) AS n FROM items GROUP BY version;
            CREATE SINK atomic FROM items WITH (transactional = true)""")

    def expect_version(self, node, version):
        counts = "SELECT version, count(*) FROM {} GROUP BY version"
        for reader, query in (
            (node, counts.format("items")),
            (node, "SELECT * FROM near"),
            (node, "SELECT * FROM far"),
            (self.server, counts.format("copied")),
        ):
            expect_change(reader, query, totals(version - 1), totals(version), ignoring=(Failure,))
        expect_transactions(self.broker, "atomic", [ROWS] * version)

    def test_in_a_directory(self):
        """Property: readers and sinks see whole versions, also after kills. Fails if a part of an epoch counts on its own."""
        node = self.broker
        self.create_objects(node)
        self.expect_version(node, 1)
        self.server.query("UPDATE items SET version = 2")

        def has_version(view):
            expect_running(node)
            return node.query(f"SELECT * FROM {view}") == totals(2)

        def kill_within_an_epoch(view):
            retry(lambda: any(map(ends_with_part, node.work.rglob("*.epochs"))) or has_version(view))
            node.restart()

        kill_within_an_epoch("near")
        expect_change(node, "SELECT * FROM near", totals(1), totals(2), ignoring=(Failure,))
        kill_within_an_epoch("far")
        self.expect_version(node, 2)

    def test_in_a_topic(self):
        """Property: the same at a follower, which takes over. Fails if it shows held changes, or loses them."""
        group = self.manage(Group(self.broker.bootstrap, "CREATE TABLE unused (id int)", overrides=[MEMORY])).grow(2)
        self.create_objects(group[0])
        self.expect_version(group.standby("items"), 1)
        owner = group.owner("items")
        query = "SELECT spilled_bytes FROM weir.views WHERE name = 'items'"
        spilled = owner.query(query)
        self.server.query("UPDATE items SET version = 2")
        retry(lambda: owner.query(query) != spilled)
        owner.kill()
        self.expect_version(group.live(), 2)


if __name__ == "__main__":
    unittest.main()
