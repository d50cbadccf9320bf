"""The SQL objects and schemas in the archives. Only the generator executes them.

Each view is `name: (step, query)` or `name: (step, query, options)`. `step` is a regular expression that its EXPLAIN must match.
"""

import json

COLUMNS = "k int, s smallint, n int, big bigint, price numeric(10,2), x numeric, f float8, t text, b boolean, d interval, a int[]"
NEW_COLUMNS = "r real, u uuid, y bytea, clock time, day date, j jsonb"
EVENT_TIME = "at timestamptz, WATERMARK FOR at AS at - INTERVAL '0 seconds'"
TTL = "ttl = '110 minutes'"
LATENESS = "allowed_lateness = '1 hour'"
FINAL = "EMIT ON WINDOW CLOSE"
TUMBLE = "TUMBLE(events, at, INTERVAL '1 hour')"
HOP = "HOP(events, at, INTERVAL '1 hour', INTERVAL '3 hours')"
SESSION = "SESSION(events, at, INTERVAL '90 minutes')"
PAIR = "SELECT l.id, r.id AS other FROM"
NEXT_ROUND = "r.k = l.k AND r.s = l.s AND r.at BETWEEN l.at + INTERVAL '1 minute' AND l.at + INTERVAL '110 minutes'"

AGGREGATES = """count(*); count(t); count(*) FILTER (WHERE b); sum(s); sum(n); sum(big); sum(price); sum(x); sum(f); sum(d);
    avg(n); avg(x); avg(f); min(n); max(price); min(t); max(t); max(d); bool_and(b); bool_or(b); bit_xor(n); count(DISTINCT t);
    count(DISTINCT t) FILTER (WHERE b); sum(DISTINCT s); string_agg(t, ',' ORDER BY id); array_agg(n); jsonb_agg(s);
    jsonb_object_agg(id::text, n); stddev(f); variance(n); corr(f, n); mode() WITHIN GROUP (ORDER BY s);
    percentile_cont(0.5) WITHIN GROUP (ORDER BY n); percentile_disc(0.9) WITHIN GROUP (ORDER BY n)"""
NEW_AGGREGATES = "sum(r); max(clock); min(day); max_by(u, n); min_by(y, t); median(f); approx_percentile(n, 0.5)"
NEW_AGGREGATES += "; approx_count_distinct(t)"


def grouped(aggregates, relation, keys="k"):
    columns = ", ".join(f"{call.strip()} AS c{i}" for i, call in enumerate(aggregates.split(";")))
    return f"SELECT {keys}, {columns} FROM {relation} GROUP BY {keys}"


def top(function, relation, partition="k", order="n DESC, id"):
    place = f"{function}() OVER (PARTITION BY {partition} ORDER BY {order}) AS place"
    return f"SELECT * FROM (SELECT {partition}, id, {place} FROM {relation}) AS ranked WHERE place <= 2"


# Stored once for each planner version from 2 to 5. events is append-only, and the rows of items change.
COMMON_VIEWS = {
    "mapped": ("select", "SELECT id, initcap(t || '™x') AS t, 12 / (id % 20) AS fails FROM events WHERE s = 0"),
    "latest": ("upsert", "SELECT * FROM items"),
    "appended": ("group by", grouped(AGGREGATES, "events")),
    "retracted": ("group by", grouped(AGGREGATES, "items")),
    "total": ("count", "SELECT count(*), max(n) FROM items"),
    "tumbled": ("window", grouped("count(*); avg(n)", TUMBLE, "window_start")),
    "hopped": ("window", grouped("count(DISTINCT t); avg(n)", HOP, "window_start")),
    "joined": ("join", f"{PAIR} events l JOIN items r ON l.n = r.n"),
    "full_joined": ("full join", f"{PAIR} items l FULL JOIN items r ON l.n = r.n + 3"),
    "anti_joined": ("join", "SELECT id FROM items i WHERE NOT EXISTS (SELECT FROM events e WHERE e.n = i.n + 1 AND e.b)"),
    "united": (
        "(?s)union.*single row",
        "SELECT n FROM items UNION SELECT s FROM events UNION ALL SELECT * FROM (SELECT -1) AS one",
    ),
    "subtracted": ("union", "SELECT n FROM items EXCEPT SELECT n FROM events WHERE b"),
    "unnested": ("unnest", "SELECT element, count(*) FROM items, unnest(a) AS element GROUP BY 1"),
    "limited": ("limit", "SELECT id, n FROM items ORDER BY n, id LIMIT 3 OFFSET 1"),
    "ranked": (
        "ntile",
        "SELECT id, rank() OVER w, dense_rank() OVER w, percent_rank() OVER w, cume_dist() OVER w, ntile(3) OVER w,"
        " lag(n) OVER w, first_value(n) OVER w, sum(n) OVER w FROM items WINDOW w AS (PARTITION BY k ORDER BY n, id)",
    ),
}

