"""The steps of a seed that tests the forms that ORMs and SQL editors send, in queries and in views."""

from grammar import Node
from queries import Queries, Relation, Scope, listed
from scenario import Kind, Scenario, Step
from sorts import ARRAY_OF
from translation import for_postgres

COMPARISONS = ["=", "<>", "<", "<=", ">", ">="]
CONDITIONS = [
    "({text} {LIKE|NOT LIKE|ILIKE|NOT ILIKE} {ANY|ALL} (ARRAY['a%', '%e%', {'_'|NULL}]))",
    "(({time}, {time}) OVERLAPS ({time}, {time}))",
    "(({date}, INTERVAL '{1|40|-400} days') OVERLAPS ({date}, {date}))",
    "(({stamp}, {stamp}) OVERLAPS ({stamp}, INTERVAL '{0|12} hours'))",
    "(date({moment}) < {date})",
    "({int2|int4|int8|float8}({small}) < {int})",
    "(text({int}) < {text})",
    "bool({int})",
    "({int} BETWEEN SYMMETRIC {int} AND {small})",
    "(({json})['b'][{small}] < {json})",
    "(regexp_replace({text}, '[a-m]', '#', 1, 2) < concat(VARIADIC {texts}))",
]


class ToolQueries(Queries):
    """Each method of FORMS returns a query of one form."""

    def query(self, items: list[Node], *rest: str | Node) -> Node:
        """SELECT with the clauses that follow FROM."""
        return Node("select", ["SELECT ", *listed(items), " FROM ", *rest])

    def some_columns(self, scope: Scope) -> list[Node]:
        """The key of the scope, and one more column."""
        return [Node(scope.columns[name], [name]) for name in [*scope.key, self.rng.choice(list(scope.columns))]]

    def any_table(self) -> tuple[Node, Scope]:
        """A table under an alias."""
        return self.scan(self.rng.choice(self.relations[:3]))

    def by_primary_key(self) -> Node:
        """Groups by the key of a table, and reads its other columns."""
        (source, scope), (other, more) = (self.scan(self.rng.choice(self.relations[:2])), self.any_table())
        join = [source, self.rng.choice([" JOIN ", " LEFT JOIN ", " FULL JOIN "]), other, f" ON {self.equality(scope, more)}"]
        by = f" GROUP BY {', '.join(scope.key)}{self.rng.choice(['', '', ', ROLLUP (' + more.of('int')[1] + ')'])}"
        if self.chance(0.3):
            return Node("select", [f"SELECT {scope.key[0].split('.')[0]}.*, count(*) FROM ", *join, by])
        items = [*self.some_columns(scope), self.value("bool", scope, 1), self.call("aggregates", "big", more, 1)]
        return self.query(items, *join, by)

    def subquery_in_on(self) -> Node:
        """In an outer join, the subquery reads one side."""
        (source, scope), (other, more) = self.any_table(), self.any_table()
        kind = self.rng.choice(["", "", "LEFT", "RIGHT", "FULL"])
        condition = self.subquery("bool", self.rng.choice([scope, more]) if kind else scope + more, 2)
        join = [source, f" {kind} JOIN ", other, f" ON {self.equality(scope, more)} AND ", *condition]
        return self.query(self.some_columns(scope + more), *join)

    def outer_column_in_on(self) -> Node:
        """A subquery whose join is correlated."""
        (source, scope), (left, first), (right, second) = (self.any_table(), self.any_table(), self.any_table())
        on = f" ON {self.equality(first, second)} AND {self.equality(self.rng.choice([first, second]), scope)}"
        counts = f"count({first.key[0]}) * 100 + count({second.key[0]})"
        join = [left, self.rng.choice([" JOIN ", " JOIN ", " LEFT JOIN ", " RIGHT JOIN "]), right, on]
        value = Node("big", [f"(SELECT {counts} FROM ", *join, self.where(first + scope, 1), ")"])
        return self.query([*self.some_columns(scope), value], source)

    def quantified(self) -> Node:
        """ANY or ALL before a subquery."""
        (source, scope), (other, more) = self.any_table(), self.any_table()
        sort = self.rng.choice(list(more.columns.values()))
        test = f" {self.rng.choice(COMPARISONS)} {self.rng.choice(['ANY', 'ALL'])} (SELECT "
        sort = sort if sort in ARRAY_OF else "int"
        parts = [self.value(sort, scope, 1), test, self.value(sort, more, 1), " FROM ", other, self.where(more + scope, 1), ")"]
        return self.query([*self.some_columns(scope), Node("bool", parts)], source)

    def conditions(self) -> Node:
        """LIKE ANY, OVERLAPS and casts that are written as calls."""
        source, scope = self.any_table()
        items = [Node("bool", self.fill(pattern, lambda sort: self.leaf(sort, scope), scope)) for pattern in CONDITIONS]
        return self.query([*self.some_columns(scope), *items], source)

    def multisets(self) -> Node:
        """INTERSECT ALL or EXCEPT ALL."""
        left = self.select(0, self.rng.choice([["int"], ["bool"], ["bool", "text"]]), needs_from=True)
        word = self.rng.choice(["INTERSECT", "EXCEPT"])
        return Node("select", ["(", left.node, f") {word} ALL (", self.select(0, left.sorts).node, ")"])

    def several_arrays(self) -> Node:
        """unnest() of two arrays."""
        source, scope = self.any_table()
        first, second = (self.value(self.rng.choice(list(ARRAY_OF.values())), scope, 1) for _ in range(2))
        call = ["unnest(", first, ", ", second, ") WITH ORDINALITY AS u (a, b, n)"]
        return Node("select", [f"SELECT {scope.key[0]}, u.* FROM ", source, " LEFT JOIN ", *call, " ON true"])

    def equal_keys(self) -> Node:
        """Grouping sets with two equal items."""
        source, scope = self.any_table()
        key = self.rng.choice(scope.of("int"))
        sets = self.rng.choice(["c0, ROLLUP (c1)", "GROUPING SETS (1, 2)", "CUBE (2, 1)"])
        return Node("select", [f"SELECT {key} AS c0, {key} AS c1, count(*) FROM ", source, f" GROUP BY {sets}"])

    def distinct_sets(self) -> Node:
        """DISTINCT ON with a set-returning function that the order does not need."""
        source, scope = self.scan(self.rng.choice(self.relations[:2]))
        by = scope.of("int")[1]
        items = f"{by}, generate_series(1, {scope.key[0]} % 3 + 1)"
        return Node("select", [f"SELECT DISTINCT ON ({by}) {items} FROM ", source, f" ORDER BY {by}, {', '.join(scope.key)}"])

    def subquery_in_aggregate(self) -> Node:
        """In its argument and in its filter."""
        source, scope = self.any_table()
        total = Node("int", ["max(", *self.subquery("int", scope, 2), ")"])
        count = Node("big", ["count(*) FILTER (WHERE ", *self.subquery("bool", scope, 2), ")"])
        by = self.rng.choice(["", f" GROUP BY {scope.of('int')[1]}", f" GROUP BY ROLLUP ({scope.of('int')[1]})"])
        return self.query([total, count], source, by)

    def row_in_subquery(self) -> Node:
        """Two columns before IN."""
        (source, scope), (other, more) = self.any_table(), self.any_table()
        left, right = (f"{one.key[0]} % 2, {self.rng.choice(one.of('int'))}" for one in (scope, more))
        test = [f" WHERE ({left}) IN (SELECT {right} FROM ", other, self.where(more + scope, 1), ")"]
        return self.query(self.some_columns(scope), source, *test)

    def lateral_values(self) -> Node:
        """Turns columns into rows."""
        source, scope = self.any_table()
        sort = self.rng.choice(["int", "text", "ints"])
        rows = [", LATERAL (VALUES (1, ", self.value(sort, scope, 1), "), (2, ", self.value(sort, scope, 1), ")) AS u (n, x)"]
        return Node("select", [f"SELECT {scope.key[0]}, u.* FROM ", source, *rows])

    def join_with_function(self) -> Node:
        """USING with two types."""
        source, scope = self.any_table()
        name = self.rng.choice(scope.of("int")).split(".")[1]
        join = (
            f" {self.rng.choice(['', 'LEFT', 'RIGHT', 'FULL'])} JOIN generate_series(2::bigint, 5) AS u ({name}) USING ({name})"
        )
        return Node("select", [f"SELECT {name}, {scope.key[0]} AS own FROM ", source, join])

    FORMS = (
        row_in_subquery,
        lateral_values,
        join_with_function,
        subquery_in_aggregate,
        by_primary_key,
        subquery_in_on,
        outer_column_in_on,
        quantified,
        conditions,
        multisets,
        several_arrays,
        equal_keys,
        distinct_sets,
    )


