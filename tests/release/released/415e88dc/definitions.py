"""The SQL objects in the archives. The views of release 0.4.0 are stored again, with the plans of this release."""

import importlib

from release.released.a1ebaf20 import definitions as release_3
from release.released.a1ebaf20.definitions import EMAIL, EVENT_TIME, FINAL, LEVELS, POSTGRES, views_text

release_4 = importlib.import_module("release.released.25575033.definitions")
sink = release_4.sink

MYSQL = "connector = 'mysql', url = 'mysql://cdc@127.0.0.1:19010/store'"
HTTP_SINKS = ("http_rows", "http_keyed")
WEBHOOK = "NOTIFY webhook(url => 'http://127.0.0.1:19007/levels', header_x_plant => 'north')"
SECRET_VARIABLE = "HOOK_SECRET"

# One view for each rule that planner version 7 has added, as `name: (step, query, options...)`.
VERSION_7_VIEWS = {
    "marked_in": ("join", "SELECT id, n IN (SELECT nullif(n, 7) FROM events WHERE b) AS found FROM items"),
    "marked_not_in": ("join", "SELECT id FROM items WHERE n NOT IN (SELECT n FROM events WHERE s = 1)"),
    "shared_argument": (
        "window",
        "SELECT id, sum(id) OVER w, max(id) OVER w FROM items WINDOW w AS (PARTITION BY k ORDER BY id ROWS 3 PRECEDING)",
    ),
    "equal_json": (
        "group by",
        "SELECT count(*) FROM events GROUP BY (CASE WHEN b THEN '1e40' ELSE '10e39' END)::jsonb",
    ),
    "corrected": ("to_char_v2", "SELECT id, to_char(n + 1, 'FMRN') AS roman, degrees(n) FROM items"),
    "both_extremes": ("max_by", "SELECT k, min_by(n, id), max_by(n, id) FROM items GROUP BY k"),
    "intersected": ("union", "SELECT k FROM items INTERSECT ALL SELECT s FROM events WHERE b"),
    "tool_forms": ("group by", "SELECT date(at), count(*) FROM events WHERE t LIKE ANY (ARRAY['h%', '%s']) GROUP BY 1"),
    "first_rows": (
        "first rows of each partition",
        f"SELECT DISTINCT ON (visitor) visitor, id, at FROM events ORDER BY visitor, at {FINAL}",
        release_3.TTL,
    ),
}
VIEWS = release_4.VIEWS | VERSION_7_VIEWS


def totals(name, columns="shop, sum(amount) AS total", where="", options=""):
    return f"CREATE MATERIALIZED VIEW {name} {options} AS SELECT {columns} FROM orders {where} GROUP BY 1;"


UPPER = "upper(shop) AS shop, sum(amount) AS total"
KEEP_HISTORY = "WITH (on_change = 'keep_history')"
WAITING_OUTPUTS = """CREATE SINK pending_out FROM pending;
    CREATE ALERT pending_alert AS SELECT shop FROM pending WHERE total > 1500;"""
# The files of each unit. Round 0 runs with the first; round 1 deletes the records of `orders`, and loads the others in turn.
EDITS = {
    "continued": [totals("continued"), totals("continued", "shop, sum(amount) AS income, count(*) AS sales")],
    "from_now_on": [totals("from_now_on"), totals("from_now_on", where="WHERE amount < 500", options=KEEP_HISTORY)],
    "pending": [totals("pending") + WAITING_OUTPUTS, totals("pending", UPPER) + WAITING_OUTPUTS],
    "accepted": [totals("accepted", *columns) + "CREATE SINK accepted_out FROM accepted;" for columns in ((), (UPPER,))],
    "reverted": [totals("reverted"), totals("reverted", UPPER)],
    "twice": [
        totals("twice"),
        totals("twice", where="WHERE amount < 500", options=KEEP_HISTORY),
        totals("twice", UPPER),
    ],
    "dropped": [
        totals("dropped") + "CREATE SINK dropped_out FROM dropped; CREATE VIEW remaining AS SELECT 1 AS one;",
        "CREATE VIEW remaining AS SELECT 1 AS one;",
    ],
    "renamed": [totals("former_name"), totals("renamed")],
}

