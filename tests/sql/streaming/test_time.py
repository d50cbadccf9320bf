"""Steps that depend on time, in a real node."""

import json

from support.node import NodeTest

SOURCE = """CREATE SOURCE {0} (k int, at timestamptz, WATERMARK FOR at AS at - INTERVAL '1 second')
            WITH (topic = '{0}', format = 'json')"""
DAYS = """CREATE MATERIALIZED VIEW days WITH (ttl = '5 days') AS
          SELECT window_start, count(*) FROM TUMBLE(a, at, INTERVAL '1 day') GROUP BY window_start EMIT ON WINDOW CLOSE"""


def records(*rows):
    return [json.dumps({"k": k, "at": f"2020-01-{day:02} 00:00:00"}) for k, day in rows]


class TimeTest(NodeTest):
    def test_rows_leave_without_input(self):
        # Property: a timer fires although no record arrives, also after a crash. Fails if an idle job sleeps or forgets it.
        node = self.start_node()
        node.query(
            "CREATE TABLE leases (id int, until timestamptz)",
            "CREATE MATERIALIZED VIEW held AS SELECT id FROM leases WHERE until > now()",
            "INSERT INTO leases VALUES (1, now() + INTERVAL '3 seconds'), (2, now() + INTERVAL '1 day'), (3, now())",
        )
        self.eventually(lambda: node.query("SELECT id FROM held WHERE id = 2"), ["2"])
        node.restart()
        self.eventually(lambda: node.query("SELECT id FROM held"), ["2"])

    def test_sinks_stay_append_only(self):
        # Property: closed sessions, and a join with a ttl, feed sinks without a key. Fails if one is rejected, or if the join
        # matches rows that are further apart than the ttl.
        node = self.start_node()
        for topic, rows in (("a", records((1, 1), (1, 2), (1, 20))), ("b", records((1, 3), (1, 28)))):
            node.create_topic(topic)
            node.produce_lines(topic, rows)
            node.query(SOURCE.format(topic))
        node.query(
            """CREATE SINK visits AS SELECT count(*) AS n FROM SESSION(a, at, INTERVAL '2 days') GROUP BY k, window_end
               EMIT ON WINDOW CLOSE WITH (topic = 'visits')""",
            """CREATE SINK pairs AS SELECT extract(day FROM a.at) AS n FROM a JOIN b USING (k)
               WITH (topic = 'pairs', ttl = '5 days')""",
            "CREATE SOURCE visits_read (n int) WITH (topic = 'visits', format = 'json')",
            "CREATE SOURCE pairs_read (n int) WITH (topic = 'pairs', format = 'json')",
            """CREATE MATERIALIZED VIEW seen AS
               SELECT 'visit' AS what, n FROM visits_read UNION ALL SELECT 'pair', n FROM pairs_read""",
        )
        self.eventually(lambda: node.query("SELECT * FROM seen WHERE what = 'pair' ORDER BY n"), ["pair|1", "pair|2"])
        self.eventually(lambda: node.query("SELECT n FROM seen WHERE what = 'visit' AND n > 1"), ["2"])

    def test_late_rows_of_a_ttl_are_reported(self):
        # Property: a reader is warned of a row whose group had expired, but not of a late row for a new key. Fails if the view
        # differs from a backfill without a warning.
        node = self.start_node()
        node.create_topic("a")
        node.produce_lines("a", records((1, 1), (2, 8)))
        node.query(SOURCE.format("a"), "CREATE MATERIALIZED VIEW v WITH (ttl = '5 days') AS SELECT k, count(*) FROM a GROUP BY k")
        read = "SELECT * FROM v ORDER BY k"
        self.eventually(lambda: node.query(read), ["2|1"])
        node.produce_lines("a", records((1, 5), (3, 5)))
        self.eventually(lambda: node.query(read), ["1|1", "2|1", "3|1"])
        self.assertRegex(
            node.psql(read).stderr, "received 1 late row for expired state; last reason: the row's key had already expired"
        )

    def test_a_sink_writes_every_expiring_window(self):
        # Property: a sink writes the windows that expire in a backfill, during a pause or before it exists, and then deletes
        # them. Fails if it sees only the states of the view, or if a tombstone replaces a waiting window.
        node = self.start_node()
        node.create_topic("a")
        node.produce_lines("a", records((1, 1), (1, 2), (1, 10), (1, 12)))
        node.query(SOURCE.format("a"))
        created = node.psql(f"{DAYS}; CREATE MATERIALIZED VIEW above AS SELECT * FROM days; CREATE SINK direct FROM days")
        self.eventually(lambda: node.query("SELECT count(*) FROM above"), ["1"])
        self.assertNotIn("misses", created.stderr + node.psql("CREATE SINK later FROM above").stderr)
        node.query("ALTER SINK later PAUSE")
        node.produce_lines("a", records((1, 13), (1, 25), (1, 27)))
        node.restart()
        node.query("ALTER SINK later RESUME")

        def days(values):
            return sorted(int(json.loads(value)["window_start"][8:10]) for value in values if value)

        for sink in ("direct", "later"):
            self.eventually(lambda sink=sink: days(value for _, value in node.sink_records(sink)), [1, 2, 10, 12, 13, 25])
            self.eventually(lambda sink=sink: days({str(key): value for key, value in node.sink_records(sink)}.values()), [25])

    def test_a_sink_combines_expiring_windows_in_event_time(self):
        # Property: a sum and a join write the same records live, after a pause and in a backfill. Fails if a window is missed,
        # or is combined with one that never existed at the same time.
        node = self.start_node()
        node.create_topic("a")
        node.query(SOURCE.format("a"), DAYS)

        def create(name):
            created = node.psql(
                f"""CREATE SINK {name}_sum AS SELECT sum(count)::int AS n FROM days HAVING count(*) > 0;
                    CREATE SINK {name}_pairs AS SELECT x.window_start AS x, y.window_start AS y
                    FROM days x JOIN days y ON x.count = y.count AND x.window_start < y.window_start
                    WITH (transactional = true)"""
            )
            self.assertNotRegex(created.stderr, "ERROR|misses")

        def rows(sink):
            return [json.loads(value) for _, value in node.sink_records(sink) if value]

        def written(name):
            pairs = sorted((int(row["x"][8:10]), int(row["y"][8:10])) for row in rows(f"{name}_pairs"))
            return [row["n"] for row in rows(f"{name}_sum")], pairs

        create("live")
        create("paused")
        node.produce_lines("a", records((1, 1), (1, 2), (1, 3)))
        self.eventually(lambda: written("paused"), ([1], []))
        node.query("ALTER SINK paused_sum PAUSE", "ALTER SINK paused_pairs PAUSE")
        for day in (3, 10, 12, 25, 27):
            node.produce_lines("a", records((1, day)))
        node.restart()
        node.query("ALTER SINK paused_sum RESUME", "ALTER SINK paused_pairs RESUME")
        create("backfill")
        for name in ("live", "paused", "backfill"):
            self.eventually(lambda name=name: written(name), ([1, 2, 4, 3, 2, 1, 2, 1, 1], [(1, 2), (10, 12)]))
        self.assertNotIn("misses", node.psql("SHOW SINKS").stderr)

    def test_a_sink_gets_windows_whose_records_are_deleted(self):
        # Property: the sink then reads the view, and warns. Fails if it recomputes the windows from the remaining records.
        node = self.start_node()
        node.create_topic("a")
        node.produce_lines("a", records((1, 1), (1, 3)))
        node.query(SOURCE.format("a"), DAYS)
        self.eventually(lambda: node.query("SELECT count(*) FROM days"), ["1"])
        node.command("topic", "delete-records", "a", "--partition", "0", "--before", "1")
        self.assertIn('reads view "days", whose rows expire by a ttl', node.psql("CREATE SINK copied FROM days").stderr)
        self.eventually(lambda: len(node.sink_records("copied")), 1)
        node.restart()
        self.assertIn('sink "copied" misses windows', node.psql("SHOW SINKS").stderr)

    def test_idle_timeout_changes_without_a_rebuild(self):
        # Property: a view names the partition that it waits for, and a new timeout applies to its stored windows. Fails if the
        # view is rebuilt, which loses the deleted record, or if its job keeps the old option.
        node = self.start_node()
        node.create_topic("a", 2)
        node.produce("a", [{"partition": 0, "value": {"at": f"2020-01-0{day} 23:59:59"}} for day in (1, 2)])
        source = SOURCE.format("a").replace("CREATE", "CREATE OR REPLACE").replace("format = 'json'", "idle_timeout = '{}'")
        node.query(source.format("never"), DAYS)
        self.eventually(lambda: 'waits for partition 1 of source "a"' in node.psql("SELECT * FROM days").stderr)
        self.assertEqual(node.query("SELECT * FROM days"), [])
        node.command("topic", "delete-records", "a", "--partition", "0", "--before", "1")
        node.query(source.format("1 second"), "CREATE TABLE t (k int) WITH (idle_timeout = '5 minutes')")
        self.eventually(lambda: node.query("SELECT count(*) FROM days"), ["2"])
        for value in ("soon", "0 seconds", "-1 minute", "1 month"):
            self.assertIn('invalid value for parameter "idle_timeout"', node.psql(source.format(value)).stderr)

    def test_a_backtest_equals_the_alert_after_a_pause(self):
        # Property: neither takes a pause within idle_timeout for silence. Fails if one of them fires for key 1.
        node = self.start_node()
        node.create_topic("a")
        silent = "SELECT k FROM {} GROUP BY k HAVING max(at) < now() - INTERVAL '2 seconds' KEY (k)"
        node.query(
            SOURCE.format("a"),
            SOURCE.format("a").replace("SOURCE a", "SOURCE b").replace("format = 'json'", "idle_timeout = '1 hour'"),
            f"CREATE ALERT hasty AS {silent.format('a')}; CREATE ALERT patient AS {silent.format('b')}",
        )

        def send(k, seconds):
            node.produce_lines("a", [json.dumps({"k": k, "at": f"2020-01-01 00:00:0{second}"}) for second in seconds])

        def firings(alert):
            return len(node.request(f"/api/firings?alert={alert}")["firings"])

        def backtest():
            return sum("|firing|" in row for row in node.query("BACKTEST ALERT patient"))

        send(1, [0])
        self.eventually(lambda: firings("hasty"), 1)
        self.assertEqual((firings("patient"), backtest()), (0, 0))
        send(2, [0])
        send(1, range(1, 10))
        self.eventually(lambda: (firings("patient"), backtest()), (1, 1))
