"""Views, sinks and alerts whose topics lose records or are replaced: they stop, continue after RESUME, and report the gap."""

import signal

from support.cluster import ClusterTest

OBJECTS = """
CREATE SOURCE events (id bigint) WITH (topic = 'events');
CREATE MATERIALIZED VIEW total AS SELECT count(*) AS n, max(id) AS last FROM events;
"""
SINKS = """
CREATE SINK plain AS SELECT id FROM events;
CREATE SINK atomic AS SELECT id FROM events WITH (partitions = 1, transactional = true);
"""
RESUME = "ALTER MATERIALIZED VIEW total RESUME"


def send(node, first, last, topic="events"):
    node.produce_lines(topic, [f'{{"id":{number}}}' for number in range(first, last + 1)])


def warnings(node, name):
    return " ".join(node.objects()[name].get("warnings", []))


def recreate(node, topic, partitions=1):
    node.command("topic", "delete", topic)
    node.create_topic(topic, partitions)


class ResumeTest(ClusterTest):
    def shows(self, node, query, *rows):
        self.eventually(lambda: node.psql(query).stdout.splitlines(), list(rows))

    def warns(self, node, name, text):
        self.eventually(lambda: text in warnings(node, name) or warnings(node, name), True)

    def start_runner(self, broker, text):
        (broker.work / "objects.sql").write_text(text)
        return self.start_sql_runner(broker.work / "objects.sql", broker.bootstrap)

    def test_a_log_loses_its_tail(self):
        """Property: after RESUME, each object continues where the log diverged, and reports that even after a restart.

        Fails if it skips the records that have refilled the log, or if one RESUME also accepts a later gap.
        """
        node = self.start_node()
        node.create_topic("events")
        node.query(OBJECTS, "CREATE MATERIALIZED VIEW twice AS SELECT 2 * n AS n FROM total")
        node.query("CREATE ALERT seen AS SELECT id FROM events WHERE id = 21 NOTIFY email(to => 'a@example.com', subject => 'x')")
        send(node, 1, 10)
        node.save_logs()
        send(node, 11, 20)
        self.shows(node, "SELECT * FROM twice", "40")
        self.eventually(lambda: [row["offset"] for row in node.objects()["seen"].get("offsets", [])], [20])
        node.query("ALTER ALERT seen PAUSE")
        node.query("ALTER MATERIALIZED VIEW total PAUSE", RESUME, "REFRESH MATERIALIZED VIEW total")
        node.stop(signal.SIGTERM)  # stores the state, and that the RESUME was applied
        node.restore_logs()
        send(node, 21, 35)
        self.warns(node, "total", f"{RESUME} continues")
        self.assertIn("truncated from offset 20 to 10", node.psql(RESUME).stderr)
        node.query("ALTER ALERT seen RESUME")
        self.shows(node, "SELECT * FROM total", "35|35")
        self.eventually(lambda: len(node.firings("seen")), 1)
        node.restart(signal.SIGTERM)
        self.assertIn("continued after 1 gap in its input", node.psql("SELECT * FROM total").stderr)
        self.warns(node, "twice", 'reads view "total", which continued after 1 gap')
        self.shows(node, "SELECT name, input_gaps FROM weir.gaps ORDER BY 1", "seen|1", "total|1", "twice|1")

    def test_a_new_partition_loses_records(self):
        """Property: unread records of a partition that was added meanwhile are a gap. Fails if it is read from its log start."""
        broker = self.start_node()
        broker.create_topic("events")
        runner = self.start_runner(broker, OBJECTS)
        send(broker, 1, 10)
        self.shows(runner, "SELECT n FROM total", "10")
        runner.stop(signal.SIGTERM)
        broker.command("topic", "alter", "events", "--partitions", "2")
        broker.produce("events", [{"partition": 1, "value": {"id": number}} for number in range(10)])
        broker.command("topic", "delete-records", "events", "--before", "5")
        runner.start()
        self.warns(runner, "total", f"{RESUME} continues")
        self.assertIn("partition 1: offsets 0 to 4 were deleted", runner.psql(RESUME).stderr)
        self.shows(runner, "SELECT n FROM total", "15")

    def test_a_position_applies_to_the_replaced_topic(self):
        """Property: another input with a gap continues at its first remaining record. Fails if FROM LATEST skips its records."""
        node = self.start_node()
        for topic in ("events", "others"):
            node.create_topic(topic)
            node.query(f"CREATE SOURCE {topic} (id bigint) WITH (topic = '{topic}')")
            send(node, 1, 10, topic)
        both = "(SELECT id FROM events UNION ALL SELECT id FROM others) AS ids"
        node.query(f"CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM {both}")
        self.shows(node, "SELECT * FROM total", "20")
        node.query("ALTER MATERIALIZED VIEW total PAUSE")
        send(node, 11, 110)
        node.command("topic", "delete-records", "events", "--before", "11")
        recreate(node, "others")
        send(node, 1, 10, "others")
        node.query(f"{RESUME} FROM LATEST")
        self.shows(node, "SELECT * FROM total", "119")

    def test_the_user_chooses_the_position_in_a_recreated_topic(self):
        """Property: RESUME needs FROM, which moves only the named object. Fails if records are counted twice unasked."""
        node = self.start_node()
        node.create_topic("events", 3)
        others = ("newest", "timed", "exact")
        node.query(OBJECTS + "".join(f"CREATE MATERIALIZED VIEW {name} AS SELECT count(*) FROM events;" for name in others))
        node.produce("events", [{"key": str(number), "value": {"id": number}} for number in range(1, 11)])
        self.shows(node, "SELECT * FROM total", "10|10")
        self.assertIn("FROM does not apply", node.psql(f"{RESUME} FROM EARLIEST").stderr)
        recreate(node, "events")
        send(node, 11, 15)
        self.warns(node, "total", f"{RESUME} FROM LATEST")
        errors = {
            "": f"{RESUME} FROM EARLIEST",
            "FROM OFFSETS (0 = 6)": "out of range",
            "FROM OFFSETS (0 = 1, 2 = 0)": "no gap in partition 2",
            "FROM OFFSETS (0 = 1, 0 = 2)": "more than once",
            "FROM OFFSETS (0 = -1)": "syntax error",
            "FROM TIMESTAMP 'soon'": "invalid position",
            "FROM nowhere": "syntax error",
        }
        for clause, error in errors.items():
            self.assertRegex(node.psql(f"{RESUME} {clause}").stderr, f"ERROR.*{error}")
        node.query(f"{RESUME} FROM EARLIEST", "ALTER VIEW newest RESUME FROM LATEST")
        node.query("ALTER VIEW timed RESUME FROM TIMESTAMP '2001-01-01 00:00+00'", "ALTER VIEW exact RESUME FROM OFFSETS (0 = 3)")
        self.warns(node, "newest", "resumed from the latest offsets")
        node.restart(signal.SIGTERM)
        send(node, 16, 16)
        self.shows(node, "SELECT * FROM total, newest, timed, exact", "16|16|11|16|13")
        self.shows(node, "SELECT DISTINCT state FROM weir.views", "running")

    def test_retention_overtakes_a_view_in_a_group(self):
        """Property: RESUME works from any member, and the gap survives a failover. Fails if only the owner knows either."""
        broker = self.start_node()
        broker.create_topic("events")
        group = self.start_group(broker, OBJECTS, 2)
        send(broker, 1, 10)
        self.shows(group[0], "SELECT * FROM total", "10|10")
        group[0].query("ALTER MATERIALIZED VIEW total PAUSE")
        send(broker, 11, 20)
        broker.command("topic", "delete-records", "events", "--before", "15")
        owner = group.owner("total")
        other = group.live(owner)
        other.query(RESUME)
        self.shows(other, "SELECT * FROM total", "15|20")
        owner.stop()
        send(broker, 21, 21)
        self.shows(other, "SELECT * FROM total", "16|21")
        self.warns(other, "total", "offsets 10 to 14 were deleted before they were read")

    def test_sinks_notice_lost_records(self):
        """Property: a sink reports lost output, and continues after RESUME. Fails if a refilled log or a restart hides it."""
        broker, sinks = self.start_node(), ("plain", "atomic")
        broker.create_topic("events")
        broker.create_topic("plain", 2)
        # The input is complete in the saved logs, so only the output loses records.
        runner = self.start_runner(broker, OBJECTS + SINKS)

        def for_both(action):
            runner.query(*(f"ALTER SINK {name} {action}" for name in sinks))

        def expect_records(*counts):
            self.eventually(lambda: tuple(len(broker.sink_records(name)) for name in sinks), counts)
            self.shows(runner, "SELECT sum(unsent) FROM weir.views", "0")

        send(broker, 1, 5)
        expect_records(5, 5)
        for_both("PAUSE")
        send(broker, 6, 10)
        broker.save_logs()
        for_both("RESUME")
        expect_records(10, 10)
        runner.stop()
        broker.restore_logs()
        broker.produce("plain", [{"key": str(number), "value": {"id": 0}} for number in range(40)])
        send(broker, 101, 140, "atomic")
        runner.start()
        for name in sinks:
            self.warns(runner, name, "acknowledged records were lost")
        self.shows(runner, "SELECT state FROM weir.views WHERE kind = 'sink'", "stopped", "stopped")
        send(broker, 11, 12)
        for_both("RESUME")
        expect_records(47, 47)
        self.shows(runner, "SELECT name, output_gaps FROM weir.gaps ORDER BY 1", "atomic|1", "plain|1")

        for name in sinks:
            recreate(broker, name)
        for name in sinks:
            self.warns(runner, name, f"recreated; ALTER SINK {name} RESUME")
        send(broker, 13, 15)
        self.shows(runner, "SELECT sum(unsent) FROM weir.views", "6")
        for_both("RESUME")
        expect_records(3, 3)
        runner.restart(signal.SIGTERM)
        for name in sinks:
            self.warns(runner, name, "has 2 gaps in its output")
