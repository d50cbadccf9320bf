"""Lake sinks with mode = 'upsert' that have no catalog."""

import json
import operator

import test_lake_types as types
from lake_support import LakeTest, data_files
from support.node import IS_LONG

UPSERT = "mode = 'upsert'"


class UpsertTest(LakeTest):
    def expect(self, *rows):
        self.eventually(
            lambda: sorted((tuple(row.values()) for row in self.rows()), key=repr), sorted(rows, key=repr), ignoring=OSError
        )

    def commit(self, statement):
        def number():
            return int(self.table().properties["weir.commit.number"])

        before = self.eventually(number, ignoring=OSError)
        self.node.sql(statement)
        self.eventually(lambda: number() > before)


class Upsert(UpsertTest):
    def test_types(self):
        """Property: each type works as a key, and survives a compaction. Fails if a value were read back differently."""
        columns = {**types.COLUMNS, **types.LISTS}
        self.node.sql(f"CREATE TABLE t (id int, {', '.join(f'{name} {column[0]}' for name, column in columns.items())})")
        names = ", ".join(["id", *columns])
        self.create_sink(f"AS SELECT {names}, count(*) FROM t GROUP BY {names}", UPSERT)
        rows = [", ".join([str(i), *(types.literal(column[2][i]) for column in columns.values())]) for i in range(4)]
        for _ in range(2):
            self.commit("INSERT INTO t VALUES " + ", ".join(f"({row})" for row in rows))
        for key in (*range(4, 11), 4):
            self.commit(f"INSERT INTO t (id) VALUES ({key})")
        self.assertLess(len(data_files(self.table())), 4)
        found = sorted(self.rows(), key=operator.itemgetter("id"))
        self.assertEqual([row["count"] for row in found], [2] * 5 + [1] * 6)
        for name in columns:
            self.assertEqual([row[name] for row in found[:5]], [*types.expected_values(name), None], name)

    def test_partitions(self):
        """Property: a row moves between partitions, also with an equal key of another spelling, and a rejected one is reported.
        Fails if its delete file had the new partition, or keys were compared as text."""
        self.node.sql("CREATE TABLE t (n int, k numeric, at date)")
        self.create_sink("AS SELECT DISTINCT ON (k) * FROM t ORDER BY k, n DESC", f"{UPSERT}, partition_by = 'day(at)'")
        self.commit("INSERT INTO t VALUES (1, 1.0, '2026-01-01'), (2, 2, NULL), (3, 3, '2026-01-01')")
        self.node.restart()
        self.commit("INSERT INTO t VALUES (4, 1.00, NULL), (5, 2, '2026-01-02'), (6, 6, 'infinity')")
        self.eventually(lambda: sorted(row["n"] for row in self.rows()), [3, 4, 5])
        self.wait_for_status("retrying.*rejected a row.*infinite value")

    def test_expired_windows(self):
        """Property: the table has only the current windows. Fails if a key could be added and deleted within one commit."""
        self.node.query(
            "CREATE TABLE visits (at timestamptz, WATERMARK FOR at AS at - INTERVAL '1 second') WITH (partitions = 1)",
            "INSERT INTO visits VALUES ('2020-01-01'), ('2020-01-02'), ('2020-01-20')",
            """CREATE MATERIALIZED VIEW days WITH (ttl = '5 days') AS
               SELECT window_start, count(*) FROM TUMBLE(visits, at, INTERVAL '1 day') GROUP BY window_start""",
        )
        self.create_sink("FROM days", UPSERT)
        self.eventually(lambda: [row["window_start"].day for row in self.rows()], [20], ignoring=OSError)

    def test_a_new_sink_voids_no_history(self):
        """Fails if it replaces the rows of a dropped sink from fewer records, or writes a truncate into its change log."""
        self.node.query("CREATE TABLE t (k int)", "INSERT INTO t VALUES (1)")
        body, base = "AS SELECT k, count(*) FROM t GROUP BY k", self.url
        sinks = {"current": UPSERT, "changes": ""}
        for name, options in sinks.items():
            self.url = f"{base}-{name}"
            self.create_sink(body, options, name)
            self.eventually(lambda: any(row["k"] == 1 for row in self.rows()), ignoring=OSError)
        self.node.command("topic", "delete-records", "t", "--before", "end")
        for name, options in sinks.items():
            self.url = f"{base}-{name}"
            self.node.sql(f"DROP SINK {name}")
            self.expect_refusal("rows of an earlier sink", body, options, name)
        self.url = f"{base}-current"
        self.create_sink(body, f"{UPSERT}, if_exists = 'append'", "current")
        self.node.sql("INSERT INTO t VALUES (2)")
        self.expect((1, 1), (2, 1))
        self.create_sink(body.replace("count(*)", "count(*), max(k)"), UPSERT, "current", replaces=True)
        self.node.sql("INSERT INTO t VALUES (3)")
        self.expect((1, 1), (2, 1), (3, 1))

    def test_existing_table(self):
        """Property: a new sink makes its table equal to its result, and a change of the mode needs if_exists. Fails if deleted
        keys stayed, or a log of changes were overwritten unasked."""
        self.expect_refusal("have no key", options=UPSERT)
        self.node.query("CREATE TABLE t (id int PRIMARY KEY, v int)", "INSERT INTO t VALUES (1, 1), (2, 2)")
        self.create_sink("FROM t")
        self.wait_for_rows(2)
        self.expect_refusal("another mode", "FROM t", UPSERT, replaces=True)
        self.create_sink("FROM t", f"{UPSERT}, if_exists = 'replace'", replaces=True)
        self.expect((1, 1), (2, 2))
        self.node.query("DROP SINK out", "DELETE FROM t WHERE id = 1")
        self.create_sink("FROM t", UPSERT)
        self.expect((2, 2))
        self.node.sql("UPDATE t SET v = 3")
        self.expect((2, 3))


class SmallMemory(UpsertTest):
    overrides = ("weir.sql.memory.max=8000000",)

    def test_large_index(self):
        """Property: an index that is larger than the memory limit finds its rows. Fails if it were not spilled."""
        keys = [f"{n:01000}" for n in range(100_000 if IS_LONG else 10_000)]
        self.node.sql("CREATE SOURCE notes (note text) WITH (topic = 'events')")
        self.create_sink("AS SELECT note, count(*) FROM notes GROUP BY 1", UPSERT)

        def counts():
            found = self.table().scan(selected_fields=("count",)).to_arrow()["count"].to_pylist()
            return len(found), sum(found)

        total = 0
        for changed in (keys, keys[::3], keys[::100]):
            self.node.produce_lines("events", (json.dumps({"note": key}) for key in changed))
            total += len(changed)
            self.eventually(counts, (len(keys), total), ignoring=OSError, poll_seconds=(0.2, 1))
