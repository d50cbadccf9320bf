"""Random conditions, orders and joins on a key and on indexes of one type, for access_paths.

Every relation has the columns id, a, b, c, d and ids. The key is (a, b), the indexes are (c, d) and (d), and a and c have the
type under test. A value is written between marks, so that it can be sent as a literal or as a parameter.
"""

import itertools
import random
import re

from sorts import SORTS, quoted, split

MARKED = re.compile("«(.*?)»", re.DOTALL)
NULL = "∅"
VALUES = {sort.spellings[0]: sort.values + sort.edges for name, sort in SORTS.items() if not sort.element or name == "texts"}
VALUES |= {
    "real": split("0;-0;0.1;1;-2.25;7.5;16777216;NaN;Infinity;-Infinity"),
    "time": split("00:00;00:00:01.5;01:30;12:00;24:00"),
    "uuid": tuple(digits * 8 for digits in ("0000", "0001", "0100", "7fff", "feff", "ffff")),
    "bytea": split(r"\x;\x00;\x0000;\x01;\x0102;\x02;\xfe;\xff;\xff00;\xffff"),
    "numeric[]": split("{};{1.0};{1.00};{1,NULL};{1,2};{NULL};{-0.5}"),
}
VALUES["numeric"] += split("1.0;7;7.5;9223372036854775807.5;-9223372036854775809")
VALUES["bigint"] += split("9007199254740992;9007199254740993;255;256;-256;-257")
VALUES["double precision"] += split("7.5;9007199254740992")
VALUES["text"] += split("a\x01;a\x02;ab;mugs")
VALUES["jsonb"] += split("1.5;10;9")
for kind in ("date", "timestamp", "timestamptz"):
    VALUES[kind] += split("infinity;-infinity;2020-02-29 20:00;1969-12-31")
COMPARABLE = (
    ("smallint", "integer", "bigint", "numeric", "real", "double precision"),
    ("date", "timestamp", "timestamptz"),
    ("time", "interval"),
)
INEQUALITIES = ("<", "<=", ">", ">=")
PATTERNS = split(r"a%;a_;a\%;a\\%;mug%;mug;%a;za_ó%;zaż%;😀%;\_%;")
# x and y are relations. {few} is a condition on x, and {any} one on y.
JOINS = (
    "SELECT x.id, y.id FROM {x} x JOIN {y} y ON {on} WHERE {few}",
    "SELECT x.id, y.id FROM {y} y JOIN {x} x ON {on} WHERE {few} AND {any}",
    "SELECT x.id, y.id FROM {x} x LEFT JOIN {y} y ON {on} AND {any} WHERE {few}",
    "SELECT x.id, y.id FROM {x} x LEFT JOIN {y} y ON {on} WHERE {few} AND {any}",
    "SELECT x.id, y.id FROM {x} x RIGHT JOIN {y} y ON {on} AND {few} WHERE {any}",
    "SELECT x.id, y.id FROM (SELECT * FROM {x} x WHERE {few}) x FULL JOIN {y} y ON x.c = y.a",
    "SELECT x.id, y.id, z.id FROM {x} x LEFT JOIN {y} y ON {on} JOIN {x} z ON z.d = coalesce(y.d, 1) AND z.b = 1 WHERE {few}",
    "SELECT x.id, z.id FROM {x} x JOIN {y} y ON {on} JOIN {y} z ON (z.a, z.b) = (y.c, y.d) WHERE {few}",
    "SELECT x.id, y.id FROM (SELECT * FROM {x} ORDER BY a DESC, b DESC LIMIT 3 OFFSET 1) x JOIN {y} y ON {on}",
    "SELECT x.id, y.id FROM {x} x LEFT JOIN {y} y ON {on} ORDER BY x.c, y.id, x.id LIMIT 7",
    "SELECT x.id, y.id FROM {x} x, unnest(x.ids) AS u(i), {y} y WHERE y.d = u.i AND {few}",
    "SELECT x.id, y.id FROM {x} x, LATERAL (SELECT id FROM {y} y WHERE y.a = x.c ORDER BY id LIMIT 2) y WHERE {few}",
    "SELECT id FROM {y} WHERE a IN (SELECT c FROM {x} x WHERE {few})",
    "SELECT id FROM {y} WHERE c IN (SELECT c FROM {x} x WHERE {few} UNION ALL SELECT {value})",
    "SELECT id FROM {y} y WHERE {any} AND a NOT IN (SELECT c FROM {x} x WHERE {few})",
    "SELECT id FROM {y} WHERE d = (SELECT max(b) FROM {x} x WHERE {few})",
    "SELECT id FROM {y} WHERE d = (SELECT count(*) FROM {x} x WHERE {few})",
    "SELECT id FROM {y} WHERE d = ANY (ARRAY(SELECT d FROM {x} x WHERE {few}))",
    "SELECT id FROM {x} x WHERE {few} AND NOT EXISTS (SELECT 1 FROM {y} y WHERE {on} AND {any})",
    "SELECT id, (SELECT count(*) FROM {y} y WHERE {on}) FROM {x} x WHERE {few}",
    "SELECT id FROM {y} y JOIN (VALUES ({value}), (NULL)) AS v(k) ON y.a = v.k",
    "SELECT id FROM {x} x WHERE {few} UNION ALL SELECT id FROM {y} y WHERE {any}",
)
JOIN_CONDITIONS = split(
    "y.a = x.c;y.a = x.c AND y.b = x.d;y.c = x.a;y.d = x.b + 1;y.d = x.b / 2.0;y.a IS NOT DISTINCT FROM x.c;y.d = ANY (x.ids)"
)


