"""CREATE ENDPOINT, and the calls of endpoints."""

import base64
import copy
import json
import re
import ssl
import subprocess
import urllib.parse
import urllib.request

from support.endpoints import ORIGIN, Issuer, Listener
from support.node import Node, NodeTest, SqlRunner
from support.pins import require_pinned
from support.secure_node import AuthenticatingNode, OwnedNode
from support.server import PSQL, ROOT
from support.waiting import WAIT_SECONDS, Failure

require_pinned("webhooks")

import openapi_spec_validator  # noqa: E402

# The tables, views and endpoints of the manual's first example.
SHOP, WEBHOOK_EXAMPLE = re.findall(r"^```sql\n(.*?)^```$", (ROOT / "docs/endpoints.md").read_text(), re.MULTILINE | re.DOTALL)
UNAVAILABLE = (503, {"error": "the endpoint is unavailable"})
HOOK = """CREATE ENDPOINT hook (event text FROM BODY) WITH (signature = 'github', secret = '${env:HOOK_SECRET}') AS
  INSERT INTO clicks VALUES (2, :event)"""
NOT_FOUND = (404, {"error": "no such endpoint"})

TEAMS = """
CREATE TABLE members (login text PRIMARY KEY, team int);
CREATE TABLE invoices (id int PRIMARY KEY, team int, who text, total int);
CREATE TABLE tiers (total int PRIMARY KEY, name text);
CREATE VIEW scaled AS SELECT id, team, total * 1000000 AS total FROM invoices;
CREATE FUNCTION shown(who text, me text, total int) RETURNS boolean RETURN total > 0 AND who = me"""
MINE = "JOIN members USING (team) WHERE login = :me"
PRICED = "WITH priced AS (SELECT id, team, total * :rate AS total FROM invoices)"
# With the rate 1000000, each fails for the invoices of Bob, but not for those of Ann.
TEAM_QUERIES = [
    f"{PRICED} SELECT id, total FROM priced {MINE}",
    f"{PRICED} SELECT id FROM priced {MINE} AND total > 150",
    f"{PRICED} SELECT count(*) AS n FROM (SELECT * FROM priced WHERE total > 150) p {MINE}",
    f"{PRICED} SELECT id, total FROM priced WHERE team IN (SELECT team FROM members WHERE login = :me)",
    f"{PRICED} SELECT id, total FROM priced p WHERE EXISTS (SELECT FROM members WHERE team = p.team AND login = :me)",
    f"{PRICED} SELECT total FROM (SELECT team, total FROM priced UNION SELECT team, 1 FROM members) u {MINE}",
    f"{PRICED} SELECT total FROM (SELECT team, sum(total) AS total FROM priced GROUP BY team HAVING max(total) > 0) g {MINE}",
    f"{PRICED} SELECT ids FROM (SELECT team, array_agg(id ORDER BY total DESC) AS ids FROM priced GROUP BY team) g {MINE}",
    f"{PRICED} SELECT id FROM (SELECT DISTINCT ON (team) team, id FROM priced ORDER BY team, total) d {MINE}",
    f"{PRICED} SELECT id, r FROM (SELECT *, rank() OVER (PARTITION BY team ORDER BY total) AS r FROM priced) w {MINE}",
    f"{PRICED} SELECT id, name FROM priced LEFT JOIN tiers USING (total) {MINE}",
    f"{PRICED} SELECT id FROM (SELECT *, (SELECT count(*) FROM tiers WHERE total < p.total) n FROM priced p) s {MINE} AND n > 0",
    f"{PRICED} SELECT id FROM (SELECT * FROM priced p WHERE NOT EXISTS (SELECT FROM tiers WHERE total = p.total)) s {MINE}",
    f"{PRICED} SELECT 1 FROM members m WHERE login = :me AND NOT EXISTS (SELECT FROM priced WHERE team = m.team AND total < 0)",
    f"{PRICED} SELECT id FROM members m JOIN priced p ON p.team = m.team AND p.total = m.team * 100 * :rate WHERE login = :me",
    f"SELECT id FROM (SELECT id, team FROM invoices i JOIN tiers t ON t.total * :rate = i.total * :rate) j {MINE}",
    f"SELECT id, name FROM invoices i LEFT JOIN tiers t ON i.total * :rate > t.total + i.id {MINE}",
    f"SELECT id, n FROM (SELECT id, team, unnest(ARRAY[total * :rate, 1]) AS n FROM invoices) u {MINE}",
    f"SELECT s > 0 AS b FROM (SELECT team, sum(total * 1e28 * :rate) AS s FROM invoices GROUP BY team) g {MINE}",
    f"SELECT s > 0 AS b FROM (SELECT team, sum(total * 1e28 * :rate) OVER (PARTITION BY team) AS s FROM invoices) w {MINE}",
    "SELECT sum(total * :rate) FILTER (WHERE who = :me) AS s FROM invoices WHERE total * :rate > 0",
    "SELECT count(CASE WHEN total * :rate > 0 AND who = :me THEN 1 END) AS n FROM invoices",
    "SELECT id FROM invoices WHERE shown(who, :me, total * :rate)",
    "SELECT id FROM invoices WHERE NOT (total * :rate < 0 OR who <> :me)",
]

