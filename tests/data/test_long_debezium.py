"""Sources over the topics of a real Debezium connector, while the database is migrated."""

from bench.debezium import running_debezium
from support.node import NodeTest
from support.postgres import running_postgres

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
