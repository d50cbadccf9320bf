"""Conditional writes on Apache Kafka, which does not check keys."""

import subprocess

from apache import Kafka, KafkaTest
from support.node import temporary_directory

TABLES = """CREATE TABLE strict (id int PRIMARY KEY, n int) WITH (on_conflict = 'error', partitions = 3);
CREATE TABLE plain (id int PRIMARY KEY, n int)"""


class ConditionalOnKafkaTest(KafkaTest):
    def test_statements_are_refused(self):
        """Property: conditional statements fail with 0A000, and UPDATE still works. Fails if one of them leaves a record."""
        kafka = self.manage(Kafka()).create()
        file = f"{self.enterContext(temporary_directory())}/tables.sql"
        with open(file, "w") as text:
            text.write(TABLES)
        runner = self.start_sql_runner(file, kafka.bootstrap)
        self.eventually(lambda: runner.psql("SELECT * FROM plain").returncode, 0)
        for statement in (
            "INSERT INTO strict VALUES (1, 1)",
            "INSERT INTO strict SELECT i, i FROM generate_series(1, 20) i",
            "INSERT INTO plain VALUES (1, 1) ON CONFLICT DO NOTHING",
            "INSERT INTO plain VALUES (1, 1) ON CONFLICT (id) DO UPDATE SET n = 2",
            "COPY strict FROM STDIN",
        ):
            command = runner.psql_command("-v", "VERBOSITY=sqlstate", "-c", statement)
            done = subprocess.run(command, input="1\t1\n", capture_output=True, text=True, check=False)
            self.assertIn("0A000", done.stderr, statement)
        self.assertEqual([kafka.command("consume", topic) for topic in ("strict", "plain")], ["", ""])
        done = runner.psql("INSERT INTO plain VALUES (1, 1)", *["UPDATE plain SET n = n + 1 WHERE id = 1 RETURNING n"] * 3)
        self.assertEqual((done.stdout.split(), done.stderr), (["2", "3", "4"], ""))