ORDERS = "SELECT id FROM (SELECT id, who, code::int AS code FROM orders) o"
SAME_CODE = "FROM parts WHERE code::int = o.code AND id >= o.id"
# The end of a query on ORDERS, and the IDs that it returns to Ann. The casts of both the outer and the inner code can fail.
CORRELATED = {
    f"WHERE EXISTS (SELECT {SAME_CODE})": [1],
    f"WHERE NOT EXISTS (SELECT {SAME_CODE})": [2],
    f"WHERE (SELECT count(*) {SAME_CODE}) = 0": [2],
    f"WHERE id + 5 NOT IN (SELECT id {SAME_CODE})": [1, 2],
    f"WHERE NOT EXISTS (SELECT {SAME_CODE} UNION ALL SELECT FROM parts WHERE id > o.code)": [2],
    f"WHERE NOT EXISTS (SELECT FROM (SELECT DISTINCT who {SAME_CODE}) d JOIN parts USING (who))": [2],
    f"WHERE NOT EXISTS (SELECT FROM parts p WHERE id <= o.id AND EXISTS (SELECT {SAME_CODE} AND id >= p.id))": [2],
    "WHERE (SELECT count(*) FROM parts WHERE code::int + 0 = o.code + 0) = 0": [2],
    "WHERE NOT EXISTS (SELECT FROM parts WHERE code::int > o.code + 15)": [2],
    ", LATERAL (SELECT count(*) AS n FROM parts WHERE code::int = o.code) l WHERE n = 0": [2],
}


class EndpointTest(NodeTest):
    maxDiff = None

    def start(self, sql=SHOP, *overrides, **options):
        self.node = self.new_node(*overrides, **options)
        self.listener = Listener(self.node)
        self.node.start()
        self.node.query(sql)
        self.listener.wait_until_ready()
        self.call = self.listener.call

    def rows(self, *arguments, **options):
        status, body = self.call(*arguments, **options)
        self.assertEqual(status, 200, body)
        return body["rows"]


