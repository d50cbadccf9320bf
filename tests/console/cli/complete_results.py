"""Every way of reading an incomplete result gives a warning: complete_results.py WEIR."""

import json
import signal
import subprocess
import tarfile
from pathlib import Path

from with_node import CommandTest, main

RELEASED = Path(__file__).resolve().parents[2] / "release/released/sql"
LONG_RETENTION = [f"log.retention.ms={100 * 365 * 24 * 3600 * 1000}"]


class Warnings(CommandTest):
    def setUp(self):
        super().setUp()
        self.node.command("topic", "create", "sales", "--partitions", "1")
        self.node.sql(
            "CREATE SOURCE sales (amount int, quantity int) WITH (topic = 'sales');"
            "CREATE MATERIALIZED VIEW revenue AS SELECT sum(amount) AS total FROM sales;"
            "CREATE MATERIALIZED VIEW prices AS SELECT amount / quantity AS price FROM sales"
        )

    def sell(self, *pairs):
        self.node.produce("sales", [{"value": {"amount": amount, "quantity": quantity}} for amount, quantity in pairs])

    def warnings(self, name):
        return self.node.objects()[name]["warnings"]

    def test_every_reader_is_warned_also_after_a_restart(self):
        self.sell((4, 2), (6, "many"), (5, 0))
        self.eventually(lambda: self.node.rows("revenue"), ["[15]"])
        self.node.stop(signal.SIGTERM)
        self.node.start()
        self.eventually(lambda: len(self.warnings("prices")), 2)
        self.eventually(lambda: self.warnings("revenue"), [])
        skipped, failed = self.warnings("prices")
        self.assertRegex(skipped, r'skipped 1 record.*"many".*topic "sales", partition 0, offset 1')
        self.assertRegex(failed, r"1 row .*division by zero.*offset 2")

        text = f"{skipped}\n{failed}"
        self.assertEqual(self.node.request("/views/prices")["warning"], text)
        self.node.sql("CREATE TABLE copies (price int)")
        for statement in ("SELECT * FROM prices", "SHOW CREATE prices", "SHOW VIEWS", "INSERT INTO copies SELECT * FROM prices"):
            self.assertEqual(self.node.sql(statement).get("warning"), text, statement)
        self.assertNotIn("warning", self.node.sql("SELECT * FROM revenue"))
        shell = [self.node.weir, "sql", "--server", f"127.0.0.1:{self.node.port + 3}", "-c", "SELECT * FROM prices"]
        notices = subprocess.run(shell, capture_output=True, text=True, env=self.node.environment, check=True).stderr
        self.assertIn(failed, notices)
        self.assertEqual(notices.lower().count("warning"), 2, notices)
        doctor = [self.node.weir, "doctor", "--json", "--bootstrap-server", f"127.0.0.1:{self.node.port}"]
        findings = subprocess.run(doctor, capture_output=True, text=True, env=self.node.environment, check=False).stdout
        self.assertIn(skipped, [json.loads(line)["what"] for line in findings.splitlines()])

    def test_a_view_of_another_job_inherits_warnings(self):
        self.sell(("two", 1), (3, 1))
        self.node.sql("CREATE MATERIALIZED VIEW doubled AS SELECT 2 * total AS total FROM revenue")
        self.eventually(lambda: self.node.rows("doubled"), ["[6]"])
        inherited = 'reads view "revenue", which skipped 1 record'
        self.eventually(lambda: [inherited in line for line in self.warnings("doubled")], [True])

    def test_a_paused_view_warns(self):
        self.node.sql("ALTER MATERIALIZED VIEW revenue PAUSE")
        self.assertIn('"revenue" is paused', self.node.sql("SELECT * FROM revenue")["warning"])
        self.eventually(lambda: self.warnings("prices"), [])


class TableRetention(CommandTest):
    def keeps_everything(self, topic):
        options = self.node.command("config", "get", "topic", topic)
        return ["retention.ms", "-1"] in [line.split()[:2] for line in options.splitlines()]

    def restart_with_retention(self):
        self.node.stop(signal.SIGTERM)
        self.node.overrides = LONG_RETENTION
        self.node.start()

    def test_a_new_table_keeps_its_rows_and_an_existing_topic_is_not_changed(self):
        self.restart_with_retention()
        self.assertNotIn("warning", self.node.sql("CREATE TABLE notes (word text)"))
        self.assertTrue(self.keeps_everything("notes"))
        self.node.command("topic", "create", "events")
        self.assertIn("retention.ms=-1", self.node.sql("CREATE TABLE events (word text)")["warning"])
        self.assertFalse(self.keeps_everything("events"))

    def test_a_table_of_an_earlier_release_keeps_its_rows(self):
        self.node.stop(signal.SIGTERM)
        self.node.work = self.folder / "released"
        with tarfile.open(RELEASED / "fb91cb7-clean.tar.gz") as archive:
            archive.extractall(self.node.work / "data")
        self.restart_with_retention()
        self.eventually(lambda: self.keeps_everything("notes"), True)
        self.assertFalse(self.keeps_everything("orders"))


if __name__ == "__main__":
    main()
