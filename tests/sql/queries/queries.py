"""Random expressions and queries over given relations. Each query has one correct result, whatever the plan."""

import random
import re
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

import grammar
from grammar import Node
from sorts import ARRAY_OF, SORTS, any_sort, any_value, literal, quoted

OWN = grammar.read_patterns(Path(__file__).resolve().parent / "signatures.txt")
# Patterns of expressions.txt that can fail, or that distinguish equal values (1.0 and 1.00): they are probes here.
NOT_NESTED = re.compile(
    r"\{(numeric|span|json)\}::text|\{numeric\} /|epoch|->> ('a'|0)|LIKE \{text\}|jsonb_set|jsonb_build_array"
    r"|\{numeric\} \* \{numeric\}|day FROM \{span\}"
)
PROBES = OWN["probes"]["any"] + [one for some in grammar.CALLS.values() for one in some if NOT_NESTED.search(one)]
GROUPS = {"number": ["small", "int", "big", "numeric", "float"], "moment": ["date", "stamp", "time"]}
WORDS = {
    "tiny": ["-2", "0", "1", "2", "3", "12"],
    "unit": ["microseconds", "second", "minute", "hour", "day", "week", "month", "quarter", "year", "decade", "century"],
    "regex": ["'a'", "'[a-m]+'", "'(.)(r|u)'", "'^.'", "'.$'", "'\\s*'", "''", "'B|Be'", "'(x)?y'", "'\\w+?'", "'a{2}'"],
    "flags": ["''", "'i'", "'g'", "'gi'", "'ic'", "'ci'", "'n'", "'ns'", "'z'"],
}
PLACEHOLDER = re.compile(r"\{([^{}]*)\}")
ROWS_MAX = 1000  # estimated, of a join

Parts = list[str | Node]


@dataclass
class Relation:
    """A table, source or view."""

    name: str
    columns: dict[str, str]  # name: sort
    key: list[str] = field(default_factory=list)
    rows: int = 10  # an estimate
    event_time: str = ""


@dataclass
class Scope:
    """The columns that an expression may read."""

    columns: dict[str, str] = field(default_factory=dict)
    key: list[str] = field(default_factory=list)  # rows that agree in these columns are identical
    rows: int = 1

    def of(self, sort: str) -> list[str]:
        """The columns of a type."""
        return [name for name, its in self.columns.items() if its == sort]

    def __add__(self, other: Scope) -> Scope:
        """The scope of a join."""
        return Scope(self.columns | other.columns, self.key + other.key, self.rows * other.rows)


@dataclass
class Select:
    """A query whose columns are called c0, c1 and so on."""

    node: Node
    sorts: list[str]
    rows: int

    def relation(self, name: str) -> Relation:
        """The query under a name."""
        return Relation(name, {f"c{place}": sort for place, sort in enumerate(self.sorts)}, rows=self.rows)


def optional(*parts: str | Node) -> Node:
    """A part that a reduction may omit."""
    return Node("clause", list(parts), "")


def listed(items: list[Node]) -> Parts:
    """A select list."""
    return [part for place, item in enumerate(items) for part in (", " if place else "", item, f" AS c{place}")]


def ordinals(count: int) -> str:
    """The first columns by their positions."""
    return ", ".join(str(place + 1) for place in range(count))


