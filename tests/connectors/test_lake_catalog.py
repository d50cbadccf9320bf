"""Lake sinks that share a table with other programs through Apache's REST catalog. A proxy lets a test act during a commit."""

import json
import random
import subprocess
import tempfile
import threading
from pathlib import Path

from lake_support import LakeTest, data_files, manual_blocks
from s3_support import forward, start_stub
from support.iceberg_catalog import JAVA, POM, IcebergCatalog, iceberg_classpath
from support.node import IS_LONG

UPSERT = "mode = 'upsert'"


def as_in_nessie(response):
    """Leaves only the current snapshot, without its parent."""
    result = json.loads(response)
    table = result["metadata"]
    current = [one for one in table["snapshots"] if one["snapshot-id"] == table["current-snapshot-id"]]
    table["snapshots"] = [{name: value for name, value in one.items() if name != "parent-snapshot-id"} for one in current]
    table["properties"] |= {"gc.enabled": "false", "nessie.commit.id": "0"}
    return json.dumps(result)


class Catalog(LakeTest):
    @classmethod
    def setUpClass(cls):
        cls.catalog = IcebergCatalog(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="weir-catalog-")))
        cls.addClassCleanup(cls.catalog.stop)
        cls.catalog.start()
        cls.client = cls.catalog.client()

    def setUp(self):
        super().setUp()
        self.name = f"shop.{self._testMethodName}"
        self.commits = 0  # without compactions
        self.hooks = {}  # for the next "commit" or "compaction": takes the function that sends it, and returns the response
        self.hook_error = None
        self.is_nessie = False
        self.proxy = start_stub(self, self.respond)
        self.node.sql("CREATE TABLE t (id bigint PRIMARY KEY, v text) WITH (partitions = 1)")
        self.expected = {}

    def respond(self, request, body):
        kind = "compaction" if b'"operation":"replace"' in body else "commit" if b"add-snapshot" in body else None

        def send():
            status, response = forward(self.catalog.url, request, body)
            self.commits += kind == "commit" and status == 200
            return status, as_in_nessie(response) if self.is_nessie and b'"metadata"' in response else response

        try:
            return self.hooks.pop(kind)(send) if kind in self.hooks else send()
        except Exception as error:
            self.hook_error = error
            raise

    def before(self, kind, action):
        def hook(send):
            action()
            return send()

        self.hooks[kind] = hook

    def create_sink(self, body="FROM events", options="", name="out"):
        target = f"connector = 'lake', catalog = '{self.proxy}', table = '{self.name}', commit_interval = '1 ms'"
        self.commit(lambda: self.node.sql(f"CREATE SINK {name} {body} WITH ({', '.join(filter(None, [target, options]))})"))

    def commit(self, action):
        count = self.commits
        action()
        self.eventually(lambda: self.commits > count, poll_seconds=(0.005, 0.05))
        self.assertIsNone(self.hook_error)

    def table(self):
        return self.client.load_table(self.name)

    def upsert(self, *ids):
        value = f"v{self.commits}"
        rows = ", ".join(f"({key}, '{value}')" for key in ids)
        self.commit(lambda: self.node.sql(f"INSERT INTO t VALUES {rows}"))
        self.expected |= dict.fromkeys(ids, value)

    def expect_exact(self):
        self.assertEqual(sorted((row["id"], row["v"]) for row in self.rows()), sorted(self.expected.items()))

    def rewrite(self, column="id"):
        table = self.table()
        table.overwrite(table.scan().to_arrow().sort_by([(column, "descending")]))

    def append(self, row):
        import pyarrow

        table = self.table()
        table.append(pyarrow.Table.from_pylist([row], table.schema().as_arrow()))

    def add_row(self, key):
        self.append({"id": key, "v": "foreign"})
        self.expected[key] = "foreign"

    def delete_row(self, key):
        self.table().delete(f"id = {key}")
        del self.expected[key]

    def java(self, *arguments):
        command = [*JAVA, "-cp", iceberg_classpath(), POM.with_name("IcebergPeer.java"), self.catalog.url, self.name, *arguments]
        done = subprocess.run(command, capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout.splitlines()

    def expect_exact_in_java(self):
        self.assertCountEqual(self.java("read"), [f"{key}|{value}" for key, value in self.expected.items()])

    def kill_during_commit(self, key, is_sent):
        """Adds a row, and kills the node while it waits for the catalog's response."""
        reached, killed = threading.Event(), threading.Event()

        def hook(send):
            if is_sent:
                send()
            reached.set()
            killed.wait()
            return None, b""

        def insert_and_kill():
            self.node.sql(f"INSERT INTO t VALUES ({key}, 'killed')")
            self.eventually(reached.is_set)
            self.node.restart()
            killed.set()

        self.addCleanup(killed.set)
        self.hooks["commit"] = hook
        self.commit(insert_and_kill)
        self.expected[key] = "killed"

    def test_many_commits(self):
        """Property: a keyed table stays exact and small under kills, lost responses and the commits of another program. Fails if
        a delete used a position from before a rewrite, a compaction restored rows, or files or snapshots accumulated."""
        chance = random.Random(1)
        self.create_sink("FROM t", UPSERT)
        self.upsert(*range(300))
        for step in range(1000 if IS_LONG else 36):
            phase = step % (100 if IS_LONG else 36)
            if phase == 3:
                self.before("commit", lambda key=-step: self.add_row(key))
            elif phase == 5:
                self.before("compaction", lambda: self.delete_row(max(key for key in self.expected if key < 20)))
            elif phase == 14:
                self.hooks["commit"] = lambda send: send() and (503, "")
                self.hooks["compaction"] = lambda send: send() and send()
            elif phase == 21:
                self.before("commit", self.rewrite)
            if phase in (12, 24):
                self.kill_during_commit(10_000 + step, is_sent=phase == 12)
            elif step % 5 == 4:
                key = chance.choice([key for key in self.expected if key >= 20])
                self.commit(lambda key=key: self.node.sql(f"DELETE FROM t WHERE id = {key}"))
                del self.expected[key]
            else:
                self.upsert(*chance.sample(range(20, 320 + step), 10))
            if phase in (20, 35):
                self.assertLess(len(data_files(self.table())), 16)
                self.expect_exact()
        self.assertEqual(self.hooks, {})
        self.expect_exact()
        table = self.table()
        self.assertLess(len(data_files(table)), 16)
        self.assertLess(int(table.current_snapshot().summary["total-delete-files"]), 16)
        if IS_LONG:
            stored = len(list(Path(table.location().removeprefix("file://"), "data").iterdir()))
            print(
                f"{self.commits} commits, {len(self.expected)} rows, {len(data_files(table))} data files, {stored} stored files"
            )
            self.assertEqual(len(table.snapshots()), 100)
            self.assertLess(stored, 400)
            self.expect_exact_in_java()

    def test_java_writer(self):
        """Property: Java's rewrite and both of its kinds of deletes are kept. Fails if a compaction ignored a delete file."""
        self.create_sink("FROM t", UPSERT)
        self.upsert(*range(10))
        self.before("commit", lambda: self.java("rewrite"))
        self.upsert(0)
        for key, command in ((1, "delete-position"), (2, "delete-equal")):
            self.before("compaction", lambda key=key, command=command: self.java(command, str(key)))
            del self.expected[key]
            for step in range(25):
                self.upsert(3, key * 100 + step)
            self.expect_exact_in_java()

    def test_manual(self):
        """Property: the example of docs/lake.md creates its namespace and table. Fails if the page is outdated."""
        self.node.query("CREATE TABLE orders (id int PRIMARY KEY, tags text[], at date)", "INSERT INTO orders VALUES (1, '{a}')")
        example = next(block for block in manual_blocks("sql") if "catalog =" in block)
        self.commit(lambda: self.node.sql(example.replace("http://catalog:8181", self.proxy)))
        self.name = "shop.orders"
        self.assertEqual(self.rows(), [{"id": 1, "tags": ["a"], "at": None}])

    def test_rollback(self):
        """Property: a rollback of the sink's commit stops it until that is undone, and a rollback of another program's does not.
        Fails if the sink trusted the table's properties, or its index missed the restored files."""

        def make_current(snapshot):
            self.table().manage_snapshots().set_current_snapshot(snapshot.snapshot_id).commit()

        self.create_sink("FROM t", UPSERT)
        self.upsert(1, 2, 3)
        first = self.table().current_snapshot()
        self.table().delete("id = 1")
        self.before("commit", lambda: make_current(first))
        self.upsert(1, 2)
        self.expect_exact()
        second = self.table().current_snapshot()
        make_current(first)
        self.node.sql("DELETE FROM t WHERE id = 3")
        self.wait_for_status("failed.*was rolled back")
        make_current(second)
        self.commit(lambda: self.node.sql("ALTER SINK out RESUME"))
        del self.expected[3]
        self.expect_exact()

    def test_catalog_without_history(self):
        """Fails if another program's commit is taken for a rollback, or if a new sink does not find the offsets."""
        self.is_nessie = True
        self.produce(2)
        self.create_sink()
        self.expect_each_event_once()
        self.rewrite("n")
        self.commit(lambda: self.produce(1))
        self.rewrite("n")
        self.node.sql("DROP SINK out")
        self.produce(1)
        self.create_sink()
        self.expect_each_event_once()
        self.assertEqual(self.node.objects()["out"]["connector"]["warnings"], [])

    def test_rollback_and_expiry(self):
        """Property: after the sink's snapshot has expired, a certain rollback stops it, and a possible one leaves a warning.
        Fails if expiry hid a rollback, or expiry alone were reported."""

        def append_and_expire(*keys, rolls_back=True):
            table = self.table()
            if rolls_back:
                table.manage_snapshots().rollback_to_snapshot(table.current_snapshot().parent_snapshot_id).commit()
            for key in keys:
                self.add_row(key)
            table.refresh()
            old = [one.snapshot_id for one in table.snapshots() if one != table.current_snapshot()]
            for snapshot in old:
                table.maintenance.expire_snapshots().by_id(snapshot).commit()

        self.create_sink("FROM t", f"{UPSERT}, maintenance = 'off'")
        self.upsert(1)
        append_and_expire(10, 11, rolls_back=False)
        self.upsert(2)
        self.assertNotIn("weir.unverified-commit", self.table().properties)
        append_and_expire(12, 13)
        self.upsert(3)
        self.upsert(4)
        self.eventually(lambda: "may lack rows" in str(self.node.objects()["out"]["connector"]["warnings"]))
        append_and_expire(14)
        self.node.sql("DELETE FROM t WHERE id = 1")
        self.wait_for_status("failed.*was rolled back")

    def test_column_identity(self):
        """Property: a column is found in any case, and is then identified by its ID. Fails if the sink added a lowercase copy,
        or wrote to another column that took the name, before or after a restart."""
        import pyarrow
        from pyiceberg.types import StringType

        self.client.create_namespace_if_not_exists("shop")
        self.client.create_table(self.name, pyarrow.schema([pyarrow.field("Id", pyarrow.int64(), False), ("v", "string")]))
        self.expect_refusal("ambiguous", 'AS SELECT id, id AS "ID" FROM t')
        self.create_sink("FROM t", UPSERT)
        self.upsert(1)
        self.upsert(1)
        self.assertEqual(self.rows(), [{"Id": 1, "v": self.expected[1]}])
        self.table().update_schema().rename_column("v", "old").commit()
        self.table().update_schema().add_column("v", StringType()).commit()
        self.node.sql("INSERT INTO t VALUES (1, 'new')")
        self.wait_for_status('retrying.*column "v" .* another column has its name')
        self.node.restart()
        self.wait_for_status('retrying.*column "v" .* another column has its name')
        self.table().update_schema().delete_column("v").commit()
        self.table().update_schema().rename_column("old", "v").commit()
        self.commit(lambda: self.node.sql("ALTER SINK out RESUME"))
        self.assertEqual(self.rows(), [{"Id": 1, "v": "new"}])

    def test_table_of_another_program(self):
        """Property: a sink keeps the rows, columns and properties that it did not write. Fails if it took the table unasked, left
        a duplicate key, wrote NULL to a required column, compacted a struct away, or ignored a renamed column."""
        import pyarrow

        fields = [("id", pyarrow.int64()), pyarrow.field("v", pyarrow.string(), False), ("s", pyarrow.struct({"a": "int32"}))]
        self.client.create_namespace_if_not_exists("shop")
        self.client.create_table(self.name, pyarrow.schema(fields), properties={"write.avro.compression-codec": "zstd"})
        for key in (1, 1, 2):
            self.append({"id": key, "v": "foreign", "s": {"a": 7}})
        self.expected[2] = "foreign"
        self.expect_refusal("rows of another program", "FROM t", UPSERT)
        self.expect_refusal("requires column", "AS SELECT id FROM t", f"{UPSERT}, if_exists = 'append'")
        self.create_sink("AS SELECT id::int AS id, max(v) AS v, 5 AS added FROM t GROUP BY 1", f"{UPSERT}, if_exists = 'append'")
        for key in range(3, 12):
            self.upsert(1, key)
        self.commit(lambda: self.node.sql("INSERT INTO t VALUES (99, NULL)"))
        self.expect_exact()
        self.assertIn({"id": 2, "v": "foreign", "s": {"a": 7}, "added": None}, self.rows())
        self.assertLess(len(data_files(self.table())), 8)
        self.assertEqual(self.table().properties["write.avro.compression-codec"], "zstd")
        self.table().update_schema().rename_column("added", "other").commit()
        self.node.sql("DELETE FROM t WHERE id = 1")
        self.wait_for_status('retrying.*column "added" .* was dropped or renamed')
        self.node.sql("DROP SINK out FORCE")
        self.create_sink("AS SELECT id::text AS id FROM t WHERE id = 3 GROUP BY 1", f"{UPSERT}, if_exists = 'replace'")
        self.assertEqual(self.rows(), [{"id": "3"}])

    def test_expiry(self):
        """Property: only the files that Weir wrote for this table and that no snapshot uses are deleted. Fails if a tag, or a
        renamed table in the same location, lost its files, or if maintenance = 'off' had no effect."""
        self.create_sink(options="maintenance = 'off'")
        for _ in range(9):
            self.commit(lambda: self.produce(1))
        self.node.sql("DROP SINK out")
        renamed = data_files(self.client.rename_table(self.name, "shop.renamed"))
        self.assertEqual(len(renamed), 9)

        body = "AS SELECT n, DATE '2026-01-01' AS day FROM events"
        self.create_sink(body, "snapshot_retention = '0 seconds', partition_by = 'day(day)'")
        self.expect_each_event_once()
        table = self.table()
        tagged = data_files(table)
        table.manage_snapshots().create_tag(table.current_snapshot().snapshot_id, "kept").commit()
        for _ in range(9):
            self.commit(lambda: self.produce(1))
        self.expect_each_event_once()
        table = self.table()
        self.assertEqual(len(table.snapshots()), 2)
        self.assertLess(len(data_files(table)), 8)
        self.eventually(lambda: set(map(str, Path(renamed[0]).parent.iterdir())), {*renamed, *tagged, *data_files(table)})

    def test_registered_table(self):
        """Property: a sink without a catalog stops when a catalog changes its table, and continues through that catalog. Fails if
        its next version restored the deleted row."""
        self.produce(3)
        super().create_sink()
        hint = self.directory / "t/metadata/version-hint.text"

        def current():
            return hint.with_name(f"v{hint.read_text()}.metadata.json")

        self.eventually(
            lambda: json.loads(current().read_text())["snapshots"][-1]["summary"]["total-records"], "3", ignoring=OSError
        )
        self.client.create_namespace_if_not_exists("shop")
        self.client.register_table(self.name, f"file://{current()}").delete("n = 1")
        self.produce(1)
        self.wait_for_status("failed.*another program has changed")
        self.node.sql("DROP SINK out FORCE")
        self.create_sink()
        self.eventually(lambda: sorted(row["n"] for row in self.rows()), [0, 2, 3])

    def test_denied_commit(self):
        """Property: the files of a commit that the catalog has refused are deleted. Fails if each retry left a copy."""

        def deny(_send):
            self.hooks["commit"] = deny
            return 403, "{}"

        self.create_sink(options="maintenance = 'off'")
        self.hooks["commit"] = deny
        self.produce(1)
        self.wait_for_status("retrying")
        self.eventually(lambda: self.hooks.pop("commit", None))
        self.expect_each_event_once()
        self.assertEqual(len(list(Path(data_files(self.table())[0]).parent.iterdir())), 1)

    def test_log_of_changes(self):
        """Property: `_seq` increases after another program has deleted rows. Fails if it were the size of the table."""
        self.create_sink("FROM t")
        self.upsert(1, 2, 3)
        self.table().delete("id < 3")
        self.upsert(3)
        self.assertCountEqual([row["_seq"] for row in self.rows()], [3, 4])
