"""The roles of the columns of panels, and variables with several values."""

import json
import urllib.parse
from datetime import datetime

from support.node import NodeTest
from support.waiting import Failure

OBJECTS = """
CREATE TABLE raw (at timestamptz, fridge int, room text, celsius numeric(4,1), doors int);
CREATE TABLE fridges (fridge int PRIMARY KEY, model text, liters int);
CREATE SOURCE events (at timestamptz, fridge int, WATERMARK FOR at AS at) WITH (topic = 'events', format = 'json');
CREATE MATERIALIZED VIEW hourly AS SELECT date_trunc('hour', at) AS t, fridge, avg(celsius) AS c, count(*) AS n
  FROM raw GROUP BY 1, 2;
CREATE MATERIALIZED VIEW warm AS SELECT t, fridge AS unit, c * 2 AS doubled FROM hourly WHERE c > 0;
CREATE MATERIALIZED VIEW windows AS SELECT window_start, count(*) FROM TUMBLE(events, at, INTERVAL '5 minutes') GROUP BY 1;
"""
ROWS = """INSERT INTO raw VALUES ('2020-01-01', 1, 'lab', 4, 0), ('2020-01-01', 2, 'a,"b', 9, 0),
  ('2020-01-02', 1, 'lab', 5, 1), ('2020-01-02', 2, 'hall', 8, 1)"""

# An asterisk marks a key column.
ROLES = [
    ("line", "", "t, fridge, c, n FROM hourly", "time* series* value value"),
    ("line", "", "* FROM warm", "time* series* value"),
    ("line", "", "t, fridge + 100, c FROM hourly WHERE fridge = 7", "time* series value"),
    ("line", "", "t, fridge, model, c FROM hourly JOIN fridges USING (fridge)", "time* series* series value"),
    ("line", "", "t, fridge, sum(n) OVER (PARTITION BY fridge ORDER BY t) FROM hourly", "time* series* value"),
    ("line", "", "t, fridge, c FROM hourly UNION ALL SELECT * FROM warm", "time series value"),
    ("line", "", "t, sum(n) AS node, max(n) AS last_year FROM hourly GROUP BY t", "time* value value"),
    ("line", "", "DISTINCT at, celsius, doors FROM raw", "time value value"),
    ("line", "", "at, fridge, celsius FROM raw", "time series value"),
    ("line", "", "at, doors, celsius FROM raw WHERE fridge = 1", "time value value"),
    ("line", "", "at, fridge AS fridge_id, doors AS doors_per_node, celsius FROM raw", "time series value value"),
    ("line", "", "at, doors AS id FROM raw", "time value"),
    ("area", "", "at, doors > 0 FROM raw", "time value"),
    ("heatmap", "", "at, floor(celsius / 5), count(*) FROM raw GROUP BY 1, 2", "time* series* value"),
    ("bar", "", "count(*), fridge FROM raw GROUP BY 2", "value axis*"),
    ("bar", "", "fridge, liters FROM fridges", "axis* value"),
    ("bar", "", "doors, celsius FROM raw", "axis value"),
    ("funnel", "", "doors, celsius FROM raw LIMIT 1", "value value"),
    ("funnel", "", "count(*), sum(doors) FROM raw", "value value"),
    ("number", "", "512.50 AS this_year, 431.25 AS last_year", "value previous"),
    ("number", "", "512 AS this_year, 500 AS target", "value previous"),
    ("number", "", "fridge, max(celsius) FROM raw GROUP BY 1", "series* value"),
    ("number", "", "max(at) FROM raw", "value"),
    ("number", "", "fridge, model FROM fridges", "series* value"),
    ("table", "", "fridge, max(room), max(at), count(*) FROM raw GROUP BY 1", "series* other other value"),
    ("table", "bars = 'id'", "doors AS id, celsius FROM raw", "value value"),
    ("line", "series = 'fridge', values = 'doors'", "* FROM raw", "time series other other value"),
    ("line", "series = ''", "at, fridge, celsius FROM raw", "time value value"),
    ("bar", "axis = 'room'", "at, room, celsius FROM raw", "other axis value"),
    ("number", "previous = 'doors'", "at, doors, celsius FROM raw", "series previous value"),
]
MISTAKES = [
    ("line", "values = 'heat'", "is not a column"),
    ("line", "values = 'room'", "must be a number, not text"),
    ("line", "values = ''", "must name a column"),
    ("line", "axis = 'at, room'", "must be a single column"),
    ("line", "series = 'doors', values = 'doors'", "cannot be in both"),
    ("line", "series = 'fridge, celsius, doors'", "leaves no column"),
    ("line", "link = ''", "the name of a dashboard"),
    ("number", "time = 'room'", "must be a timestamp or a date"),
    ("number", "time = 'at', previous = 'doors'", "cannot be used together"),
]
BINS = [
    ("t FROM warm", 0, 3_600_000, "UTC"),
    ("window_start FROM windows", 0, 300_000, "UTC"),
    ("date_bin('10 seconds', at, TIMESTAMPTZ '2000-01-01 00:00Z') FROM raw", 0, 10_000, "UTC"),
    ("date_trunc('month', at) FROM raw", 1, 0, "Asia/Tokyo"),
    ("date_trunc('quarter', at, 'Europe/Berlin') FROM raw", 3, 0, "Europe/Berlin"),
    ("date_trunc('year', at)::date FROM raw", 12, 0, None),
    ("at::date FROM raw", 0, 86_400_000, None),
]


def panel(kind, options, query):
    return f"{kind} 'P' {options and f'WITH ({options})'} AS SELECT {query}"