UNITS = {
    "functions": release_4.UNITS["functions"],
    "operators": release_4.UNITS["operators"]
    .replace(views_text(release_4.VIEWS), views_text(VIEWS))
    .replace("tiered_output", "history"),
    "downstream": """
        CREATE MATERIALIZED VIEW narrow_copy AS
          SELECT l.k, sum(e.n) FROM latest l JOIN events e USING (k) WHERE l.b GROUP BY 1;
        CREATE VIEW session_view AS SELECT current_user AS name;
        CREATE SINK first_events AS SELECT DISTINCT ON (visitor) visitor, id FROM events ORDER BY visitor, at
          EMIT ON WINDOW CLOSE WITH (ttl = '110 minutes');""",
    "spilled": release_3.UNITS["spilled"],
    "alerts": f"""
        CREATE SOURCE readings (sensor text, level int, {EVENT_TIME}) WITH (topic = 'readings');
        CREATE MATERIALIZED VIEW reading_count AS SELECT count(*) FROM readings;
        CREATE ALERT delayed AS {LEVELS} DELAY '110 minutes' {EMAIL};
        CREATE ALERT resolving AS {LEVELS} {WEBHOOK} SEND RESOLVED;
        CREATE ALERT withdrawn AS {LEVELS} {EMAIL};
        CREATE ALERT one_key WITH (kind = 'notification') AS
          SELECT 1 AS plant, sensor, min(level) AS level FROM readings WHERE sensor IN ('steady', 'silent') GROUP BY sensor
          KEY (plant) COOLDOWN '170 minutes' {EMAIL};""",
    "formats": """
        CREATE SOURCE debezium_in (id int PRIMARY KEY, n int) WITH (topic = 'debezium_in', format = 'debezium');
        CREATE MATERIALIZED VIEW from_debezium AS SELECT * FROM debezium_in;
        CREATE SOURCE dated (day date) WITH (topic = 'dated');
        CREATE MATERIALIZED VIEW days AS SELECT day, count(*) FROM dated GROUP BY 1;""",
    "sources": f"""
        CREATE SOURCE shop WITH ({POSTGRES}, slot = 'shop', tables = 'stock');
        CREATE SOURCE store WITH ({MYSQL}, tables = 'carts, coupons', exclude_columns = 'carts.email');""",
    "captured": """
        CREATE MATERIALIZED VIEW from_postgres AS SELECT code || '|' AS code, sum(amount) FROM shop.stock GROUP BY 1;
        CREATE MATERIALIZED VIEW from_mysql AS SELECT * FROM store.carts;
        CREATE MATERIALIZED VIEW discounts AS
          SELECT u.code, sum(c.total) FROM store.carts c JOIN store.coupons u ON u.cart = c.id GROUP BY 1;""",
    "changes": """
        CREATE SOURCE postgres_events (op text) WITH (topic = 'shop.public.stock');
        CREATE SOURCE mysql_events (op text) WITH (topic = 'store.store.carts');
        CREATE MATERIALIZED VIEW postgres_changes AS SELECT op, count(*) FROM postgres_events GROUP BY 1;
        CREATE MATERIALIZED VIEW mysql_changes AS SELECT op, count(*) FROM mysql_events GROUP BY 1;""",
    "orders": "CREATE SOURCE orders (id int, shop text, amount int) WITH (topic = 'orders');",
    "postgres_sinks": sink("postgres_rows", "SELECT id, t FROM events") + sink("postgres_keyed", "SELECT id, n FROM items"),
    "lake_sinks": sink("lake_rows", "SELECT id, n FROM events"),
    "http_rows": """CREATE SINK http_rows AS SELECT id, amount FROM orders
        WITH (connector = 'http', url = 'http://127.0.0.1:19011/rows', batch_rows = 2);""",
    "http_keyed": f"""CREATE SINK http_keyed AS SELECT id, n FROM items
        WITH (connector = 'http', url = 'http://127.0.0.1:19012/keyed', format = 'ndjson',
          token = '${{env:{SECRET_VARIABLE}}}');""",
    "ledger": """
        CREATE TABLE account_events (account text, version int, amount numeric(12,2) NOT NULL, PRIMARY KEY (account, version))
          WITH (on_conflict = 'error', partition_by = 'account');
        CREATE MATERIALIZED VIEW balances AS SELECT account, sum(amount), max(version) FROM account_events GROUP BY account;""",
    "endpoints": f"""
        CREATE TABLE likes (shopper text, round int, PRIMARY KEY (shopper, round));
        CREATE MATERIALIZED VIEW like_counts AS SELECT shopper, count(*) AS likes FROM likes GROUP BY 1;
        CREATE TABLE hooks (id int PRIMARY KEY, event jsonb);
        CREATE ENDPOINT top_items (n int DEFAULT 2) WITH (access = 'public', max_rows = 3) AS
          SELECT id FROM latest ORDER BY id DESC LIMIT :n;
        CREATE ENDPOINT my_likes (shopper text FROM CLAIM 'sub') AS SELECT likes FROM like_counts WHERE shopper = :shopper;
        CREATE ENDPOINT liked (shopper text FROM CLAIM 'sub', round int) AS
          INSERT INTO likes VALUES (:shopper, :round) ON CONFLICT DO NOTHING;
        CREATE ENDPOINT hook (event jsonb FROM BODY) WITH (signature = 'github', secret = '${{env:{SECRET_VARIABLE}}}') AS
          INSERT INTO hooks VALUES ((:event ->> 'id')::int, :event) ON CONFLICT DO NOTHING;""",
    "holds": """
        CREATE SOURCE backlog (id int) WITH (topic = 'backlog');
        CREATE MATERIALIZED VIEW slow_reader AS SELECT count(*), sum(id) FROM backlog;""",
}

