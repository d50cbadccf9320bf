"""The versions, watermarks and barriers of captured tables."""

import signal

from postgres_source_support import PostgresSourceTest

PRICED = "SELECT o.id, p.n FROM db.orders o LEFT JOIN db.prices FOR SYSTEM_TIME AS OF o.at p ON p.id = o.product"


class CapturedTimes(PostgresSourceTest):
    def setUp(self):
        super().setUp()
        self.pg(
            "CREATE TABLE prices (id int PRIMARY KEY, n int); INSERT INTO prices VALUES (1, 10)",
            "CREATE TABLE orders (id serial PRIMARY KEY, at timestamptz DEFAULT now(), product int DEFAULT 1)",
            "INSERT INTO orders (at) VALUES ('2020-01-01 00:00Z')",
        )

    def expect(self, select, rows):
        self.eventually(lambda: sorted(self.node.query(select)), rows)

    def test_versions_begin_at_their_commit(self):
        # Property: each order of an outage gets the price of its time. Fails if a change or a tombstone is dated by its capture,
        # a first snapshot does not cover earlier times, or a later snapshot does.
        self.create_source("orders")
        self.assert_same("SELECT id FROM {}orders")
        self.create_source("orders, prices", verb="CREATE OR REPLACE")
        self.node.query(f"CREATE MATERIALIZED VIEW priced AS {PRICED}")
        self.expect("SELECT * FROM priced", ["1|10"])
        self.node.stop(signal.SIGKILL)
        for change in (
            "UPDATE prices SET n = 20",
            "DELETE FROM prices",
            "INSERT INTO prices VALUES (1, 40)",
            "TRUNCATE prices",
            "INSERT INTO prices VALUES (1, 60)",
        ):
            self.pg(change, "INSERT INTO orders DEFAULT VALUES")
        self.node.start()
        rows = ["1|10", "2|20", "3|", "4|40", "5|", "6|60"]
        self.expect("SELECT * FROM priced", rows)
        self.pg("ALTER TABLE prices ALTER n TYPE int USING 70")
        self.node.query("ALTER SOURCE db SNAPSHOT prices")
        self.assert_same("SELECT * FROM {}prices")
        self.pg("INSERT INTO orders DEFAULT VALUES")
        for select in ("SELECT * FROM priced", PRICED):
            self.expect(select, [*rows, "7|70"])

    def test_inexact_versions(self):
        # Property: only the readers of inexact versions warn. Fails if an exact reread warns, or a restart forgets it.
        large = "UPDATE prices SET large = (SELECT string_agg(md5(random()::text), '') FROM generate_series(1, 400))"
        self.pg("ALTER TABLE prices ADD large text", large)
        self.create_source("orders, prices")
        self.node.query(
            f"CREATE MATERIALIZED VIEW v AS {PRICED.replace('p.n', 'p.large')};"
            "CREATE MATERIALIZED VIEW above AS SELECT max(large) FROM v;"
            "CREATE MATERIALIZED VIEW plain AS SELECT * FROM db.prices"
        )

        def warns(select, text="inexact"):
            return text in self.node.psql(select).stderr

        self.expect("SELECT id FROM v", ["1"])
        self.pg("UPDATE prices SET n = 11; INSERT INTO orders DEFAULT VALUES")
        self.expect("SELECT id FROM v", ["1", "2"])
        self.assertFalse(warns("SELECT * FROM v"))
        self.node.query("ALTER SOURCE db PAUSE")
        self.pg("UPDATE prices SET n = 12", large)
        self.node.query("ALTER SOURCE db RESUME")
        self.eventually(lambda: warns("SELECT * FROM above"))
        self.assertFalse(warns("SELECT * FROM plain"))
        self.node.restart()
        self.pg("ALTER TABLE prices ALTER n TYPE int USING 70")
        self.eventually(lambda: warns(PRICED, "changed without events"))
        self.eventually(lambda: warns("SELECT * FROM v", "REPLICA IDENTITY FULL"))
        self.assertFalse(warns("SELECT * FROM db.prices LEFT JOIN db.orders USING (id)"))

    def test_record_of_another_producer(self):
        # Property: REFRESH returns with another producer's record. Fails if only a captured change adds it to a cut.
        self.create_source("prices")
        self.node.query("CREATE MATERIALIZED VIEW total AS SELECT sum(n) FROM db.prices")
        self.expect("SELECT * FROM total", ["10"])
        for key, total in ((2, "11"), (3, "12")):
            self.node.produce("db.public.prices", [{"key": f'{{"id":{key}}}', "value": {"op": "c", "after": {"n": 1}}}])
            self.node.query("REFRESH MATERIALIZED VIEW total")
            self.assertEqual(self.node.query("SELECT * FROM total"), [total])

    def test_watermark(self):
        # Property: the source's options apply to its tables, also after a restart. Fails if one is ignored or not validated.
        for options, error in (
            ("watermark_columns = 'at'", "expected a list"),
            ("watermark_columns = 'orders.at, orders.at'", "at most one column"),
            ("watermark_columns = 'other.at'", 'no table "other"'),
            ("watermark_columns = 'orders.id'", "must be of type timestamptz"),
            ("watermark_columns = 'orders.at', watermark_delay = 'soon'", "interval"),
            ("watermark_delay = '1 hour'", "requires watermark_columns"),
            ("idle_timeout = 'soon'", 'invalid value for parameter "idle_timeout"'),
            ("late_topic = 'db.public.prices'", "invalid late topic"),
        ):
            self.assert_fails(error, "orders, prices", ", " + options)
        self.assertEqual(self.slots(), ["0"])
        options = ", watermark_columns = 'orders.at', watermark_delay = '1 hour', idle_timeout = 'never', late_topic = 'late'"
        self.create_source("orders, prices", options)
        self.node.query(
            "CREATE MATERIALIZED VIEW hourly AS SELECT window_start, count(*) AS n "
            "FROM TUMBLE(db.orders, at, INTERVAL '1 hour') GROUP BY 1 EMIT ON WINDOW CLOSE"
        )
        self.pg("INSERT INTO orders (at) VALUES ('2020-01-01 01:10Z'), ('2020-01-01 02:30Z')")
        self.expect("SELECT n FROM hourly", ["1"])
        self.node.stop()
        self.node.start()
        self.pg("INSERT INTO orders (at) VALUES ('2020-01-01 00:20Z'), ('2020-01-01 01:40Z'), ('2020-01-01 03:30Z')")
        self.expect("SELECT n FROM hourly", ["1", "2"])
        self.eventually(lambda: len(self.node.sink_records("late")), 1)