VERSION_5_VIEWS = {
    "new_appended": ("max_by", grouped(NEW_AGGREGATES, "events")),
    "new_retracted": ("max_by", grouped(NEW_AGGREGATES, "items")),
    "registers": ("approx_count", "SELECT approx_count_distinct(id * 100 + i) FROM events, generate_series(1, 40) AS i"),
    "rolled_up": ("group by", "SELECT k, b, GROUPING(k, b), avg(n) FROM items GROUP BY ROLLUP (k, b)"),
    "shared": ("shared step", f"WITH g AS (SELECT k, sum(n) AS id FROM items GROUP BY k) {PAIR} g l JOIN g r ON l.k = r.k + 1"),
    "sliced": ("in slices", grouped("count(*); avg(x); max(n); bool_or(b)", HOP, "window_end"), LATENESS),
    "sliced_final": ("in slices", f"{grouped('avg(n)', HOP, 'window_end')} {FINAL}"),
    "cumulated": (
        "in slices",
        grouped("avg(n)", "CUMULATE(events, at, INTERVAL '1 hour', INTERVAL '4 hours', 'Europe/Berlin')", "window_end"),
    ),
    "held": ("close", f"{grouped('avg(n)', TUMBLE, 'k, window_end')} {FINAL}"),
    "sessions": ("session", grouped("avg(n); count(DISTINCT t); median(n)", SESSION, "visitor, window_start, window_end")),
    "sessions_final": ("session", f"{grouped('avg(n)', SESSION, 'visitor, window_end')} {FINAL}"),
    "recent": ("now", "SELECT id FROM events WHERE at > now() - INTERVAL '110 minutes'"),
    "overdue": ("now", "SELECT id FROM events WHERE at < now() - INTERVAL '50 minutes'"),
    "expiring_rows": ("expire", "SELECT id FROM events", TTL),
    "expiring_groups": ("group by.*after", grouped("avg(n); max(t)", "events", "visitor"), TTL),
    "expiring_top": ("per partition.*after", top("row_number", "events", "visitor"), TTL),
    "packed_top": ("2 rows per partition", top("row_number", "events")),
    "tied_top": ("with a rank up to", top("rank", "events", order="s")),
    "sorted_top": ("by dense_rank.*all input rows", top("dense_rank", "items")),
    "window_top": ("per partition", top("row_number", HOP, "window_end"), LATENESS),
    "running": (
        "incremental window",
        "SELECT id, row_number() OVER w, lead(n) OVER w, avg(x) OVER w, nth_value(n, 2) OVER w FROM items"
        " WINDOW w AS (PARTITION BY k ORDER BY id)",
    ),
    "moving": (
        "incremental window",
        "SELECT id, sum(n) OVER (PARTITION BY k ORDER BY at RANGE INTERVAL '1 hour' PRECEDING) FROM events",
        LATENESS,
    ),
    "band_joined": ("band join", f"{PAIR} items l JOIN items r ON r.n BETWEEN l.n + 1 AND l.n + 2"),
    "chunked": (
        "hash join",
        "SELECT r.id, sum(i + l.id) FROM events l, generate_series(l.s, 99) i, items r WHERE r.k = i % 3 GROUP BY 1",
    ),
    "above_average": ("dynamic filter", "SELECT id FROM items WHERE n > (SELECT max(n) - count(*)::int FROM items)"),
    "interval_joined": ("interval join", f"{PAIR} events l JOIN events r ON {NEXT_ROUND}", LATENESS),
    "unmatched": ("interval left join", f"{PAIR} events l LEFT JOIN events r ON {NEXT_ROUND} AND r.b {FINAL}"),
    "window_joined": ("window join", f"{PAIR} {HOP} l JOIN {HOP} r ON l.window_start = r.window_start AND l.id + 20 = r.id"),
    "preceding_event": ("asof", f"{PAIR} events l ASOF JOIN events r ON l.k = r.k AND l.at > r.at"),
    "following_item": ("asof", f"{PAIR} events l ASOF LEFT JOIN items r ON l.k = r.k AND l.id < r.id"),
    "versioned": ("temporal", "SELECT l.id, r.n FROM events l JOIN items FOR SYSTEM_TIME AS OF l.at AS r ON r.id = l.id % 20"),
    "looked_up": ("lookup", "SELECT l.id, r.n FROM events l JOIN items FOR SYSTEM_TIME AS OF now() AS r ON r.id = l.id % 20"),
}