class Queries:
    """The generator. `relations` grows as views are created."""

    def __init__(self, rng: random.Random, relations: list[Relation]) -> None:
        """All choices come from `rng`."""
        self.rng = rng
        self.relations = relations
        self.aliases = 0

    def chance(self, probability: float) -> bool:
        """True with that probability."""
        return self.rng.random() < probability

    def alias(self) -> str:
        """A name that the statement does not have yet."""
        self.aliases += 1
        return f"r{self.aliases}"

    def fill(self, pattern: str, make: Callable[[str], Node], scope: Scope, generic: str = "") -> Parts:
        """Replaces the placeholders. `generic` is the type of {any}; without it, one is chosen."""
        generic = generic or (self.rng.choice(list(ARRAY_OF)) if "{array}" in pattern else any_sort(self.rng))
        parts: Parts = []
        for place, piece in enumerate(PLACEHOLDER.split(pattern)):
            if place % 2 == 0:
                parts.append(piece)
            elif piece in SORTS or piece in GROUPS:
                parts.append(make(self.rng.choice(GROUPS.get(piece, [piece]))))
            elif piece in ("any", "array"):
                parts.append(make(generic if piece == "any" else ARRAY_OF[generic]))
            elif piece == "same":
                parts.append(next(part for part in parts if isinstance(part, Node)))
            elif piece == "key":
                parts.append(", ".join(scope.key))
            elif piece == "table":
                parts.append(self.rng.choice(self.relations[:3]).name)
            else:
                parts.append(self.rng.choice(WORDS.get(piece) or (piece.split("|") if "|" in piece else [f"{{{piece}}}"])))
        return parts

    def call(self, use: str, sort: str, scope: Scope, depth: int) -> Node:
        """A function, aggregate or window function that returns `sort`."""
        element = SORTS[sort].element
        choices = [(one, "") for one in OWN[use].get(sort, []) + grammar.PATTERNS[use].get(sort, [])]
        choices += [(one, element) for one in OWN[use]["array"] if element]
        for one in OWN[use]["any"]:
            has_no_extreme = "min|max" in one and sort in ("bool", "json")
            if not has_no_extreme and ("{array}" not in one or sort in ARRAY_OF):
                choices.append((one, sort))
        pattern, generic = self.rng.choice([choice for choice in choices if not NOT_NESTED.search(choice[0])])
        # Weir does not support subqueries in the arguments of aggregates.
        parts = self.fill(pattern, lambda of: self.value(of, scope, depth - 1, has_queries=use == "calls"), scope, generic)
        return Node(sort, parts, literal(sort, SORTS[sort].values[0]))

    def leaf(self, sort: str, scope: Scope, *, has_edges: bool = False) -> Node:
        """A column or a literal."""
        columns = scope.of(sort)
        is_column = columns and self.chance(0.8)
        text = self.rng.choice(columns) if is_column else literal(sort, any_value(self.rng, sort, has_edges=has_edges))
        return Node(sort, [text], literal(sort, SORTS[sort].values[0]))

    def value(self, sort: str, scope: Scope, depth: int, *, has_queries: bool = True) -> Node:
        """An expression. Subqueries occur only at a depth of 2 or more."""
        if depth <= 0 or self.chance(0.1 if sort == "bool" else 0.4):
            return self.leaf(sort, scope)
        if has_queries and depth >= 2 and scope.rows <= 100 and self.chance(0.35 if sort == "bool" else 0.12):
            return Node(sort, self.subquery(sort, scope, depth), literal(sort, SORTS[sort].values[0]))
        return self.call("calls", sort, scope, depth)

    def subquery(self, sort: str, outer: Scope, depth: int) -> Parts:
        """A subquery as a value, which may be correlated."""
        source, inner = self.table(30)
        is_correlated = self.chance(0.6)
        rest: Parts = [" FROM ", source, self.where(inner + outer if is_correlated else inner, depth - 1)]
        if is_correlated and (equal := self.equality(inner, outer)):
            rest = [" FROM ", source, f" WHERE {equal}", optional(" AND ", self.value("bool", inner + outer, depth - 1))]
        if sort == "bool" and self.chance(0.4):
            return ["(", self.rng.choice(["", "NOT "]), "EXISTS (SELECT", self.rng.choice(["", " 1", " *"]), *rest, "))"]
        if sort == "bool":
            of = self.rng.choice(list(inner.columns.values()))
            word = self.rng.choice([" IN ", " NOT IN "])
            return ["(", self.value(of, outer, 1), word, "(SELECT ", self.value(of, inner, 1), *rest, "))"]
        if SORTS[sort].element and self.chance(0.6):
            return ["ARRAY(SELECT ", self.value(SORTS[sort].element, inner, 1), *rest, " ORDER BY 1)"]
        if not SORTS[sort].element and self.chance(0.4):
            return ["(SELECT ", self.value(sort, inner + outer, 1), *rest, " ORDER BY 1 LIMIT 1)"]
        return ["(SELECT ", self.call("aggregates", sort, inner, 1), *rest, ")"]

    def where(self, scope: Scope, depth: int) -> Node:
        """WHERE, or nothing."""
        return optional(" WHERE ", self.value("bool", scope, depth)) if self.chance(0.55) else optional()

    def equality(self, left: Scope, right: Scope) -> str:
        """Two comparable columns are equal; empty if there are none."""
        groups = [[sort] for sort in SORTS] + list(GROUPS.values())
        pairs = [
            f"{a} = {b}"
            for a, first in left.columns.items()
            for b, second in right.columns.items()
            if any(first in group and second in group for group in groups)
        ]
        return self.rng.choice(pairs) if pairs else ""

    def scan(self, relation: Relation) -> tuple[Node, Scope]:
        """A relation under an alias, sometimes in time windows."""
        alias, text, columns, key = self.alias(), relation.name, relation.columns, relation.key
        if relation.event_time and self.chance(0.4):
            lengths = self.rng.choice(["INTERVAL '1 hour'", "INTERVAL '30 minutes', INTERVAL '1 hour'"])
            text = f"{'HOP' if ',' in lengths else 'TUMBLE'}({text}, {relation.event_time}, {lengths})"
            columns, key = columns | {"window_start": "time", "window_end": "time"}, []
        scope = Scope({f"{alias}.{name}": sort for name, sort in columns.items()}, rows=relation.rows)
        scope.key = [f"{alias}.{name}" for name in key or columns]
        return Node("source", [f"{text} AS {alias}"]), scope

    def table(self, rows_max: int, depth: int = 0) -> tuple[Node, Scope]:
        """One item of FROM."""
        if depth > 0 and self.chance(0.25) and (inner := self.select(depth - 1)).rows <= rows_max:
            source, scope = self.scan(inner.relation(""))
            return Node("source", ["(", inner.node, ")", *source.parts]), scope
        if self.chance(0.06):
            sort, alias = any_sort(self.rng), self.alias()
            values = [literal(sort, any_value(self.rng, sort)) for _ in range(3)]
            text = f"(VALUES ({'), ('.join(values)})) AS {alias} (v)"
            return Node("source", [text]), Scope({f"{alias}.v": sort}, [f"{alias}.v"], 3)
        return self.scan(self.rng.choice([one for one in self.relations if one.rows <= rows_max] or self.relations[:1]))

    def set_returning(self, scope: Scope, depth: int) -> tuple[Parts, str]:
        """A call that returns a few rows, and their type."""
        if self.chance(0.3):
            return ["generate_series(1, ", self.value("int", scope, depth), " % 4)"], "int"
        if self.chance(0.2):
            return ["string_to_table(", self.value("text", scope, depth), ", ' ')"], "text"
        sort = self.rng.choice([SORTS[its].element for its in scope.columns.values() if SORTS[its].element] or ["int"])
        return ["unnest(", self.value(ARRAY_OF[sort], scope, depth), ")"], sort

    def join(self, left: Node, scope: Scope, depth: int) -> tuple[Node, Scope]:
        """`left` with one more item."""
        if self.chance(0.15):
            (call, sort), alias = self.set_returning(scope, 1), self.alias()
            columns = {f"{alias}.v": sort, f"{alias}.n": "big"}
            before, after = self.rng.choice([(" CROSS JOIN ", ""), (" LEFT JOIN ", " ON true")])
            parts: Parts = [left, before, *call, f" WITH ORDINALITY AS {alias} (v, n){after}"]
            return Node("source", parts), scope + Scope(columns, list(columns), 2)
        right, more = self.table(ROWS_MAX // scope.rows, depth)
        both, equal = scope + more, self.equality(scope, more)
        kind = self.rng.choice(["JOIN", "JOIN", "LEFT JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN", "CROSS JOIN"])
        if kind == "CROSS JOIN" or not equal:
            return Node("source", [left, " CROSS JOIN ", right]), both
        names = [{name.split(".")[1]: sort for name, sort in side.columns.items()} for side in (scope, more)]
        if len(left.parts) == 1 and kind != "FULL JOIN" and "k" in names[0] and "k" in names[1] and self.chance(0.3):
            using: Parts = [f" NATURAL {kind} ", right] if self.chance(0.3) else [f" {kind} ", right, " USING (k)"]
            return Node("source", [left, *using]), both
        also = optional(" AND ", self.value("bool", both, 1)) if kind != "FULL JOIN" and self.chance(0.35) else optional()
        return Node("source", [left, f" {kind} ", right, f" ON {equal}", also]), both

    def source(self, depth: int) -> tuple[Node, Scope]:
        """FROM."""
        source, scope = self.table(ROWS_MAX, depth)
        while scope.rows <= 100 and self.chance(0.35):
            source, scope = self.join(source, scope, depth)
        return source, scope

    def sorts_for(self, scope: Scope) -> list[str]:
        """Types for a select list, mostly those that the scope has."""
        present = list(scope.columns.values())
        return [self.rng.choice(present) if self.chance(0.6) else any_sort(self.rng) for _ in range(self.rng.randint(1, 3))]

    def plain(self, depth: int, sorts: list[str] | None) -> Select:
        """SELECT without aggregates."""
        source, scope = self.source(depth)
        # A view that selects the key of its input is stored by that key.
        shown = scope.key if sorts is None and len(scope.key) <= 4 and self.chance(0.6) else []
        items = [Node(scope.columns[name], [name]) for name in shown]
        items += [self.value(sort, scope, 2) for sort in sorts or self.sorts_for(scope)]
        rows = scope.rows
        if self.chance(0.2) and scope.rows <= 100:
            items[-1] = self.call("windows", items[-1].sort, scope, 2)
        elif sorts is None and self.chance(0.08):
            call, sort = self.set_returning(scope, 1)
            items, rows = [*items, Node(sort, call)], rows * 2
        distinct, order = optional("DISTINCT " if self.chance(0.12) else ""), ""
        if self.chance(0.08):
            distinct, order = optional("DISTINCT ON (c0) "), f" ORDER BY {ordinals(len(items))}"
        parts: Parts = ["SELECT ", Node("word", [distinct.text()]) if order else distinct, *listed(items), " FROM ", source]
        return Select(Node("select", [*parts, self.where(scope, 3), order]), [item.sort for item in items], rows)

    def grouped(self, depth: int, sorts: list[str] | None) -> Select:
        """SELECT with aggregates; its first columns are the keys of GROUP BY."""
        source, scope = self.source(depth)
        windows = [name for name in scope.columns if name.endswith("window_start") and sorts is None]
        items = [Node("time", [name]) for name in windows]
        wanted = sorts or [*self.sorts_for(scope), any_sort(self.rng)]
        keys = self.rng.randint(0, min(2, len(wanted) - 1))
        items += [self.value(sort, scope, 1) for sort in wanted[:keys]]
        by = ordinals(len(items))
        if self.chance(0.1):  # a key that is not selected
            by += (", " if by else "") + self.rng.choice(list(scope.columns))
        items += [self.call("aggregates", sort, scope, 2) for sort in wanted[keys:]]
        if sorts is None and self.chance(0.08):
            items.append(Node("int", ["unnest(", self.call("aggregates", "ints", scope, 1), ")"]))
        if sorts is None and self.chance(0.1):
            items.append(Node("big", ["rank() OVER (ORDER BY count(*))"]))
        having = optional()
        if self.chance(0.3):
            having = optional(" HAVING ", self.call("aggregates", "int", scope, 1), self.rng.choice([" > 1", " < 3", " <> 2"]))
        parts: Parts = [
            "SELECT ",
            *listed(items),
            " FROM ",
            source,
            self.where(scope, 2),
            f" GROUP BY {by}" if by else "",
            having,
        ]
        return Select(Node("select", parts), [item.sort for item in items], min(scope.rows, 30))

    def select(self, depth: int, sorts: list[str] | None = None, *, needs_from: bool = False) -> Select:
        """Any query; with `sorts`, one with columns of these types."""
        if self.chance(0.03) and not needs_from:
            items = [self.value(sort, Scope(), 2) for sort in sorts or [any_sort(self.rng)]]
            return Select(Node("select", ["SELECT ", *listed(items), self.where(Scope(), 2)]), [one.sort for one in items], 1)
        if depth > 0 and self.chance(0.15):
            left = self.select(depth - 1, sorts)
            right = self.select(depth - 1, left.sorts)
            word = self.rng.choice(["UNION", "UNION ALL", "INTERSECT", "EXCEPT"])
            return Select(Node("select", ["(", left.node, f") {word} (", right.node, ")"]), left.sorts, left.rows + right.rows)
        if depth > 0 and self.chance(0.08):
            named, name = self.select(depth - 1), self.alias()
            self.relations += [named.relation(name)] * 3  # likely to be read, also twice
            body = self.plain(0, sorts)
            del self.relations[-3:]
            return Select(Node("select", [f"WITH {name} AS (", named.node, ") ", body.node]), body.sorts, body.rows)
        query = self.grouped(depth, sorts) if self.chance(0.4) else self.plain(depth, sorts)
        if self.chance(0.12) and "DISTINCT ON" not in query.node.text():
            order = ordinals(len(query.sorts)).replace(",", self.rng.choice([",", " DESC,", " NULLS FIRST,"]))
            limit = f" ORDER BY {order} LIMIT {self.rng.randint(0, 4)}{self.rng.choice(['', '', ' OFFSET 1'])}"
            return Select(Node("select", [*query.node.parts, optional(limit)]), query.sorts, 4)
        return query

    def keyed(self) -> Select:
        """A query that selects the key of a table, and whose rows appear and disappear with those of another relation."""
        source, scope = self.scan(self.rng.choice(self.relations[:2]))
        other, more = self.scan(self.rng.choice(self.relations[:2]))
        ours, theirs = self.rng.choice(scope.of("int")), self.rng.choice(more.of("int"))
        rest: Parts
        if self.chance(0.5):
            rest = [f" {self.rng.choice(['JOIN', 'LEFT JOIN', 'FULL JOIN'])} ", other, f" ON {ours} = {theirs}"]
            scope += more
        else:
            test = self.rng.choice(["NOT IN (SELECT %s", "> (SELECT avg(%s)", "= (SELECT max(%s)", "<> (SELECT count(%s)"])
            rest = [f" WHERE {ours} {test % theirs} FROM ", other, f" WHERE {theirs} IS NOT NULL)"]
        items = [Node(scope.columns[name], [name]) for name in [*scope.key, self.rng.choice(list(scope.columns))]]
        return Select(Node("select", ["SELECT ", *listed(items), " FROM ", source, *rest]), [item.sort for item in items], 20)

    def probe(self) -> Node:
        """One call over edge values or the columns of one row. One argument may be untyped, or of a wrong type."""
        pattern, scope, source = self.rng.choice(PROBES), Scope(), ""
        if self.chance(0.25) and "(SELECT" not in pattern:
            table = self.rng.choice(self.relations[:2])
            scope = Scope(table.columns)
            first = f"(SELECT * FROM {table.name} ORDER BY {', '.join(table.key)} LIMIT 1)"
            source = f" FROM (SELECT 1) AS one LEFT JOIN {first} AS first ON true"
        parts = self.fill(pattern, lambda sort: self.leaf(sort, scope, has_edges=True), scope)
        arguments = [part for part in parts if isinstance(part, Node)]
        if arguments and "{same}" not in pattern and self.chance(0.2):
            odd = self.rng.choice(arguments)
            is_untyped = self.chance(0.5)
            odd.parts = [quoted(any_value(self.rng, odd.sort)) if is_untyped else self.leaf(any_sort(self.rng), scope).text()]
        return Node("query", ["SELECT ", *parts, source])

    def mistake(self) -> Node:
        """An invalid statement."""
        return Node("query", self.fill(self.rng.choice(OWN["mistakes"]["any"]), lambda sort: self.leaf(sort, Scope()), Scope()))

    def careless(self, scope: Scope, depth: int, sort: str = "int") -> Node:
        """Nested calls of any kind, whose arguments often do not match the parameter types."""
        if depth == 0 or (depth == 1 and self.chance(0.75)):
            if self.chance(0.15):
                return Node(sort, [quoted(any_value(self.rng, sort))])
            return self.leaf(self.rng.choice(list(SORTS)) if self.chance(0.3) else sort, scope, has_edges=True)
        use = self.rng.choice(["probes", "probes", "calls", "calls", "aggregates", "windows"])
        pattern = self.rng.choice([one for some in OWN[use].values() for one in some if "{same} +" not in one])
        return Node(sort, ["(", *self.fill(pattern, lambda of: self.careless(scope, depth - 1, of), scope), ")"])

    def mutated(self) -> Node:
        """A query with a token removed, repeated or replaced, or with a random expression in a random place."""
        if self.chance(0.35):
            table = self.rng.choice(self.relations)
            return Node("query", ["SELECT ", self.careless(Scope(table.columns, list(table.columns)), 2), f" FROM {table.name}"])
        query = self.select(1).node
        if self.chance(0.6):
            scope, sort = Scope({"k": "int", "s": "text"}, ["k"]), any_sort(self.rng)
            use = self.rng.choice(["calls", "aggregates", "windows", "rows", "query"])
            target = self.rng.choice([node for node in query.nodes() if node.sort in SORTS])
            if use in ("rows", "query"):
                target.parts = self.set_returning(scope, 2)[0] if use == "rows" else self.subquery(sort, scope, 2)
            else:
                target.parts = [self.call(use, target.sort, scope, 3)]
            return query
        tokens = re.findall(r"'(?:[^']|'')*'|\w+|\s+|.", query.text())
        place = self.rng.choice([place for place, token in enumerate(tokens) if not token.isspace()])
        tokens[place] = self.rng.choice(["", f"{tokens[place]} {tokens[place]}", "NULL", self.rng.choice(tokens)])
        return Node("query", ["".join(tokens)])
