"""PostgreSQL sinks whose input topic loses records."""

from support.cluster import retry
from support.postgres import PostgresTest

SINKS = ("connected", "waiting")


class GapTest(PostgresTest):
    def test_reused_offsets_are_written(self):
        """Property: after RESUME, a sink writes the records that have the offsets of lost ones, also if it has never reached its
        target. Fails if it takes them for records that it has already written."""
        server, node = self.start_postgres(), self.start_node()
        options = f"WITH (connector = 'postgres', url = '{server.url()}', commit_interval = '50 ms')"

        def send(first, last):
            node.produce_lines("events", [f'{{"id":{number}}}' for number in range(first, last + 1)])

        def for_both(action):
            node.query(*(f"ALTER SINK {name} {action}" for name in SINKS))

        def expect_rows(table, last):
            retry(lambda: server.query(f"SELECT id FROM {table} ORDER BY id"), [str(number) for number in range(1, last + 1)])

        node.create_topic("events")
        node.query("CREATE SOURCE events (id int) WITH (topic = 'events')")
        node.query(f"CREATE SINK connected AS SELECT id FROM events {options}")
        send(1, 10)
        expect_rows("connected", 10)
        server.stop()
        node.query(f"CREATE SINK waiting AS SELECT id FROM events {options}")
        node.save_logs()
        send(11, 20)
        for name in SINKS:
            self.eventually(lambda name=name: [row["offset"] for row in node.objects()[name].get("offsets", [])], [20])
        for_both("PAUSE")  # makes the state durable
        node.restore_logs()
        send(21, 35)
        for_both("RESUME")
        self.eventually(lambda: node.query("SELECT name FROM weir.gaps ORDER BY 1"), list(SINKS))
        server.start()
        for name in SINKS:
            expect_rows(name, 35)
