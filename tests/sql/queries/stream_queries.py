"""Random queries for the operators that particular query forms select: Top-N, frames, special joins, windows and expiry.

They nest in the queries of queries.py, and those in them. stream_scenario.py creates the relations that they read.
"""

import random
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import grammar
from grammar import Node
from queries import Parts, Queries, Relation, Scope, Select, listed, optional, ordinals
from sorts import SORTS, literal
from translation import sessions

PATTERNS = grammar.read_patterns(Path(__file__).resolve().parent / "stream_signatures.txt")
# Event times and all bounds are multiples of 10 minutes. The watermark lies between them, so that it passes none while it
# follows the wall clock. Both sources have the same latest time whenever views are compared.
DELAY = "INTERVAL '39 minutes'"
WATERMARK = f"((SELECT max(at) FROM clicks) - {DELAY})"
EMIT = " EMIT ON WINDOW CLOSE"
SHORT_WINDOWS = [
    "TUMBLE({}, at, INTERVAL '30 minutes')",
    "TUMBLE({}, at, INTERVAL '1 hour', 'Asia/Kolkata')",
    "HOP({}, at, INTERVAL '20 minutes', INTERVAL '40 minutes')",
    "CUMULATE({}, at, INTERVAL '20 minutes', INTERVAL '40 minutes')",
]
LONG_WINDOWS = [
    "TUMBLE({}, at, INTERVAL '1 day', 'Europe/Berlin')",
    "HOP({}, at, INTERVAL '10 minutes', INTERVAL '4 hours')",
    "HOP({}, at, INTERVAL '6 hours', INTERVAL '1 day', 'Europe/Berlin')",
    "CUMULATE({}, at, INTERVAL '10 minutes', INTERVAL '2 hours')",
    "CUMULATE({}, at, INTERVAL '6 hours', INTERVAL '1 day', 'Europe/Berlin')",
]


def minutes(count: int) -> str:
    """An interval."""
    return f"INTERVAL '{count} minutes'"


def columns_of(scope: Scope, names: list[str]) -> list[Node]:
    """Columns as items of a select list."""
    return [Node(scope.columns[name], [name]) for name in names]


def selected(items: list[Node], rest: Parts, rows: int) -> Select:
    """`rest` follows FROM."""
    return Select(Node("select", ["SELECT ", *listed(items), " FROM ", *rest]), [item.sort for item in items], rows)