def windows_over_subquery(queries: Queries, source: Relation) -> Step:
    """A view of time windows over some rows of the source."""
    where = queries.where(Scope(source.columns), 1).text()
    rows = f"(SELECT k + 1 AS n, {source.event_time} AS t FROM {source.name}{where})"
    window = queries.rng.choice(["TUMBLE({}, t, INTERVAL '1 hour')", "HOP({}, t, INTERVAL '30 minutes', INTERVAL '1 hour')"])
    query = f"SELECT window_start, sum(n) FROM {window} AS w GROUP BY 1"
    return Step(Kind.VIEW, query.format(rows), "tool_windows", f"WITH chosen AS {rows} {for_postgres(query.format('chosen'))}")


def joined_writes(queries: Queries, table: Relation, other: Relation) -> list[Step]:
    """UPDATE ... FROM and DELETE ... USING. A row can have several matches, so the new value does not depend on them."""
    (source, scope), target = queries.scan(other), queries.rng.choice(["id % 3", "k"])
    where = f"{source.text()} WHERE w.{target} = {queries.rng.choice(scope.of('int'))}"
    return [
        Step(Kind.WRITE, f"UPDATE {table.name} w SET k = (w.k + 1) % 5 FROM {where}"),
        Step(Kind.WRITE, f"DELETE FROM {table.name} w USING {where} AND w.id % 4 = 0"),
    ]


def add_tool_steps(scenario: Scenario) -> None:
    """A view of each form follows writes and a restart. Then each form is queried."""
    rng, steps = scenario.rng, scenario.steps
    queries = ToolQueries(rng, list(scenario.tables))
    steps += [Step(Kind.VIEW, form(queries), f"tool_{form.__name__}") for form in queries.FORMS]
    steps.append(windows_over_subquery(queries, scenario.source))
    for last in (Kind.KILL, Kind.CHECK, Kind.CHECK):
        for table in [*scenario.tables, *scenario.tables[:2], scenario.source]:
            scenario.add_write(table)
        steps += joined_writes(queries, scenario.tables[0], rng.choice(scenario.tables[:2]))
        steps.append(Step(last))
    steps += [Step(Kind.QUERY, form(queries)) for form in queries.FORMS * 4]
    steps.append(Step(Kind.QUERY, f"SELECT id, age(at) = age(current_date, at) FROM {scenario.source.name}"))
