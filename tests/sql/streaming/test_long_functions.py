"""Functions whose arguments make them slow: they can be canceled, and one row's work is limited."""

from support.node import NodeTest

LETTERS = "repeat('a', 1000000)"
NUMBERS = "('[' || repeat('0,', 100000) || '1]')::jsonb"
SLOW_CALLS = (
    f"regexp_replace({LETTERS}, 'a*b|a', 'x', 'g')",
    f"regexp_count({LETTERS}, 'a*b|a')",
    f"regexp_split_to_array({LETTERS}, 'a*b|a')",
    f"{LETTERS} LIKE '%' || repeat('a_', 50000) || 'b'",
    f"{NUMBERS} @> ('[' || repeat('1,', 100000) || '1]')::jsonb",
    f"{NUMBERS} ?| string_to_array(repeat('a,', 100000), ',')",
    "sum(strpos(repeat('1a', 5000000), '1' || n)) FROM generate_series(1, 100000) n",
    "sum(ln(n::numeric + m)) FROM generate_series(1, 1000) n, generate_series(1, 100000) m",
)


class LongFunctions(NodeTest):
    def test_timeout(self):
        """Property: statement_timeout ends the work. Fails if abandoned calls keep the threads from later statements."""
        node = self.start_node()
        for call in SLOW_CALLS:
            with self.subTest(call=call):
                self.assertIn("statement timeout", node.psql("SET statement_timeout = 200", f"SELECT {call}").stderr)
        self.assertEqual(node.query("SELECT count(*) FROM generate_series(1, 3)"), ["3"])

    def test_large_arguments(self):
        """Property: linear work has a result. Fails if a search is quadratic, or is charged as if it were."""
        node = self.start_node()
        text, part = "repeat('a', 8000000)", "repeat('a', 4000000) || 'b'"
        for call, expected in (
            (f"strpos({text} || 'b', {part})", 4000001),
            (f"length(replace({text}, {part}, ''))", 8000000),
            (f"length(split_part({text}, {part}, -1))", 8000000),
            (f"cardinality(string_to_array({text}, {part}))", 1),
            (f"length(btrim(repeat('b', 1000000) || 'é', {part}))", 1),
            (f"length(translate(repeat('bé', 500000), {part}, ''))", 500000),
            (r"length(regexp_replace(repeat('some  words, é ', 100000), '(\w+)\s+', '\1', 'g'))", 1200000),
        ):
            with self.subTest(call=call):
                self.assertEqual(node.query(f"SELECT {call}"), [str(expected)])

    def test_view_survives_slow_record(self):
        """Property: a row beyond the work limit fails alone. Fails if the view computes it, or stops."""
        node = self.start_node()
        matches = "repeat('a', size) ~ (repeat('a', 20000) || 'b')"
        node.query("CREATE TABLE t (size int PRIMARY KEY)", f"CREATE MATERIALIZED VIEW v AS SELECT size, {matches} AS m FROM t")
        node.query("INSERT INTO t VALUES (1), (4000000)", "INSERT INTO t VALUES (2)")
        self.eventually(lambda: node.query("SELECT * FROM v ORDER BY size"), ["1|f", "2|f"])
        self.assertIn("54000", node.psql(r"\set VERBOSITY verbose", f"SELECT {matches} FROM t").stderr)

    def test_rejected_input_is_not_repeated(self):
        """Property: errors and the log stay short. Fails if RE2 sees a huge pattern, or a message quotes a huge value."""
        node = self.start_node()
        before = len(node.log.splitlines())
        for pattern in ("repeat('(a|b)', 1000000)", "repeat('a{0,1000}', 5000)", r"repeat('\w', 20000)"):
            self.assertIn("regular expression is too large", node.psql(f"SELECT 'a' ~ {pattern}").stderr)
        error = node.psql(f"SELECT {LETTERS}::int").stderr
        self.assertIn("invalid input syntax", error)
        self.assertLess(len(error), 5000)
        self.assertLess(len(node.log.splitlines()) - before, 20)
