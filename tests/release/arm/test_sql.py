"""SQL statements have the same results on the host and on ARM64."""

import contextlib
import itertools
import random
import re
import sys

from arm_node import MovableNode
from support.node import NodeTest
from support.server import ROOT

sys.path.append(str(ROOT / "tests/sql/queries"))
from queries import PROBES, Queries, Scope
from sorts import SORTS
from wire import Connection

CORPUS = ROOT / "tests/sql/queries"
CALLS_PER_PATTERN = 10
ARGUMENTS = 3000
SHOWN_MAX = 40
POWERS = ["sqrt(x)", "exp(y)", "ln(x)", "log(x)", "power(x, y / 4)", "power(y, 7)", "x * y - 1", "x / y"]
FLOAT_CALLS = [f"{name}(x)" for name in ("cbrt", "sin", "cos", "tan", "cot", "atan", "asinh", "degrees", "radians")]
FLOAT_CALLS += ["asin(y / 20)", "acos(y / 20)", "atanh(y / 20)", "sinh(y)", "cosh(y)", "tanh(y)", "acosh(x + 1)", "atan2(y, x)"]
STATISTICS = ["sum(x)", "avg(x)", "stddev(x)", "var_pop(y)", "corr(y, x)", "regr_intercept(y, x)", "approx_percentile(x, 0.9)"]
STATISTICS += ["percentile_cont(0.3) WITHIN GROUP (ORDER BY x)", "approx_count_distinct(x)"]


def statements_of(path):
    text = re.sub(r"(?m)^--.*\n", "", path.read_text(encoding="utf-8"))
    return [statement.strip() for statement in text.split(";\n") if statement.strip()]


def corpus():
    for path in sorted(CORPUS.glob("*.sql"), key=lambda path: (path.name != "tables.sql", path)):
        yield from statements_of(path)


def calls_with_edge_values():
    queries = Queries(random.Random(1), [])
    for pattern in [one for one in PROBES if "{table}" not in one] * CALLS_PER_PATTERN:
        parts = queries.fill(pattern, lambda sort: queries.leaf(sort, Scope(), has_edges=True), Scope())
        yield "SELECT " + "".join(part if isinstance(part, str) else part.text() for part in parts)
    for value, type_ in itertools.product(SORTS["float"].edges, ("smallint", "int", "bigint", "real", "numeric")):
        yield f"SELECT '{value}'::float8::{type_}"


def inexact_calls():
    """Implementations of a mathematical function differ in the last digit, and only for a few arguments."""
    for type_, calls in (("float8", POWERS + FLOAT_CALLS), ("numeric", [*POWERS, "log(3, x)"])):
        columns = f"i, (i * i * 0.00137)::{type_} AS x, ((i * 7919 % 39989) * 0.001 - 19.9945)::{type_} AS y"
        rows = f"(SELECT {columns} FROM generate_series(1, {ARGUMENTS}) AS i) AS arguments"
        yield from (f"SELECT x, y, {call} FROM {rows}" for call in calls)
        yield from (f"SELECT {call} FROM {rows} GROUP BY i % 10" for call in STATISTICS)


def outcome_of(session, statement):
    outcome = session.run(statement)
    if outcome.state:  # whether a RowDescription precedes the error depends on how long the query runs
        outcome.types = []
    return outcome


def difference(statement, host, arm):
    rows = [(ours, theirs) for ours, theirs in zip(host.rows, arm.rows, strict=False) if ours != theirs]
    host, arm = rows[0] if rows else (host, arm)
    return f"{statement}\n  {len(rows)} rows differ\n  host: {host!s:.500}\n  ARM:  {arm!s:.500}"


class SameResults(NodeTest):
    def connect(self, is_on_arm):
        node = self.new_node(node_class=MovableNode)
        node.is_on_arm = is_on_arm
        node.start()
        return self.enterContext(contextlib.closing(Connection(node.port + 3, "weir", "weir")))

    def test_statements(self):
        """Property: the types, the text and order of the rows, and the errors are the same.

        Fails if a result depends on the sign of char, fused multiply-add, long double, an overflowing cast or the system's libm.
        """
        sessions = self.connect(is_on_arm=False), self.connect(is_on_arm=True)
        for source, successful_share in ((corpus, 0.7), (calls_with_edge_values, 0.7), (inexact_calls, 1)):
            with self.subTest(source.__name__):
                results = [(statement, *(outcome_of(session, statement) for session in sessions)) for statement in source()]
                successes = sum(not host.state for _, host, _ in results)
                differences = [difference(statement, host, arm) for statement, host, arm in results if host != arm]
                print(f"{source.__name__}: {len(results)} statements, {successes} without an error, {len(differences)} differ")
                if differences:
                    self.fail("\n".join(differences[:SHOWN_MAX]))
                self.assertGreaterEqual(successes / len(results), successful_share)