def views_text(views, prefix=""):
    lines = []
    for name, (_, query, *options) in views.items():
        query = query.replace("events", prefix + "events").replace("items", prefix + "items")
        lines.append(f"CREATE MATERIALIZED VIEW {prefix}{name} {''.join(f'WITH ({one}) ' for one in options)}AS {query};")
    return "\n".join(lines)


OLD_PLANNER_UNITS = {
    f"v{version}": f"""
        CREATE SOURCE v{version}_events (id int, {COLUMNS}, {EVENT_TIME}) WITH (topic = 'events');
        CREATE TABLE v{version}_items (id int PRIMARY KEY, {COLUMNS}) WITH (topic = 'items');
        {views_text(COMMON_VIEWS, f"v{version}_")}
        CREATE SINK v{version}_sink AS SELECT k, avg(n) FROM v{version}_items GROUP BY k;
        CREATE SOURCE v{version}_readings (sensor text, {EVENT_TIME}) WITH (topic = 'readings');
        CREATE MATERIALIZED VIEW v{version}_reading_count AS SELECT count(*) FROM v{version}_readings;
        CREATE ALERT v{version}_alert AS SELECT DISTINCT sensor FROM v{version}_readings WHERE sensor <> 'marker'
          DELAY '50 minutes';"""
    for version in (2, 3, 4)
}

POSTGRES = "connector = 'postgres', url = 'postgres://postgres@127.0.0.1:19006/postgres'"
LAKE = "connector = 'lake', url = 'file:///proc/self/cwd/lake"
LEVELS = "SELECT sensor, sum(level) AS level FROM readings GROUP BY sensor HAVING sum(level) > 0"
EMAIL = "NOTIFY email(to => 'ops@shop.example', subject => '{{alert.name}} {{sensor}} {{level}}')"
WIDE = "(SELECT k, n, repeat(md5(k::text), 40) AS padding FROM bulk)"

