"""weir demo run --postgres, with a real PostgreSQL."""

import os
import subprocess
import unittest

from postgres_support import PostgresTest
from support import WAIT_SECONDS, free_ports

LEFTOVERS = (
    "SELECT slot_name FROM pg_replication_slots UNION ALL SELECT pubname FROM pg_publication "
    "UNION ALL SELECT tablename FROM pg_tables WHERE schemaname NOT IN ('pg_catalog', 'information_schema')"
)


def run_demo(url):
    command = [
        os.environ["WEIR"],
        "demo",
        "run",
        "--seconds",
        "4",
        "--rate",
        "50",
        "--port",
        str(free_ports(2)),
        "--postgres",
        url,
    ]
    return subprocess.run(command, capture_output=True, text=True, timeout=2 * WAIT_SECONDS)


class DemoTest(PostgresTest):
    # Property: the warehouse table equals PostgreSQL's own result after a kill of the node, and the demo leaves nothing behind.
    # Fails if an order is lost or counted twice, or if the replication slot remains.
    def test_orders_reach_the_warehouse(self):
        postgres = self.start_postgres()
        done = run_demo(postgres.url())
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("killed with SIGKILL", done.stdout)
        self.assertRegex(done.stdout, r"compared: the warehouse table with [1-9][\d,]* orders")
        self.assertEqual(postgres.query(LEFTOVERS), [])

    # Property: a schema that the demo did not create is not changed. Fails if its cleanup drops the user's table.
    def test_an_existing_schema_is_kept(self):
        postgres = self.start_postgres()
        postgres.query("CREATE SCHEMA weir_demo", "CREATE TABLE weir_demo.mine (id int)")
        done = run_demo(postgres.url())
        self.assertEqual(done.returncode, 1)
        self.assertIn("the schema weir_demo already exists", done.stderr)
        self.assertEqual(postgres.query(LEFTOVERS), ["mine"])


if __name__ == "__main__":
    unittest.main()