def with_literals(query: str) -> str:
    """The query for the simple protocol."""
    return MARKED.sub(lambda found: quoted(None if found[1] == NULL else found[1]), query)


def with_parameters(query: str) -> tuple[str, list[str | None]]:
    """The query for the extended protocol, and its values."""
    numbers = itertools.count(1)
    return MARKED.sub(lambda _: f"${next(numbers)}", query), [None if one == NULL else one for one in MARKED.findall(query)]


class AccessQueries:
    """The generator for one type."""

    def __init__(self, rng: random.Random, key_type: str) -> None:
        """`key_type` is a key of VALUES."""
        self.rng = rng
        self.key_type = key_type

    def rows(self) -> list[str]:
        """The values of all columns. Several rows may have equal keys."""
        rng, values = self.rng, (*VALUES[self.key_type], None)
        keys = [(a, b) for a in values for b in rng.sample(range(-1, 30 if len(values) < 7 else 9), 60 // len(values) + 1)]
        return [
            f"{number}, {quoted(a)}, {b}, {quoted(rng.choice(values))}, {rng.choice([*range(8), 'NULL'])}, "
            + quoted(rng.choice((*SORTS["ints"].values, None)))
            for number, (a, b) in enumerate(keys)
        ]

    def bound_type(self, column: str) -> str:
        """The type of the column, or one that it can be compared with."""
        own = self.key_type if column[-1] in "ac" else "integer"
        return own if self.rng.random() < 0.6 else self.rng.choice(next((some for some in COMPARABLE if own in some), (own,)))

    def value(self, kind: str) -> str:
        """A marked value."""
        return f"«{NULL if self.rng.random() < 0.04 else self.rng.choice(VALUES[kind])}»::{kind}"

    def bound(self, column: str) -> str:
        """A value to compare the column with."""
        return self.value(self.bound_type(column))

    def comparison(self, column: str) -> str:
        """A condition on one column."""
        rng, kind = self.rng, self.bound_type(column)
        value, sign = self.value(kind), rng.choice(INEQUALITIES)
        values = ", ".join(self.value(kind) for _ in range(rng.choice((1, 2, 3, 20))))
        forms = [
            f"{column} = {value}",
            f"{column} {sign} {value}",
            f"{value} {rng.choice(('=', '<>', sign))} {column}",
            f"{column} {rng.choice(('', '', 'NOT '))}BETWEEN {value} AND {self.bound(column)}",
            f"{column} {rng.choice(('', '', 'NOT '))}IN ({values})",
            f"{column} IS {rng.choice(('NULL', 'NOT NULL', f'NOT DISTINCT FROM {value}'))}",
            f"({value} IS NULL OR {column} = {value})",
        ]
        if not kind.endswith("[]"):
            items = ('"' + re.sub(r'["\\]', r"\\\g<0>", one) + '"' for one in rng.choices(VALUES[kind], k=rng.choice((0, 2, 12))))
            array = rng.choice((f"ARRAY[{values}]", f"«{{{','.join(items)}}}»::{kind}[]"))
            forms.append(f"{column} {rng.choice(('= ANY', '= ANY', '<> ALL', '= ALL', '< ANY'))} ({array})")
        if kind == "text":
            forms += [f"{column} LIKE «{rng.choice(PATTERNS)}»", f"starts_with({column}, {value})"] * 2
        if kind == "boolean":
            forms += [column, f"NOT {column}", f"{column} IS FALSE", f"{column} IS NOT TRUE"]
        return rng.choice(forms)

    def condition(self, prefix: str = "", depth: int = 2) -> str:
        """`prefix` qualifies the columns."""
        rng = self.rng
        if depth > 0 and rng.random() < 0.3:
            return f"({self.condition(prefix, depth - 1)} {rng.choice(('AND', 'OR', 'OR'))} {self.condition(prefix, depth - 1)})"
        first, second = (prefix + name for name in rng.choice(("ab", "ab", "cd", "cd", "db")))
        rows = [f"({self.bound(first)}, {self.bound(second)})" for _ in range(4)]
        forms = (
            self.comparison(first),
            f"({self.comparison(first)} AND {self.comparison(second)})",
            f"({first} = {self.bound(first)} AND {self.comparison(second)})",
            f"({first}, {second}) {rng.choice(INEQUALITIES)} {rows[0]}",
            f"({first}, {second}) IN ({', '.join(rows)})",
        )
        return rng.choices(forms, (6, 2, 2, 1, 1))[0]

    def ordered(self, relation: str) -> str:
        """A query with a total order and a limit."""
        rng = self.rng
        columns = rng.choice(("a b", "a b", "a id", "b a", "c d id", "c id", "c d a b", "d a b", "d -id")).split()
        direction = rng.choice(("", " DESC"))
        unusual = ("", " DESC", " NULLS FIRST", " DESC NULLS LAST")
        order = ", ".join(column + (direction if rng.random() < 0.85 else rng.choice(unusual)) for column in columns)
        where = rng.choice(("true", "id % 3 = 0", self.condition(), self.condition()))
        limit = f"LIMIT {rng.choice((0, 1, 2, 5, 20))} OFFSET {rng.choice((0, 0, 3))}"
        return f"SELECT id FROM {relation} WHERE {where} ORDER BY {order} {limit}"

    def query(self, relation: str, other: str) -> str:
        """Only a query that has ORDER BY outside of parentheses has a defined order."""
        rng, chance = self.rng, self.rng.random()
        if chance < 0.45:
            return f"SELECT id FROM {relation} WHERE {self.condition()}"
        if chance < 0.7:
            return self.ordered(relation)
        if chance < 0.73:
            return f"SELECT {rng.choice(('min', 'max'))}({rng.choice('bd')}) FROM {relation} WHERE {self.condition()}"
        if chance < 0.76:
            return f"SELECT count(*) FROM (SELECT id FROM {relation} WHERE {self.condition()} LIMIT 4) AS some_rows"
        value = self.value(self.key_type)
        few = rng.choice((f"x.a = {value}", f"x.d = {rng.randrange(8)} AND x.b < 4", f"x.id < 9 AND {self.condition('x.')}"))
        on = rng.choice(JOIN_CONDITIONS)
        return rng.choice(JOINS).format(x=other, y=relation, on=on, few=few, any=self.condition("y."), value=value)

    def write(self, table: str) -> str:
        """Changes indexed columns, or deletes a few rows."""
        update = f"UPDATE {table} SET d = (d + 3) % 8, c = a WHERE"
        return f"{self.rng.choice((update, update, f'DELETE FROM {table} WHERE id % 4 = 0 AND'))} {self.condition()}"