UNITS = {
    "operators": f"""
        CREATE SOURCE events (id int, {COLUMNS}, {NEW_COLUMNS}, client ROW(id int), visitor AS client.id + 1, {EVENT_TIME})
          WITH (topic = 'events');
        CREATE TABLE items (id int PRIMARY KEY, {COLUMNS}, {NEW_COLUMNS}) WITH (topic = 'items');
        {views_text(COMMON_VIEWS | VERSION_5_VIEWS)}
        CREATE INDEX latest_by_k ON latest (k);""",
    "downstream": """
        CREATE VIEW plain AS SELECT k, n FROM latest;
        CREATE MATERIALIZED VIEW over_view AS SELECT k, avg(n) FROM plain GROUP BY k;
        CREATE TABLE notes (round int, word text NOT NULL DEFAULT 'new') WITH (append_only = false);
        CREATE TABLE visits (round int);
        CREATE MATERIALIZED VIEW noted AS SELECT word, avg(round) FROM notes JOIN visits USING (round) GROUP BY 1;
        CREATE DASHBOARD overview (
          number 'Items' AS SELECT count(*) FROM latest, table 'Averages' AS SELECT * FROM over_view);""",
    "sinks": """
        CREATE SINK rows_out AS SELECT id, t FROM events;
        CREATE SINK keyed_out AS SELECT id, n FROM items;
        CREATE SINK atomic_out AS SELECT k, avg(n) FROM items GROUP BY k WITH (transactional = true);
        CREATE SINK avro_out AS SELECT id, t FROM events WITH (format = 'avro');
        CREATE SINK protobuf_out AS SELECT id, t FROM events WITH (format = 'protobuf');""",
    "unsent": """
        CREATE SINK unsent_rows AS SELECT id, t FROM events;
        CREATE SINK unsent_keyed AS SELECT id, n FROM items;
        CREATE SINK unsent_atomic AS SELECT id, t FROM events WITH (transactional = true);""",
    "alerts": f"""
        CREATE SOURCE readings (sensor text, level int, {EVENT_TIME}) WITH (topic = 'readings');
        CREATE MATERIALIZED VIEW reading_count AS SELECT count(*) FROM readings;
        CREATE ALERT delayed AS {LEVELS} DELAY '110 minutes' {EMAIL};
        CREATE ALERT cooling_down AS {LEVELS} COOLDOWN '170 minutes' {EMAIL};
        CREATE ALERT resolving AS {LEVELS}
          NOTIFY webhook(url => 'http://127.0.0.1:19007/levels', header_x_plant => 'north') SEND RESOLVED;
        CREATE ALERT batched AS {LEVELS} {EMAIL} GROUP WAIT '50 minutes';
        CREATE ALERT throttled AS {LEVELS} {EMAIL} LIMIT 1 PER HOUR;
        CREATE ALERT silenced AS {LEVELS} {EMAIL};
        CREATE ALERT missing AS SELECT sensor FROM readings GROUP BY sensor HAVING max(at) < now() - INTERVAL '110 minutes';""",
    "spilled": f"""
        CREATE SOURCE bulk (k int PRIMARY KEY, n int) WITH (topic = 'bulk');
        CREATE MATERIALIZED VIEW spilled_groups AS
          SELECT count(*), sum(n) FROM (SELECT padding, max(n) AS n FROM {WIDE} w GROUP BY 1) g;
        CREATE MATERIALIZED VIEW spilled_top AS SELECT k, n FROM {WIDE} w ORDER BY n, padding LIMIT 5;""",
    "formats": """
        CREATE SOURCE avro_in WITH (topic = 'avro_in', format = 'registry');
        CREATE SOURCE protobuf_in WITH (topic = 'protobuf_in', format = 'registry');
        CREATE SOURCE json_in WITH (topic = 'json_in', format = 'registry');
        CREATE MATERIALIZED VIEW from_avro AS SELECT * FROM avro_in;
        CREATE MATERIALIZED VIEW from_protobuf AS SELECT * FROM protobuf_in;
        CREATE MATERIALIZED VIEW from_json AS SELECT * FROM json_in;
        CREATE SOURCE sensors (celsius numeric) WITH (topic = 'sensors', on_error = 'dead_letter');
        CREATE MATERIALIZED VIEW from_mqtt AS SELECT _key AS room, avg(celsius) FROM sensors GROUP BY 1;""",
    "sources": f"""
        CREATE SOURCE shop WITH ({POSTGRES}, tables = 'orders', slot = 'shop');
        CREATE SOURCE app_log WITH (connector = 'file', path = '/proc/self/cwd/files/app.log');""",
    "captured": """
        CREATE MATERIALIZED VIEW from_postgres AS SELECT country, avg(total) FROM shop.orders GROUP BY 1;
        CREATE SOURCE changes (op text) WITH (topic = 'shop.public.orders');
        CREATE MATERIALIZED VIEW change_counts AS SELECT op, count(*) FROM changes GROUP BY 1;
        CREATE MATERIALIZED VIEW from_file AS SELECT split_part(line, ' ', 1) AS round, count(*) FROM app_log GROUP BY 1;""",
    "postgres_sinks": f"""
        CREATE SINK postgres_rows AS SELECT id, t FROM events WITH ({POSTGRES}, table = 'mart.postgres_rows');
        CREATE SINK postgres_keyed AS SELECT id, n FROM items WITH ({POSTGRES}, table = 'mart.postgres_keyed');""",
    "lake_sinks": f"""
        CREATE SINK lake_rows AS SELECT id, n FROM events WITH ({LAKE}/lake_rows', commit_interval = '1 second');
        CREATE SINK lake_keyed AS SELECT id, n FROM items WITH ({LAKE}/lake_keyed', commit_interval = '1 second');""",
}
STATEMENTS = ["ALTER ALERT silenced SILENCE FOR '1 day' WHERE sensor = 'flapping'", "COMMENT ON TABLE items IS 'For sale'"]


def avro(*fields):
    return {"schema": json.dumps({"type": "record", "name": "Reading", "fields": [{"name": "n", "type": "long"}, *fields]})}


# Their IDs count from 1.
SCHEMAS = [
    ("avro_in-value", avro()),
    ("avro_in-value", avro({"name": "unit", "type": "string", "default": "none"})),
    ("unit", {"schemaType": "PROTOBUF", "schema": 'syntax = "proto3"; message Unit { string name = 1; }'}),
    (
        "protobuf_in-value",
        {
            "schemaType": "PROTOBUF",
            "schema": 'syntax = "proto3"; import "unit.proto"; message Reading { int64 n = 1; Unit unit = 2; }',
            "references": [{"name": "unit.proto", "subject": "unit", "version": 1}],
        },
    ),
    ("json_in-value", {"schemaType": "JSON", "schema": '{"type":"object","properties":{"n":{"type":"integer"}}}'}),
]
