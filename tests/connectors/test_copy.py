"""COPY in both directions, compared with PostgreSQL, and CSV files as spreadsheets save them."""

import contextlib
import importlib
import subprocess

from support.node import NodeTest
from support.pins import require_pinned
from support.postgres import running_postgres
from support.waiting import WAIT_SECONDS

TYPED = """(id bigint, small smallint, price numeric(10,2), ratio real, weight float8, word text, flag boolean, day date,
    clock time, at timestamptz, span interval, uid uuid, raw bytea, doc jsonb, tags text[])"""
TYPED_ROWS = r"""
    (1, -2, 1234.50, 0.1, 1e-7, E'a\tb\\ "c";\nü,', true, '2026-03-29', '12:30:00.5',
     '2026-03-29 01:02:03.456+02', '1 mon 2 days 3 s',
     'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', '\x00ff', '{"a": [1, null]}', '{"x y",NULL}'),
    (2, NULL, NULL, 'NaN', '-Infinity', '', NULL, NULL, NULL, NULL, NULL, NULL, '', 'null', '{}'),
    (3, NULL, NULL, NULL, NULL, '\N', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL)"""
FORMATS = [
    "",
    "(FORMAT binary)",
    "CSV HEADER",
    "(DELIMITER '|', NULL 'none', HEADER)",
    r"(FORMAT csv, DELIMITER ';', QUOTE '''', ESCAPE '\', NULL 'NA')",
]
# Inputs for (a text, n int), which must give the same rows or the same SQLSTATE as in PostgreSQL.
INPUTS = [
    ("", b"x\\101\\x42\\q\\\\N\t1\n\\N\t\\N\n\\.\n"),
    ("", b"x\t1\r\ny\t2"),
    ("", b"x\t1\ny\r\t2\n"),
    ("", b"x\t1\t2\n"),
    ("", b"x\n"),
    ("", b"\xff\t1\n"),
    ("", b"a\\0b\t1\n"),
    ("", b"x\t99999999999\n"),
    ("", b""),
    ("(ENCODING 'LATIN1')", b"caf\xe9\t1\n"),
    ("CSV", b'"",1\n,2\n,\n a"b,"c ,3\n"\\.",4\n'),
    ("CSV", b'"open,1\n'),
    ("CSV DELIMITER ','", b"x;1\n"),
    ("CSV HEADER NULL ''", b"any,thing,at,all\n,\n"),
    ("CSV FORCE NOT NULL a", b",1\n"),
    ("(FORMAT csv, FORCE_NULL (a, n))", b'"",""\n'),
    ("(FORMAT csv, FORCE_NULL (other))", b""),
    ("(FORMAT csv, HEADER MATCH)", b"a,n\nx,1\n"),
    ("(FORMAT csv, HEADER MATCH)", b"n,a\n1,1\n"),
    ("(FORMAT csv, ENCODING 'UTF8')", b"caf\xe9,1\n"),
    ("(FORMAT csv, FORMAT text)", b""),
    ("(QUOTE '\"')", b""),
    ("BINARY", b"x\t1\n"),
    ("BINARY", b"PGCOPY\n\xff\r\n\0" + bytes(8) + b"\0\1\0\0\0\0\xff\xff"),
    ("BINARY", b"PGCOPY\n\xff\r\n\0" + bytes(8) + b"\0\2\0\0\0\0\0\0\0\5abcde\xff\xff"),
    ("BINARY", b"PGCOPY\n\xff\r\n\0" + bytes(8) + b"\0\2\0\0\0\5ab"),
]
CLEAN = 'id,name,price\n1,Käse,1234.5\n2,"a;b, c",\n3,,0.25\n'
SEMICOLONS = 'id;name;price\r\n1;Käse;1.234,5\r\n2;"a;b, c";\r\n3;;0,25\r\n'
TABS = "id\tname\tprice\n1\tKäse\t1234.5\n2\ta;b, c\t\n3\t\t0.25\n"
SPREADSHEETS = {
    "clean": CLEAN.encode(),
    "byte order mark": CLEAN.encode("utf-8-sig"),
    "tabs": TABS.encode(),
    "semicolons": SEMICOLONS.encode(),
    "old Mac": CLEAN.replace("\n", "\r").encode(),
    "named delimiter": ("sep=;\n" + SEMICOLONS).encode(),
    "titles and empty rows": ("Prices;;\nExported:;2026-03-29\n\n;;\n" + SEMICOLONS + ";;\n\n# end\n").encode(),
    "other headings": ("Prices\n\n" + CLEAN.replace("id,name,price", "No.,Article,EUR")).encode(),
    "data frame": 'id,name,price,\n1.0,Käse,"1,234.5",\nid,name,price,\n2.0,"a;b, c",NA,\n3.0,,0.25,\n'.encode(),
}


