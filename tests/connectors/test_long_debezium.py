"""Sources over the topics of a real Debezium connector, while the database is migrated."""

import json
import time

from bench.debezium import running_debezium
from support.node import NodeTest
from support.postgres import running_postgres
from test_change_events import EventsTest

TOPIC = "debezium.public.fees"


class Debezium(NodeTest):
    def migrate(self, columns, schemas):
        node = self.start_node()
        postgres = self.show_log_on_failure(self.enterContext(running_postgres()))
        postgres.query("CREATE TABLE fees (id int PRIMARY KEY, fee int); INSERT INTO fees VALUES (1, 10)")
        self.enterContext(running_debezium(node, postgres, ["fees"], schemas))
        self.eventually(lambda: node.psql(f"SELECT count(*) FROM topics.{TOPIC}").stdout.strip(), "1")
        node.query(f"CREATE SOURCE fees {columns} WITH (topic = '{TOPIC}', format = 'debezium')")
        node.query("CREATE MATERIALIZED VIEW total AS SELECT count(*) AS n, sum(fee) AS fee FROM fees")
        postgres.query("ALTER TABLE fees ADD COLUMN note text; INSERT INTO fees VALUES (2, NULL), (3, 1)")
        self.eventually(lambda: node.query("SELECT * FROM total"), ["3|11"])
        postgres.query("ALTER TABLE fees RENAME COLUMN fee TO cents; INSERT INTO fees VALUES (4, 5)")
        self.eventually(lambda: "renamed or dropped" in node.psql("SELECT * FROM total").stderr)
        self.assertEqual(node.query("SELECT * FROM total"), ["3|11"])
        return node

    def test_with_schemas(self):
        node = self.migrate("", schemas=True)
        node.query(
            "ALTER SOURCE fees REFRESH",
            "CREATE OR REPLACE MATERIALIZED VIEW total AS SELECT count(*) AS n, sum(coalesce(fee, cents)) AS fee FROM fees",
        )
        self.eventually(lambda: node.query("SELECT * FROM total"), ["4|16"])

    def test_without_schemas(self):
        node = self.migrate("(id int PRIMARY KEY, fee int)", schemas=False)
        node.query(
            "ALTER SOURCE fees REFRESH",
            "CREATE OR REPLACE SOURCE fees (id int PRIMARY KEY, fee int, cents int)"
            f" WITH (topic = '{TOPIC}', format = 'debezium')",
            "CREATE OR REPLACE MATERIALIZED VIEW total AS SELECT count(*) AS n, sum(coalesce(fee, cents)) AS fee FROM fees",
        )
        self.eventually(lambda: node.query("SELECT * FROM total"), ["4|16"])

    def start(self, setup, tables, schemas, options):
        node = self.start_node()
        postgres = self.show_log_on_failure(self.enterContext(running_postgres()))
        postgres.query(setup)
        self.enterContext(running_debezium(node, postgres, tables, schemas, options))
        for table in tables:
            self.eventually(lambda table=table: bool(node.psql(f"SELECT 1 FROM topics.debezium.public.{table}").stdout))
        return node, postgres

    def create(self, node, table, columns=""):
        node.query(f"CREATE SOURCE {table} {columns} WITH (topic = 'debezium.public.{table}', format = 'debezium')")

    def test_whole_transactions(self):
        """Property: the total never changes, also with three partitions and across a crash. Fails if a part is published."""
        tables = ["checking", "savings"]
        setup = "".join(
            f"CREATE TABLE {table} (id int PRIMARY KEY, balance int); INSERT INTO {table} SELECT generate_series(1, 500), 100;"
            for table in tables
        )
        options = {
            "provide.transaction.metadata": "true",
            "max.batch.size": 50,
            "topic.creation.default.replication.factor": 1,
            "topic.creation.default.partitions": 1,
            "topic.creation.groups": "tables",
            "topic.creation.tables.include": "debezium.public.*",
            "topic.creation.tables.partitions": 3,
        }
        node, postgres = self.start(setup, tables, False, options)
        transfer = "BEGIN; UPDATE checking SET balance = balance - 1; UPDATE savings SET balance = balance + 1; COMMIT;"
        postgres.query(transfer)
        self.eventually(lambda: node.psql("SELECT count(*) FROM topics.debezium.transaction").stdout.strip(), "2")
        for table in tables:
            self.create(node, table, "(id int PRIMARY KEY, balance int)")
        sums = "SELECT * FROM (SELECT sum(balance) AS spent FROM checking) AS c, (SELECT sum(balance) AS saved FROM savings) AS s"
        self.eventually(lambda: node.query(sums), ["49500|50500"])
        node.query(f"CREATE MATERIALIZED VIEW sums AS {sums}; CREATE SINK history FROM sums")

        def transfers_seen():
            rows = [tuple(map(int, row.split("|"))) for row in node.query("SELECT * FROM sums", sums)]
            self.assertEqual([row for row in rows if sum(row) != 100_000 or row[0] % 500], [])
            return [(saved - 50_000) // 500 for _, saved in rows]

        self.eventually(transfers_seen, [1, 1])
        for done in (21, 41):
            postgres.query(transfer * 20)
            if done == 41:
                node.restart()
            self.eventually(transfers_seen, [done, done])
        postgres.query("BEGIN; DELETE FROM checking; UPDATE savings SET id = -id, balance = 200; COMMIT")
        self.eventually(lambda: node.query("SELECT * FROM sums"), ["|100000"])

        def history():
            return [json.loads(row) for _, row in node.sink_records("history") if row]

        self.eventually(lambda: history()[-1]["saved"], 100_000)
        self.assertEqual({(row["spent"] or 0) + row["saved"] for row in history()}, {100_000})

    def test_table_without_a_key(self):
        """Property: the source equals the table, with its duplicates. Fails if an update or a delete misses its row."""
        setup = (
            "CREATE TABLE visits (page text, price numeric(10,2), day date, doc jsonb); ALTER TABLE visits REPLICA IDENTITY FULL;"
            "INSERT INTO visits SELECT 'p' || i % 3, 1.5, '2026-01-02', '{\"a\": 1}' FROM generate_series(1, 9) i"
        )
        node, postgres = self.start(setup, ["visits"], True, {})
        self.create(node, "visits")
        node.query("CREATE MATERIALIZED VIEW copy AS SELECT * FROM visits")
        postgres.query(
            "UPDATE visits SET price = NULL WHERE page = 'p0'; INSERT INTO visits VALUES ('p3'), ('p3');"
            "DELETE FROM visits WHERE ctid IN (SELECT min(ctid) FROM visits GROUP BY page)"
        )
        rest = '2026-01-02|{"a": 1}'
        rows = sorted([*[f"p0||{rest}", f"p1|1.50|{rest}", f"p2|1.50|{rest}"] * 2, "p3|||"])
        for relation in ("copy", "visits"):
            self.eventually(lambda relation=relation: node.query(f"SELECT * FROM {relation} ORDER BY 1"), rows)

    def test_flattened_events(self):
        """Fails if a rewritten delete leaves its row, or if the markers make the source wait for events that name none."""
        options = {
            "provide.transaction.metadata": "true",
            "transforms": "unwrap",
            "transforms.unwrap.type": "io.debezium.transforms.ExtractNewRecordState",
            "transforms.unwrap.delete.tombstone.handling.mode": "rewrite",
        }
        setup = "CREATE TABLE fees (id int PRIMARY KEY, fee numeric(10,2)); INSERT INTO fees VALUES (1, 1), (2, 2)"
        node, postgres = self.start(setup, ["fees"], True, options)
        postgres.query("INSERT INTO fees VALUES (3, NULL)")
        self.eventually(lambda: node.psql("SELECT count(*) FROM topics.debezium.transaction").stdout.strip(), "2")
        self.create(node, "fees")
        node.query("CREATE MATERIALIZED VIEW copy AS SELECT * FROM fees")
        postgres.query("DELETE FROM fees WHERE id = 1; UPDATE fees SET fee = 2.5 WHERE id = 2")
        self.eventually(lambda: node.query("SELECT * FROM copy ORDER BY 1"), ["2|2.50", "3|"])
        postgres.query("ALTER TABLE fees RENAME COLUMN fee TO cents; INSERT INTO fees VALUES (4, 5)")
        self.eventually(lambda: "renamed or dropped" in node.psql("SELECT * FROM copy").stderr)


class MissingEvents(EventsTest):
    def test_events_that_never_arrive(self):
        """Fails if a view waits silently or for ever for a filtered event, or if the option does not end the wait."""
        self.create_bank()
        self.change("savings", 1, 101, 1)
        self.mark("END", 1, checking=1, savings=1)
        self.assert_says("total", "waits for the rest of a transaction")
        self.assert_rows("total", ["300|100"])
        self.mark("END", 2)
        self.mark("END", 3, timestamp=int(time.time() + 120) * 1000)
        self.assert_rows("total", ["301|101"])
        self.change("savings", 1, 102, 4)
        self.create("savings", options=", transaction_topic = ''", verb="CREATE OR REPLACE")
        self.assert_rows("total", ["302|102"])
