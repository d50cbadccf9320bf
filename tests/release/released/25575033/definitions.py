"""The SQL objects and schemas in the archives. The views have the form of those of release 0.3.0, which are stored again."""

import json

from release.released.a1ebaf20 import definitions as earlier
from release.released.a1ebaf20.definitions import EMAIL, EVENT_TIME, FINAL, LAKE, LEVELS, POSTGRES, grouped, views_text

EVENT_COLUMNS = f"id int, {earlier.COLUMNS}, {earlier.NEW_COLUMNS}, client ROW(id int), visitor AS client.id + 1, {EVENT_TIME}"
ORDERED = "PARTITION BY k ORDER BY at"
# Each event gives 20 adjacent rows of a partition, which is more than a chunk holds.
MULTIPLIED = "(SELECT k, id * 20 + i AS id, (n * 7 + i) % 50 AS n FROM events, generate_series(0, 19) AS i) AS m"


def matches(pattern, conditions, measures, skip="TO NEXT ROW"):
    """The rounds are an hour apart, so a partial match of one round can end in the next."""
    return f"""SELECT * FROM ticks MATCH_RECOGNIZE ({ORDERED} MEASURES a.id AS first_id, z.id AS last_id, {measures}
        AFTER MATCH SKIP {skip} PATTERN ({pattern}) WITHIN INTERVAL '110 minutes' DEFINE {conditions})"""


NEXT_ROUND = "z AS z.id / 20 > a.id / 20"
PATTERN_VIEWS = {
    "reluctant": (
        "match",
        matches("a b*? z", NEXT_ROUND, "array_agg(b.id) AS ids, sum(b.price) AS total, MATCH_ROWTIME() AS at"),
    ),
    "greedy": (
        "match",
        matches("a b+ z", "b AS b.id / 20 = a.id / 20", "count(b.*) AS steps, FIRST(b.t, 1) AS t", "PAST LAST ROW"),
    ),
    "counted": (
        "match",
        matches("a b{1,2} c? z", "b AS b.n > LAST(n, 1), c AS c.b, z AS sum(n) > 40", "avg(x) AS mean", "TO LAST z"),
    ),
}

VERSION_6_VIEWS = {
    "called": ("round", "SELECT k, sum(net(price)), max(label(t)) FROM items GROUP BY k"),
    "appended_chunks": (
        "incremental window",
        "SELECT sum(id * place) AS a, sum(id * before) AS b, sum(total) FROM (SELECT id, row_number() OVER w AS place,"
        " lag(n) OVER w AS before, sum(n) OVER w AS total"
        f" FROM {MULTIPLIED} WINDOW w AS (PARTITION BY k ORDER BY id)) AS numbered",
    ),
    "halved_chunks": (
        "incremental window",
        "SELECT sum(id * place) AS a, sum(id * after) FROM (SELECT id, rank() OVER w AS place, lead(id) OVER w AS after"
        f" FROM {MULTIPLIED} WINDOW w AS (PARTITION BY k ORDER BY n, id)) AS numbered",
    ),
    "collected": (
        "window",
        f"SELECT id, array_agg(n) OVER w, stddev(f) OVER w FROM events WINDOW w AS ({ORDERED} ROWS 5 PRECEDING)",
    ),
    "closed_functions": ("close", f"SELECT id, sum(n) OVER ({ORDERED} ROWS 5 PRECEDING) FROM ticks {FINAL}"),
    "monthly": ("window", grouped("count(*); variance(f)", "TUMBLE(events, at, 'month', 'Europe/Berlin')", "window_start")),
    "shifted": ("window", grouped("avg(n)", "TUMBLE(events, at, INTERVAL '2 hours', INTERVAL '25 minutes')", "window_start")),
    "delayed_versions": (
        "temporal",
        f"SELECT l.id, r.n FROM events l JOIN items FOR SYSTEM_TIME AS OF l.at AS r ON r.id = l.id % 20 {FINAL}",
    ),
}
EARLIER_VIEWS = earlier.COMMON_VIEWS | earlier.VERSION_5_VIEWS
VIEWS = EARLIER_VIEWS | PATTERN_VIEWS | VERSION_6_VIEWS

# The state of their groups is converted. The other views map their stored rows.
REGROUPED = ("appended", "retracted", "new_appended", "new_retracted")


