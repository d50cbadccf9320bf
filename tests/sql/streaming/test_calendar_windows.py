"""Windows by week and month, with an offset, and across clock changes. Bounds are compared with those of a real PostgreSQL."""

import json
import subprocess
import tempfile
from datetime import UTC, datetime, timedelta

from support.postgres import PostgresTest

SOURCE = "CREATE SOURCE e (at timestamptz, WATERMARK FOR at AS at) WITH (topic = 'e', format = 'json')"
LORD_HOWE = "Australia/Lord_Howe"


def series(first, count, **step):
    return [datetime.fromisoformat(first).replace(tzinfo=UTC) + i * timedelta(**step) for i in range(count)]


TIMES = sorted(
    {
        *series("1968-12-01", 40, days=11, hours=5),
        *series("2023-12-20", 120, days=3, hours=7),
        *series("2024-02-29 12:00", 40, minutes=30),
        *series("2024-02-29 23:59:59.999999", 3, microseconds=1),
        # The clock changes of Berlin, Lord Howe Island, the Chatham Islands and Caracas.
        *(
            time
            for first in ("2024-03-30 23:00", "2024-10-26 23:00", "2024-04-06 13:00", "2024-10-05 13:30", "2016-05-01 05:00")
            for time in series(first, 24, minutes=10)
        ),
    }
)
# The arguments of TUMBLE, the start for the local time `t`, and the length.
TUMBLING = [
    ("'week'", "date_trunc('week', t)", "7 days"),
    ("INTERVAL '1 week'", "date_bin('7 days', t, '1960-01-07')", "7 days"),
    ("'week', INTERVAL '-1 day'", "date_bin('7 days', t, '1960-01-03')", "7 days"),
    ("'month'", "date_trunc('month', t)", "1 month"),
    ("INTERVAL '3 months'", "date_trunc('quarter', t)", "3 months"),
    ("'year'", "date_trunc('year', t)", "1 year"),
    ("'day', INTERVAL '6 hours'", "date_bin('1 day', t, '1960-01-01 06:00')", "1 day"),
    ("'month', INTERVAL '14 days'", "date_trunc('month', t - INTERVAL '14 days') + '14 days'", "1 month"),
    ("'year', INTERVAL '-9 months'", "date_trunc('year', t - INTERVAL '3 months') + '3 months'", "1 year"),
]
# The function and its arguments, and a query for the local bounds of the windows that contain `t`.
WINDOWS = [
    *(("TUMBLE", arguments, f"SELECT {start}, {start} + '{length}'") for arguments, start, length in TUMBLING),
    (
        "HOP",
        "'month', 'quarter'",
        "SELECT s, s + '3 months' FROM date_trunc('month', t) m, generate_series(m - INTERVAL '2 months', m, '1 month') s",
    ),
    (
        "HOP",
        "'week', INTERVAL '2 weeks'",
        "SELECT s, s + '14 days' FROM date_trunc('week', t) w, generate_series(w - INTERVAL '7 days', w, '7 days') s",
    ),
    *(
        (
            "CUMULATE",
            f"'{step}', '{unit}'",
            f"SELECT s, f FROM date_trunc('{unit}', t) s, generate_series(s, s + '1 {unit}', '1 {step}') f WHERE f > t",
        )
        for step, unit in (("day", "month"), ("day", "week"), ("month", "year"))
    ),
]


def counts(function, arguments, zone):
    return f"SELECT window_start, window_end, count(*) FROM {function}(e, at, {arguments}, '{zone}') GROUP BY 1, 2"


def reference(bounds, zone):
    return f"""SELECT s AT TIME ZONE '{zone}', f AT TIME ZONE '{zone}', count(*)
               FROM (SELECT at AT TIME ZONE '{zone}' AS t FROM e) AS times, LATERAL ({bounds}) AS bounds (s, f)
               GROUP BY 1, 2 ORDER BY 1, 2"""


