"""Random queries over tables.sql, as trees that can be reduced. The same seed generates the same queries."""

import random
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from pathlib import Path

TABLES = {
    "shoppers": {"id": "int", "name": "text", "email": "text", "city": "text", "since": "date"},
    "products": {"product": "text", "kind": "text", "price": "numeric", "stock": "int"},
    "events": {"id": "int", "shopper": "int", "event": "text", "product": "text", "quantity": "int", "at": "time"},
}
SIMPLEST = {"int": "1", "numeric": "1.5", "text": "'a'", "bool": "true", "date": "DATE '2026-01-01'"}
SIMPLEST["time"] = "TIMESTAMPTZ '2026-01-01 00:00:00+00'"
SIMPLEST |= {"span": "INTERVAL '1 day'", "ints": "ARRAY[1]", "texts": "ARRAY['a']", "json": "'1'::jsonb"}
LITERALS = {
    "int": ["0", "1", "2", "3", "7", "-1", "100", "NULL::int"],
    "numeric": ["0.5", "1.25", "-2.50", "10.0", "NULL::numeric"],
    "text": ["''", "'a'", "'mug'", "'Berlin'", "'view'", "'x y'", "'ÄB'", "NULL::text"],
    "bool": ["true", "false", "NULL::boolean"],
    "date": ["DATE '2024-02-29'", "DATE '2026-03-01'", "NULL::date"],
    "time": ["TIMESTAMPTZ '2026-03-01 10:02:00+00'", "TIMESTAMPTZ '2026-03-02 00:00:00+00'"],
    "span": ["INTERVAL '90 minutes'", "INTERVAL '1 month 2 days'", "INTERVAL '-3 days'", "NULL::interval"],
    "ints": ["ARRAY[1, 2, 3]", "ARRAY[]::int[]", "'{3,NULL,1}'::int[]", "NULL::int[]"],
    "texts": ["ARRAY['mug', 'pan']", "'{a,NULL,\"x y\"}'::text[]", "ARRAY[]::text[]"],
    "json": [
        '\'{"a": 1, "b": [1, 2.50, null]}\'::jsonb',
        "'[1, \"x\"]'::jsonb",
        "'null'::jsonb",
        "NULL::jsonb",
        "'\"mug\"'::jsonb",
    ],
}


def read_patterns(path: Path) -> dict[str, dict[str, list[str]]]:
    """The patterns of expressions.txt by their use and type."""
    patterns: dict[str, dict[str, list[str]]] = {}
    for line in path.read_text(encoding="utf-8").splitlines():
        if line.startswith("["):
            use, sort = line[1:-1].split()
            patterns.setdefault(use, {})[sort] = []
        elif line and not line.startswith("#"):
            patterns[use][sort].append(line)
    return patterns


PATTERNS = read_patterns(Path(__file__).resolve().parent / "expressions.txt")
CALLS, AGGREGATES, WINDOWS = PATTERNS["calls"], PATTERNS["aggregates"], PATTERNS["windows"]
ROWS = {
    "int": ["generate_series(1, 4)", "unnest(ARRAY[3, NULL, 1, 2])", "(VALUES (1), (NULL), (2))", "generate_series(5, 1, -2)"],
    "text": ["unnest(ARRAY['mug', 'pan', 'Ada'])", "(VALUES ('Berlin'), ('view'))", "string_to_table('mug,lamp,x', ',')"],
}


@dataclass
class Node:
    """A part of a query: strings and child nodes. A node with `simplest` can be replaced by it, or by a child of its sort."""

    sort: str
    parts: list[str | Node] = field(default_factory=list)
    simplest: str | None = None
    postgres: str = ""  # an equivalent for PostgreSQL, if it lacks the syntax; {0}, {1} and so on are the child nodes

    def text(self) -> str:
        """The part as SQL."""
        return "".join(part if isinstance(part, str) else part.text() for part in self.parts)

    def postgres_text(self) -> str:
        """The part as SQL for PostgreSQL."""
        if self.postgres:
            return self.postgres.format(*(part.postgres_text() for part in self.parts if isinstance(part, Node)))
        return "".join(part if isinstance(part, str) else part.postgres_text() for part in self.parts)

    def nodes(self) -> Iterator[Node]:
        """This node and all its descendants."""
        yield self
        for part in self.parts:
            if isinstance(part, Node):
                yield from part.nodes()

    def smaller(self) -> Iterator[Node]:
        """Every tree that results from reducing one node."""
        if self.simplest is not None and self.parts != [self.simplest]:
            yield Node(self.sort, [self.simplest], self.simplest)
        yield from (node for node in self.nodes() if node is not self and node.sort == self.sort)
        for place, part in enumerate(self.parts):
            if isinstance(part, Node):
                for less in part.smaller():
                    yield replace(self, parts=[*self.parts[:place], less, *self.parts[place + 1 :]])


