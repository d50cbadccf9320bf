"""The base class of the tests of the MySQL source: a server for the class, and a database and a node for each test."""

import json

from capture_support import CaptureTest
from support.mysql import FLAVOR, running_mysql, series

LOGS_CASCADES = FLAVOR == "mysql9"  # since version 9.6


class MysqlSourceTest(CaptureTest):
    settings = ()  # of the server, if the class needs others

    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(running_mysql(*cls.settings))
        cls.server.create_user()

    def setUp(self):
        self.show_log_on_failure(self.server)
        self.database = self.id().rpartition(".")[2]
        self.server.query(f"CREATE DATABASE {self.database}")
        self.node = self.start_node("transaction.state.log.num.partitions=1", "offsets.topic.num.partitions=1")

    def start_mysql(self, *settings):
        return self.show_log_on_failure(self.enterContext(running_mysql(*settings)))

    def use_own_server(self, *settings):
        """For a test that leaves its server unusable for others."""
        self.server = self.start_mysql(*settings)
        self.server.create_user()
        self.server.query(f"CREATE DATABASE {self.database}")

    def origin(self, *statements):
        return self.server.query(*statements, database=self.database)

    def session(self):
        return self.server.session(self.database)

    def set_global(self, name, value):
        """Until the end of the test."""
        (before,) = self.server.query(f"SELECT @@global.{name}")
        self.addCleanup(self.server.query, f"SET GLOBAL {name} = {before}")
        self.server.query(f"SET GLOBAL {name} = {value}")

    def topic(self, table):
        return f"db.{self.database}.{table}"

    def source(self, tables, options="", url=None):
        return (
            f"SOURCE db WITH (connector = 'mysql', url = '{url or self.server.url(self.database)}', tables = '{tables}'{options})"
        )

    def create_source(self, tables, options="", url=None, verb="CREATE"):
        self.node.query(f"{verb} {self.source(tables, options, url)}")

    def capture(self, tables, options="", url=None):
        """Creates the source, and returns when its snapshots are complete."""
        self.create_source(tables, options, url)
        self.wait_for_state("running")

    def create_table(self, rows, name="t", suffix=""):
        self.origin(f"CREATE TABLE {name} (id int PRIMARY KEY, n int) {suffix}")
        self.origin(f"INSERT INTO {name} SELECT i, i FROM {series(1, rows)}")

    def operations(self, table):
        return "".join(event["op"] for event in self.events(table))

    def expect(self, select, rows):
        self.eventually(lambda: self.node.query(select), rows, what=self.status)

    def record_results(self, name, select):
        """Returns a function that lists each result that a sink has written. The query has one row and one column."""
        self.node.query(f"CREATE SINK {name} AS {select} WITH (topic = '{name}', transactional = true, partitions = 1)")
        return lambda: [next(iter(json.loads(value).values())) for _, value in self.node.sink_records(name) if value]
