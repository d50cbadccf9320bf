"""The session's time zone and interval style, through psql. Results are compared with those of a real PostgreSQL."""

import subprocess

from support.postgres import PostgresTest

ZONES = ["'Europe/Berlin'", "'america/st_johns'", "'Australia/Lord_Howe'", "-7", "INTERVAL '+05:30'", "'GMT-02:00'"]
MOMENTS = """unnest(ARRAY['2026-03-28 01:30+00', '2026-03-29 01:00+00', '2026-10-24 00:30+00', '2026-10-25 00:30:00.25+00',
    '2026-10-25 01:30+00', '2026-12-31 23:30+00', '1890-06-01 12:00+00']::timestamptz[]) AS u (t)"""
EXPRESSIONS = [
    "t, t::text, t::timestamp, t::date, t::date::timestamptz, t::timestamp::timestamptz, t::timestamp::text::timestamptz",
    "t + INTERVAL '1 day', INTERVAL '24 hours' + t, t - INTERVAL '7 months 1 day 1 hour', t - TIMESTAMPTZ '2026-01-01'",
    "date_trunc('hour', t), date_trunc('day', t), date_trunc('year', t), date_trunc('day', t, 'UTC'), t AT TIME ZONE 'Japan'",
    "extract(hour FROM t), extract(doy FROM t), extract(epoch FROM t), extract(timezone FROM t), date_part('timezone_minute', t)",
    "to_char(t, 'YYYY-MM-DD HH24:MI:SS TZ tz OF TZH:TZM'), to_jsonb(t), to_jsonb(ARRAY[t, NULL]), ARRAY[t], ARRAY[t]::text",
    "'at ' || t, format('%s', t), array_to_string(ARRAY[t], ','), age(t, TIMESTAMPTZ '2025-06-01'), t < DATE '2027-01-01'",
]
QUERIES = [
    "SHOW timezone",
    *(f"SELECT {expressions} FROM {MOMENTS} ORDER BY u.t" for expressions in EXPRESSIONS),
    "SELECT TIMESTAMPTZ '2026-03-29 02:30', TIMESTAMPTZ '2026-03-29T02:30:00Z', '{2026-07-01}'::timestamptz[], to_timestamp(0)",
    "SELECT make_timestamptz(2026, 7, 1, 12, 0, 0), to_timestamp('2026-07-01 12', 'YYYY-MM-DD HH24'), current_date = now()::date",
    "SELECT generate_series(TIMESTAMPTZ '2026-03-28', '2026-03-30', INTERVAL '1 day') ORDER BY 1",
    "SELECT * FROM pg_timezone_names WHERE name ~ '^(Europe/|Australia/|America/St_|UTC)' ORDER BY name COLLATE \"C\"",
    "COPY (SELECT TIMESTAMPTZ '2026-07-01 12:00+00') TO STDOUT",
]
ISO_STYLE = "SET intervalstyle = iso_8601"
INTERVALS = """unnest(ARRAY['0', '1 day 2 hours', '-14 mons 3 days -04:05:06.5', '-0.000001 s', '100 hours 1 s', '2 years',
    '-1 min']::interval[]) AS u (i)"""
INTERVAL_QUERIES = [
    "SHOW intervalstyle",
    f"SELECT i, i::text, i::text::interval = i, ARRAY[i], ARRAY[i]::text, ARRAY[i]::text[] FROM {INTERVALS} ORDER BY u.i",
    f"SELECT to_jsonb(i), to_jsonb(ARRAY[i, NULL]), concat(i), array_to_string(ARRAY[i], ',') FROM {INTERVALS} ORDER BY u.i",
    f"COPY (SELECT i FROM {INTERVALS} ORDER BY i) TO STDOUT",
    "RESET intervalstyle",
    "SELECT INTERVAL 'P1DT2H'",
]


