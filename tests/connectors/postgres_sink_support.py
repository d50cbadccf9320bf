"""The base class of the tests of the PostgreSQL sink."""

import itertools

from support.postgres import PostgresTest, running_postgres
from support.waiting import Failure

DATABASES = (f"db{number}" for number in itertools.count())


class PostgresSinkTest(PostgresTest):
    """Each test has its own node, and its own database on a shared server."""

    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(running_postgres())
        cls.server.set_authentication("host all etl 127.0.0.1/32 scram-sha-256", "host all all 127.0.0.1/32 trust")
        cls.server.query("CREATE USER etl PASSWORD 'right'", "CREATE USER reader")

    def setUp(self):
        self.show_log_on_failure(self.server)
        self.database = next(DATABASES)
        self.server.query(f"CREATE DATABASE {self.database}")

    def target(self, *statements):
        return self.server.query(*statements, database=self.database)

    def options(self, more="", user="postgres"):
        return f"WITH (connector = 'postgres', url = '{self.server.url(self.database, user)}'{more and ', '}{more})"

    def execute(self, node, *statements):
        """Returns the warnings."""
        done = node.psql(*statements)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stderr

    def wait_for_rows(self, table, expected, columns="*"):
        def rows():
            try:
                return sorted(self.target(f"SELECT {columns} FROM {table}"))
            except Failure as error:  # the sink creates the table and its columns with a commit
                return str(error)

        self.eventually(rows, sorted(expected))

    def status(self, node, sink):
        return node.objects()[sink]["connector"]

    def wait_for_state(self, node, sink, state):
        self.eventually(lambda: self.status(node, sink)["state"], state)
        return self.status(node, sink)
