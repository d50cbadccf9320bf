"""From one PostgreSQL server through Weir to another. WEIR_LONG=1 runs more and longer rounds."""

import random
import signal
import subprocess
import unittest

from support.node import IS_LONG
from support.postgres import PostgresTest
from support.waiting import Failure

# The rows of each table of the second database, as a query of the first.
RESULTS = {
    "accounts": "SELECT aid, bid, abalance FROM {}pgbench_accounts",
    "tellers": "SELECT tid, tbalance FROM {}pgbench_tellers",
    "history": "SELECT id, tid, aid, delta, mtime FROM {}pgbench_history",
    "by_teller": "SELECT tid, count(*) AS n, sum(delta) AS total FROM {}pgbench_history GROUP BY tid",
    "deltas": "SELECT tid, delta % 10 AS digit FROM {}pgbench_history",
}


def sorted_rows(server, query, database="postgres"):
    """None while the table does not exist."""
    try:
        return sorted(server.query(query, database=database))
    except Failure:
        return None


class PipelineTest(PostgresTest):
    def test_revenue_by_country(self):
        """Property: a join of two captured tables arrives in a warehouse table. Fails if a change of either table does not."""
        server, node = self.start_postgres(), self.start_node()
        server.query("CREATE USER cdc REPLICATION PASSWORD 'secret'", "CREATE DATABASE shop OWNER cdc")
        server.query("CREATE USER etl", "CREATE DATABASE reports OWNER etl")
        server.query(
            "SET ROLE cdc",
            "CREATE TABLE customers (customer_id int PRIMARY KEY, country text)",
            "CREATE TABLE orders (id int PRIMARY KEY, customer_id int, total numeric(10,2))",
            "INSERT INTO customers VALUES (1, 'DE'), (2, 'FR')",
            "INSERT INTO orders VALUES (1, 1, 10), (2, 1, 2.5), (3, 2, 4)",
            database="shop",
        )
        (node.work / "shop.properties").write_text("password=secret\n")
        node.sql(f"""
            CREATE SOURCE shop WITH (connector = 'postgres', url = '{server.url("shop", "cdc")}',
              password = '${{file:{node.work}/shop.properties:password}}', tables = 'public.orders, public.customers');
            CREATE MATERIALIZED VIEW revenue AS
              SELECT c.country, sum(o.total) AS total FROM shop.orders o JOIN shop.customers c USING (customer_id) GROUP BY 1;
            CREATE SINK revenue_dw FROM revenue WITH (connector = 'postgres', url = '{server.url("reports", "etl")}',
              table = 'revenue');
        """)
        for change, expected in (
            ("SELECT 1", ["DE|12.50", "FR|4.00"]),
            ("UPDATE customers SET country = NULL WHERE customer_id = 2", ["DE|12.50", "|4.00"]),
            ("DELETE FROM orders WHERE id <> 2", ["DE|2.50"]),
        ):
            server.query(change, database="shop")
            self.eventually(lambda: sorted_rows(server, "SELECT * FROM revenue", "reports"), expected)

    def test_pgbench_under_kills(self):
        """Property: the tables are equal after kills of both servers and of Weir. Fails if a change is lost or applied twice."""
        first, second, node = self.start_postgres(), self.start_postgres(), self.start_node()
        subprocess.run(first.command("pgbench", "-i", "-q", "-I", "dtp", "postgres"), check=True, capture_output=True)
        accounts = 100_000 if IS_LONG else 5000
        first.query(
            "INSERT INTO pgbench_branches VALUES (1, 0)",
            "INSERT INTO pgbench_tellers SELECT n, 1, 0 FROM generate_series(1, 10) n",
            f"INSERT INTO pgbench_accounts SELECT n, 1, 0 FROM generate_series(1, {accounts}) n",
            "ALTER TABLE pgbench_history ADD id bigserial PRIMARY KEY",
        )
        tables = "pgbench_accounts, pgbench_tellers, pgbench_history"
        node.query(f"CREATE SOURCE bank WITH (connector = 'postgres', url = '{first.url()}', tables = '{tables}')")
        for table, query in RESULTS.items():
            node.query(f"CREATE SINK {table} AS {query.format('bank.')} WITH (connector = 'postgres', url = '{second.url()}')")

        def last_commit():
            return sorted_rows(second, "SELECT max(id) FROM history")

        def transactions():
            return int(first.query("SELECT count(*) FROM pgbench_history")[0])

        for victim in [node, second, first] * (8 if IS_LONG else 1):
            load = first.command("pgbench", "-n", "-c", "2", "-R", "300", "-T", "600", "postgres")
            with subprocess.Popen(load, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as pgbench:
                try:
                    before = last_commit()
                    self.eventually(lambda before=before: last_commit() not in (before, None, [""]), True)
                    goal = transactions() + random.randint(60, 900 if IS_LONG else 300)
                    self.eventually(lambda goal=goal: transactions() >= goal)
                    first.query("DELETE FROM pgbench_history WHERE id % 7 = 0")
                    if victim is node:
                        node.stop(signal.SIGKILL)
                    else:
                        victim.kill()
                    victim.start()
                finally:
                    pgbench.kill()
        self.assertNotEqual(first.query("SELECT count(*) FROM pgbench_history"), ["0"])
        for table, query in RESULTS.items():
            with self.subTest(table):
                self.eventually(
                    lambda table=table, query=query: (
                        sorted_rows(second, f"TABLE {table}") == sorted_rows(first, query.format(""))
                    ),
                    True,
                )


if __name__ == "__main__":
    unittest.main()