class StreamQueries(Queries):
    """With `is_partitioned`, the state of each query is partitioned by the column s, so that an epoch touches little of it."""

    def __init__(self, rng: random.Random, tables: list[Relation], sources: list[Relation], *, is_partitioned: bool) -> None:
        """`sources` are clicks and orders."""
        super().__init__(rng, [*tables, *sources])
        self.tables, self.sources, self.is_partitioned = tables, sources, is_partitioned
        self.timed: list[Callable[[str], Select]] = [
            self.windowed,
            self.rolling,
            self.session,
            self.interval_join,
            self.as_of_join,
        ]
        self.forms: list[Callable[[], Select]] = [self.top_n, self.frames, self.grouping_sets, self.band_join, self.full_join]
        self.forms += [self.window_join, self.lateral, self.aggregated]
        self.forms += [lambda form=form: form("") for form in self.timed]
        if not is_partitioned:
            self.forms += [self.top_n, self.temporal_join, self.compared_with_subquery]

    def call(self, use: str, sort: str, scope: Scope, depth: int) -> Node:
        """Also uses stream_signatures.txt."""
        if sort not in PATTERNS[use] or self.chance(0.6):
            return super().call(use, sort, scope, depth)
        pattern, _, postgres = self.rng.choice(PATTERNS[use][sort]).partition(" => ")
        parts = self.fill(pattern, lambda of: self.value(of, scope, depth - 1, has_queries=False), scope)
        return Node(sort, parts, literal(sort, SORTS[sort].values[0]), postgres)

    def select(self, depth: int, sorts: list[str] | None = None, *, needs_from: bool = False) -> Select:
        """Also returns the forms of this class."""
        if sorts is None and depth == 0 and self.chance(0.7):
            return self.rng.choice(self.forms)()
        return super().select(depth, sorts, needs_from=needs_from)

    def read(self, relation: Relation) -> tuple[Node, Scope, str]:
        """A relation without windows, and its alias."""
        source, scope = self.scan(replace(relation, event_time=""))
        return source, scope, scope.key[0].split(".")[0]

    def input(self) -> tuple[Node, Scope, str]:
        """A relation with the columns id, k and s, which may be append-only or not."""
        source = self.rng.choice(self.sources)
        latest = f"(SELECT DISTINCT ON (s, k) id, k, s FROM {source.name} ORDER BY s, k, id DESC)"
        changing = Relation(latest, {"id": "int", "k": "int", "s": "text"}, ["id"], source.rows)
        return self.read(self.rng.choice([source, source, changing, *([] if self.is_partitioned else self.tables)]))

    def in_windows(self, window: str) -> tuple[Node, Scope, str]:
        """A source in a window function."""
        source = self.rng.choice(self.sources)
        columns = source.columns | {"window_start": "time", "window_end": "time"}
        return self.read(Relation(window.format(source.name), columns, ["id", "window_start", "window_end"], source.rows))

    def keys(self, alias: str) -> list[str]:
        """Columns to group, partition or join by."""
        names = ["s"] if self.is_partitioned else self.rng.choice([["s"], ["k"], ["s", "k"]])
        return [f"{alias}.{name}" for name in names]

    def equal_keys(self, left: str, right: str) -> str:
        """A join condition."""
        return " AND ".join(f"{key} = {key.replace(left, right)}" for key in self.keys(left))

    def narrow(self, scope: Scope) -> Scope:
        """The scope for random expressions. It omits the long values of s, which they could multiply."""
        is_wide = [name for name in scope.columns if self.is_partitioned and name.endswith(".s")]
        return replace(scope, columns={name: sort for name, sort in scope.columns.items() if name not in is_wide})

    def some_rows(self, scope: Scope) -> Node:
        """WHERE, or more often nothing."""
        return self.where(self.narrow(scope), 1) if self.chance(0.4) else optional()

    def items(self, scope: Scope, *names: str) -> list[Node]:
        """These columns, and random values."""
        rest = self.narrow(scope)
        return columns_of(scope, list(names)) + [self.value(sort, rest, 1) for sort in self.sorts_for(rest)]

    def aggregates(self, scope: Scope) -> list[Node]:
        """Either those whose states can be merged, or any."""
        rest = self.narrow(scope)
        if self.chance(0.4):
            return [Node(sort, [f"{name}(", self.leaf("int", rest), ")"]) for name, sort in (("sum", "big"), ("max", "int"))]
        return [self.call("aggregates", sort, rest, 1) for sort in [*self.sorts_for(rest), self.rng.choice(["big", "float"])]]

    def group(self, rest: Parts, scope: Scope, keys: list[str]) -> Select:
        """The keys, and aggregates. `rest` is between FROM and GROUP BY."""
        return selected(columns_of(scope, keys) + self.aggregates(scope), [*rest, f" GROUP BY {', '.join(keys)}"], 30)

    def aggregated(self) -> Select:
        """GROUP BY."""
        source, scope, alias = self.input()
        return self.group([source, self.some_rows(scope)], scope, self.keys(alias))

    def top_n(self) -> Select:
        """The first rows of each partition, with or without their number."""
        is_windowed = self.chance(0.25)
        source, scope, alias = self.in_windows(self.rng.choice(SHORT_WINDOWS)) if is_windowed else self.input()
        keys = self.keys(alias) + ([f"{alias}.window_end"] if is_windowed else [])
        function = self.rng.choice(["row_number", "rank", "dense_rank"])
        order = self.rng.choice(list(self.narrow(scope).columns)) + self.rng.choice(["", " DESC", " NULLS FIRST"])
        order += f", {', '.join(scope.key)}" if function == "row_number" else ""
        items = [*self.items(scope, *keys), Node("big", [f"{function}() OVER (PARTITION BY {', '.join(keys)} ORDER BY {order})"])]
        ranked = selected(items, [source, self.some_rows(scope)], scope.rows)
        shown = [Node(item.sort, [f"c{place}"]) for place, item in enumerate(items[: self.rng.choice([-1, None])])]
        limit = self.rng.choice(["= 1", "<= 1", "<= 2", "< 4", "<= 20"])
        return selected(shown, ["(", ranked.node, f") AS ranked WHERE c{len(items) - 1} {limit}"], scope.rows)

    def frames(self) -> Select:
        """Window functions over a named window."""
        source, scope, alias = self.input()
        keys, order, offset = self.keys(alias), f"{alias}.k{self.rng.choice(['', ' DESC'])}", "2"
        if f"{alias}.at" in scope.columns and self.chance(0.7):
            order, offset = f"{alias}.at", minutes(self.rng.choice([10, 60]))
        unit, functions = "RANGE", [("sum", "big"), ("count", "big"), ("min", "int"), ("max", "int"), ("bit_xor", "int")]
        if self.chance(0.3):
            unit, order, offset = "ROWS", f"{order}, {', '.join(scope.key)}", "2"
            functions += [("lag", "int"), ("lead", "int"), ("first_value", "int")]
        start = self.rng.choice([f"{offset} PRECEDING", f"{offset} PRECEDING", "UNBOUNDED PRECEDING", "CURRENT ROW"])
        end = self.rng.choice(["CURRENT ROW", f"{offset} FOLLOWING"])
        calls = [Node(sort, [f"{name}(", self.leaf("int", scope), ") OVER w"]) for name, sort in self.rng.sample(functions, 2)]
        window = f" WINDOW w AS (PARTITION BY {', '.join(keys)} ORDER BY {order} {unit} BETWEEN {start} AND {end})"
        return selected(columns_of(scope, [*keys, f"{alias}.id"]) + calls, [source, self.some_rows(scope), window], scope.rows)

    def grouping_sets(self) -> Select:
        """ROLLUP, CUBE or GROUPING SETS."""
        source, scope, alias = self.input()
        a, b = self.rng.sample(list(self.narrow(scope).columns), 2)
        sets = self.rng.choice([f"ROLLUP ({a}, {b})", f"CUBE ({a}, {b})", f"GROUPING SETS (({a}), ({b}), ({b}), ())"])
        common = self.keys(alias) if self.is_partitioned else []
        level = [Node("int", [f"GROUPING({a}, {b})"])] if self.chance(0.7) else []
        aggregates = self.aggregates(scope)
        if self.is_partitioned:  # each set would have a table for each aggregate, and spilling cannot free small tables
            aggregates = [Node("big", [f"sum({alias}.id)"])]
        items = columns_of(scope, [*common, a, b]) + level + aggregates
        return selected(items, [source, self.some_rows(scope), f" GROUP BY {', '.join([*common, sets])}"], 60)

    def band_join(self) -> Select:
        """A join on comparisons, with or without equalities."""
        (left, ours, a), (right, theirs, b) = self.input(), self.input()
        sort = self.rng.choice([sort for sort in self.narrow(ours).columns.values() if theirs.of(sort)])
        comparison = f"{self.rng.choice(ours.of(sort))} {self.rng.choice(['<', '<=', '>', '>='])} {theirs.of(sort)[-1]}"
        on = self.rng.choice([comparison, f"{b}.k BETWEEN {a}.k - 1 AND {a}.k + 2", f"{b}.id > {a}.k AND {b}.id <= {a}.id"])
        kinds = ["JOIN", "LEFT JOIN", "RIGHT JOIN"]
        if self.is_partitioned or self.chance(0.5):
            on, kinds = f"{self.equal_keys(a, b)} AND {on}", [*kinds, "FULL JOIN"]
        items = self.items(ours + theirs, f"{a}.id", f"{b}.id")
        return selected(items, [left, f" {self.rng.choice(kinds)} ", right, f" ON {on}"], ours.rows * theirs.rows // 3)

    def full_join(self) -> Select:
        """FULL JOIN with USING."""
        (left, ours, a), (right, theirs, b) = self.input(), self.input()
        using = ["s", "k"] if self.is_partitioned else [key.split(".")[1] for key in self.keys(a)]
        items = [Node(ours.columns[f"{a}.{name}"], [name]) for name in using] + self.items(ours + theirs, f"{b}.id")
        return selected(items, [left, " FULL JOIN ", right, f" USING ({', '.join(using)})"], ours.rows * theirs.rows // 4)

    def compared_with_subquery(self) -> Select:
        """A filter whose bound changes."""
        (source, scope, a), (other, more, _) = self.input(), self.input()
        test = f" WHERE {self.rng.choice(scope.of('int'))} {self.rng.choice(['<', '<=', '>', '>='])} (SELECT "
        bound = self.call("aggregates", self.rng.choice(["int", "numeric"]), more, 1)
        return selected(self.items(scope, f"{a}.id"), [source, test, bound, " FROM ", other, ")"], scope.rows)

    def lateral(self) -> Select:
        """The first rows, or aggregates, of a subquery for each row."""
        (left, ours, a), (right, theirs, b) = self.input(), self.input()
        where = " WHERE " + (self.equal_keys(a, b) if self.is_partitioned or self.chance(0.7) else f"{b}.k < {a}.k")
        if self.chance(0.35):
            inner = selected(self.aggregates(theirs), [right, where], 1)
        else:
            items = self.items(theirs if self.chance(0.7) else theirs + ours, f"{b}.id")
            inner = selected(items, [right, where, f" ORDER BY {ordinals(len(items))} LIMIT {self.rng.randint(1, 2)}"], 2)
        alias, more, _ = self.read(inner.relation(""))
        before, after = self.rng.choice([(", ", ""), (" CROSS JOIN ", ""), (" LEFT JOIN ", " ON true")])
        items = columns_of(ours + more, [f"{a}.id", *more.columns])
        return selected(items, [left, f"{before}LATERAL (", inner.node, ")", *alias.parts, after], ours.rows * 2)

    def window_join(self) -> Select:
        """A join of rows in the same window."""
        window = self.rng.choice(SHORT_WINDOWS[:2])
        (left, ours, a), (right, theirs, b) = self.in_windows(window), self.in_windows(window)
        on = f" ON {self.equal_keys(a, b)} AND {a}.window_start = {b}.window_start"
        kind = self.rng.choice([" JOIN ", " LEFT JOIN ", " FULL JOIN "])
        return selected(self.items(ours + theirs, f"{a}.id", f"{b}.id"), [left, kind, right, on], 100)

    def temporal_join(self) -> Select:
        """A lookup in the table rates, whose versions are all written before the first view is created."""
        (left, scope, a), b = self.read(self.rng.choice(self.sources)), self.alias()
        moment, kind = self.rng.choice([f"{a}.at", f"{a}.at", "now()"]), self.rng.choice(["JOIN", "LEFT JOIN"])
        version = f"SELECT * FROM rate_versions WHERE s = {a}.s AND since <= {moment} ORDER BY since DESC LIMIT 1"
        join = Node("join", [f" {kind} rates FOR SYSTEM_TIME AS OF {moment} AS {b} ON {b}.s = {a}.s"])
        join.postgres = f" {kind} LATERAL ({version}) AS {b} ON {b}.rate IS NOT NULL"
        return selected([Node("int", [f"{b}.rate"]), *self.items(scope, f"{a}.s")], [left, join], scope.rows)

    # The following forms have EMIT ON WINDOW CLOSE if they are given `closed`: the time before which windows are closed.

    def final(self, query: Select, closed: str) -> Select:
        """The rows of closed windows. The first column is the end of the window."""
        postgres = f"SELECT * FROM ({{0}}) AS windows WHERE c0 <= {closed}"
        return replace(query, node=Node("final", [query.node, EMIT], postgres=postgres)) if closed else query

    def windowed(self, closed: str) -> Select:
        """Aggregates of TUMBLE, HOP or CUMULATE."""
        source, scope, alias = self.in_windows(self.rng.choice(SHORT_WINDOWS + ([] if self.is_partitioned else LONG_WINDOWS)))
        bounds = [f"{alias}.window_end", f"{alias}.window_start"][: self.rng.randint(1, 2)]
        keys = bounds + (self.keys(alias) if self.is_partitioned or self.chance(0.7) else [])
        if self.chance(0.8):  # aggregates that read the bounds cannot use slices
            hidden = [name for name in scope.columns if ".window_" in name]
            inner = Scope({name: sort for name, sort in scope.columns.items() if name not in hidden}, [f"{alias}.id"])
        else:
            inner = scope
        rest: Parts = [source, self.some_rows(inner), f" GROUP BY {', '.join(keys)}"]
        return self.final(selected(columns_of(scope, keys) + self.aggregates(inner), rest, 100), closed)

    def rolling(self, closed: str) -> Select:
        """Window functions in the order of event time."""
        source, scope, alias = self.read(self.rng.choice(self.sources))
        keys = self.keys(alias)
        frame = self.rng.choice(["", f" RANGE {minutes(30)} PRECEDING", f", {alias}.id ROWS 2 PRECEDING"])
        window = f") OVER (PARTITION BY {', '.join(keys)} ORDER BY {alias}.at{frame})"
        call = Node("int", [self.rng.choice(["bit_or(", "max("]), self.leaf("int", scope), window])
        closes_at = Node("time", [f"{alias}.at + INTERVAL '1 microsecond'"])
        return self.final(selected([closes_at, *columns_of(scope, keys), call], [source], scope.rows), closed)

    def session(self, closed: str) -> Select:
        """Aggregates of SESSION."""
        relation, gap = self.rng.choice(self.sources), minutes(self.rng.choice([10, 30, 60]))
        _, scope, alias = self.read(relation)
        keys = self.keys(alias)
        rows = sessions(f"SELECT * FROM {relation.name} AS {alias}{{0}}", ", ".join(keys).replace(f"{alias}.", ""), gap)
        source = Node("sessions", [f"SESSION({relation.name}, at, {gap}) AS {alias}", self.some_rows(scope)])
        source.postgres = f"{rows} AS {alias}"
        bounds = [Node("time", [f"{alias}.window_{bound}"]) for bound in ("end", "start")]
        items = bounds + columns_of(scope, keys)
        rest: Parts = [source, f" GROUP BY {ordinals(len(items))}"]
        return self.final(selected(items + self.aggregates(scope), rest, 30), closed)

    def interval_join(self, closed: str) -> Select:
        """A join that bounds the difference of the event times."""
        (left, ours, a), (right, theirs, b) = (self.read(self.rng.choice(self.sources)) for _ in range(2))
        before, after = minutes(self.rng.choice([0, 20])), minutes(self.rng.choice([0, 30, 90]))
        bounds = [f"{b}.at BETWEEN {a}.at - {before} AND {a}.at + {after}"]
        bounds += [f"{a}.at - {b}.at <= {before} AND {b}.at - {a}.at <= {after}"]
        kind = self.rng.choice([" JOIN ", " LEFT JOIN ", " RIGHT JOIN ", " FULL JOIN "])
        equal = self.equal_keys(a, b)
        rest: Parts = [left, kind, right, f" ON {equal} AND {self.rng.choice(bounds)}"]
        if closed:  # an unmatched row waits, unless its key is NULL
            left_waits = f"{b}.id IS NULL AND {equal.replace(f'{b}.', f'{a}.')} AND {a}.at + {after} >= {closed}"
            right_waits = f"{a}.id IS NULL AND {equal.replace(f'{a}.', f'{b}.')} AND {b}.at + {before} >= {closed}"
            rest.append(Node("emit", [EMIT], postgres=f" WHERE ({left_waits} OR {right_waits}) IS NOT TRUE"))
        return selected(self.items(ours + theirs, f"{a}.id", f"{b}.id"), rest, 100)

    def as_of_join(self, closed: str) -> Select:
        """ASOF JOIN. No two right rows tie: (s, at) is unique in orders, and (s, id) in t1."""
        if closed or self.is_partitioned or self.chance(0.6):
            (left, ours, a), (right, theirs, b) = self.read(self.rng.choice(self.sources)), self.read(self.sources[1])
            time, their_time = f"{a}.at", f"{b}.at"
        else:
            (left, ours, a), (right, theirs, b) = self.input(), self.read(self.tables[1])
            time, their_time = f"{a}.k", f"{b}.id"
        comparison, kind = self.rng.choice([">=", ">"] + ([] if closed else ["<=", "<"])), self.rng.choice(["JOIN", "LEFT JOIN"])
        on = f"{b}.s = {a}.s AND {time} {comparison} {their_time}"
        nearest = f"SELECT * FROM {right.text()} WHERE {on} ORDER BY {their_time}{' DESC' if '>' in comparison else ''} LIMIT 1"
        join = Node("join", [f" ASOF {kind} {right.text()} ON {on}"], postgres=f" {kind} LATERAL ({nearest}) AS {b} ON true")
        emit = [Node("emit", [EMIT], postgres=f" WHERE {time} < {closed}")] if closed else []
        return selected(self.items(ours + theirs, f"{a}.id", f"{b}.id"), [left, join, *emit], ours.rows)

    def compared_with_now(self) -> Select:
        """A condition on now(). Each row enters or leaves either in the past or centuries from now."""
        source, scope, alias = self.read(self.rng.choice(self.sources))
        time = f"{alias}.at + {alias}.k * INTERVAL '100000 days'"
        test = self.rng.choice(
            [f"{time} > now() - INTERVAL '1 hour'", f"{time} <= now()", f"now() BETWEEN {alias}.at AND {time}"]
        )
        if self.chance(0.5):
            return selected(self.items(scope, f"{alias}.s"), [source, f" WHERE {test}"], scope.rows)
        return self.group([source, f" WHERE {test}"], scope, self.keys(alias))

    def expiring(self, ttl: str) -> Select:
        """A query for a view with this ttl."""

        def live() -> tuple[Node, Scope, str]:
            relation = self.rng.choice(self.sources)
            source, scope, alias = self.read(relation)
            source.postgres = f"(SELECT * FROM {relation.name} WHERE at + {ttl} > {WATERMARK}) AS {alias}"
            return source, scope, alias

        source, scope, a = live()
        match self.rng.choice(["rows", "join", "groups", "groups"]):
            case "rows":
                return selected(self.items(scope, f"{a}.s"), [source, self.some_rows(scope)], scope.rows)
            case "join":
                right, more, b = live()
                rest: Parts = [source, self.rng.choice([" JOIN ", " LEFT JOIN "]), right, f" ON {self.equal_keys(a, b)}"]
                return selected(self.items(scope + more, f"{a}.id", f"{b}.id"), rest, 100)
            case _:  # a group is the latest session of its key
                keys = self.keys(a)
                rows = sessions(f"SELECT * FROM {source.text()}", ", ".join(keys).replace(f"{a}.", ""), ttl)
                source.postgres = f"{rows} AS {a} WHERE is_latest AND window_end > {WATERMARK}"
                return self.group([source], scope, keys)