class TimeZones(PostgresTest):
    def test_queries_follow_the_session(self):
        """Property: input, output and calendar functions use the session's zone, as in PostgreSQL."""
        node = self.start_node()
        postgres = self.start_postgres()
        for zone in ZONES:
            statements = [f"SET TIME ZONE {zone}", *QUERIES]
            with self.subTest(zone):
                self.assertEqual(node.query(*statements), postgres.query(*statements))
        self.assertEqual(node.query(ISO_STYLE, *INTERVAL_QUERIES), postgres.query(ISO_STYLE, *INTERVAL_QUERIES))

    def test_latest_timestamp(self):
        """Property: a zone's offset that moves a time past the latest timestamp causes an error, not infinity."""
        node = self.start_node()
        west, east = "SET timezone = 'America/Adak'", "SET timezone = 'Pacific/Kiritimati'"
        local, moment = "TIMESTAMP '294247-01-09 23:00'", "TIMESTAMPTZ '294247-01-09 23:00+00'"
        for zone, expression in (
            (west, f"{local}::timestamptz"),
            (west, f"{local} = TIMESTAMPTZ 'infinity'"),
            (west, "TIMESTAMPTZ '294247-01-08 23:00' + INTERVAL '1 day'"),
            (west, "make_timestamptz(294247, 1, 9, 23, 0, 0)"),
            (east, f"{moment}::timestamp"),
        ):
            with self.subTest(expression):
                self.assertIn("timestamp out of range", node.psql(zone, f"SELECT {expression}").stderr)
        others = f"SELECT {moment}::date, {moment}::time, TRY_CAST({moment} AS timestamp), TIMESTAMPTZ 'infinity'::timestamp"
        self.assertEqual(node.query(east, others), ["294247-01-10|13:00:00||infinity"])

    def test_stored_objects_use_utc(self):
        """Property: a view has the same rows whoever creates or reads it, and a creator in another zone is told so."""
        node = self.start_node()
        tokyo = "SET timezone = 'Asia/Tokyo'"
        node.query(tokyo, "CREATE TABLE t (at timestamptz)", "INSERT INTO t VALUES ('2026-07-01 08:00')")
        for kind, name in (("VIEW", "plain"), ("MATERIALIZED VIEW", "stored")):
            created = node.psql(tokyo, f"CREATE {kind} {name} AS SELECT at, at::date AS day FROM t")
            self.assertIn(f'"{name}" is computed in UTC', created.stderr)
            query = f"SELECT at, day, at::date FROM {name}"
            self.eventually(lambda query=query: node.query(tokyo, query), ["2026-07-01 08:00:00+09|2026-06-30|2026-07-01"])
        explicit = "SELECT (at AT TIME ZONE 'Asia/Tokyo')::date FROM t WHERE at + INTERVAL '1 hour' > '2026-01-01 00:00+09'"
        self.assertEqual(node.psql(tokyo, f"CREATE VIEW explicit AS {explicit}").stderr, "")
        self.assertEqual(node.psql("CREATE VIEW in_utc AS SELECT at::date FROM t").stderr, "")

    def test_stored_objects_use_the_postgres_style(self):
        """Property: a view's casts ignore IntervalStyle. Fails if the planner takes them for the casts of the query."""
        node = self.start_node()
        node.query(ISO_STYLE, "CREATE TABLE t (i interval, s text)", "INSERT INTO t VALUES ('P1D', INTERVAL '1 day'::text)")
        self.assertEqual(node.query("SELECT * FROM t"), ["1 day|P1D"])
        for kind, name in (("VIEW", "plain"), ("MATERIALIZED VIEW", "stored")):
            node.query(ISO_STYLE, f"CREATE {kind} {name} AS SELECT i::text FROM t")
            query = f"SELECT * FROM {name} UNION ALL SELECT i::text FROM t ORDER BY 1"
            self.eventually(lambda query=query: node.query(ISO_STYLE, query), ["1 day", "P1D"])

    def test_startup_parameter(self):
        """Property: the zone of the startup message applies and is the target of RESET. An unknown one is a warning."""
        node = self.start_node()
        command = node.psql_command("-q", "-c", "SET timezone = 'UTC'", "-c", "RESET timezone", "-c", "SELECT to_timestamp(0)")
        for zone, expected in (("America/New_York", "1969-12-31 19:00:00-05\n"), ("Mars/Olympus", "1970-01-01 00:00:00+00\n")):
            done = subprocess.run(command, capture_output=True, text=True, check=True, env={**node.environment, "PGTZ": zone})
            self.assertEqual(done.stdout, expected)
        self.assertIn("is not supported: the session uses UTC", done.stderr)
        self.assertIn("invalid value for parameter", node.psql("SET timezone = 'Mars/Olympus'").stderr)