class CopyTest(NodeTest):
    def setUp(self):
        require_pinned("psycopg")
        self.psycopg = importlib.import_module("psycopg")

    def connect(self, url):
        return self.enterContext(self.psycopg.connect(url, autocommit=True))

    def start(self, *overrides):
        self.node = self.start_node(*overrides)
        return self.connect(f"postgresql://me@127.0.0.1:{self.node.port + 3}/weir")

    @staticmethod
    def copy_in(session, statement, data):
        with session.cursor() as cursor:
            with cursor.copy(statement) as copy:
                copy.write(data)
            return cursor.rowcount

    @staticmethod
    def copy_out(session, statement):
        with session.cursor().copy(statement) as copy:
            return b"".join(copy)

    def test_order_of_day_and_month(self):
        """Property: the option, DateStyle or the column gives the order. Fails if the default applies without a warning."""
        weir = self.start()
        warnings = []
        weir.add_notice_handler(lambda notice: warnings.append(notice.message_primary))
        weir.execute("CREATE TABLE t (id int PRIMARY KEY, day date, note text)")

        def load(options, data):
            warnings.clear()
            self.copy_in(weir, f"COPY t FROM STDIN (DELIMITER ',', {options})", data)
            return str(weir.execute("SELECT day FROM t WHERE id = 1").fetchone()[0]), len(warnings)

        ambiguous, day_first, month_first = b"1,04.03.2025," + b"x" * 1000 + b"\n", b"2,25.03.2025,\n", b"3,03.25.2025,\n"
        self.assertEqual(load("FORMAT text", ambiguous), ("2025-04-03", 1))
        self.assertIn("is read as 2025-04-03", warnings[0])
        self.assertEqual(load("FORMAT csv", ambiguous * 1200 + day_first), ("2025-03-04", 1))
        self.assertEqual(load("FORMAT csv", ambiguous + month_first), ("2025-04-03", 0))
        self.assertEqual(load("DATE_ORDER dmy", ambiguous), ("2025-03-04", 0))
        self.assertRaises(self.psycopg.errors.DatetimeFieldOverflow, load, "FORMAT csv", day_first + month_first)
        for form in (b"Tue 04/03/2025", b"04/03/2025 1430", b"4 3 25", b"04/03/2025 UTC"):
            self.assertEqual(load("DATE_ORDER dmy", b"1," + form + b",\n"), ("2025-03-04", 0))
        weir.execute("CREATE TABLE lists (days date[])")
        self.copy_in(weir, "COPY lists FROM STDIN (DATE_ORDER dmy)", b'{4/3/25,NULL,"Wed, 5/3/25"}\n')
        self.assertEqual(self.copy_out(weir, "COPY lists TO STDOUT"), b"{2025-03-04,NULL,2025-03-05}\n")
        weir.execute("SET DateStyle = DMY; SET DateStyle = ISO")
        self.assertEqual(load("DATE_ORDER mdy", ambiguous), ("2025-04-03", 0))
        self.assertEqual(load("FORMAT csv", ambiguous), ("2025-03-04", 0))
        self.assertRaises(self.psycopg.errors.DatetimeFieldOverflow, load, "FORMAT csv", month_first)
        weir.execute("INSERT INTO t VALUES (4, '5/3/25', '6/3/25')")
        weir.execute("CREATE VIEW v AS SELECT *, note::date AS stored FROM t WHERE id = 4")
        self.assertIn("whatever the session's DateStyle", warnings[-1])
        row = weir.execute("SELECT day, note::date, stored, %s::date FROM v", ["7/3/25"]).fetchone()
        self.assertEqual([str(day) for day in row], ["2025-03-05", "2025-03-06", "2025-06-03", "2025-03-07"])

    def test_formats_are_those_of_postgresql(self):
        """Property: both servers write the same bytes, and read the same rows or fail alike. Fails at any difference."""
        weir = self.start()
        postgres = self.connect(self.enterContext(running_postgres()).url())
        postgres.execute(f"CREATE TABLE typed {TYPED}; INSERT INTO typed VALUES {TYPED_ROWS}; CREATE TABLE t (a text, n int)")
        weir.execute(
            f"CREATE TABLE typed {TYPED} WITH (append_only = false); CREATE TABLE t (a text, n int) WITH (append_only = false)"
        )
        for options in FORMATS:
            with self.subTest(options):
                export = f"COPY (SELECT * FROM typed ORDER BY id) TO STDOUT {options}"
                data = self.copy_out(postgres, export)
                weir.execute("TRUNCATE typed")
                self.assertEqual(self.copy_in(weir, f"COPY public.typed FROM STDIN {options}", data), 3)
                self.assertEqual(self.copy_out(weir, export), data)
        for export in ("COPY typed (word, id) TO STDOUT CSV FORCE QUOTE id", "COPY t TO STDOUT BINARY"):
            self.assertEqual(self.copy_out(weir, export), self.copy_out(postgres, export))

        def outcome(session, options, data):
            session.execute("TRUNCATE t")
            try:
                self.copy_in(session, f"COPY t FROM STDIN {options}", data)
            except self.psycopg.Error as error:
                return error.sqlstate, session.execute("SELECT * FROM t").fetchall()
            return session.execute("SELECT * FROM t ORDER BY n, a").fetchall()

        for options, data in INPUTS:
            with self.subTest(options=options, data=data):
                self.assertEqual(outcome(weir, options, data), outcome(postgres, options, data))

    def test_spreadsheets(self):
        """Property: psql's \\copy reads each variant as the clean file. Fails if an ambiguous file is accepted."""
        weir = self.start()
        weir.execute("CREATE TABLE t (id int PRIMARY KEY, name text, price numeric(10,2))")
        self.copy_in(weir, "COPY t FROM STDIN CSV HEADER", TABS.encode("utf-16"))  # psql does not send zero bytes
        self.assertEqual(self.node.query("SELECT name, price FROM t WHERE id = 1"), ["Käse|1234.50"])

        def load(data, options=""):
            (self.node.work / "file.csv").write_bytes(data)
            command = f"\\copy t from '{self.node.work}/file.csv' (format csv, header {options})"
            return self.node.psql("TRUNCATE t", command, "SELECT id, name, price FROM t ORDER BY id")

        for name, data in SPREADSHEETS.items():
            with self.subTest(name):
                done = load(data)
                self.assertEqual(done.stdout.splitlines(), ["1|Käse|1234.50", "2|a;b, c|", "3||0.25"], done.stderr)
                self.assertEqual("precedes the header" in done.stderr, name in ("titles and empty rows", "other headings"))
        self.assertIn("as in ENCODING 'WIN1252'", load(SEMICOLONS.encode("cp1252")).stderr)
        self.assertIn("1|Käse|1234.50", load(SEMICOLONS.encode("cp1252"), ", encoding 'WIN1252'").stdout)
        ambiguous = b"id;name;price\n1;a;1.234\n"
        self.assertIn('line 2, column price: "1.234" is ambiguous', load(ambiguous).stderr)
        self.assertEqual(load(ambiguous, ", decimal comma").stdout, "1|a|1234.00\n")
        self.assertEqual(load(ambiguous, ", delimiter ';'").stdout, "1|a|1.23\n")
        self.assertIn("a space follows", load(b"id, name, price\n1, a, 2\n").stderr)
        self.assertIn("in another order", load(b"price,name,id\n1,a,2\n").stderr)

    def test_memory_limit(self):
        """Property: an input that exceeds the budget writes nothing. Fails if its memory stays reserved afterward."""
        weir = self.start("weir.sql.memory.budget=16777216")
        weir.execute("CREATE TABLE t (word text)")
        row = b"x" * 100_000 + b"\n"
        with self.assertRaisesRegex(self.psycopg.Error, "more than half of weir.sql.memory.budget"):
            self.copy_in(weir, "COPY t FROM STDIN", row * 120)
        self.assertEqual(self.copy_in(weir, "COPY t FROM STDIN", row * 40), 40)
        self.assertEqual(self.node.query("SELECT count(*) FROM t"), ["40"])

    def test_all_or_nothing(self):
        """Property: a COPY that fails or is abandoned writes no row. Fails if a piece is written early."""
        weir = self.start()
        weir.execute("CREATE TABLE t (id int NOT NULL, word text, source text DEFAULT 'file') WITH (partitions = 3)")
        statement = "COPY t (id, word) FROM STDIN"
        rows = b"".join(b"%d\t%s\n" % (i, b"x" * 400) for i in range(4000))
        for last, message in [
            (b"oops\tx\n", 'COPY t, line 4001, column id: invalid input syntax for type integer: "oops"'),
            (b"\\N\tx\n", "COPY t, line 4001, column id: null value"),
            (b"1\n", 'COPY t, line 4001: missing data for column "word"'),
            (b"1\t" + b"x" * (2 << 20), "the row on line 4001 is too large"),
        ]:
            with self.assertRaisesRegex(self.psycopg.Error, message):
                self.copy_in(weir, statement, rows + last + b"\n" * (not last.endswith(b"\n")) + rows)
        with contextlib.suppress(KeyError), weir.cursor().copy(statement) as copy:
            copy.write(rows)
            raise KeyError
        with subprocess.Popen(self.node.psql_command("-c", statement), stdin=subprocess.PIPE) as psql:
            psql.stdin.write(rows)
            psql.stdin.flush()
            psql.kill()
            psql.wait(WAIT_SECONDS)
        self.assertIn("read-only", self.node.psql("BEGIN READ ONLY", statement).stderr)
        self.assertEqual(self.node.query("SELECT count(*) FROM t"), ["0"])
        self.assertEqual(self.copy_in(weir, statement, rows), 4000)
        self.assertEqual(self.node.query("SELECT count(DISTINCT id), count(*), min(source) FROM t"), ["4000|4000|file"])
