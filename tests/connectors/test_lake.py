"""Lake sinks that write to a directory: the manual, crashes, existing tables and invalid options."""

import base64
import json
import os
import random
import shutil

from lake_support import LakeTest, data_files, manual_blocks, open_duckdb
from support.node import IS_LONG
from support.waiting import Failure


class Lake(LakeTest):
    def test_manual(self):
        """Property: the first example of docs/lake.md runs as written. Fails if the page is outdated."""
        self.node.create_topic("clicks")
        self.node.produce_lines("clicks", ['{"user_id": 7, "page": "/cart", "at": "2026-03-29T01:30:00Z"}'])
        self.node.sql(manual_blocks("sql")[0].replace("/srv/lake", str(self.directory)))
        self.url = f"file://{self.directory}/clicks"
        self.wait_for_rows(1)
        variables = {}
        exec(manual_blocks("python")[0].replace("/srv/lake", str(self.directory)), variables)
        self.assertEqual(variables["rows"].select(["user_id", "page"]).to_pylist(), [{"user_id": 7, "page": "/cart"}])

    def test_kills(self):
        """Property: each record is in the table once, and no other file remains, after kills during commits. Fails if a commit
        were repeated or lost, or the files of an interrupted one stayed."""
        self.create_sink()
        for kill in range(40 if IS_LONG else 2):
            self.produce(500)
            self.wait_for_rows(self.produced)
            self.produce(500)
            # The node is killed when the next commit has begun to write its data, or its metadata.
            watched = self.directory / "t" / ("data" if kill % 2 else "metadata")
            before = set(os.listdir(watched))
            self.produce(1)
            self.eventually(lambda at=watched, before=before: set(os.listdir(at)) != before, poll_seconds=(0.0005, 0.0005))
            self.node.restart()
        self.produce(1)
        self.expect_each_event_once()
        self.eventually(lambda: sorted(map(str, (self.directory / "t/data").iterdir())), sorted(data_files(self.table())))

    def test_expired_windows(self):
        """Property: the log has the windows that expire in a backfill. Fails if a commit nets them with their deletion."""
        self.node.query(
            "CREATE TABLE visits (at timestamptz, WATERMARK FOR at AS at - INTERVAL '1 second') WITH (partitions = 1)",
            "INSERT INTO visits VALUES ('2020-01-01'), ('2020-01-02'), ('2020-01-20')",
            """CREATE MATERIALIZED VIEW days WITH (ttl = '5 days') AS
               SELECT window_start, count(*) FROM TUMBLE(visits, at, INTERVAL '1 day') GROUP BY window_start""",
        )
        self.create_sink("FROM days")
        self.wait_for_rows(5)
        changes = sorted((row["window_start"].day, row["_seq"], row["_op"]) for row in self.rows())
        self.assertEqual([f"{op} {day}" for day, _, op in changes], ["upsert 1", "delete 1", "upsert 2", "delete 2", "upsert 20"])

    def test_gaps(self):
        """Property: after RESUME, the table gets the records that reuse offsets. Fails if they count as already written."""
        self.create_sink()
        self.produce(10)
        self.node.save_logs()
        self.produce(100)
        self.wait_for_rows(self.produced)
        self.node.sql("ALTER SINK out PAUSE")
        self.node.restore_logs()
        self.produce(200)
        self.assertIn("truncated", self.node.psql("ALTER SINK out RESUME").stderr)
        self.expect_each_event_once()

        self.node.command("topic", "delete", "events")
        self.wait_for_status("retrying|failed")
        self.node.sql("ALTER SINK out PAUSE")
        self.node.create_topic("events")
        self.produce(20)
        self.node.sql("ALTER SINK out RESUME FROM EARLIEST")
        self.node.restart()
        self.produce(1)
        self.expect_each_event_once()
        self.eventually(lambda: self.node.query("SELECT name, input_gaps FROM weir.gaps"), ["out|2"])

    def test_interval(self):
        """Property: rows wait for commit_interval across a kill, and commit_size ends the wait. Fails if waiting rows were
        lost."""
        self.create_sink(options="commit_size = '64kB'", interval="10 minutes")
        self.eventually(lambda: (self.directory / "t/metadata/v2.metadata.json").exists(), True)
        self.produce(100)
        self.node.wait_for_views()
        self.node.restart()
        self.assertEqual(self.rows(), [])
        self.produce(10_000)
        self.eventually(lambda: set(range(100)) <= {row["n"] for row in self.rows()}, True)

    def test_changes(self):
        """Property: the manual's queries give the rows of a changing view, also after the sink has started over. Fails if a
        delete, a copy of a row or the truncate row were missing or out of order."""
        keyed, unkeyed = manual_blocks("sql")[2:4]
        self.node.sql("CREATE TABLE orders (id int PRIMARY KEY, country text, total int)")
        self.node.sql("INSERT INTO orders VALUES (1, 'de', 5), (2, 'de', 5), (3, 'fr', 1), (4, 'it', 2)")
        views = {
            "revenue": "SELECT country, sum(total) AS total FROM orders GROUP BY 1",
            "totals": "SELECT country, total FROM orders",
        }

        def create_sinks():
            for view in views:
                self.url = f"file://{self.directory}/{view}"
                self.create_sink(f"FROM {view}", name=f"{view}_lake")

        def current(view, query):
            self.url = f"file://{self.directory}/{view}"
            if not (self.directory / view / "metadata/version-hint.text").exists():
                return None
            duckdb = open_duckdb()
            duckdb.register("changes", self.table().scan().to_arrow())
            return sorted(duckdb.execute(query).fetchall())

        def expect(revenue, totals):
            self.eventually(lambda: current("revenue", keyed), revenue)
            self.eventually(lambda: current("totals", unkeyed), totals)

        for view, query in views.items():
            self.node.sql(f"CREATE MATERIALIZED VIEW {view} AS {query}")
        create_sinks()
        expect([("de", 10), ("fr", 1), ("it", 2)], [("de", 5, 2), ("fr", 1, 1), ("it", 2, 1)])
        self.node.sql("UPDATE orders SET country = 'de' WHERE id = 3")
        expect([("de", 11), ("it", 2)], [("de", 1, 1), ("de", 5, 2), ("it", 2, 1)])
        self.node.sql("DROP SINK revenue_lake; DROP SINK totals_lake")
        self.node.sql("DELETE FROM orders WHERE id IN (1, 4)")
        create_sinks()
        expect([("de", 6)], [("de", 1, 1), ("de", 5, 1)])
        self.assertEqual(sorted(row["_seq"] for row in self.rows()), list(range(1, len(self.rows()) + 1)))

    def test_new_columns(self):
        """Property: a sink that is created again continues after the stored offsets, with new and wider columns. Fails if old
        rows were repeated, an incompatible type were accepted, or a column were left out without a warning."""
        from pyiceberg.expressions import LessThan

        self.produce(2)
        self.create_sink("AS SELECT n::int AS n, 'x' AS old FROM events")
        self.wait_for_rows(2)
        self.node.sql("DROP SINK out; CREATE SOURCE wide (n bigint, note text) WITH (topic = 'events')")
        self.produce(1)
        self.expect_refusal("cannot change from int to string", "AS SELECT note AS n FROM wide")
        warning = 'NULL in "old".* adds "note"'
        self.assertRegex(str(self.create_sink("AS SELECT note, n FROM wide")), warning)
        self.eventually(lambda: 'NULL in "old"' in str(self.node.objects()["out"]["connector"]["warnings"]))
        self.expect_each_event_once()
        expected = [
            {"n": 0, "old": "x", "note": None},
            {"n": 1, "old": "x", "note": None},
            {"n": 2, "old": None, "note": "note 2"},
        ]
        self.assertCountEqual(self.rows(), expected)
        self.assertEqual(self.table().scan(LessThan("n", 1)).to_arrow().num_rows, 1)

    def test_missed_records(self):
        """Property: a sink that continues a table reports the records that it cannot read. Fails if the gap were silent, were
        forgotten in a restart, or were reported when there is none."""

        def warnings():
            return self.node.objects()["out"]["connector"]["warnings"]

        self.node.create_topic("few")
        self.node.sql("CREATE SOURCE late (n int) WITH (topic = 'few', start = 'latest')")
        for rows in (1, 2):
            self.create_sink("FROM late")
            self.node.wait_for_views()
            self.wait_for_status("running")
            self.node.produce_lines("few", ['{"n": 1}'])
            self.wait_for_rows(rows)
            self.assertEqual(warnings(), [])
            self.node.sql("DROP SINK out")
        self.node.produce_lines("few", ['{"n": 2}'] * 3)
        self.assertIn("the sink skips all records", str(self.create_sink("FROM late")))
        self.wait_for_status("running")
        self.node.restart()
        self.eventually(lambda: "lacks up to 3 records" in str(warnings()))

    def test_incomplete_rows_after_rebuild(self):
        """Property: a sink reports the records and columns that its table lacks until it replaces the table. Fails if a rebuild
        or a restart ends the warning, or if it counts a record that arrives after the rebuild."""

        def warnings():
            return " ".join(self.node.objects()["out"]["connector"]["warnings"])

        source = "CREATE OR REPLACE SOURCE s ({}) WITH (topic = 'few')"
        lacks = 'column "note" in earlier rows (if their records had any), and up to 1 record that'
        self.node.create_topic("few", 1)
        self.node.produce_lines("few", [f'{{"n": {n}, "note": "x"}}' for n in (1, 2**40, 3, 2**41)])
        self.node.sql(source.format("n int"))
        self.create_sink("FROM s")
        self.wait_for_rows(2)
        self.assertIn(lacks, self.node.psql(source.format("n bigint, note text")).stderr)
        self.wait_for_rows(3)
        self.node.restart()
        self.eventually(lambda: lacks in warnings())
        self.node.sql("DROP SINK out")
        self.create_sink("FROM s")
        self.eventually(lambda: lacks in warnings())
        self.node.sql("DROP SINK out")
        self.create_sink("FROM s", "if_exists = 'replace'")
        self.wait_for_rows(4)
        self.assertEqual(warnings(), "")

    def test_replaced_source(self):
        """Property: a column that is added to the source reaches the table. Fails if waiting rows were lost or repeated by the
        rebuild."""
        self.produce(1)
        self.create_sink(interval="10 minutes")
        self.wait_for_rows(1)
        self.produce(1)
        self.node.sql("CREATE OR REPLACE SOURCE events (n bigint, note text) WITH (topic = 'events')")
        self.produce(1)
        self.node.wait_for_views()
        self.node.sql("DROP SINK out")  # commits the waiting rows
        self.expect_each_event_once()
        self.assertIn({"n": 2, "note": "note 2"}, self.rows())

    def test_existing_table(self):
        """Property: a sink that cannot continue a table needs if_exists, which then takes effect. Fails if rows were repeated or
        deleted without it."""
        self.produce(3)
        self.node.sql("CREATE MATERIALIZED VIEW copy AS SELECT n FROM events")
        self.create_sink("FROM copy")
        self.expect_each_event_once()
        self.expect_refusal("belongs to sink", name="other")
        self.create_sink("FROM copy", interval="20 ms", replaces=True)  # keeps its state
        self.node.sql("DROP SINK out")
        self.expect_refusal("has 3 rows, which this sink would write again", "FROM copy")
        self.create_sink("FROM copy", "if_exists = 'append'")
        self.wait_for_rows(6)
        self.node.sql("DROP SINK out")
        self.create_sink("AS SELECT n::text AS n FROM events", "if_exists = 'replace'", name="other")
        self.wait_for_rows(3)
        self.assertCountEqual(self.rows(), [{"n": "0"}, {"n": "1"}, {"n": "2"}])
        self.eventually(lambda: sorted(map(str, (self.directory / "t/data").iterdir())), sorted(data_files(self.table())))

    def test_indirect_rebuild(self):
        """Property: a sink is rebuilt when its view begins to retract rows, and one that a new source stops says so and can be
        replaced. Fails if deletions were ignored, a restart rejected the state, or if_exists had no effect."""
        self.produce(3)
        self.node.sql("CREATE TABLE hidden (n bigint PRIMARY KEY)")
        self.node.sql("CREATE MATERIALIZED VIEW shown AS SELECT n FROM events")
        self.create_sink("FROM shown")
        self.wait_for_rows(3)
        self.node.sql("ALTER MATERIALIZED VIEW shown RENAME TO v")
        self.produce(1)
        self.expect_each_event_once()
        done = self.node.psql(
            "CREATE OR REPLACE MATERIALIZED VIEW v AS SELECT n FROM events WHERE n NOT IN (SELECT n FROM hidden)"
        )
        self.assertRegex(done.stderr, 'sink "out" is rebuilt: .*truncate row')
        self.wait_for_rows(4 + 1 + 4)
        self.node.restart()
        self.node.sql("INSERT INTO hidden VALUES (2)")
        self.eventually(lambda: [row["n"] for row in self.rows() if row["_op"] == "delete"], [2])

        self.url += "2"
        self.node.sql("CREATE SOURCE copy (n bigint) WITH (topic = 'events')")
        self.create_sink("FROM copy", name="other")
        self.wait_for_rows(4)
        done = self.node.psql("CREATE OR REPLACE SOURCE copy (n text) WITH (topic = 'events')")
        self.assertRegex(done.stderr, 'sink "other" is rebuilt, and will stop: .*from long to string')
        self.wait_for_status(r"other\|.*retrying.*cannot change")
        self.create_sink("FROM copy", "if_exists = 'replace'", name="other", replaces=True)
        self.eventually(lambda: sorted(row["n"] for row in self.rows()), ["0", "1", "2", "3"])

    def test_two_writers(self):
        """Property: after a second node has taken over the table, the first stops. Fails if both committed."""
        self.produce(3)
        self.create_sink()
        self.expect_each_event_once()
        first, self.node = self.node, self.start_node()
        first.pause([first.process.pid])
        self.node.create_topic("events")
        self.node.sql("CREATE SOURCE events (n bigint) WITH (topic = 'events')")
        self.produce(2)
        self.create_sink()
        self.expect_each_event_once()
        first.resume()
        first.produce_lines("events", ['{"n": -1}'])
        self.wait_for_status("failed.*another writer has taken over", first)
        self.produce(1)
        self.expect_each_event_once()

    def test_other_programs(self):
        """Property: a sink leaves alone what it did not write, and stops if its table disappears. Fails if it wrote into a
        foreign or a moved table, or created a table that lacks the earlier rows."""
        self.produce(1)
        self.create_sink()
        self.expect_each_event_once()
        shutil.move(self.directory / "t", self.directory / "moved")
        self.produce(1)
        self.wait_for_status("retrying.*no longer exists")
        self.node.sql("DROP SINK out FORCE")
        self.url = f"file://{self.directory}/moved"
        self.expect_refusal("was written to")
        latest = max((self.directory / "moved/metadata").glob("v*.json"))
        shutil.copy(latest, latest.with_name("v9.metadata.json"))
        self.expect_refusal("written by another program")
        foreign = ["metadata/00000-a.metadata.json", "metadata/v1.metadata.json", "_delta_log/0.json", "data/part-0.parquet"]
        for number, name in enumerate(foreign):
            path = self.directory / str(number) / name
            path.parent.mkdir(parents=True)
            path.write_text(json.dumps({"format-version": 2}))
            self.url = f"file://{self.directory}/{number}"
            self.expect_refusal("no table that Weir has written|another program", options="if_exists = 'replace'")
            self.assertEqual([file for file in (self.directory / str(number)).rglob("*") if file.is_file()], [path])
        self.url = f"file://{path}"
        self.expect_refusal("is not a directory")

    def test_invalid_options(self):
        """Property: an invalid option is rejected by name. Fails if one were ignored."""
        for options, pattern in (
            ("region = 'eu-west-1'", "unrecognized parameter"),
            ("if_exists = 'skip'", "expected error, append or replace"),
            ("partition_by = 'n'", r"expected day\(COLUMN\)"),
            ("partition_by = 'day(n)'", "no column n of type date"),
        ):
            self.expect_refusal(pattern, options=options)
        self.expect_refusal("rename the column", "AS SELECT n, count(*) AS _op FROM events GROUP BY 1")
        for url in ("/srv/lake", "file://relative", "file:///", f"file://{self.directory}/a#b"):
            with self.assertRaisesRegex(Failure, "invalid value for parameter"):
                self.node.sql(f"CREATE SINK out FROM events WITH (connector = 'lake', url = '{url}')")
        self.assertEqual(list(self.directory.iterdir()), [])


class SmallMemory(LakeTest):
    overrides = ("weir.sql.memory.max=16000000",)

    def test_file_size(self):
        """Property: data files are written before they outgrow the sink's memory. Fails if a commit were encoded as one file."""
        notes = [base64.b64encode(random.randbytes(7500)).decode() for _ in range(600)]
        self.node.produce_lines("events", (json.dumps({"note": note}) for note in notes))
        self.node.sql("CREATE SOURCE notes (note text) WITH (topic = 'events')")
        self.create_sink("FROM notes", interval="10 minutes")
        self.wait_for_rows(len(notes))
        self.assertTrue(sorted(row["note"] for row in self.rows()) == sorted(notes))
        self.assertLess(max(map(os.path.getsize, data_files(self.table()))), 3_000_000)
