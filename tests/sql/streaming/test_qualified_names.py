"""Columns that are qualified with a schema, compared with PostgreSQL."""

import json
import re
import signal
import subprocess

from support.postgres import PostgresTest
from support.waiting import WAIT_SECONDS, Failure

TABLES = """
CREATE SCHEMA dev;
CREATE TABLE shops (id int PRIMARY KEY, name text, city text);
CREATE TABLE dev.shops (id int PRIMARY KEY, name text);
CREATE TABLE cities (id int PRIMARY KEY, city text);
CREATE FUNCTION twice(n int) RETURNS int LANGUAGE sql RETURN n * 2;
CREATE FUNCTION dev.twice(n int) RETURNS int LANGUAGE sql RETURN n * 20;
CREATE VIEW dev.pg_class AS SELECT 'pg_class'::text AS relname, 7 AS n;
INSERT INTO shops VALUES (1, 'a', 'Rome'), (2, 'b', 'Oslo'), (3, 'c', 'Rome');
INSERT INTO dev.shops VALUES (1, 'z'), (3, 'c'), (4, 'y');
INSERT INTO cities VALUES (2, 'Rome'), (3, 'Oslo');
"""
MISSING = "SELECT public.shops.id FROM public.shops WHERE NOT EXISTS (SELECT FROM dev.shops WHERE dev.shops.id = public.shops.id)"
BOTH = "FROM shops JOIN dev.shops ON public.shops.id = dev.shops.id"
# Each is also the query of a materialized view.
QUERIES = [
    MISSING,
    "SELECT id FROM shops WHERE EXISTS (SELECT FROM dev.shops WHERE shops.id = public.shops.id + 1)",
    "SELECT shops.id, (SELECT max(shops.id) FROM dev.shops WHERE dev.shops.id < public.shops.id) AS m FROM shops",
    "SELECT id FROM shops WHERE id IN (SELECT public.shops.id FROM cities shops WHERE shops.id = public.shops.id)",
    "SELECT id FROM shops WHERE EXISTS (WITH shops AS (SELECT 2 AS id) SELECT FROM shops WHERE shops.id = public.shops.id)",
    "SELECT public.shops.id, n FROM shops, LATERAL (SELECT count(*) AS n FROM dev.shops WHERE id > public.shops.id) l",
    "SELECT id FROM shops WHERE EXISTS (SELECT FROM dev.shops, (SELECT shops.id AS k) o WHERE dev.shops.id = k)",
    f"SELECT public.shops.name, dev.shops.name AS other {BOTH}",
    f"SELECT dev.shops.* {BOTH}",
    f"SELECT dev.shops.name, max(public.shops.name) AS m {BOTH} GROUP BY dev.shops.name HAVING min(public.shops.name) < 'c'",
    f"SELECT DISTINCT ON (public.shops.city) dev.shops.id {BOTH} ORDER BY public.shops.city, dev.shops.name",
    f"SELECT dev.shops.id, rank() OVER w AS r {BOTH} WINDOW w AS (PARTITION BY public.shops.city ORDER BY dev.shops.name)",
    "SELECT id, public.shops.name, dev.shops.name AS other FROM shops FULL JOIN dev.shops USING (id)",
    "SELECT id, to_jsonb(dev.shops.*) ->> 'name' AS name FROM shops LEFT JOIN dev.shops USING (id)",
    "SELECT count(dev.shops.*) AS n FROM shops LEFT JOIN dev.shops USING (id)",
    "SELECT to_jsonb(public.shops.*) ->> 'city' AS city FROM shops",
    'SELECT"dev"."shops".id FROM"dev"."shops"JOIN"shops"ON"public".shops.id = dev.shops.id',
    "SELECT weir.dev.shops.id FROM weir.dev.shops, weir.public.shops WHERE weir.public.shops.id = weir.dev.shops.id - 1",
    "SELECT public_shops.id FROM cities public_shops JOIN shops USING (id), dev.shops WHERE dev.shops.id = public.shops.id",
    "SELECT twice(id) AS a, dev.twice(id) AS b, public.twice(id) AS c, weir.dev.twice(id) AS d FROM shops",
]
STATEMENTS = [
    f"SELECT dev.shops.id {BOTH} ORDER BY dev.shops.name",
    "SELECT n FROM dev.pg_class JOIN pg_class ON pg_catalog.pg_class.relname = dev.pg_class.relname LIMIT 0",
    "SELECT pg_catalog.pg_namespace.nspname FROM pg_namespace WHERE pg_catalog.pg_namespace.nspname = 'dev'",
    "SELECT information_schema.tables.table_name FROM information_schema.tables WHERE table_schema = 'dev' ORDER BY 1",
    # An unqualified name belongs to the nearest query, also after the same name of a query further out.
    "SELECT s.id FROM shops s WHERE EXISTS (SELECT FROM cities WHERE EXISTS (SELECT FROM abs(1) WHERE s.id + 2 = id))",
    "SELECT dev.shops.id FROM shops",
    "SELECT nowhere.shops.id FROM shops",
    "SELECT dev.shops.* FROM shops",
    "SELECT public.shops.id FROM shops s",
    "SELECT public.shops.id FROM shops shops",
    "SELECT public.s.id FROM shops s",
    "SELECT public.pg_class.relname FROM pg_class",
    "WITH shops AS (SELECT 1 AS id) SELECT public.shops.id FROM shops",
    "SELECT id FROM shops WHERE EXISTS (SELECT FROM dev.shops WHERE shops.city = 'Rome')",
    "SELECT id FROM shops WHERE EXISTS (SELECT FROM cities WHERE dev.shops.id = cities.id)",
    "SELECT id FROM shops ORDER BY dev.shops.id",
    "SELECT count(*) FROM shops GROUP BY dev.shops.id",
    f"SELECT shops.id {BOTH}",
    f"SELECT shops.* {BOTH}",
    f"SELECT to_jsonb(shops) {BOTH}",
    f"SELECT public.shops.name {BOTH} GROUP BY dev.shops.id",
    "SELECT 1 FROM shops, public.shops",
    "SELECT 1 FROM shops, dev.shops shops",
    "UPDATE shops SET name = dev.shops.name FROM dev.shops WHERE dev.shops.id = public.shops.id AND dev.shops.id = 1"
    " RETURNING public.shops.*",
    "UPDATE dev.shops SET name = (SELECT city FROM shops WHERE public.shops.id = dev.shops.id) WHERE dev.shops.id = 3"
    " RETURNING dev.shops.name, shops.id",
    "UPDATE shops SET name = 'x' WHERE dev.shops.id = 1",
    "UPDATE shops s SET name = 'x' WHERE public.shops.id = 1",
    "UPDATE shops SET name = 'x' RETURNING dev.shops.id",
    "UPDATE shops SET name = 'x' RETURNING dev.shops.*",
    "INSERT INTO dev.shops VALUES (4, 'w') ON CONFLICT (id) DO UPDATE SET name = dev.shops.name || excluded.name"
    " WHERE dev.shops.id = 4 RETURNING dev.shops.*",
    "INSERT INTO dev.shops VALUES (4, 'w') ON CONFLICT (id) DO UPDATE SET name = public.shops.name",
    "INSERT INTO dev.shops VALUES (4, 'w') ON CONFLICT (id) DO UPDATE SET name = dev.excluded.name",
    f"CREATE TABLE lacking AS {MISSING}",
    "SELECT * FROM lacking",
    f"INSERT INTO dev.shops {MISSING} RETURNING dev.shops.id",
    "DELETE FROM dev.shops WHERE NOT EXISTS (SELECT FROM shops WHERE public.shops.id = dev.shops.id) RETURNING dev.shops.id",
    "DELETE FROM shops USING dev.shops WHERE dev.shops.id = public.shops.id AND dev.shops.name IS NULL RETURNING public.shops.id",
    "SELECT * FROM shops FULL JOIN dev.shops USING (id) ORDER BY 1",
    "COMMENT ON COLUMN dev.shops.name IS 'of dev'",
    "COMMENT ON COLUMN weir.public.shops.name IS 'of public'",
    "SELECT col_description('dev.shops'::regclass, 2), col_description('shops'::regclass, 2)",
    "SET search_path = dev, public",
    "SELECT dev.shops.id, twice(id), public.twice(id) FROM shops ORDER BY 1",
    "SELECT shops.id FROM shops WHERE NOT EXISTS (SELECT FROM public.shops WHERE shops.id = dev.shops.id)",
    "SELECT public.shops.id FROM shops",
]