def with_added_column(name, step, query, *options):
    if name in REGROUPED:
        return step, query.replace(" FROM ", ", count(*) > 0 AS added FROM ") + " HAVING count(*) > 0", *options
    inner, final, _ = query.partition(FINAL)
    return step, f"SELECT *, true AS added FROM ({inner}) AS stored {final}", *options


CONNECTORS = {
    "postgres": lambda name: f"{POSTGRES}, table = 'mart.{name}'",
    "lake": lambda name: f"{LAKE}/{name}', commit_interval = '100 milliseconds'",
}


def sink(name, query, options=""):
    """The name begins with that of the connector."""
    return f"CREATE OR REPLACE SINK {name} AS {query} WITH ({CONNECTORS[name.split('_')[0]](name)}{options});"


def rebuilt_sinks(columns):
    """With further columns, these sinks are rebuilt, and continue after the offsets in their targets."""
    return {name: sink(name, f"SELECT {columns} FROM payments") for name in ("postgres_rebuilt", "lake_rebuilt")}


# Only records close windows, so the results do not depend on the speed of a run.
NEVER_IDLE = "idle_timeout = 'never'"
STOCKED = "SELECT s.id, sum(e.n * s.amount) FROM events e JOIN shop.stock s ON s.id = e.k GROUP BY 1"

UNITS = {
    "functions": """
        CREATE FUNCTION net(gross numeric, percent integer) RETURNS numeric
          LANGUAGE sql STRICT RETURN round(gross * 100 / (100 + percent), 2);
        CREATE FUNCTION net(numeric) RETURNS numeric LANGUAGE sql AS 'SELECT net($1, 19)';
        CREATE FUNCTION label(word text) RETURNS text LANGUAGE sql RETURN word || coalesce(TRY_CAST(word AS int), 0);""",
    "operators": f"""
        CREATE SOURCE events ({EVENT_COLUMNS}) WITH (topic = 'events', {NEVER_IDLE});
        CREATE TABLE items (id int PRIMARY KEY, {earlier.COLUMNS}, {earlier.NEW_COLUMNS}) WITH (topic = 'items', {NEVER_IDLE});
        CREATE SOURCE ticks ({EVENT_COLUMNS}) WITH (topic = 'events', {NEVER_IDLE}, late_topic = 'ticks.late');
        {views_text(VIEWS)}
        CREATE INDEX latest_by_k ON latest (k);
        CREATE INDEX items_by_k ON items (k);
        CREATE VIEW ordered (item, amount) AS SELECT id, n FROM latest ORDER BY n, id;
        CREATE SINK named_key AS SELECT id, k FROM events WITH (key = 'id');
        CREATE SINK history AS SELECT id, t FROM events WITH (topic = 'tiered_output', transactional = true);
        CREATE DASHBOARD overview (number 'Items' AS SELECT count(*) FROM latest, table 'Matches' AS SELECT * FROM greedy);""",
    "alerts": f"""
        CREATE SOURCE readings (sensor text, level int, {EVENT_TIME}) WITH (topic = 'readings');
        CREATE MATERIALIZED VIEW reading_count AS SELECT count(*) FROM readings;
        CREATE ALERT delayed AS {LEVELS} DELAY '110 minutes' {EMAIL};
        CREATE ALERT resolving AS {LEVELS}
          NOTIFY webhook(url => 'http://127.0.0.1:19007/levels', header_x_plant => 'north') SEND RESOLVED;""",
    "formats": """
        CREATE SOURCE avro_in WITH (topic = 'avro_in', format = 'registry');
        CREATE SOURCE protobuf_in WITH (topic = 'protobuf_in', format = 'registry');
        CREATE MATERIALIZED VIEW from_avro AS SELECT * FROM avro_in;
        CREATE MATERIALIZED VIEW from_protobuf AS SELECT * FROM protobuf_in;""",
    "mirrored": """
        CREATE SOURCE remote (id int) WITH (topic = 'remote');
        CREATE MATERIALIZED VIEW from_mirror AS SELECT count(*), sum(id) FROM remote;""",
    "sources": f"""
        CREATE SOURCE shop WITH ({POSTGRES}, slot = 'shop', tables = 'orders, prices, stock, clicks, limits',
          exclude_columns = 'orders.email');
        CREATE SOURCE ledger WITH ({POSTGRES}, slot = 'ledger', tables = 'accounts', on_schema_change = 'warn');""",
    "captured": """
        CREATE MATERIALIZED VIEW by_country AS SELECT country, avg(total) FROM shop.orders GROUP BY 1;
        CREATE MATERIALIZED VIEW without_key AS SELECT page, count(*) FROM shop.clicks GROUP BY 1;
        CREATE MATERIALIZED VIEW balances AS SELECT id, balance, md5(memo) FROM ledger.accounts;""",
    "chained": """
        CREATE MATERIALIZED VIEW above_country AS
          SELECT o.id, o.total FROM shop.orders o JOIN by_country c USING (country) WHERE o.total > c.avg;""",
    "changes": """
        CREATE SOURCE changes (op text) WITH (topic = 'shop.public.orders');
        CREATE MATERIALIZED VIEW change_counts AS SELECT op, count(*) FROM changes GROUP BY 1;""",
    "versions": """
        CREATE MATERIALIZED VIEW old_prices AS
          SELECT e.id, p.price, md5(p.memo) FROM events e JOIN shop.prices FOR SYSTEM_TIME AS OF e.at AS p ON p.id = e.k;
        CREATE MATERIALIZED VIEW old_memos AS
          SELECT e.id, md5(a.memo) FROM events e JOIN ledger.accounts FOR SYSTEM_TIME AS OF e.at AS a ON a.id = e.k;""",
    "stopping": f"CREATE MATERIALIZED VIEW stocked AS {STOCKED};",
    "watching": "CREATE ALERT overdrawn AS SELECT id FROM shop.limits WHERE credit < 0;",
    "payments": "CREATE SOURCE payments (id int, n int, fee int, tax int) WITH (topic = 'payments');",
    "postgres_sinks": sink("postgres_rows", "SELECT id, t FROM events") + sink("postgres_keyed", "SELECT id, n FROM items"),
    "lake_sinks": sink("lake_rows", "SELECT id, n FROM events")
    + sink("lake_changes", "SELECT id, n FROM items")
    + sink("lake_upserts", "SELECT id, n FROM items", ", mode = 'upsert', maintenance = 'off'"),
    **rebuilt_sinks("id, n"),
}
# Created while shop.stock has stopped, so their job holds its output and the count of failed rows.
HELD_UNITS = {
    "held": f"""
        CREATE MATERIALIZED VIEW held_keyed AS {STOCKED};
        CREATE MATERIALIZED VIEW held_appended AS SELECT id, 12 / (id % 20) AS fails FROM events;"""
}

