"""A mirror with --sql: its conditions, and the record of its promotion."""

from mirrored import CATALOG, Mirror, MirrorTest, recoveries, sql_topics, wait

TOTAL = "CREATE SOURCE s (n int) WITH (topic = 'events'); CREATE MATERIALIZED VIEW total AS SELECT sum(n) AS n FROM s"


class SqlTest(MirrorTest):
    def test_standby_and_forced_promotion(self):
        """Fails if local objects are replaced, if the view is computed again, or if the promotion has not exactly one record."""
        a, b = self.start_weir(), self.start_weir()
        a.create_topic("events", partitions=2)
        a.server.sql(TOTAL)
        a.append("events", ['{"n": 1}', '{"n": 2}'])
        wait(lambda: a.server.rows("total"), ["[3]"])
        mirror = self.show_log_on_failure(Mirror(a, b))
        create = ("create", "--from", a.server.bootstrap, "--sql")
        mirror.fails("weir.sql.state=topics", *create)
        a.server.command("config", "set", "broker", "", "weir.sql.state=topics")
        wait(lambda: len(sql_topics(a)), 2)
        a.delete_records("events", 2)
        mirror.fails("--sql excludes --topics", *create, "--topics", "events")
        b.server.sql("CREATE VIEW own AS SELECT mirror FROM weir.mirrors")
        mirror.fails("SQL objects of its own", *create)
        b.server.sql("DROP VIEW own")

        mirror.create("--sql")
        wait(lambda: b.server.rows("total"), ["[3]"])
        mirror.fails("repeat --sql", "create", "--from", a.server.bootstrap, "--replace")
        mirror.fails("omit --topics", "promote", "--force", "--topics", "events")
        mirror.fails("weir.sql.hold=true", "promote", "--timeout", "1ms")
        self.assertIn("weir recovery status", mirror.command("promote", "--force"))
        [record] = recoveries(b)
        self.assertEqual((record.kind, record.has_sql), ("forced", True))
        self.assertLessEqual({CATALOG, "events", *sql_topics(a)}, set(record.forks))
        self.assertEqual([offset for offset, _ in record.forks["events"]], [2, 0])
        b.append("events", ['{"n": 4}'])
        wait(lambda: b.server.rows("total"), ["[7]"])
