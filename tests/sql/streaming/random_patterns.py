"""Seeded random MATCH_RECOGNIZE queries, their input, and a model of their results.

The model has no automaton and no watermark: it enumerates every assignment of rows to variables, from each starting row.
"""

import itertools
import operator
import random
from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import NamedTuple

COLUMNS = "k, first_id, last_id, m0, m1, m2"
DELAY_SECONDS = 10
COMPARISONS = {"<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge, "<>": operator.ne}
BOUNDS = {"": (1, 1), "{2}": (2, 2), "?": (0, 1), "*": (0, None), "+": (1, None), "{2,}": (2, None)}
BOUNDS |= {"{1,3}": (1, 3), "{2,3}": (2, 3), "{0,2}": (0, 2)}


class Term(NamedTuple):
    sql: str
    of: Callable  # of the rows of each variable; None is NULL


@dataclass
class Element:
    name: str
    quantifier: str
    is_reluctant: bool
    condition: Term | None = None

    def __post_init__(self):
        self.least, self.most = BOUNDS[self.quantifier]
        self.is_greedy = self.least != self.most and not self.is_reluctant


def events(count, keys=6):
    """In order of arrival, which is up to DELAY_SECONDS out of order. Among rows of one time, it is the order of `id`."""
    rng = random.Random(count)
    rows = []
    for i in range(count):
        second = i // 3 + rng.randrange(DELAY_SECONDS)
        time = str(datetime(2026, 1, 1) + timedelta(seconds=second))
        value = None if rng.random() < 0.05 else rng.randrange(10)
        rows.append({"id": i, "k": rng.randrange(keys), "c": rng.randrange(3), "v": value, "ts": time, "second": second})
    return rows


def value_term(rng, name, function=None):
    """A value of the rows of the variable `name`, or of all rows if it is empty."""
    function = function or rng.choice(["", "FIRST", "LAST", "LAST", "COUNT", "SUM", "MIN", "MAX"])
    column = f"{name}.v" if name else "v"
    offset = rng.choice([0, 1, 1, 2]) if function in ("FIRST", "LAST") else 0

    def of(match):
        values = [row["v"] for variable, rows in match.items() if name in ("", variable) for row in rows]
        if function in ("", "FIRST", "LAST"):
            return values[offset if function == "FIRST" else -1 - offset] if offset < len(values) else None
        known = [value for value in values if value is not None]
        if function == "COUNT":
            return len(known)
        return {"SUM": sum, "MIN": min, "MAX": max}[function](known) if known else None

    return Term(f"{function}({column}, {offset})" if offset else f"{function}({column})", of)


def condition_term(rng, names):
    """The condition of the last of `names`."""
    name, number, choice = names[-1], rng.randrange(3), rng.random()
    if choice < 0.3:
        return Term(f"{name}.c = {number}", lambda match: match[name][-1]["c"] == number)
    if choice < 0.6:
        return Term(f"c <> {number}", lambda match: match[name][-1]["c"] != number)
    if choice < 0.7:
        total, limit = value_term(rng, rng.choice([name, ""]), "SUM"), rng.randrange(8, 25)
        return Term(f"{total.sql} < {limit}", lambda match: total.of(match) is not None and total.of(match) < limit)
    other, sign = value_term(rng, rng.choice([*names, ""])), rng.choice(list(COMPARISONS))

    def holds(match):
        left, right = match[name][-1]["v"], other.of(match)
        return right is None or (left is not None and COMPARISONS[sign](left, right))

    return Term(f"{other.sql} IS NULL OR {name}.v {sign} {other.sql}", holds)


def random_elements(rng):
    while True:
        elements = []
        for name in "ABDEF"[: rng.choice([1, 2, 3, 3, 3, 4, 4, 5])]:
            quantifier = rng.choice(["", "", *BOUNDS])
            elements.append(Element(name, quantifier, quantifier not in ("", "?", "{2}") and rng.random() < 0.45))
        required = [i for i, element in enumerate(elements) if element.least > 0]
        if required and not any(element.is_greedy for element in elements[required[-1] :]):
            return elements


class Pattern:
    def __init__(self, seed):
        rng = random.Random(seed)
        self.seed = seed
        self.elements = random_elements(rng)
        names = [element.name for element in self.elements]
        for i, element in enumerate(self.elements):
            if i == 0 or element.is_greedy or rng.random() < 0.8:
                element.condition = condition_term(rng, names[: i + 1])
        self.within = rng.choice([4, 9, 15, 25])
        self.measures = [value_term(rng, rng.choice([*names, ""])) for _ in range(3)]
        targets = [element.name for element in self.elements if element.least > 0][1:]
        self.skip = rng.choice(["PAST LAST ROW", "TO NEXT ROW"])
        if targets and rng.random() < 0.5:
            self.skip = f"TO {rng.choice(['FIRST', 'LAST'])} {rng.choice(targets)}"

    def runs_on_flink(self):
        pairs = itertools.pairwise(self.elements)
        return not any(one.is_greedy and one.quantifier != "?" and after.least == 0 for one, after in pairs)

    def query(self, relation="e"):
        measures = ", ".join(f"{term.sql} AS m{i}" for i, term in enumerate(self.measures))
        pattern = " ".join(one.name + one.quantifier + "?" * one.is_reluctant for one in self.elements)
        conditions = ", ".join(f"{one.name} AS {one.condition.sql}" for one in self.elements if one.condition)
        return (
            f"SELECT {self.seed} AS seed, {COLUMNS} FROM {relation} MATCH_RECOGNIZE (PARTITION BY k ORDER BY ts "
            f"MEASURES FIRST(id) AS first_id, LAST(id) AS last_id, {measures} AFTER MATCH SKIP {self.skip} "
            f"PATTERN ({pattern}) WITHIN INTERVAL '{self.within}' SECOND DEFINE {conditions})"
        )

    def assignments(self, rows, match, index=0):
        """Yields the ways to complete `match` with a prefix of `rows`, the preferred one first."""
        element = self.elements[index]
        own = match.get(element.name, [])
        has_enough = len(own) >= element.least
        if has_enough and not any(later.least for later in self.elements[index + 1 :]):
            yield match
        elif rows:
            longer = {**match, element.name: [*own, rows[0]]}
            fits = element.condition is None or element.condition.of(longer)
            ways = [(rows[1:], longer, index)] if fits and len(own) != element.most else []
            if has_enough and not (fits and element.is_greedy and element.quantifier != "?"):
                ways.append((rows, match, index + 1))
            for way in reversed(ways) if element.is_reluctant else ways:
                yield from self.assignments(*way)

    def choices(self, rows, start):
        """The result row and the next start of each match from rows[start], Weir's choice first."""
        in_time = [row for row in rows[start:] if row["second"] < rows[start]["second"] + self.within]
        _, position, name = self.skip.split()
        found = []
        for match in sorted(self.assignments(in_time, {}), key=lambda match: sum(map(len, match.values()))):
            end = start + sum(map(len, match.values()))
            row = (self.seed, rows[start]["k"], rows[start]["id"], rows[end - 1]["id"], *(one.of(match) for one in self.measures))
            if name == "ROW":
                found.append((row, end if position == "LAST" else start + 1))
            else:
                found.append((row, rows.index(match[name][0 if position == "FIRST" else -1])))
        return found

    def expected(self, rows):
        """Maps each result row to the choices at its first row."""
        result = {}
        for partition in partitions_of(rows):
            start = 0
            while start < len(partition):
                if choices := self.choices(partition, start):
                    row, start = choices[0]
                    result[row] = choices
                else:
                    start += 1
        return result


def partitions_of(rows):
    ordered = sorted(rows, key=lambda row: (row["k"], row["second"]))
    return [list(partition) for _, partition in itertools.groupby(ordered, key=lambda row: row["k"])]


def portable_patterns(count):
    return list(itertools.islice(filter(Pattern.runs_on_flink, map(Pattern, itertools.count())), count))