@dataclass
class Scope:
    """The columns that an expression may read, by type, and one column that identifies a row."""

    columns: dict[str, list[str]]
    key: str


class Grammar:
    """Generates queries."""

    def __init__(self, seed: int) -> None:
        """The same seed generates the same query."""
        self.random = random.Random(seed)
        self.aliases = 0

    def chance(self, of: float) -> bool:
        """True with that probability."""
        return self.random.random() < of

    def filled(self, pattern: str, make: Callable[[str], Node], scope: Scope) -> list[str | Node]:
        """The pattern with a part for each {type}."""
        parts: list[str | Node] = []
        while "{" in pattern:
            before, rest = pattern.split("{", 1)
            name, pattern = rest.split("}", 1)
            if name not in SIMPLEST and name not in ("key", "same"):
                parts.append(f"{before}{{{name}}}")  # of a path
                continue
            part = (
                scope.key
                if name == "key"
                else next(one for one in parts if isinstance(one, Node))
                if name == "same"
                else make(name)
            )
            parts += [before, part]
        return [*parts, pattern]

    def value(self, sort: str, scope: Scope, depth: int) -> Node:
        """An expression of a type."""
        columns = scope.columns.get(sort, [])
        if depth <= 0 or self.chance(0.35):
            choices = columns if columns and self.chance(0.8) else LITERALS[sort]
            return Node(sort, [self.random.choice(choices)], SIMPLEST[sort])
        if depth > 1 and self.chance(0.06):
            return self.nested(sort, scope)
        pattern = self.random.choice(CALLS[sort])
        return Node(sort, self.filled(pattern, lambda of: self.value(of, scope, depth - 1), scope), SIMPLEST[sort])

    def nested(self, sort: str, scope: Scope) -> Node:
        """A subquery as a value, which may be correlated."""
        source, inner = self.table()
        both = Scope({of: inner.columns.get(of, []) + scope.columns.get(of, []) for of in SIMPLEST}, inner.key)
        where = self.where(both, 1)
        if sort == "bool":
            if self.chance(0.5):
                return Node(
                    sort, [self.random.choice(["EXISTS", "NOT EXISTS"]), " (SELECT 1 FROM ", source, where, ")"], SIMPLEST[sort]
                )
            of = self.random.choice(["int", "text"])
            word = self.random.choice([" IN ", " NOT IN "])
            value, found = self.value(of, scope, 0), self.value(of, inner, 0)
            return Node(sort, ["(", value, word, "(SELECT ", found, " FROM ", source, where, "))"], SIMPLEST[sort])
        result = self.filled(self.random.choice(AGGREGATES[sort]), lambda of: self.value(of, inner, 0), inner)
        return Node(sort, ["(SELECT ", *result, " FROM ", source, where, ")"], SIMPLEST[sort])

    def where(self, scope: Scope, depth: int) -> Node:
        """WHERE, or nothing."""
        if self.chance(0.4):
            return Node("clause")
        return Node("clause", [" WHERE ", self.value("bool", scope, depth)], "")

    def table(self) -> tuple[Node, Scope]:
        """A table with an alias, or a set-returning function."""
        name = self.random.choice(list(TABLES))
        self.aliases += 1
        alias = f"t{self.aliases}"
        if self.chance(0.08):
            of = self.random.choice(["int", "text"])
            rows = self.random.choice(ROWS[of])
            return Node("source", [f"(SELECT v FROM {rows} AS {alias}r (v)) {alias}"]), Scope({of: [f"{alias}.v"]}, f"{alias}.v")
        columns: dict[str, list[str]] = {}
        for column, sort in TABLES[name].items():
            columns.setdefault(sort, []).append(f"{alias}.{column}")
        return Node("source", [f"{name} {alias}"]), Scope(columns, f"{alias}.{next(iter(TABLES[name]))}")

    def source(self) -> tuple[Node, Scope]:
        """A table, or several joined."""
        source, scope = self.table()
        while self.chance(0.35) and self.aliases < 4:
            other, more = self.table()
            both = Scope(
                {sort: scope.columns.get(sort, []) + more.columns.get(sort, []) for sort in SIMPLEST}, f"{scope.key}, {more.key}"
            )
            join = self.random.choice([" JOIN ", " LEFT JOIN ", " RIGHT JOIN ", " FULL JOIN ", " CROSS JOIN "])
            if join == " CROSS JOIN ":
                source = Node("source", [source, join, other])
            else:
                shared = [sort for sort in ("int", "text") if scope.columns.get(sort) and more.columns.get(sort)]
                if not shared:
                    continue
                sort = self.random.choice(shared)
                on = f"{self.random.choice(scope.columns[sort])} = {self.random.choice(more.columns[sort])}"
                also: list[str | Node] = []
                if join in (" JOIN ", " LEFT JOIN ") and self.chance(0.3):
                    also = [Node("clause", [" AND ", self.value("bool", both, 1)], "")]
                source = Node("source", [source, join, other, f" ON {on}", *also])
            scope = both
        return source, scope

    def items(self, sorts: list[str], make: Callable[[str], Node]) -> list[str | Node]:
        """The select list."""
        parts: list[str | Node] = []
        for number, sort in enumerate(sorts):
            parts += [", " if number else "", make(sort)]
        return parts

    def plain(self, sorts: list[str]) -> Node:
        """SELECT without GROUP BY."""
        source, scope = self.source()

        def item(sort: str) -> Node:
            if sort in WINDOWS and self.chance(0.2):
                pattern = self.random.choice(WINDOWS[sort])
                return Node(sort, self.filled(pattern, lambda of: self.value(of, scope, 1), scope), SIMPLEST[sort])
            return self.value(sort, scope, 3)

        distinct = Node("word", ["DISTINCT "], "") if self.chance(0.15) else Node("word")
        return Node("select", ["SELECT ", distinct, *self.items(sorts, item), " FROM ", source, self.where(scope, 3)])

    def grouped(self, sorts: list[str]) -> Node:
        """SELECT with GROUP BY: the first columns are its keys."""
        source, scope = self.source()
        keys = self.random.randint(0, len(sorts) - 1)

        def item(place: int, sort: str) -> Node:
            if place < keys:
                return self.value(sort, scope, 1)
            pattern = self.random.choice(AGGREGATES[sort])
            return Node(sort, self.filled(pattern, lambda of: self.value(of, scope, 1), scope), SIMPLEST[sort])

        parts: list[str | Node] = []
        for place, sort in enumerate(sorts):
            parts += [", " if place else "", item(place, sort)]
        group = " GROUP BY " + ", ".join(str(place + 1) for place in range(keys)) if keys else ""
        having = Node("clause")
        if self.chance(0.3):
            having = Node("clause", [f" HAVING count(*) {self.random.choice(['> 1', '< 3', '<> 2'])}"], "")
        return Node("select", ["SELECT ", *parts, " FROM ", source, self.where(scope, 2), group, having])

    def select(self, sorts: list[str], depth: int) -> Node:
        """Any SELECT that returns columns of these types."""
        self.aliases = 0
        if depth > 0 and self.chance(0.2):
            word = self.random.choice([" UNION ", " UNION ALL ", " INTERSECT ", " EXCEPT "])
            left, right = self.select(sorts, depth - 1), self.select(sorts, depth - 1)
            return Node("select", ["(", left, ")", word, "(", right, ")"])
        if depth > 0 and self.chance(0.15):
            inner = self.select(sorts, depth - 1)
            names = [f"c{place}" for place in range(len(sorts))]
            columns: dict[str, list[str]] = {}
            for name, sort in zip(names, sorts, strict=True):
                columns.setdefault(sort, []).append(f"q.{name}")
            scope = Scope(columns, ", ".join(f"q.{name}" for name in names))
            shown = self.items(sorts, lambda sort: self.value(sort, scope, 1))
            return Node("select", ["SELECT ", *shown, " FROM (", inner, f") q ({', '.join(names)})", self.where(scope, 2)])
        return self.grouped(sorts) if self.chance(0.35) else self.plain(sorts)

    def query(self) -> Node:
        """A complete query, ordered by all columns."""
        sorts = self.random.choices(list(SIMPLEST), [6, 3, 6, 2, 1, 1, 1, 1, 1, 1], k=self.random.randint(1, 4))
        order = "".join(f"{', ' if place else ' ORDER BY '}{place + 1}" for place in range(len(sorts)))
        if self.chance(0.2):
            order += self.random.choice([" DESC", " NULLS FIRST", " DESC NULLS LAST"])
        limit = Node("clause", [f" LIMIT {self.random.randint(1, 5)}"], "") if self.chance(0.2) else Node("clause")
        return Node("query", [self.select(sorts, 2), Node("clause", [order, limit], ""), ";"])
