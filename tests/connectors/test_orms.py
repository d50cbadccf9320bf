"""Django, Active Record and pg_dump, compared with PostgreSQL. test_long_tools.py has further tools."""

import importlib

from support.pins import python_with, require_pinned
from tool_support import CONTENTS, ToolTest

NAMES = "INSERT INTO authors AS a (id, name)"
STATEMENTS = (
    f"{NAMES} VALUES (9, 'x'), (1, 'x'), (8, 'y'), (9, 'z') ON CONFLICT DO NOTHING RETURNING id, name",
    f"{NAMES} VALUES (7, 'x'), (2, 'y'), (3, 'z') ON CONFLICT (id) DO UPDATE SET name = a.name || excluded.name RETURNING a.*",
    f"""{NAMES} VALUES (1, 'x'), (2, 'x'), (6, 'x') ON CONFLICT ON CONSTRAINT authors_pkey
        DO UPDATE SET active = DEFAULT, id = excluded.id WHERE NOT a.active RETURNING *""",
    f"{NAMES} SELECT id + 1, title FROM posts ORDER BY id DESC LIMIT 3 ON CONFLICT (id) DO UPDATE SET born = NULL RETURNING *",
    f"{NAMES} VALUES (20, 'x') ON CONFLICT (id) DO UPDATE SET name = 1 / (excluded.id - 20) RETURNING *",
    f"{NAMES} VALUES (1, 'x'), (1, 'y') ON CONFLICT (id) DO UPDATE SET name = excluded.name",
    f"{NAMES} VALUES (1, 'x') ON CONFLICT (id) DO UPDATE SET name = NULL",
    f"{NAMES} VALUES (1, 'x') ON CONFLICT (id) DO UPDATE SET name = name",
    f"{NAMES} VALUES (1, 'x') ON CONFLICT (name) DO NOTHING",
    f"{NAMES} VALUES (1, 'x') ON CONFLICT ON CONSTRAINT other DO NOTHING",
    """INSERT INTO posts VALUES (1, 1, 'x', 1.005, '2026-01-01Z', '{"a,b",NULL}', 'null', NULL, '1 month', 'NaN'),
        (9, 1, 'x', 1.005, '2026-01-01Z', '{"a,b",NULL}', '[1.50]', md5('a')::uuid, '1 month', '-0.1')
        ON CONFLICT (id) DO UPDATE SET price = posts.price * excluded.price, tags = posts.tags || excluded.tags RETURNING *""",
    "CREATE TABLE tokens (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), other uuid DEFAULT gen_random_uuid(), n int)",
    "INSERT INTO tokens (n) SELECT generate_series(1, 3) ON CONFLICT DO NOTHING RETURNING id = other",
    "SELECT DISTINCT p.*, lower(title) FROM posts p WHERE id < 4 ORDER BY lower(title), p.id",
    "SELECT DISTINCT author_id AS writer FROM posts ORDER BY posts.author_id",
    "SELECT DISTINCT author_id FROM posts ORDER BY posts.id",
    "WITH t AS (SELECT * FROM pg_type) SELECT oid, typelem, typarray::int8, typname[0]::text FROM t WHERE oid = 1007",
    "SELECT array_agg(attname), array_agg(attname::text) FROM pg_attribute WHERE attrelid = 2611 AND attnum = 1",
    "SELECT * FROM pg_options_to_table('{a=b=c,d}')",
    "SELECT title[0] FROM posts",
)
RECURSION = """WITH RECURSIVE t AS (SELECT oid FROM pg_type WHERE oid = {} UNION SELECT typarray FROM t JOIN pg_type USING (oid))
    SELECT * FROM t WHERE oid > 1000"""


class OrmTest(ToolTest):
    def test_django(self):
        """Property: Django describes, reads and writes as on PostgreSQL. Fails if a statement is rejected or a value differs."""
        self.compare(python_with("django"), "with_django.py")

    def test_active_record(self):
        """Property: the same for Active Record."""
        self.compare("ruby", "with_active_record.rb")

    def test_pg_dump(self):
        """Property: a dump has the rows of every table, and restores them. Fails if a query or a setting is rejected."""

        def dump(port, *options):
            return self.output(self.postgres.programs / "pg_dump", "-a", *options, f"postgresql://me@127.0.0.1:{port}/weir")

        def data(lines):
            """The comments have the server's version, \\restrict has a random key, and Weir's search path always has public."""
            return sorted(line for line in lines if not line.startswith(("--", "\\restrict", "\\unrestrict", "SELECT")))

        for options in ((), ("--column-inserts", "--table=posts")):
            expected, actual = (dump(port, *options) for port in self.ports)
            self.assertEqual(data(actual), data(expected))
            (self.node.work / "dump").write_text("\n".join(actual))
            self.node.query("DELETE FROM posts")
            self.output(*self.node.psql_command("-f", "dump"))
            self.assert_same_rows(*CONTENTS[:2])

    def test_statements(self):
        """Property: upserts, DISTINCT with ORDER BY and catalog types give PostgreSQL's results, in the binary format.

        Fails if a row, its order, a column's type, a count or an SQLSTATE differs.
        """
        require_pinned("psycopg")
        psycopg = importlib.import_module("psycopg")

        def outcome(connection, statement):
            try:
                cursor = connection.execute(statement, binary=True)
                types = [column.type_code for column in cursor.description or ()]
                return cursor.statusmessage, types, types and repr(cursor.fetchall())
            except psycopg.Error as error:
                return error.sqlstate

        postgres, weir = (
            self.enterContext(psycopg.connect(host="127.0.0.1", port=port, user="me", dbname="weir", autocommit=True))
            for port in self.ports
        )
        for statement in (*STATEMENTS, RECURSION.format(1), *CONTENTS[:2]):
            with self.subTest(statement):
                self.assertEqual(outcome(weir, statement), outcome(postgres, statement))
        for statement in (RECURSION.format(23), "LOCK TABLE posts"):
            self.assertEqual(outcome(weir, statement), "0A000")
