"""What the tests of the sources that capture tables have in common. The source is named db."""

import json

from support.node import NodeTest
from support.waiting import Failure


class CaptureTest(NodeTest):
    """A subclass sets `node`, and defines origin(*statements), create_source(tables, options) and topic(table)."""

    def create_tables(self, *names):
        create = "CREATE TABLE {0} (id int PRIMARY KEY, n int); INSERT INTO {0} VALUES (1, 1), (2, 2)"
        self.origin(*map(create.format, names))

    def assert_fails(self, pattern, *arguments, **options):
        """CREATE SOURCE must fail. Returns the message."""
        with self.assertRaisesRegex(Failure, pattern) as caught:
            self.create_source(*arguments, **options)
        return str(caught.exception)

    def status(self):
        return self.node.objects()["db"]["connector"]

    def wait_for_state(self, state):
        self.eventually(lambda: self.status()["state"], state, what=self.status)

    def wait_for_warning(self, text):
        self.eventually(lambda: any(text in warning for warning in self.status()["warnings"]) or self.status(), True)

    def assert_same(self, select):
        """The query, with {} before each table name, must eventually return the same rows in Weir as in the database."""
        expected = sorted(self.origin(select.format("")))
        self.eventually(lambda: sorted(self.node.query(select.format("db."))), expected, what=self.status)

    def assert_complete(self, table, columns="*"):
        """The relation must eventually equal the table, without a warning."""
        expected = sorted(self.origin(f"SELECT {columns} FROM {table}"))

        def read():
            result = self.node.psql(f"SELECT {columns} FROM db.{table}")
            return result.stderr or sorted(result.stdout.splitlines())

        self.eventually(read, expected, what=self.status)

    def events(self, table):
        return [json.loads(value) for _, value in self.node.sink_records(self.topic(table)) if value]

    def declare_events(self, table):
        self.node.query(f"CREATE SOURCE events (op text) WITH (topic = '{self.topic(table)}', format = 'json')")

    def while_paused(self, *statements):
        self.node.query("ALTER SOURCE db PAUSE")
        self.origin(*statements)
        self.node.query("ALTER SOURCE db RESUME")