# It is loaded into the schema `public`, as a copy into `dev`, and by alice for the role `finance` into `billing`.
TEAM_FILE = """
    CREATE TABLE invoices (id int PRIMARY KEY, total int);
    CREATE FUNCTION taxed(total int) RETURNS int LANGUAGE sql RETURN total * 2;
    CREATE MATERIALIZED VIEW invoiced AS SELECT count(*), sum(taxed(total)) FROM invoices;
    CREATE MATERIALIZED VIEW ordered_amount AS SELECT sum(amount) FROM orders;
    CREATE SINK invoices_out FROM invoiced;
    CREATE ENDPOINT invoice (id int) AS SELECT total FROM invoices WHERE id = :id;"""
# The user, and the path of the request.
TEAM_LOADS = {
    "public": (None, "/sql/load?unit=team"),
    "dev": (None, "/sql/load?unit=team&schema=dev"),
    "billing": ("alice", "/sql/load?unit=team&schema=billing&live=true&role=finance"),
}

USERS = ("alice", "bob", "dave")
REMOVED_USER = "carol"
GRANTS = [
    "CREATE ROLE finance",
    "CREATE ROLE analysts",
    "GRANT ALL ON SCHEMA billing TO finance",
    "GRANT SELECT ON orders TO finance, USER bob",
    "GRANT SELECT ON ALL TABLES IN SCHEMA dev TO analysts",
    "GRANT SELECT ON balances TO analysts",
    "GRANT INSERT ON account_events TO USER bob",
    "GRANT SELECT ON session_view TO PUBLIC",
    'GRANT finance TO USER alice, USER dave, GROUP "finance-team"',
    "GRANT analysts TO USER bob",
]
# What 0.5.0 stores for those of GRANTS that are privileges of objects now.
ACLS_OF_GRANTS = {
    "GRANT SELECT ON orders TO finance, USER bob": [("Role:finance", "read", "orders"), ("bob", "read", "orders")],
    "GRANT SELECT ON ALL TABLES IN SCHEMA dev TO analysts": [("Role:analysts", "read", "dev.*")],
    "GRANT SELECT ON balances TO analysts": [("Role:analysts", "read", "balances")],
    "GRANT INSERT ON account_events TO USER bob": [("bob", "write", "account_events")],
    "GRANT SELECT ON session_view TO PUBLIC": [("*", "read", "session_view")],
}
ACLS = [
    ("deny", "dave", "read", "topic", "billing.invoiced"),
    ("allow", "bob", "all", "topic", "bobs_*"),
    ("allow", REMOVED_USER, "read", "topic", "orders"),
    ("allow", REMOVED_USER, "all", "topic", "carols_total"),
]

TABLES = [
    "CREATE SCHEMA unused",
    "CREATE TABLE products (id int PRIMARY KEY, name text, note text, stock int)",
    "CREATE MATERIALIZED VIEW product_names AS SELECT id, name FROM products",
    "CREATE ENDPOINT product (id int) WITH (access = 'public') AS SELECT id, name FROM products WHERE id = :id",
    "CREATE TABLE prices (id int PRIMARY KEY, price numeric(6,2))",
    "CREATE MATERIALIZED VIEW price_sum AS SELECT sum(price) FROM prices",
    "CREATE TABLE uploads (id int, word text)",
    "CREATE TABLE recreated (id int)",
    "CREATE TABLE redefined (id int PRIMARY KEY, omitted text)",
    "INSERT INTO products VALUES (100, 'hat', 'dropped value', 1), (101, 'belt', NULL, 2)",
    "INSERT INTO prices VALUES (100, 1.25), (101, 2.5)",
    "INSERT INTO uploads VALUES (100, 'first'), (0, 'replaced by key')",
    "INSERT INTO recreated VALUES (100)",
    "INSERT INTO redefined VALUES (100, 'omitted value')",
    "ALTER TABLE products RENAME name TO title",
    "ALTER TABLE products DROP note",
    "ALTER TABLE products ADD note text DEFAULT 'added', ALTER stock TYPE bigint",
    "ALTER TABLE prices ALTER price TYPE bigint USING price * 100",
    "ALTER TABLE uploads ADD PRIMARY KEY (id)",
    "DROP TABLE recreated",
    "CREATE TABLE recreated (id int)",
    "CREATE OR REPLACE TABLE redefined (id int PRIMARY KEY)",
    "CREATE MATERIALIZED VIEW moved AS SELECT count(*) FROM orders",
    "CREATE SCHEMA archive",
    "ALTER MATERIALIZED VIEW moved SET SCHEMA archive",
]
