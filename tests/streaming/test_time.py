"""Steps that depend on time, in a real node."""

import json
import re

from support.node import NodeTest

SOURCE = """CREATE SOURCE {0} (k int, at timestamptz, WATERMARK FOR at AS at - INTERVAL '1 second')
            WITH (topic = '{0}', format = 'json')"""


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

    def test_readers_of_expiring_rows_are_warned(self):
        # Property: CREATE warns of a sink that can miss expired windows, and the query that it advises writes all of them. Fails
        # if a view in between hides the ttl, or if a sink over the source is warned.
        node = self.start_node()
        node.create_topic("a")
        node.produce_lines("a", records((1, 1), (1, 2), (1, 19), (1, 20), (1, 22)))
        days = "SELECT window_start, count(*) FROM TUMBLE(a, at, INTERVAL '1 day') GROUP BY window_start EMIT ON WINDOW CLOSE"
        node.query(SOURCE.format("a"))
        created = node.psql(
            f"""CREATE MATERIALIZED VIEW days WITH (ttl = '5 days') AS {days};
                CREATE MATERIALIZED VIEW above AS SELECT * FROM days;
                CREATE SINK direct FROM days; CREATE SINK indirect FROM above; CREATE SINK own AS {days}"""
        )
        warned = re.findall(r'WARNING: +(.*) reads view "(.*)", whose rows expire by a ttl', created.stderr)
        self.assertEqual(warned, [('sink "direct"', "days"), ('sink "indirect"', "above")], created.stderr)
        self.eventually(lambda: node.psql("SELECT count(*) FROM topics.own").stdout, "4\n")
        self.eventually(lambda: node.psql("SELECT count(*) FROM topics.direct").stdout, "2\n")