def outcomes(psql, statements):
    """The rows or the SQLSTATE of each statement, in one session."""
    script = "".join(f"{statement};\n\\echo @\n" for statement in statements)
    command = [*psql, "-XAtq", "-v", "ON_ERROR_STOP=0", "-v", "VERBOSITY=sqlstate"]
    done = subprocess.run(
        command, input=script, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=WAIT_SECONDS
    )
    return list(zip(statements, re.sub("WARNING.*\n", "", done.stdout).split("@\n")[:-1], strict=True))


class QualifiedNameTest(PostgresTest):
    maxDiff = None

    def start(self):
        node = self.start_node()
        node.query(*TABLES.strip().splitlines())
        return node

    def rows_of(self, node, view):
        return node.query(f"REFRESH MATERIALIZED VIEW {view}", f"SELECT * FROM {view} ORDER BY 1")

    def test_like_postgresql(self):
        """Fails if a statement or a view takes a column from another relation than PostgreSQL does, or accepts a wrong schema."""
        node, postgres = self.start(), self.start_postgres()
        postgres.query("CREATE DATABASE weir")
        postgres.query(TABLES, database="weir")
        statements = []
        for i, query in enumerate(QUERIES):
            statements += [f"SELECT * FROM ({query}) q ORDER BY 1", f"CREATE MATERIALIZED VIEW v{i} AS {query}"]
        for i in range(len(QUERIES)):
            statements += [f"REFRESH MATERIALIZED VIEW v{i}", f"SELECT * FROM v{i} ORDER BY 1"]
        expected = outcomes(postgres.command("psql", "-d", "weir"), statements + STATEMENTS)
        self.assertNotIn("ERROR", str(expected[: len(statements)]))
        self.assertEqual(outcomes(node.psql_command(), statements + STATEMENTS), expected)

    def test_renames_and_copies(self):
        """Fails if a rename, a restart or --schema changes the relation that a qualified column names."""
        node = self.start()
        node.query(
            f"CREATE MATERIALIZED VIEW missing AS {MISSING}; CREATE VIEW names AS SELECT weir.public.shops.name FROM shops;"
            "CREATE ENDPOINT add AS INSERT INTO shops VALUES (1) ON CONFLICT (id) DO UPDATE SET name = public.shops.city"
        )
        node.query("ALTER TABLE shops RENAME TO stores", "ALTER TABLE dev.shops SET SCHEMA public")
        node.restart()
        node.query("INSERT INTO stores VALUES (5, 'e')")
        self.assertEqual(self.rows_of(node, "missing"), ["2", "5"])
        self.assertEqual(node.query("SELECT * FROM names ORDER BY 1"), ["a", "b", "c", "e"])
        for entry in node.objects().values():
            if entry["name"] in ("missing", "names", "add"):
                node.query(
                    "\n".join(node.query(f"SHOW CREATE {entry['kind']} {entry['name']}")).replace("CREATE", "CREATE OR REPLACE")
                )
        node.query(
            "ALTER TABLE cities SET SCHEMA dev", "ALTER TABLE dev.cities ALTER city TYPE int USING length(dev.cities.city)"
        )
        file = node.work / "log.sql"
        file.write_text("CREATE TABLE log (n int)")
        node.command("sql", "load", file, "--schema", "test")
        node.command("sql", "load", "-e", "INSERT INTO log VALUES (7)", "--schema", "test")
        file.write_text(
            "CREATE TABLE log (n int); CREATE MATERIALIZED VIEW total AS SELECT sum(topics.log.n + log.n) FROM topics.log"
        )
        node.command("sql", "load", file, "--schema", "test")
        self.assertEqual(self.rows_of(node, "test.total"), ["14"])

    def test_stored_by_release_050(self):
        """Fails if a view whose stored text misreads a column loses its rows, has no warning, or is not corrected by REPLACE."""
        node = self.start()
        as_planned = MISSING.replace("dev.shops.id", "shops.id").replace("public.shops.id", "shops.id")
        node.query(f"CREATE MATERIALIZED VIEW missing AS {as_planned}; CREATE VIEW plain AS {as_planned}")
        node.query("CREATE MATERIALIZED VIEW reader AS SELECT count(*) FROM missing", "REFRESH MATERIALIZED VIEW reader")
        node.stop(signal.SIGTERM)
        (path,) = node.work.glob("data/**/sql/objects")
        path.write_text(json.dumps(json.loads(path.read_text())).replace(as_planned, MISSING))
        node.start()
        self.assertEqual(self.rows_of(node, "missing"), [])
        for view, cause in (("missing", "missing"), ("plain", "plain"), ("reader", "missing")):
            self.assertRegex(node.psql(f"SELECT * FROM {view}").stderr, f'may have wrong rows.*"{cause}" reads public.shops.id')
        with self.assertRaisesRegex(Failure, "misreads a column"):
            node.query("ALTER TABLE shops RENAME TO stores")
        node.query(f"CREATE OR REPLACE MATERIALIZED VIEW missing AS {MISSING}; CREATE OR REPLACE VIEW plain AS {MISSING}")
        self.eventually(lambda: self.rows_of(node, "reader"), ["1"])
        self.assertEqual(node.query("SELECT * FROM missing", "SELECT * FROM plain"), ["2", "2"])
        self.eventually(lambda: node.query("SHOW WARNINGS"), [])
