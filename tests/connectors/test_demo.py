"""weir demo run, alone and with a real PostgreSQL."""

import subprocess
import unittest

from support.node import private_environment, temporary_directory
from support.ports import free_ports
from support.postgres import PostgresTest
from support.server import PORTS_PER_NODE, weir_program
from support.waiting import WAIT_SECONDS

LEFTOVERS = (
    "SELECT slot_name FROM pg_replication_slots UNION ALL SELECT pubname FROM pg_publication "
    "UNION ALL SELECT tablename FROM pg_tables WHERE schemaname NOT IN ('pg_catalog', 'information_schema')"
)


def run_demo(*arguments):
    options = ["--seconds", "4", "--rate", "50", "--port", str(free_ports(PORTS_PER_NODE)), *arguments]
    with temporary_directory() as home:
        command = [weir_program(), "demo", "run", *options]
        return subprocess.run(command, capture_output=True, text=True, env=private_environment(home), timeout=2 * WAIT_SECONDS)


class DemoTest(PostgresTest):
    # Property: the demo of the README kills its node and ends with exact views. Fails if a slow start makes it omit the kill.
    def test_the_shop_is_exact(self):
        done = run_demo()
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("killed with SIGKILL", done.stdout)
        self.assertRegex(done.stdout, r"exact: [1-9][\d,]* events")

    # Property: the warehouse table equals PostgreSQL's own result after a kill of the node, and the demo leaves nothing behind.
    # Fails if an order is lost or counted twice, or if the replication slot remains.
    def test_orders_reach_the_warehouse(self):
        postgres = self.start_postgres()
        done = run_demo("--postgres", postgres.url())
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("killed with SIGKILL", done.stdout)
        self.assertRegex(done.stdout, r"compared: the warehouse table with [1-9][\d,]* orders")
        self.assertEqual(postgres.query(LEFTOVERS), [])

    # Property: a schema that the demo did not create is not changed. Fails if its cleanup drops the user's table.
    def test_an_existing_schema_is_kept(self):
        postgres = self.start_postgres()
        postgres.query("CREATE SCHEMA weir_demo", "CREATE TABLE weir_demo.mine (id int)")
        done = run_demo("--postgres", postgres.url())
        self.assertEqual(done.returncode, 1)
        self.assertIn("the schema weir_demo already exists", done.stderr)
        self.assertEqual(postgres.query(LEFTOVERS), ["mine"])


if __name__ == "__main__":
    unittest.main()
