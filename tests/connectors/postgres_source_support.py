"""The base class of the tests of the PostgreSQL source: a server for the class, and a database and a node for each test."""

import contextlib
import subprocess

from capture_support import CaptureTest
from support.postgres import PostgresTest, running_postgres


class PostgresSourceTest(CaptureTest, PostgresTest):
    major = None  # the version of PostgreSQL, if the class needs a certain one

    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(running_postgres("max_replication_slots=40", major=cls.major))

    def setUp(self):
        self.show_log_on_failure(self.server)
        self.database = self.id().rpartition(".")[2]
        self.server.query(f"CREATE DATABASE {self.database}")
        self.node = self.start_node()

    def pg(self, *statements):
        return self.server.query(*statements, database=self.database)

    origin = pg

    def topic(self, table):
        return f"db.public.{table}"

    def create_source(self, tables, options="", user="postgres", verb="CREATE"):
        url = self.server.url(self.database, user)
        self.node.query(f"{verb} SOURCE db WITH (connector = 'postgres', url = '{url}', tables = '{tables}'{options})")

    def slots(self, column="count(*)"):
        return self.pg(f"SELECT {column} FROM pg_replication_slots WHERE database = current_database()")

    def write_wal(self, segments):
        """Advances the WAL by this many segments of 16 MB, without a change to a table."""
        self.pg(*["SELECT pg_logical_emit_message(true, 'test', '')", "SELECT pg_switch_wal()"] * segments)

    @contextlib.contextmanager
    def background(self, program, *arguments):
        """Runs a client program, and terminates it afterwards if it has not ended."""
        command = self.server.command(program, *arguments, self.database)
        with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
            try:
                yield process
            finally:
                process.terminate()
