"""Grafana's PostgreSQL data source: its editor's queries, and the panels of packaging/monitoring/grafana-shop.json."""

import datetime
import json
import os
import re

from harness import ROOT, case
from sql_shop import psql

NOON = datetime.datetime(2026, 3, 29, 12, tzinfo=datetime.UTC)
# Three shoppers view a lamp, and one of them buys two.
EVENTS = [
    {
        "event": event,
        "user_id": user,
        "product_id": 7,
        "product": "lamp",
        "price": 12.5,
        "quantity": 2,
        "at": f"2026-03-29T12:{minute:02}:00Z",
    }
    for minute, (event, user) in enumerate([("view", 1), ("view", 2), ("view", 3), ("cart", 3), ("cart", 2), ("purchase", 3)])
]
# The data source's test for whether a schema is on the search path.
ON_PATH = """quote_ident(table_schema) IN (
  SELECT CASE WHEN trim(parts[place]) = '"$user"' THEN user ELSE trim(parts[place]) END
  FROM generate_series(array_lower(string_to_array(current_setting('search_path'), ','), 1),
                       array_upper(string_to_array(current_setting('search_path'), ','), 1)) AS place,
       string_to_array(current_setting('search_path'), ',') AS parts)"""
TABLES = f"""SELECT CASE WHEN {ON_PATH} THEN quote_ident(table_name)
    ELSE quote_ident(table_schema) || '.' || quote_ident(table_name) END AS "table"
  FROM information_schema.tables
  WHERE quote_ident(table_schema) NOT IN ('information_schema', 'pg_catalog', 'timescaledb_information')
  ORDER BY CASE WHEN {ON_PATH} THEN 0 ELSE 1 END, 1"""
COLUMNS = f"""SELECT quote_ident(column_name) AS "column", data_type AS "type" FROM information_schema.columns
  WHERE CASE WHEN array_length(parse_ident('NAME'), 1) = 2
    THEN quote_ident(table_schema) = (parse_ident('NAME'))[1] AND quote_ident(table_name) = (parse_ident('NAME'))[2]
    ELSE quote_ident(table_name) = 'NAME' AND {ON_PATH} END"""


def as_sent(sql, begin, end, seconds):
    """A panel's query with Grafana's macros expanded for a time range and interval."""

    def moment(time):
        return time.strftime("'%Y-%m-%dT%H:%M:%S.%f789Z'")  # nanoseconds

    sql = sql.replace("$__interval", f"{seconds}s")
    sql = re.sub(r"\$__timeFilter\((\w+)\)", rf"\1 BETWEEN {moment(begin)} AND {moment(end)}", sql)
    sql = re.sub(r"\$__timeGroupAlias\((\w+), (\d+)s\)", r'floor(extract(epoch from \1)/\2)*\2 AS "time"', sql)
    assert "$" not in sql, sql
    return sql


@case(smoke=False)
def sql_grafana(t):
    """Grafana: the lists of its query editor, and the rows of each panel of the shop's dashboard."""
    if t.is_kafka:
        return
    topic = t.topic("events")
    t.kcat("-P", "-t", topic, input="\n".join(map(json.dumps, EVENTS)))
    with open(os.path.join(ROOT, "demo", "shop.sql"), encoding="utf-8") as file:
        views = file.read().replace("shop.events", topic)

    def rows(sql):
        return psql(t, "-Atc", sql).out.splitlines()

    psql(t, "-q", "-v", "ON_ERROR_STOP=1", input=views)
    try:
        t.until(
            lambda: (
                rows("SELECT count(*) FROM views_per_user, all_carts") == ["3"]
                and rows("SELECT sum(purchases) FROM flow") == ["1"]
            )
        )
        assert rows("SELECT current_setting('server_version_num')::int/100 AS version") == ["1500"]
        assert rows("SELECT extversion FROM pg_extension WHERE extname = 'timescaledb'") == []
        assert {"all_carts", "conversion", "flow", "top_products", "views_per_user"} <= set(rows(TABLES))
        for name in ("flow", "public.flow"):
            found = rows(COLUMNS.replace("NAME", name))
            assert sorted(found) == [
                "carts|bigint",
                "purchases|bigint",
                "views|bigint",
                "window_start|timestamp with time zone",
            ], found
        with open(os.path.join(ROOT, "packaging", "monitoring", "grafana-shop.json"), encoding="utf-8") as file:
            panels = {panel["title"]: panel["targets"][0]["rawSql"] for panel in json.load(file)["panels"]}
        begin, end = NOON - datetime.timedelta(minutes=1), NOON + datetime.timedelta(hours=1)
        shown = {title: rows(as_sent(sql, begin, end, 120)) for title, sql in panels.items()}
        noon = int(NOON.timestamp())
        wanted = {
            "Open carts": ["1|2|25.00"],
            "Shoppers in the last hour": ["3|1|1"],
            "Activity": [f"{noon}|2|0|0", f"{noon + 120}|1|1|0", f"{noon + 240}|0|1|1"],
            "Products": ["lamp|3|2|1"],
            "Recent visitors": ["3|1|1|2026-03-29 12:02:00+00", "2|1|1|2026-03-29 12:01:00+00", "1|1|1|2026-03-29 12:00:00+00"],
        }
        assert shown == wanted, shown
        before = {
            title: rows(as_sent(sql, NOON - datetime.timedelta(hours=2), NOON - datetime.timedelta(hours=1), 120))
            for title, sql in panels.items()
        }
        assert before["Activity"] == [], before
    finally:
        psql(t, "-qc", "DROP SOURCE events CASCADE", check=False)