ADDED_COLUMNS = """ADD n numeric(4, 1) NOT NULL DEFAULT 5, ADD "a ""b" text DEFAULT 'it''s old'"""
STATEMENTS = [
    "CREATE TABLE widened (id int PRIMARY KEY)",
    "INSERT INTO widened VALUES (100)",
    "CREATE MATERIALIZED VIEW narrow AS SELECT * FROM widened",
    f"ALTER TABLE widened {ADDED_COLUMNS}",
    "CREATE TABLE emptied (id int)",
    "INSERT INTO emptied VALUES (100)",
    "TRUNCATE emptied",
    # Only the notes about their topics remain of these tables.
    "CREATE TABLE once_widened (id int PRIMARY KEY)",
    "INSERT INTO once_widened VALUES (100)",
    f"ALTER TABLE once_widened {ADDED_COLUMNS}",
    "CREATE TABLE once_emptied (id int)",
    "INSERT INTO once_emptied VALUES (100)",
    "TRUNCATE once_emptied",
    "CREATE TABLE once_dropped (id int)",
    "INSERT INTO once_dropped VALUES (100)",
    "DROP TABLE once_widened, once_emptied, once_dropped",
    "COMMENT ON FUNCTION label IS 'For lists'",
]
RECREATED_TABLES = {
    "once_widened": """(id int PRIMARY KEY, n numeric(4, 1) NOT NULL DEFAULT 7, "a ""b" text) WITH (topic = 'once_widened')""",
    "once_emptied": "(id int)",
    "once_dropped": "(id int) WITH (topic = 'once_dropped')",
}


def renamed_schemas(name, *aliases):
    """One version of both subjects. Each version renames the only field. IDs count from 1."""
    record = {"type": "record", "name": "Reading", "fields": [{"name": name, "type": "long", "aliases": aliases}]}
    message = f'syntax = "proto3"; message Reading {{ int64 {name} = 1; }}'
    return [
        ("avro_in-value", {"schema": json.dumps(record)}),
        ("protobuf_in-value", {"schemaType": "PROTOBUF", "schema": message}),
    ]


SCHEMAS = renamed_schemas("n") + renamed_schemas("amount", "n")
LATER_SCHEMAS = renamed_schemas("total", "amount")