class CallTest(EndpointTest):
    def test_each_caller_gets_only_their_rows(self):
        """Fails if a request can choose its claim, or if an invalid token or a missing claim yields any result."""
        self.start()
        for user, product in [(1, "hat"), (1, "hat"), (1, "cap"), (2, 'it\'s a \\ "scarf"); --')]:
            self.assertEqual(self.rows("/viewed", {"product": product}, user), [])
        self.eventually(lambda: self.rows("/recommended", user=2), [{"product": 'it\'s a \\ "scarf"); --', "score": 1}])
        self.eventually(
            lambda: self.rows("/recommended", user=1), [{"product": "hat", "score": 2}, {"product": "cap", "score": 1}]
        )
        self.assertEqual(self.rows("/recommended?n=1", user=1), [{"product": "hat", "score": 2}])
        self.assertEqual(self.rows("/recommended", user=3), [])
        self.assertEqual(len(self.rows("/best_sellers")), 3)
        for path in ("?shopper=2", "?sub=2", "?n=x", "?n=1&n=2", "?n=-1", "?n=%ff", "?n=%zz", "?n=99999999999"):
            self.assertEqual(self.call("/recommended" + path, user=1)[0], 400, path)
        for body in ({}, {"product": "a", "shopper": 2}, {"product": ["a"]}, {"product": "a\0"}, "[]", "{"):
            self.assertEqual(self.call("/viewed", body, 1)[0], 400, body)
        for subject in ("ann", "01", " 1", "1.0"):
            self.assertEqual(self.call("/recommended", user=subject)[0], 403, subject)
        issuer = self.listener.issuer
        unsigned = "eyJhbGciOiJub25lIn0." + issuer.token(1).split(".")[1] + "."
        foreign = Issuer(self.node.work, "other").token(1)
        for token in ("", "x", unsigned, foreign, issuer.token(1, -1), issuer.token(1, aud="x"), issuer.token(1, iss="x")):
            for path, body in (("/recommended", None), ("/viewed", {"product": "a"})):
                self.assertEqual(self.call(path, body, headers={"Authorization": f"Bearer {token}"})[0], 401, token)
        self.assertEqual(self.call(f"/recommended?access_token={issuer.token(1)}")[0], 401)
        self.assertEqual(self.call("/viewed", {"product": "a"})[0], 401)
        self.assertEqual(self.rows("/viewed", {"product": "a", "access_token": issuer.token(4)}), [])
        self.assertEqual(self.node.query("SELECT user_id FROM clicks WHERE product = 'a'"), ["4"])

        self.node.query("CREATE ENDPOINT teams (teams text[] FROM CLAIM 'app.teams') AS SELECT 'b' = ANY (:teams) AS is_member")
        as_member = {"Authorization": f"Bearer {issuer.token(1, app={'teams': ['a', 'b']})}"}
        self.assertEqual(self.rows("/teams", headers=as_member), [{"is_member": True}])
        self.assertEqual(self.call("/teams", user=1), (403, {"error": 'the token has no claim "app.teams"'}))

    def test_values_keep_their_types(self):
        """Fails if a value differs between a URL, a JSON object and a form, or between a cached plan and a planned call."""
        columns = "i bigint, t text, n numeric(6,2), b boolean, at timestamptz, j jsonb, a int[], f float8, raw bytea"
        values = ", ".join(f":{column.split()[0]}" for column in columns.split(", "))
        named = ", ".join(f"{value} AS {value[1:]}" for value in values.split(", "))
        self.start(
            f"CREATE TABLE typed ({columns}, PRIMARY KEY (i));"
            f"CREATE ENDPOINT store ({columns}) WITH (access = 'public') AS INSERT INTO typed VALUES ({values}) RETURNING *;"
            f"CREATE ENDPOINT echo ({columns}) WITH (access = 'public') AS SELECT {named};"
            f"CREATE ENDPOINT found ({columns}) WITH (access = 'public') AS SELECT {named} FROM typed WHERE i = :i AND t = :t"
        )
        row = {"i": 2**62, "t": "é'\n:t $1", "n": 1.5, "b": True, "at": "2026-03-29T01:00:00Z", "j": {"k": [1]}, "a": [1, 2]}
        row |= {"f": 0.1, "raw": "\\x00ff"}
        form = urllib.parse.urlencode(row | {"j": json.dumps(row["j"])}, doseq=True)
        self.assertEqual(self.rows("/store", row), [row])
        self.assertEqual(self.rows("/store", form, headers={"Content-Type": "application/x-www-form-urlencoded"}), [row])
        for path in ("/echo", "/found", "/found"):
            self.assertEqual(self.rows(f"{path}?{form}"), [row])
        self.assertEqual(self.rows("/store", dict.fromkeys(row) | {"i": 1}), [dict.fromkeys(row) | {"i": 1}])
        self.assertEqual(self.call("/store", dict.fromkeys(row)), (400, {"error": "the endpoint cannot process these values"}))

    def test_http(self):
        """Fails if the listener serves anything else, admits another origin, lets caches keep private rows, or has no limits."""
        self.start()
        self.node.query(
            "CREATE ENDPOINT few WITH (access = 'public', max_rows = 2) AS SELECT n FROM generate_series(1, 3) n ORDER BY n;"
            "CREATE ENDPOINT rare WITH (rate_limit = 1, burst = 1) AS SELECT 1 AS n;"
            "CREATE ENDPOINT slow WITH (access = 'public', timeout = '10 ms') AS SELECT count(*) FROM"
            " generate_series(1, 100000) a, generate_series(1, 100000) b WHERE a + b = 0;"
            "CREATE ENDPOINT share (n int) WITH (access = 'public') AS SELECT 1 / :n AS n;"
            "COMMENT ON ENDPOINT best_sellers IS 'The top ten'"
        )
        for path in ("/", "/sql", "/metrics", "/views", "/clicks", "/interests", "/%zz"):
            self.assertEqual(self.call(path), NOT_FOUND)
        self.assertEqual([self.call("/viewed")[0], self.call("/best_sellers", {})[0]], [405, 405])
        response, _ = self.listener.exchange("/recommended", user=1, headers={"Origin": ORIGIN})
        self.assertEqual(response.headers["Access-Control-Allow-Origin"], ORIGIN)
        self.assertEqual(response.headers["Cache-Control"], "private, no-store")
        response, _ = self.listener.exchange("/viewed", {"product": "x"}, 1, {"Origin": ORIGIN + ".evil.example"})
        self.assertEqual((response.status, response.headers["Access-Control-Allow-Origin"]), (403, None))
        self.assertEqual(self.call("/viewed", {"product": "x" * (1 << 20)}, 1)[0], 413)
        self.assertEqual(self.node.query("SELECT count(*) FROM clicks"), ["0"])
        self.assertEqual(self.call("/few"), (200, {"rows": [{"n": 1}, {"n": 2}], "truncated": True}))
        self.eventually(lambda: self.call("/rare", user=1)[0], 429)
        self.assertEqual(self.rows("/rare", user=2), [{"n": 1}])
        self.assertEqual(self.call("/slow")[0], 504)
        self.assertEqual(self.call("/share?n=0"), (400, {"error": "the endpoint cannot process these values"}))
        self.assertIn('endpoint "share": division by zero', self.node.log)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(self.node.url + "/metrics") as metrics:
            self.assertIn('weir_endpoint_requests_total{endpoint="slow",status="504"} 1', metrics.read().decode())

        for user, paths in ((None, set()), (1, {"/rare", "/recommended", "/viewed"})):
            description = self.call("/openapi.json", user=user)[1]
            openapi_spec_validator.validate(description)
            self.assertEqual(set(description["paths"]), {"/best_sellers", "/few", "/share", "/slow"} | paths)
            self.assertEqual(description["paths"]["/best_sellers"]["get"]["description"], "The top ten")
            self.assertNotRegex(json.dumps(description), "interests|top_products|shopper")

    def test_definitions(self):
        """Fails if an invalid definition is stored, or if an endpoint does not follow the objects that it names."""
        self.start()
        for definition, message in [
            ("AS SELECT * FROM clicks", 'would scan the topic of "clicks"'),
            ("AS SELECT * FROM topics.clicks", "cannot name a topic"),
            ("AS INSERT INTO clicks SELECT * FROM clicks", "would scan the topic"),
            ("AS DELETE FROM clicks", "SELECT or INSERT"),
            ("AS SELECT :x", 'parameter "x" does not exist'),
            ("AS SELECT 1 AS a, 2 AS a", "more than once"),
            ("(x int DEFAULT 'y') AS SELECT :x", "invalid input"),
            ("(x int FROM BODY) AS SELECT :x", "only an INSERT"),
            ("(x int FROM CLAIM 'sub' DEFAULT 1) AS SELECT :x", "cannot have a default"),
            ("(x int FROM CLAIM 'sub') WITH (access = 'public') AS SELECT :x", "requires a token"),
            ("(user_id bigint FROM CLAIM 'sub') AS SELECT * FROM interests WHERE user_id = user_id", "is not used"),
            ("WITH (acess = 'public') AS SELECT 1", "no option"),
            ("WITH (signature = 'github', secret = 'x') AS INSERT INTO clicks VALUES (1)", "reference to its secret"),
            ("AS SELECT pg_sleep(1)", "pg_sleep"),
            ("(t text FROM FIELD 'access_token') AS INSERT INTO clicks VALUES (1, :t)", "the caller's token"),
            ("(access_token text) AS INSERT INTO clicks VALUES (1, :access_token)", "the caller's token"),
            ("(t text FROM HEADER 'Authorization') AS INSERT INTO clicks VALUES (1, :t)", "the caller's token"),
            ("(x int) AS SELECT 1 WHERE 1 IN (" + ":x," * 10000 + ":x)", "at most 10000 uses of parameters"),
        ]:
            with self.assertRaisesRegex(Failure, message):
                self.node.query(f"CREATE ENDPOINT wrong {definition}")
        by_product = "CREATE OR REPLACE ENDPOINT fans (p text) AS SELECT user_id FROM interests WHERE product = :p"
        self.assertIn('scans all rows of "interests"', self.node.psql(by_product).stderr)
        self.assertEqual(self.node.psql("CREATE INDEX ON interests (product)", by_product).stderr.count("scans"), 0)
        self.assertEqual(self.node.query("SHOW ENDPOINTS"), ["best_sellers", "fans", "recommended", "viewed"])
        for statement in ("DROP MATERIALIZED VIEW top_products", "ALTER TABLE clicks DROP COLUMN at"):
            with self.assertRaisesRegex(Failure, "best_sellers|viewed"):
                self.node.query(statement)
        self.node.query(
            "ALTER TABLE clicks RENAME TO visits",
            "ALTER TABLE visits ADD COLUMN page text",
            "ALTER TABLE visits RENAME COLUMN at TO seen",
            "ALTER MATERIALIZED VIEW interests RENAME TO scores",
            "CREATE SCHEMA shop",
            "ALTER ENDPOINT recommended SET SCHEMA shop",
        )
        self.node.restart()
        self.listener.wait_until_ready()
        self.rows("/viewed", {"product": "hat"}, 1)
        self.eventually(lambda: self.call("/shop/recommended", user=1), (200, {"rows": [{"product": "hat", "score": 1}]}))
        self.assertEqual(self.call("/recommended", user=1)[0], 404)
        self.node.query("ALTER MATERIALIZED VIEW scores PAUSE")
        self.assertEqual(self.call("/shop/recommended", user=1)[1], {"rows": [{"product": "hat", "score": 1}], "stale": True})
        self.node.query("DROP MATERIALIZED VIEW top_products FORCE")
        self.assertEqual(self.call("/best_sellers"), UNAVAILABLE)

    def test_callers_stay_apart(self):
        """Fails if a token is stored, a caller can replace another's row, or a changed table redirects or exposes a column."""
        self.start(
            "CREATE TABLE notes (id int PRIMARY KEY, who text, n int);"
            "CREATE ENDPOINT raw (doc text FROM BODY) AS INSERT INTO notes VALUES (9, :doc);"
            "CREATE ENDPOINT number (me numeric(10,0) FROM CLAIM 'sub') AS SELECT :me AS me;"
            "CREATE ENDPOINT decimal (me numeric FROM CLAIM 'sub') AS SELECT :me AS me"
        )
        add = "CREATE OR REPLACE ENDPOINT add (id int, me text FROM CLAIM 'sub') AS INSERT INTO notes VALUES (:id, :me, 0)"
        selecting = add.replace("VALUES (:id, :me, 0)", "SELECT n, :me, 0 FROM generate_series(1, :id) n")
        joined = add.replace("(:id,", "((:me || :id)::int,")
        cast = add.replace("(:id, :me, 0)", "(:me::int, :me, :id)")
        for unsafe in (add, add.replace("id int", "id int FROM HEADER 'x-id'"), selecting, joined, cast):
            with self.assertRaisesRegex(Failure, "could replace the rows of other callers"):
                self.node.query(unsafe)
        self.assertNotIn("WARNING", self.node.psql(add + " ON CONFLICT DO NOTHING RETURNING *").stderr)
        self.assertEqual(self.call("/raw", {"access_token": self.listener.issuer.token("bob")})[0], 401)
        self.rows("/add", {"id": 1}, "bob")
        self.assertEqual([self.call("/decimal", user=user)[0] for user in ("7", "7.5", "7.0", "70")], [200, 200, 403, 200])
        self.node.query("CREATE ENDPOINT id (me uuid FROM CLAIM 'sub') AS SELECT :me AS me")
        uuid = "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"
        spellings = (uuid, uuid.upper(), uuid.replace("-", ""), f"{{{uuid}}}")
        self.assertEqual([self.call("/id", user=user)[0] for user in spellings], [200, 403, 403, 403])
        self.assertEqual([self.call("/number", user=user)[0] for user in ("7", "007", "7.4")], [200, 403, 403])
        with self.assertRaisesRegex(Failure, 'would insert into column "other" instead of "who"'):
            self.node.query("CREATE OR REPLACE TABLE notes (id int PRIMARY KEY, other text, n int, who text)")
        with self.assertRaisesRegex(Failure, 'endpoint "add" would also return column "secret"'):
            self.node.query("CREATE OR REPLACE TABLE notes (id int PRIMARY KEY, who text, n int, secret text)")
        self.node.query("CREATE TABLE users (name text PRIMARY KEY); CREATE ENDPOINT whole AS SELECT to_jsonb(u) FROM users u")
        with self.assertRaisesRegex(Failure, 'endpoint "whole" would also return column "password"'):
            self.node.query("CREATE OR REPLACE TABLE users (name text PRIMARY KEY, password text)")
        self.node.query("ALTER TABLE notes ADD COLUMN private text DEFAULT 'x'", "ALTER TABLE notes RENAME COLUMN n TO m")
        self.assertEqual(self.rows("/add", {"id": 2}, "ann"), [{"id": 2, "who": "ann", "n": 0}])

    def test_errors_reveal_no_other_rows(self):
        """Fails if a condition that divides by zero for Bob's row is evaluated for Ann."""
        self.start(
            "CREATE TABLE notes (id int PRIMARY KEY, who text, n int); INSERT INTO notes VALUES (1, 'bob', 1);"
            "CREATE TABLE users (name text PRIMARY KEY); INSERT INTO users VALUES ('ann'), ('bob');"
            "CREATE TABLE own (who text, id int, PRIMARY KEY (who, id))"
        )
        fails = "SELECT n FROM notes WHERE 1 / (n - :id) >= 0"
        for statement in (
            "SELECT n FROM notes WHERE (id) = (:id) AND 1 / (n - 1) >= 0 AND ((who) = (:me))",
            f"{fails} AND (who = :me OR who = 'all')",
            f"{fails} AND (n > 0 AND(who = :me OR id = -:id))",
            f"{fails} AND who IN (SELECT name FROM users WHERE name = :me)",
            f"{fails} AND EXISTS (SELECT FROM users WHERE name = who AND name = :me)",
            f"{fails} AND who = :me UNION ALL SELECT 1",
            f"WITH me AS (SELECT name FROM users WHERE name = :me) {fails} AND who IN (SELECT name FROM me)",
            f"{fails} AND who = :me OR 1 / (n - :id) >= 0 AND who = 'all'",
            f"WITH me AS (SELECT :me AS name) {fails} AND lower(who) = (SELECT name FROM me)",
            "SELECT n FROM notes WHERE NOT (1 / (n - :id) < 0 OR who <> :me)",
            "INSERT INTO notes AS d VALUES (1, :me) ON CONFLICT (id) DO UPDATE SET n = 2"
            " WHERE 1 / (d.n - :id) > 0 AND d.who = excluded.who",
            f"WITH mine AS ({fails} -- a comment\n AND who = :me) SELECT * FROM mine",
            f"INSERT INTO own SELECT :me, n FROM ({fails} AND who = :me) mine",
            "INSERT INTO notes VALUES (1) ON CONFLICT (id) DO UPDATE SET n = 2 WHERE 1 / (notes.n - :id) > 0 AND notes.who = :me",
        ):
            self.node.query(f"CREATE OR REPLACE ENDPOINT probe (id int, me text FROM CLAIM 'sub') AS {statement}")
            body = {} if statement.startswith("INSERT") else None
            with self.subTest(statement):
                self.assertEqual([self.call("/probe?id=1", body, user)[0] for user in ("ann", "bob") * 2], [200, 400] * 2)

    def test_errors_belong_to_the_caller(self):
        """Fails if a response differs from the query's result without the rows of others, or hides an error in an own row."""
        self.start(TEAMS)
        self.node.query(
            "INSERT INTO members VALUES ('ann', 1), ('bob', 2)",
            "INSERT INTO tiers VALUES (100, 'low'), (200, 'high')",
            "INSERT INTO invoices VALUES (1, 1, 'ann', 100), (2, 1, 'ann', 200)",
        )

        def result_of(query, user, rate):
            text = query.replace(":me", f"'{user}'").replace(":rate", str(rate))
            return sorted(self.node.query(f"SELECT to_jsonb(q) FROM ({text}) q"))

        def response_of(i, user, rate):
            return sorted(json.dumps(row, sort_keys=True) for row in self.rows(f"/q{i}?rate={rate}", user=user))

        def normalized(lines):
            return sorted(json.dumps(json.loads(line), sort_keys=True) for line in lines)

        parameters = "(me text FROM CLAIM 'sub', rate int)"
        self.node.query(";".join(f"CREATE ENDPOINT q{i} {parameters} AS {query}" for i, query in enumerate(TEAM_QUERIES)))
        self.node.query(f"CREATE ENDPOINT of_view (me text FROM CLAIM 'sub') AS SELECT total FROM scaled {MINE} AND id <> 2")
        alone = [normalized(result_of(query, "ann", 1000000)) for query in TEAM_QUERIES]
        with self.listener.stream("/q0?rate=1000000", "ann") as stream:
            self.node.query("INSERT INTO invoices VALUES (3, 2, 'bob', 7300), (4, 2, 'bob', 7400), (5, NULL, NULL, 7500)")
            for i, query in enumerate(TEAM_QUERIES):
                with self.subTest(query):
                    self.assertEqual(response_of(i, "ann", 1000000), alone[i])
                    self.assertEqual(response_of(i, "bob", 1), normalized(result_of(query, "bob", 1)))
                    self.assertEqual(self.call(f"/q{i}?rate=1000000", user="bob")[0], 400)
            self.assertEqual(self.rows("/of_view", user="ann"), [{"total": 100000000}])
            self.assertEqual(self.call("/of_view", user="bob")[0], 400)
            self.node.query("DELETE FROM invoices WHERE id = 2")
            stream.wait_for({"rows": [{"id": 1, "total": 100000000}]})
        self.assertRegex(self.node.log, 'endpoint "q0": .*integer out of range')
        with self.assertRaisesRegex(Failure, "(?s)ASOF JOIN could fail for a row.*materialized view"):
            self.node.query(
                f"CREATE ENDPOINT nearest {parameters} AS {PRICED}"
                f" SELECT name FROM priced p ASOF JOIN tiers t ON p.total >= t.total {MINE}"
            )

    def test_errors_in_correlated_subqueries(self):
        """Fails if an inner row with an error is dropped, or if the error of another caller's row changes a response."""
        self.start(";".join(f"CREATE TABLE {name} (id int PRIMARY KEY, who text, code text)" for name in ("orders", "parts")))
        self.node.query("INSERT INTO orders VALUES (1, 'ann', '10'), (2, 'ann', '20'), (3, 'bob', 'x')")
        self.node.query("INSERT INTO parts VALUES (1, 'ann', '10'), (3, 'bob', '30')")

        def create(name, end):  # with OR, the rows of other callers reach the subquery
            query = f"{ORDERS} {end} AND (who = :me OR id / 1 < 0)"
            self.node.query(f"CREATE ENDPOINT {name} (me text FROM CLAIM 'sub') AS {query}")

        def ids(name):
            return sorted(row["id"] for row in self.rows(f"/{name}", user="ann"))

        for i, (end, expected) in enumerate(CORRELATED.items()):
            with self.subTest(end):
                create(f"q{i}", end)
                self.assertEqual(ids(f"q{i}"), expected)
                self.assertEqual(self.call(f"/q{i}", user="bob")[0], 400)
        create("own", "WHERE NOT EXISTS (SELECT FROM parts WHERE code::int = o.code AND who LIKE o.who)")
        self.node.query("INSERT INTO parts VALUES (6, 'bob', 'x')")
        self.assertEqual(ids("own"), [2])
        self.node.query("INSERT INTO parts VALUES (7, 'ann', 'x')")
        self.assertEqual(self.call("/own", user="ann")[0], 400)
        for i, end in enumerate(CORRELATED):
            with self.subTest(end):
                self.assertEqual(self.call(f"/q{i}", user="ann")[0], 400)
        equal, less = "SELECT FROM parts WHERE code::int = o.code", "SELECT FROM parts WHERE id > o.code"
        with self.assertRaisesRegex(Failure, "(?s)subquery with several parts could fail.*a subquery for each part"):
            create("mixed", f"WHERE NOT EXISTS ({equal} UNION ALL {less})")
        create("split", f"WHERE NOT EXISTS ({equal}) AND NOT EXISTS ({less})")
        self.assertEqual(self.call("/split", user="ann")[0], 400)
        self.node.query("DELETE FROM parts WHERE code = 'x'")
        self.assertEqual(ids("split"), [2])

    def test_no_insert_on_hold(self):
        """Fails if a cluster that is handing over to its standby acknowledges a row."""
        self.start()
        self.node.command("config", "set", "broker", "", "weir.sql.hold=true")
        self.eventually(lambda: self.call("/viewed", {"product": "hat"}, 1), UNAVAILABLE)
        self.node.command("config", "set", "broker", "", "weir.sql.hold=false")
        self.eventually(lambda: self.call("/viewed", {"product": "hat"}, 1)[0], 200)

    def load_copy(self, command):
        """Returns a client for the HTTP listener."""
        file = self.node.work / "shop.sql"
        file.write_text(SHOP + HOOK)
        for options in ((), ("--schema", "dev"), ("--schema", "team", "--live")):
            command(self.node, "sql", "load", file, *options)
        developer = copy.copy(self.listener)
        developer.port = self.node.port + 2
        return developer

    def test_copy_in_a_schema(self):
        """Fails if the endpoints of a developer's copy write to the real table, or are served to the callers of production."""
        self.start("SELECT 1")
        developer = self.load_copy(Node.command)
        as_shopper = {"Weir-Claims": '{"sub": "1"}', "Content-Type": "application/json"}
        self.assertEqual(developer.call("/endpoints/dev.viewed", {"product": "test"}, headers=as_shopper), (200, {"rows": []}))
        self.rows("/viewed", {"product": "real"}, 1)
        with developer.stream("/endpoints/dev.recommended", headers=as_shopper | {"Host": "localhost"}) as stream:
            stream.wait_for({"rows": [{"product": "test", "score": 1}]})
        self.eventually(lambda: self.rows("/best_sellers"), [{"product": "real", "clicks": 1}])
        self.assertRegex(developer.call("/endpoints/dev.recommended")[1]["error"], "needs claims.*Weir-Claims")
        self.assertEqual(developer.call("/endpoints/dev.hook", {"a": 1}, headers=as_shopper)[0], 200)
        self.assertEqual([developer.call(f"/endpoints/{name}")[0] for name in ("best_sellers", "team.best_sellers")], [404, 404])
        self.node.query("CREATE OR REPLACE ENDPOINT dev.best_sellers WITH (access = 'public') AS SELECT * FROM top_products")
        self.node.restart()
        self.listener.wait_until_ready()
        self.eventually(lambda: developer.call("/endpoints/dev.best_sellers")[1].get("rows"), [{"product": "real", "clicks": 1}])
        for path, body in (
            ("dev/best_sellers", None),
            ("dev.recommended", None),
            ("dev/viewed", {"product": "x"}),
            ("dev/hook", {}),
        ):
            for user in (None, 1):
                self.assertEqual(self.call(f"/{path}", body, user, {"Accept": "text/event-stream"}), NOT_FOUND)
        self.assertEqual(self.rows("/team/best_sellers"), [])
        self.assertNotIn("dev", json.dumps(self.call("/openapi.json", user=1)[1]))

    def test_copy_needs_a_login(self):
        """Fails if a shopper's token, or a user without the privilege, can call a copy or keep its stream."""
        self.start("SELECT 1", node_class=AuthenticatingNode)
        (self.node.work / "password").write_text("secret")
        self.node.command("user", "add", "ann", "--password-file", self.node.work / "password")
        developer = self.load_copy(OwnedNode.command)
        login = {"Authorization": "Basic " + base64.b64encode(b"ann:secret").decode(), "Host": "localhost"}
        path, insert = "/endpoints/dev.best_sellers", login | {"Weir-Claims": '{"sub": "1"}'}
        self.assertEqual([developer.call(path, user=user)[0] for user in (None, 1)], [401, 401])
        self.eventually(lambda: developer.call(path, headers=login)[0], 403)
        self.node.query("GRANT SELECT ON ALL TABLES IN SCHEMA dev TO ann")
        self.eventually(lambda: developer.call(path, headers=login), (200, {"rows": []}))
        self.assertEqual(developer.call("/endpoints/dev.viewed", {"product": "hat"}, headers=insert)[0], 403)
        self.node.query("GRANT INSERT ON dev.viewed TO ann")
        with developer.stream(path, headers=login) as stream:
            stream.wait_for({"rows": []})
            self.node.query("REVOKE SELECT ON ALL TABLES IN SCHEMA dev FROM ann")
            self.assertEqual(developer.call("/endpoints/dev.viewed", {"product": "hat"}, headers=insert)[0], 200)
            self.assertIn("permission denied", stream.wait_for_end())
            self.assertEqual(stream.results, [{"rows": []}])

    def test_owner(self):
        """Fails if an endpoint does more than its owner may, also in an open stream, or if any user can publish rows."""
        self.start(node_class=AuthenticatingNode)
        (self.node.work / "password").write_text("secret")
        self.node.command("user", "add", "ann", "--password-file", self.node.work / "password")
        address = f"host=127.0.0.1 port={self.node.port + 3} dbname=weir user=ann password=secret"

        def errors_of(sql):
            return subprocess.run(
                [PSQL, "-XAtq", address, "-c", sql], capture_output=True, text=True, timeout=WAIT_SECONDS
            ).stderr

        self.eventually(lambda: errors_of("SELECT 1"), "")
        self.node.query("CREATE SCHEMA app; GRANT ALL ON SCHEMA app TO ann; GRANT INSERT ON clicks TO ann")
        top = "CREATE ENDPOINT app.top {} AS SELECT * FROM top_products"
        self.assertIn("does not exist", errors_of(top.format("")))
        self.node.query("GRANT SELECT ON top_products TO ann")
        self.assertIn("not authorized to alter the cluster", errors_of(top.format("WITH (access = 'public')")))
        add = "CREATE ENDPOINT app.add AS INSERT INTO clicks VALUES (1, 'hat')"
        self.assertIn("permission denied", errors_of(add + " RETURNING *"))
        self.assertEqual(errors_of(top.format("")) + errors_of(add), "")
        self.rows("/app/add", {}, 1)
        with self.listener.stream("/app/top", 1) as stream:
            stream.wait_for({"rows": [{"product": "hat", "clicks": 1}]})
            self.node.query("REVOKE SELECT ON top_products FROM ann")
            self.assertEqual(self.call("/app/top", user=1), UNAVAILABLE)
            self.rows("/app/add", {}, 1)
            self.assertEqual((stream.wait_for_end(), stream.results[-1]["rows"][0]["clicks"]), ("the endpoint is unavailable", 1))
        self.node.query("GRANT SELECT ON top_products TO ann")
        self.eventually(lambda: self.rows("/app/top", user=1), [{"product": "hat", "clicks": 2}])
        self.node.command("user", "remove", "ann")
        self.eventually(lambda: self.call("/app/add", {}, 1), UNAVAILABLE)

    def test_tls_and_sql_run(self):
        """Fails if the listener ignores https, or if a process without a broker does not serve endpoints."""
        broker = self.new_node()
        port = Listener(broker).port
        broker.overrides.append(f"weir.endpoints.listener=https://127.0.0.1:{port}")
        broker.start()
        trust = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=broker.work / "data/state/access/ca.pem"))
        opener = urllib.request.build_opener(trust, urllib.request.ProxyHandler({}))
        self.eventually(lambda: json.load(opener.open(f"https://localhost:{port}/openapi.json"))["paths"], {}, ignoring=OSError)
        runner = self.new_node(node_class=SqlRunner)
        (runner.work / "shop.sql").write_text(SHOP)
        runner.arguments += [runner.work / "shop.sql", "--bootstrap-server", broker.bootstrap]
        listener = Listener(runner)
        runner.start()
        listener.wait_until_ready()
        with listener.stream("/recommended", 1) as stream:
            listener.call("/viewed", {"product": "hat"}, 1)
            stream.wait_for({"rows": [{"product": "hat", "score": 1}]})
            self.assertEqual(runner.stop(), 0)
