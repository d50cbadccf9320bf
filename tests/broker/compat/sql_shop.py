"""The sales data that every SQL client queries, and the expected results. PostgreSQL returns the same results."""

import contextlib
import json

from support.server import PSQL

RELATIONS = {"sales", "per_customer", "every_type"}
SETUP = """
CREATE SOURCE sales (id bigint, customer text, price numeric(12,2), paid boolean, at timestamptz)
  WITH (topic = 'TOPIC', format = 'json');
CREATE VIEW every_type AS
  SELECT 7::smallint AS small, 70000 AS whole, 9007199254740993 AS big, -0.0012 AS exact, price,
  1.5::float8 AS float, 'it''s żółć'::text AS words, paid AS yes, NULL::text AS nothing, DATE '2026-03-29' AS day,
  TIMESTAMP '2026-03-29 01:30:00.25' AS local, at AS moment, INTERVAL '1 day 2 hours' AS length,
  '{"a": [1, null]}'::jsonb AS document, ARRAY[1, NULL, 3] AS numbers, ARRAY['a', 'b,"c'] AS texts
  FROM sales WHERE id = 1;
CREATE MATERIALIZED VIEW per_customer AS
  SELECT customer, count(*) AS sales, sum(price) AS worth, max(at) AS last_sale FROM sales GROUP BY customer;
"""
RECORDS = [
    {
        "id": number,
        "customer": ("ann", "bob", "cleo", "dan")[number % 4],
        "price": number * 2.5,
        "paid": number % 2 == 1,
        "at": f"2026-03-29T{number:02}:00:00Z",
    }
    for number in range(1, 11)
]

# The row of every_type as Python clients report it (clients/sql/questions.py), by column.
EVERY_TYPE = {
    "small": 7,
    "whole": 70000,
    "big": 9007199254740993,
    "exact": "-0.0012",
    "price": "2.50",
    "float": 1.5,
    "words": "it's żółć",
    "yes": True,
    "nothing": None,
    "day": "2026-03-29",
    "local": "2026-03-29T01:30:00.250000",
    "moment": "2026-03-29T01:00:00+00:00",
    "length": 93600.0,
    "document": {"a": [1, None]},
    "numbers": [1, None, 3],
    "texts": ["a", 'b,"c'],
}
# PostgreSQL's names of these types.
TYPES = {
    "small": "int2",
    "whole": "int4",
    "big": "int8",
    "exact": "numeric",
    "price": "numeric",
    "float": "float8",
    "words": "text",
    "yes": "bool",
    "nothing": "text",
    "day": "date",
    "local": "timestamp",
    "moment": "timestamptz",
    "length": "interval",
    "document": "jsonb",
    "numbers": "_int4",
    "texts": "_text",
}
# The SQLSTATEs of the invalid queries in clients/sql/questions.py.
STATES = ["42703", "42P01", "42883", "42601", "22012", "22P02", "22003", "42704", "42803", "42702", "21000"]
COPIED = "customer,worth,nothing\nann,30.00,\nbob,37.50,\ncleo,45.00,\ndan,25.00,\n"
IDS = list(range(1, 11))
PAGES = [IDS[0:4], IDS[4:8], IDS[8:10]]


def door(t):
    """The address of the SQL listener."""
    return t.host, str(t.port + 5)


def psql(t, *words, **options):
    host, port = door(t)
    return t.run([PSQL, "-X", "-h", host, "-p", port, "-U", "me", "-d", "weir", *words], **options)


@contextlib.contextmanager
def shop(t):
    """Creates the relations, waits until all sales are counted, and returns the host and port."""
    topic = t.topic("sales")
    t.kcat("-P", "-t", topic, input="\n".join(map(json.dumps, RECORDS)))
    psql(t, "-q", "-v", "ON_ERROR_STOP=1", input=SETUP.replace("TOPIC", topic))
    try:
        t.until(lambda: psql(t, "-Atc", "SELECT sum(sales) FROM per_customer").out.strip() == "10")
        yield door(t)
    finally:
        psql(t, "-qc", "DROP SOURCE sales CASCADE", check=False)


def same(found, wanted):
    """Fails at the first result that differs from the expected one."""
    assert found.keys() == wanted.keys(), found.keys() ^ wanted.keys()
    for question, answer in wanted.items():
        assert found[question] == answer, f"{question}: {found[question]} instead of {answer}"
