"""The replication slot and the rows of a PostgreSQL source after a recovery."""

import signal

from support.cluster import ClusterTest
from support.postgres import running_postgres
from test_snapshot import recoveries


class SourceTest(ClusterTest):
    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(running_postgres("max_replication_slots=30"))

    def setUp(self):
        self.database = self.id().rpartition(".")[2]
        self.server.query(f"CREATE DATABASE {self.database}")
        self.pg("CREATE TABLE t (id int PRIMARY KEY)", "INSERT INTO t VALUES (1), (2)")
        self.original = self.start_node()

    def pg(self, *statements):
        return self.server.query(*statements, database=self.database)

    def create_source(self, node, options=""):
        url = self.server.url(self.database)
        node.query(f"CREATE SOURCE shop WITH (connector = 'postgres', url = '{url}', tables = 't'{options})")
        self.expect_rows(node)

    def change_rows(self):
        self.pg("INSERT INTO t SELECT max(id) + 1 FROM t; DELETE FROM t WHERE id = (SELECT min(id) FROM t)")

    def expect_rows(self, *nodes):
        for node in nodes:
            self.expect(lambda node=node: node.query("SELECT id FROM shop.t ORDER BY 1"), self.pg("SELECT id FROM t ORDER BY 1"))

    def slots(self):
        return self.pg("SELECT slot_name FROM pg_replication_slots WHERE database = current_database() ORDER BY 1")

    def publications(self):
        return self.pg("SELECT pubname FROM pg_publication ORDER BY 1")

    def snapshot_records(self, node):
        return sum('"op":"r"' in (value or "") for _, value in node.sink_records("shop.public.t"))

    def effects(self, node):
        return [(effect["object"], effect["effect"]) for effect in recoveries(node)[-1]["effects"]]

    def restored_copy(self, *options):
        copy = self.start_node()
        self.original.command("backup", "--to", copy.work / "backup")
        self.change_rows()
        self.expect_rows(self.original)
        if "--no-pause" in options:
            self.original.stop(signal.SIGKILL)
        copy.command("restore", copy.work / "backup", *options)
        return copy


class Sources(SourceTest):
    def test_open_then_finished(self):
        """Property: a copy runs beside its original on its own slot, and removes that of the original when it is gone.
        Fails if the original must read its tables again, or if finishing leaves two slots or starts another snapshot."""
        self.create_source(self.original)
        (first,) = self.slots()
        copy = self.restored_copy()
        copy.query("ALTER SOURCE shop RESUME")
        self.expect_rows(copy)
        self.change_rows()
        self.expect_rows(self.original, copy)
        self.assertEqual([self.snapshot_records(self.original), self.snapshot_records(copy)], [2, 4])
        self.assertEqual(self.effects(copy), [("shop", "reads_again")])
        (second,) = set(self.slots()) - {first}

        self.original.stop(signal.SIGKILL)
        copy.command("recovery", "finish")
        self.expect(lambda: (self.slots(), self.publications()), ([second], [second]))
        self.change_rows()
        self.expect_rows(copy)
        self.assertEqual((self.snapshot_records(copy), copy.objects()["shop"]["connector"]["errors"]), (4, 0))
        copy.query("DROP SOURCE shop")
        self.expect(lambda: (self.slots(), self.publications()), ([], []))