class CalendarWindows(PostgresTest):
    def node_with(self, times):
        node = self.start_node()
        node.create_topic("e")
        node.produce_lines("e", [json.dumps({"at": str(time)}) for time in times])
        node.query(SOURCE)
        return node

    def test_bounds_equal_postgresql(self):
        """Property: queries and views have the windows of date_trunc and date_bin on the local time, also before 1970."""
        node = self.node_with(TIMES)
        postgres = self.start_postgres("timezone=UTC")
        postgres.query("CREATE TABLE e (at timestamptz)", "INSERT INTO e VALUES " + ", ".join(f"('{time}')" for time in TIMES))
        hours = [
            ("TUMBLE", "INTERVAL '1 hour'", "SELECT s, s + '1 hour' FROM date_trunc('hour', t) s"),
            (
                "CUMULATE",
                "'hour', 'day'",
                "SELECT s, f FROM date_trunc('day', t) s, generate_series(s, s + '1 day', '1 hour') f WHERE f > t",
            ),
        ]
        for zone, windows in (("UTC", WINDOWS), ("America/New_York", WINDOWS), (LORD_HOWE, WINDOWS + hours)):
            for number, (function, arguments, bounds) in enumerate(windows):
                query = counts(function, arguments, zone)
                with self.subTest(query):
                    expected = postgres.query(reference(bounds, zone))
                    self.assertEqual(node.query(f"{query} ORDER BY 1, 2"), expected)
                    if zone == LORD_HOWE:
                        node.query(f"CREATE MATERIALIZED VIEW v{number} AS {query}")
                        self.eventually(lambda number=number: node.query(f"SELECT * FROM v{number} ORDER BY 1, 2"), expected)

    def test_short_windows_do_not_overlap(self):
        """Property: whatever a clock change does to a window, it contains its rows, and ends before the next begins."""
        node = self.node_with(TIMES)
        checks = [
            f"""SELECT count(*) FROM (
                  SELECT *, lag(window_end) OVER (ORDER BY at) AS previous FROM TUMBLE(e, at, {arguments}, '{zone}')) AS w
                WHERE at >= window_start AND at < window_end
                  AND (previous IS NULL OR previous = window_end OR previous <= window_start)"""
            for zone in (LORD_HOWE, "Europe/Berlin", "Pacific/Chatham", "America/Caracas")
            for arguments in (
                "'hour'",
                "'20 minutes'",
                "'45 minutes'",
                "'hour', INTERVAL '15 minutes'",
                "'hour', INTERVAL '45 minutes'",
            )
        ]
        self.assertEqual(node.query(*checks), [str(len(TIMES))] * len(checks))

    def test_alert_fires_at_the_end_of_the_month(self):
        """Property: a firing has the time and the records of its month. Fails if February is taken to have 31 days."""
        node = self.node_with(f"2023-{day} 00:00" for day in ("01-31", "02-01", "02-28", "03-01", "03-02"))
        node.query(
            """CREATE ALERT busy AS SELECT window_start FROM TUMBLE(e, at, 'month') GROUP BY window_start HAVING count(*) > 1
               EMIT ON WINDOW CLOSE KEY (window_start) NOTIFY email(to => 'a@b.example', subject => 'x')"""
        )

        def firings():
            return node.request("/api/firings?alert=busy")["firings"]

        march = datetime(2023, 3, 1, tzinfo=UTC).timestamp()
        self.eventually(lambda: [firing["triggered_at"] // 60_000 for firing in firings()], [march // 60])
        firing = node.request(f"/api/firings/{firings()[0]['id']}")
        self.assertEqual([record["offset"] for record in firing["records"]], [1, 2])

    def test_export_to_flink_is_rejected(self):
        """Property: the export names what it cannot translate. Fails if it writes windows with other bounds."""
        weir = self.new_node().weir
        for length, feature in (("'month'", "a window of months"), ("'week'", "a window of calendar weeks or with an offset")):
            with tempfile.NamedTemporaryFile("w", suffix=".sql") as file:
                print(f"{SOURCE}; CREATE MATERIALIZED VIEW v AS {counts('TUMBLE', length, 'UTC')};", file=file, flush=True)
                done = subprocess.run([weir, "sql", "export", "--to", "flink", file.name], capture_output=True, text=True)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(feature, done.stderr)