class PanelDescriptionTest(NodeTest):
    def setUp(self):
        super().setUp()
        self.node = self.start_node()
        self.node.sql(OBJECTS)
        self.node.sql(ROWS)

    def preview(self, items, parameters=()):
        path = "/api/dashboards/preview?" + urllib.parse.urlencode(parameters)
        return self.node.request(path, f"CREATE DASHBOARD d WITH (time_zone = 'Asia/Tokyo') ({items})")["results"]["0"]

    def test_roles(self):
        """Property: the plan and the options decide the roles. Fails if a key is drawn, or a name hides a value."""
        for *definition, expected in ROLES:
            for parameters in ({}, {"rows": "false"}):
                with self.subTest(definition, **parameters):
                    result = self.preview(panel(*definition), parameters)
                    self.assertEqual(" ".join(one["role"] + "*" * ("is_key" in one) for one in result["columns"]), expected)
                    self.assertFalse(parameters and result["edits"][0])
        for kind, options, message in MISTAKES:
            with self.subTest(options), self.assertRaisesRegex(Failure, message):
                self.preview(panel(kind, options, "* FROM raw"))

    def test_times(self):
        """Fails if the bins of a time are lost in a view, or the range ignores the option axis."""
        for query, months, ms, zone in BINS:
            with self.subTest(query):
                value, time = self.preview(panel("line", "", "1::numeric(5,2), " + query))["columns"]
                self.assertEqual((time.get("interval"), time.get("time_zone")), ({"months": months, "ms": ms}, zone))
                self.assertEqual(value["scale"], 2)
        result = self.preview(panel("line", "axis = 'at'", "now(), at, celsius FROM raw"), {"from": 0, "to": 1_577_836_800_000})
        self.assertEqual(sorted(row[2] for row in result["edits"][0]), ["4.0", "9.0"])

    def test_overlapping_intervals(self):
        """Property: a range has the intervals that overlap it. Fails if one is missing, or the one before it is shown."""
        self.node.sql("INSERT INTO raw (at) VALUES ('2020-02-10Z'), ('2020-03-29 12:00Z')")
        self.eventually(lambda: len(self.node.rows("hourly")), 6)
        for query, end in [
            ("t FROM hourly", "2020-02-10T01:00Z"),
            ("at::date FROM raw", "2020-02-10T15:00Z"),
            ("DATE '2020-02-10'", "2020-02-10T15:00Z"),
            ("date_trunc('month', at) FROM raw WHERE at < '2020-03-01'", "2020-02-29T15:00Z"),
            ("date_trunc('day', at, 'Europe/Berlin') FROM raw", "2020-03-29T22:00Z"),  # a day of 23 hours
        ]:
            ms = int(datetime.fromisoformat(end).timestamp()) * 1000
            results = [self.preview(panel("line", "", "1, " + query), {"from": at, "to": at}) for at in (ms - 1, ms)]
            self.assertEqual([len(result["edits"][0]) for result in results], [1, 0], query)

    def test_append_only(self):
        """Fails if a view counts as append-only because a panel reads its snapshot."""
        panels = [panel("table", "", "* FROM " + name) for name in ("events", "hourly", "fridges")]
        self.node.sql(f"CREATE DASHBOARD d ({', '.join(panels)})")
        found = self.node.request("/api/dashboards/d")["panels"]
        self.assertEqual(["is_append_only" in one for one in found], [True, False, False])

    def test_alert_query(self):
        """Property: the query of a panel's alert has one row per key. Fails also if a variable is replaced in a string or a
        slice, or an invalid choice becomes SQL."""
        columns = self.preview(panel("table", "", "room, celsius FROM raw"))["columns"]
        sql = "SELECT room, celsius FROM raw WHERE room NOT IN (:doors, ':doors') AND (ARRAY[1])[1:doors] IS NOT NULL ORDER BY 2"
        watched = {"kind": "table", "sql": sql, "columns": columns, "bindings": [{"name": "doors", "value": "it's"}]}

        def write(choice, **changes):
            return self.node.request("/api/panel-alert", json.dumps({"panel": watched | changes, "choice": choice}))

        made = write({"comparison": "<", "value": "8.5"})
        self.assertEqual((made["key"], sorted(self.node.query(made["query"]))), (["room"], ["hall|8.0", "lab|4.0"]))
        for choice in {"value": "1 OR true"}, {"value": ""}, {"value": "1", "point": "latest"}:
            self.assertIn("problem", write(choice))
        for choice in {"comparison": "OR"}, {"column": "none"}, {"last": -1}, {"value": 1}:
            self.assertRaisesRegex(Failure, "must be", write, choice)
        for changes in {"kind": "pie"}, {"columns": []}, {"sql": "'"}, {"sql": ""}:
            self.assertRaisesRegex(Failure, "must be|unterminated|no query", write, {}, **changes)

    def test_several_values(self):
        """Fails if a list, a single value or All selects other rows, or an invalid list is accepted."""
        items = "VARIABLE r text[] DEFAULT '{hall}', " + panel(
            "number", "", "count(*) FROM raw WHERE :r IS NULL OR room = ANY(:r)"
        )
        self.assertEqual(self.preview(items)["edits"], [[["1"]]])
        for value, count in [('{lab,"a,\\"b"}', "3"), ("lab", "2"), ('a,"b', "1"), ("", "4"), ("{}", "0")]:
            self.assertEqual(self.preview(items, {"var.r": value})["edits"], [[[count]]], value)
        self.assertIn("malformed array literal", self.preview(items, {"var.r": "{lab"})["error"])
